// One patient at one hospital, whose results show whether that hospital can write and read.
import assert from 'node:assert/strict'
import { newNumber, pid, resultOf } from '../helpers/feed.ts'
import { Connection, persist, request } from '../hospital/engine.ts'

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

  async #search(query) {
    const { status, json, text } = await persist(() => request(this.net, this.member, 'GET', query))
    assert.equal(status, 200, text)
    return (json.entry ?? []).map(({ resource }) => resource)
  }

  async read() {
    const results = await this.#search(`Observation?patient=${this.#patient}&_count=200`)
    return results.map(({ valueQuantity }) => valueQuantity.value).sort((a, b) => a - b)
  }

  async verify() {
    const patients = await this.#search(`Patient?identifier=${this.#number.split('^')[0]}`)
    assert.equal(patients.length, 1)
    this.#patient = patients[0].id
    assert.deepEqual(await this.read(), this.#values, 'each result is stored once')
  }
}
