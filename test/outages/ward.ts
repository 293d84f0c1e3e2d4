// One patient at one hospital, whose results show whether that hospital can write and read.
import assert from 'node:assert/strict'
import { fromHex } from '../../primitives/bytes.ts'
import { newNumber, pid, resultOf } from '../helpers/clients/feed.ts'
import { claimAndConsent } from '../hospital/compare.ts'
import { Connection, PATIENCE_MS, persist, request } from '../hospital/engine.ts'

/** Another hospital gives up before the feed does, so that a failed run names the unreadable chart. */
const READER_PATIENCE_MS = PATIENCE_MS / 2

export class Ward {
  #number = newNumber('Ward')
  #values = []
  #patient

  constructor(net, member) {
    Object.assign(this, { net, member })
  }

  /** Sends a new result over MLLP until it is accepted. `onRefusal` gets each failure's text. */
  async write(onRefusal = () => {}) {
    const value = 100 + this.#values.length
    this.#values.push(value)
    const text = resultOf(pid(this.#number, `Ward^Bed${this.member}`, '19010101'), value)
    const connection = new Connection(this.net, this.net.site(this.member).ports.mllp)
    const send = () =>
      connection.send({ id: String(value), route: 'mllp', text }).catch((error) => {
        onRefusal(error.message)
        throw error
      })
    const { outcome, answer } = await persist(send).finally(() => connection.close())
    assert.equal(outcome, 'accepted', answer)
  }

  async #search(query, member = this.member) {
    const send = () => request(this.net, member, 'GET', query)
    const patienceMs = member === this.member ? PATIENCE_MS : READER_PATIENCE_MS
    const { status, json, text } = await persist(send, undefined, patienceMs)
    assert.equal(status, 200, text)
    return (json.entry ?? []).map(({ resource }) => resource)
  }

  async read(member = this.member) {
    const results = await this.#search(`Observation?patient=${this.#patient}&_count=200`, member)
    const warnings = results.filter(({ resourceType }) => resourceType !== 'Observation')
    assert.equal(warnings.length, 0, JSON.stringify(warnings))
    return results.map(({ valueQuantity }) => valueQuantity.value).sort((a, b) => a - b)
  }

  async #find() {
    const patients = await this.#search(`Patient?identifier=${this.#number.split('^')[0]}`)
    assert.equal(patients.length, 1)
    return patients[0].id
  }

  async verify() {
    this.#patient = await this.#find()
    assert.deepEqual(await this.read(), this.#values, 'each result is stored once')
  }

  /** The patient consents to another hospital's reading. */
  async shareWith(reader) {
    this.#patient = await this.#find()
    this.reader = reader
    const between = { keeper: this.member, reader }
    await persist(() => claimAndConsent(this.net, fromHex(this.#patient), between))
  }

  async verifyAtReader() {
    assert.deepEqual(await this.read(this.reader), this.#values, 'the reader gets each result')
  }
}
