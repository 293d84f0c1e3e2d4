/** Holds judged reads until the institution's custodian, which waits at this node, answers them. */
import { Changes } from '../../../host/changes.ts'
import { readRefused } from './refusals.ts'

/** How long a read waits for the custodian, which must write to its disk first. */
const ANSWER_WAIT_MS = 10_000
/** A custodian that has not asked for reads for this long is away. */
const AWAY_MS = 3_000
const WAITING_MAX = 256
/** So many orders fit in one response. */
const BATCH = 32

interface Waiting {
  readonly order: Uint8Array
  readonly answered: Changes
  isHandedOut: boolean
  keys?: string | null
}

export class CustodianLine {
  readonly #waiting = new Map<string, Waiting>()
  readonly #arrivals = new Changes()
  readonly #signal: AbortSignal
  #listeners = 0
  #heardAtMs = -Infinity

  constructor(signal: AbortSignal) {
    this.#signal = signal
  }

  get isAway(): boolean {
    return this.#listeners === 0 && performance.now() > this.#heardAtMs + AWAY_MS
  }

  /** Returns the sealed keys, once the custodian has journalled the read. Throws `OUTAGE_READ_REFUSED`. */
  async ask(id: string, order: Uint8Array): Promise<string> {
    if (this.#waiting.size >= WAITING_MAX || this.#waiting.has(id)) throw readRefused('busy')
    const waiting: Waiting = { order, answered: new Changes(), isHandedOut: false }
    this.#waiting.set(id, waiting)
    this.#arrivals.notify()
    await waiting.answered.after(0, ANSWER_WAIT_MS, this.#signal)
    this.#waiting.delete(id)
    if (typeof waiting.keys !== 'string') throw readRefused('unavailable')
    return waiting.keys
  }

  /** Hands out each order once. If there is none, it waits up to `waitMs` for one. */
  async next(waitMs: number, signal: AbortSignal): Promise<Uint8Array[]> {
    const fresh = (): Waiting[] => [...this.#waiting.values()].filter((each) => !each.isHandedOut)
    this.#listeners++
    if (fresh().length === 0) await this.#arrivals.after(this.#arrivals.count, waitMs, signal)
    this.#listeners--
    if (signal.aborted) return []
    this.#heardAtMs = performance.now()
    const batch = fresh().slice(0, BATCH)
    for (const waiting of batch) waiting.isHandedOut = true
    return batch.map(({ order }) => order)
  }

  /** `keys` is null if the custodian refuses. Returns false if nobody waits any more. */
  answer(id: string, keys: string | null): boolean {
    const waiting = this.#waiting.get(id)
    if (waiting === undefined) return false
    waiting.keys = keys
    waiting.answered.notify()
    return true
  }
}
