// An interface engine: it sends one message at a time, and repeats it until it has a final answer.
import { on } from 'node:events'
import { connect } from 'node:net'
import { setTimeout as sleep } from 'node:timers/promises'
import { framed } from '../helpers/clients/mllp.ts'

export const HOSPITAL = 1
export const PATIENCE_MS = 240_000
const HL7 = { 'content-type': 'x-application/hl7-v2+er7' }

const temporary = (message) => Object.assign(new Error(message), { retryable: true })
export const isTemporary = (error) =>
  error.retryable || /^(ECONN|EPIPE|UND_ERR_)/.test(error.cause?.code ?? error.code)

/** Repeats `work` while it fails as it may during an outage. */
export async function persist(work, onRetry = () => {}, patienceMs = PATIENCE_MS) {
  const deadline = Date.now() + patienceMs
  for (; ; await sleep(500)) {
    try {
      return await work()
    } catch (error) {
      if (!isTemporary(error) || Date.now() > deadline) throw error
      onRetry()
    }
  }
}

/** One FHIR request, for `persist`. */
export async function request(net, ...args) {
  const answer = await net.fhir(...args)
  if ([429, 503].includes(answer.status)) throw temporary(answer.text)
  return answer
}

export class Connection {
  #socket
  #chunks

  constructor(net, port) {
    Object.assign(this, { net, port })
  }

  /** One attempt, for `persist`. The outcome is `accepted`, `training` or `refused`. */
  async send({ id, route, text }) {
    if (route !== 'mllp') {
      const args = route === 'fhir' ? ['', text] : ['$ingest', text, HL7]
      const { status, text: answer } = await request(this.net, HOSPITAL, 'POST', ...args)
      const refusal = answer.includes('HL7_PROCESSING_ID') ? 'training' : 'refused'
      return { outcome: status < 300 ? 'accepted' : refusal, answer: `${status} ${answer}` }
    }
    const ack = await this.#exchange(text)
    const answer = ack.split('\r').slice(1, -2).join(' ')
    const [, code, answered] = /\rMSA\|(\w+)\|([^|\r]*)/.exec(ack)
    if (answered !== id) throw new Error(`${id} got another message's acknowledgement: ${answer}`)
    if (code !== 'AR') return { outcome: code === 'AA' ? 'accepted' : 'refused', answer }
    if (/\|202\^/.test(answer)) return { outcome: 'training', answer }
    throw temporary(`${id}: ${answer}`)
  }

  async #exchange(text) {
    if (this.#socket === undefined || this.#socket.destroyed) {
      const socket = connect({ port: this.port, host: '127.0.0.1', noDelay: true })
      socket.setTimeout(PATIENCE_MS, () => socket.destroy(new Error('no acknowledgement came')))
      this.#chunks = on(socket, 'data', { close: ['close'] })
      this.#socket = socket
    }
    this.#socket.write(framed(text))
    let ack = ''
    while (!ack.endsWith('\x1c\r')) {
      const { done, value } = await this.#chunks.next()
      if (done) throw temporary('the connection closed')
      ack += value[0]
    }
    return ack
  }

  close() {
    this.#socket?.destroy()
  }
}

/** Gives each department its own connections: one, and its share of the rest of `count`. */
export class Switchboard {
  #lines = new Map()

  constructor(net, port, messages, count) {
    const departments = Map.groupBy(messages, ({ department }) => department)
    const spare = Math.max(0, count - departments.size)
    for (const [department, own] of departments) {
      const length = 1 + Math.floor((spare * own.length) / messages.length)
      const all = Array.from({ length }, () => new Connection(net, port))
      this.#lines.set(department, { all, idle: [...all], waiting: [] })
    }
  }

  async send(message) {
    const { idle, waiting } = this.#lines.get(message.department)
    const connection = idle.shift() ?? (await new Promise((resolve) => waiting.push(resolve)))
    try {
      return await connection.send(message)
    } finally {
      if (waiting.length > 0) waiting.shift()(connection)
      else idle.push(connection)
    }
  }

  close() {
    for (const { all } of this.#lines.values()) for (const connection of all) connection.close()
  }
}

/** Runs `work(item, lane)` on every item, one at a time in each lane. */
export async function inLanes(lanes, items, work) {
  const queue = items.values()
  await Promise.all(
    lanes.map(async (lane) => {
      for (const item of queue) await work(item, lane)
    }),
  )
}
