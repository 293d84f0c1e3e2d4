/** Makes a ward's messages, in which the patients take turns, and sends them over MLLP. */
import { DAY_MS } from '../../primitives/time.ts'
import { send } from '../hospital/feed-sender.ts'
import { untilApplied } from '../hospital/feed.ts'
import { letters } from '../hospital/fhir-data.ts'
import { sleep } from '../measure.ts'
import { visitsOf } from '../opening/messages.ts'
import type { FeedNetwork } from './network.ts'

const CONNECTIONS = 8
/** The queue is left to empty after this many messages, so that it never fills. */
const BURST_MESSAGES = 1_000

export interface Message {
  /** The patient's place in `Ward.numbers`. */
  readonly patient: number
  readonly text: string
}

export interface Ward {
  /** The patients' record numbers. */
  readonly numbers: readonly string[]
  /** Each patient's first message, which also enrols her. */
  readonly admissions: readonly Message[]
  readonly messages: readonly Message[]
}

export function makeWard(patients: number, messageCount: number): Ward {
  const numbers = Array.from({ length: patients }, letters)
  const count = 1 + Math.ceil(messageCount / patients)
  const endMs = Date.now() - DAY_MS
  const charts = numbers.map((name) => visitsOf({ shape: 'ward', count, name, endMs }).flat())
  const all = Array.from({ length: patients + messageCount }, (_, at) => {
    const patient = at % patients
    return { patient, text: charts[patient]![Math.floor(at / patients)]! }
  })
  return { numbers, admissions: all.slice(0, patients), messages: all.slice(patients) }
}

/** Sends one message every `intervalMs`, on one connection. Returns when the charts have all. */
export async function sendAtPace(
  net: FeedNetwork,
  messages: readonly Message[],
  intervalMs: number,
): Promise<void> {
  const startMs = performance.now()
  const beforeEach = (at: number): Promise<void> =>
    sleep(Math.max(0, startMs + at * intervalMs - performance.now()))
  const texts = messages.map(({ text }) => text)
  await send(net.mllpPort, texts, { beforeEach, resends: true })
  await untilApplied(net)
}

/** Sends as fast as the gateway answers, with each patient's messages on the same connection. */
export async function sendAtOnce(net: FeedNetwork, messages: readonly Message[]): Promise<void> {
  for (let from = 0; from < messages.length; from += BURST_MESSAGES) {
    const burst = messages.slice(from, from + BURST_MESSAGES)
    const lanes = Map.groupBy(burst, ({ patient }) => patient % CONNECTIONS)
    const texts = [...lanes.values()].map((lane) => lane.map(({ text }) => text))
    await Promise.all(texts.map((lane) => send(net.mllpPort, lane, { resends: true })))
    await untilApplied(net)
  }
}
