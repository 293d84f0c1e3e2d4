// Each hospital writes results steadily, and remembers which of them were acknowledged.
import assert from 'node:assert/strict'
import { setTimeout as sleep } from 'node:timers/promises'
import { fromHex } from '../../../primitives/bytes.ts'
import { eventually } from '../../helpers/dev.ts'
import { newNumber, pid, resultOf } from '../../helpers/clients/feed.ts'
import { claimAndConsent, readAll } from '../../hospital/compare.ts'
import { Connection, isTemporary, PATIENCE_MS, persist } from '../../hospital/engine.ts'
import { READERS } from './script.ts'

/** Together, the hospitals write about once a second. */
const PAUSE_MS = 5_000

export class Feeds {
  #net
  #patients = []
  #writers = new Map()
  #nextValue = 100

  constructor(net) {
    this.#net = net
  }

  get acknowledged() {
    return this.#patients.reduce((sum, { values }) => sum + values.length, 0)
  }

  #search = (member, query) => readAll(this.#net, member, query, assert.fail)

  /** Sends one new result once. Throws a temporary error, as `persist` expects. */
  async #write(patient) {
    const value = this.#nextValue++
    const text = resultOf(pid(patient.number, patient.name, '19010101'), value)
    const connection = new Connection(this.#net, this.#net.site(patient.keeper).ports.mllp)
    const sending = connection.send({ id: String(value), route: 'mllp', text })
    const { outcome, answer } = await sending.finally(() => connection.close())
    assert.equal(outcome, 'accepted', answer)
    patient.values.push(value)
  }

  async #find({ keeper, number }) {
    const ask = () => this.#search(keeper, `Patient?identifier=${number.split('^')[0]}`)
    const isOne = (found) => found.length === 1 && found[0].resourceType === 'Patient'
    return (await eventually(ask, isOne, PATIENCE_MS))[0].id
  }

  /** Admits a patient who consents to another hospital's reading. The hospital's feed goes on with her. */
  async admit(keeper) {
    const reader = READERS.find((each) => each !== keeper)
    const name = `Life${this.#patients.length}^Bed${keeper}`
    const patient = { keeper, reader, name, number: newNumber('Life'), values: [] }
    this.#patients.push(patient)
    await persist(() => this.#write(patient))
    patient.id = await this.#find(patient)
    await persist(() => claimAndConsent(this.#net, fromHex(patient.id), patient))
    await this.stop(keeper)
    const stopping = new AbortController()
    this.#writers.set(keeper, { stopping, done: this.#keepWriting(patient, stopping.signal) })
  }

  async #keepWriting(patient, signal) {
    while (!signal.aborted) {
      await this.#write(patient).catch((error) => {
        if (!isTemporary(error)) throw error
      })
      await sleep(PAUSE_MS)
    }
  }

  async stop(member) {
    const writer = this.#writers.get(member)
    writer?.stopping.abort()
    await writer?.done
  }

  stopAll = () => Promise.all([...this.#writers.keys()].map((member) => this.stop(member)))

  async inherit(departed, successor) {
    await this.stop(departed)
    const inherited = this.#patients.filter(({ keeper }) => keeper === departed)
    for (const patient of inherited) patient.keeper = successor
    await this.#findAndWrite(inherited)
  }

  findAgain = (member) =>
    this.#findAndWrite(this.#patients.filter(({ keeper }) => keeper === member))

  /** Each patient's keeper adds a result, and finds her under her one account. */
  async #findAndWrite(patients) {
    for (const patient of patients) {
      await persist(() => this.#write(patient))
      assert.equal(await this.#find(patient), patient.id)
    }
  }

  /** Reads every acknowledged write at another hospital, unless that one is `absent`. */
  async verify(absent) {
    for (const { id, reader, name, values } of this.#patients) {
      if (reader === absent) continue
      const wanted = [...values]
      const findMissing = async () => {
        const results = await this.#search(reader, `Observation?patient=${id}&_count=200`)
        const found = Map.groupBy(results, ({ valueQuantity }) => valueQuantity?.value)
        return wanted.filter((value) => found.get(value)?.length !== 1)
      }
      await eventually(findMissing, ({ length }) => length === 0).catch((cause) => {
        throw new Error(`hospital ${reader} cannot read what was acknowledged for ${name}`, {
          cause,
        })
      })
    }
  }
}
