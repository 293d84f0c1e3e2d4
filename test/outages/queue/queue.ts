// One hospital's queue: a sender that is acknowledged from it, and the steps at which it can be stopped.
import assert from 'node:assert/strict'
import { existsSync, mkdirSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { getFeedQueue } from '../../../client/portal/feed.ts'
import { setYamlValue } from '../../../host/yaml-writer.ts'
import { eventually } from '../../helpers/dev.ts'
import { newNumber, pid, resultOf } from '../../helpers/clients/feed.ts'
import { readAll } from '../../hospital/compare.ts'
import { Connection, PATIENCE_MS, persist } from '../../hospital/engine.ts'

const APPLICATION = 'QUEUED'
/** The pause is longer than the gateway's, which tries to reach the members every two seconds. */
const FIRST_MESSAGE = { attempts: 5, pauseMs: 2_500 }

/** Lies outside the member's folder, which may be destroyed. */
const stopsFolder = (net, member) => `${net.folderOf(member)}-stops`

/** Gives these members a queued sender, and gateways that can be stopped. Call it before they start. */
export async function prepareQueues(net, members, without = '') {
  const senders = [{ application: APPLICATION, acknowledge: 'queued' }]
  for (const member of members) {
    mkdirSync(stopsFolder(net, member))
    await setYamlValue(net.configOf(member, 'custodian'), ['senders'], senders)
    const query = new URLSearchParams({ folder: stopsFolder(net, member), without })
    const preload = `--import=${new URL(`stops.js?${query}`, import.meta.url)}`
    const flags = `${process.env.STELE_NODE_FLAGS ?? ''} ${preload}`
    net.site(member).env.gateway = { STELE_NODE_FLAGS: flags }
  }
}

export class Queue {
  #net
  #member
  #patients = []
  #nextValue = 100
  /** The messages of the last `fill`. */
  #sent = []
  #unanswered

  constructor(net, member) {
    this.#net = net
    this.#member = member
  }

  #file = (name) => join(stopsFolder(this.#net, this.#member), name)

  #stopAt(step) {
    rmSync(this.#file(`${step}.reached`), { force: true })
    writeFileSync(this.#file(step), '')
  }

  #untilReached(step) {
    const look = async () => ({ step, isReached: existsSync(this.#file(`${step}.reached`)) })
    return eventually(look, ({ isReached }) => isReached, PATIENCE_MS)
  }

  resume(steps = ['stored', 'waiting', 'applied']) {
    for (const step of steps) rmSync(this.#file(step), { force: true })
  }

  status = () =>
    getFeedQueue(this.#net.institution(this.#member).client, this.#net.gateway(this.#member))

  async #deliver(message) {
    const connection = new Connection(this.#net, this.#net.site(this.#member).ports.mllp)
    const sending = persist(() => connection.send(message))
    const { outcome, answer } = await sending.finally(() => connection.close())
    assert.equal(outcome, 'accepted', answer)
  }

  /** Sends a new result, or a correction of the patient's last one. */
  #send(patient, { isCorrection = false } = {}) {
    const value = this.#nextValue++
    const about = isCorrection ? { order: `order-${patient.values.pop()}`, status: 'C' } : {}
    patient.values.push(value)
    patient.messages++
    const time = new Date(Date.UTC(2025, 2, 2, 0, value)).toISOString().replace(/\D/g, '')
    const text = resultOf(pid(patient.number, patient.name, '19020202'), value, about)
      .replace('|LAB|', `|${APPLICATION}|`)
      .replace(/\|Hub\|\d+/, `|Hub|${time.slice(0, 14)}`)
    this.#sent.push({ id: String(value), route: 'mllp', text })
    return this.#deliver(this.#sent.at(-1))
  }

  /**
   * Queues one result. A gateway charts a message at once if the members do not store it in time, so
   * another is then sent. Her later messages cannot overtake a queued one.
   */
  async #queueFirstMessage(patient) {
    const countQueued = async () => (await persist(this.status)).queued
    const before = await countQueued()
    for (let attempt = 1; attempt <= FIRST_MESSAGE.attempts; attempt++) {
      await this.#send(patient)
      if ((await countQueued()) > before) return
      this.#sent.pop()
      await sleep(FIRST_MESSAGE.pauseMs)
    }
    assert.fail('the gateway charts every message at once, and queues none')
  }

  /**
   * Has messages acknowledged for a new patient and for the one before her, while none is applied.
   * Returns their number.
   */
  async fill() {
    this.#stopAt('waiting')
    this.#sent = []
    const name = `Queue${this.#patients.length}^Bed${this.#member}`
    this.#patients.push({ number: newNumber('Queue'), name, values: [], messages: 0 })
    const patients = this.#patients.slice(-2)
    for (const patient of patients) await this.#queueFirstMessage(patient)
    for (const isCorrection of [true, false])
      for (const patient of patients) await this.#send(patient, { isCorrection })
    await this.#untilReached('waiting')
    const { queued } = await persist(this.status)
    assert.ok(queued >= this.#sent.length, `only ${queued} of the messages are really queued`)
    return this.#sent.length
  }

  /** Lets a filled queue go on as far as this step. */
  async advanceTo(step, delayMs) {
    if (step === 'waiting') return
    if (step === 'stored') {
      this.#stopAt('stored')
      this.#unanswered = this.#send(this.#patients.at(-1))
      return this.#untilReached('stored')
    }
    this.#stopAt('applied')
    this.resume(['waiting'])
    await (step === 'applying' ? sleep(delayMs) : this.#untilReached('applied'))
  }

  async sendAgain() {
    for (const message of this.#sent) await this.#deliver(message)
  }

  async untilEmpty() {
    await this.#unanswered
    await eventually(this.status, (found) => found.isRecovered && found.queued === 0, PATIENCE_MS)
  }

  /** Checks that the last two patients have one account each, with every message once. */
  async verify(keeper = this.#member) {
    const search = (query) => readAll(this.#net, keeper, query, assert.fail)
    for (const { number, name, values, messages } of this.#patients.slice(-2)) {
      const accounts = await search(`Patient?identifier=${number.split('^')[0]}`)
      assert.equal(accounts.length, 1, `the acknowledged messages of ${name} are in one chart`)
      const [results, originals] = await Promise.all(
        ['Observation', 'DocumentReference'].map((type) =>
          search(`${type}?patient=${accounts[0].id}`),
        ),
      )
      const found = {
        values: results.map(({ valueQuantity }) => valueQuantity.value).sort((a, b) => a - b),
        versions: results.reduce((sum, { meta }) => sum + Number(meta.versionId), 0),
        originals: originals.length,
      }
      assert.deepEqual(found, { values, versions: messages, originals: messages })
    }
  }
}
