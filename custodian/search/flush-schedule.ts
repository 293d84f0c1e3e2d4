/**
 * Decides when the indexer flushes, which is to index the charts in its urgent queue.
 *
 * A flush costs a transaction, so the writes of a steady feed wait for a batch (ADR 0226). Rare
 * writes, and changes that the indexer asks for, are flushed ahead of it.
 */
import { PromptFlushes } from './prompt-flushes.ts'

const TIMES = {
  /** A change waits at most this long for a flush. The ledger is also looked at this often. */
  batchMs: 20_000,
  /** Changes that do not wait for the batch still gather this long for one segment. */
  gatherMs: 500,
  gatherMaxMs: 10_000,
} as const
/** A long import is indexed as it goes, after this many records, so that its flush is short. */
const BULK_RECORDS = 4_000
/** Under load, flushes ahead of the batch pause this many times as long as the last one took. */
const GATHER_FACTOR = 10

export class FlushSchedule {
  readonly #promptFlushes = new PromptFlushes()
  /** When keys last came from an importer, and for how many records since the last flush. */
  #recentImports = { atMs: -Infinity, records: 0 }
  /** When the oldest change that waits for the batch has waited long enough. */
  #batchAtMs = Infinity
  /** When a flush ahead of the batch is wanted. It also waits for `#gatherUntilMs`. */
  #flushAtMs = Infinity
  #gatherUntilMs = 0

  /** Adds a change of so many records to the batch. */
  addToBatch(records: number): void {
    this.#recentImports = {
      atMs: performance.now(),
      records: this.#recentImports.records + records,
    }
    // The flush comes before searchers would be warned of a backlog.
    this.#batchAtMs = Math.min(this.#batchAtMs, performance.now() + TIMES.batchMs)
  }

  /** Notes a gateway's write, and returns whether such writes are rare enough to skip the batch. */
  admitPromptFlush(): boolean {
    return this.#promptFlushes.admit(performance.now())
  }

  /** Asks for a flush ahead of the batch, once further changes have had a moment to gather. */
  requestSoon(): void {
    this.#requestWithin(TIMES.gatherMs)
  }

  /** Asks for a flush ahead of the batch. Only the pause after the last such flush delays it. */
  requestNow(): void {
    this.#requestWithin(0)
  }

  #requestWithin(ms: number): void {
    this.#flushAtMs = Math.min(this.#flushAtMs, performance.now() + ms)
  }

  /** Counts the writers as quiet, so that a flush is due unless one of them writes first. */
  assumeQuiet(): void {
    this.#recentImports.atMs = -Infinity
  }

  /** Notes that a flush begins, for whatever reason. It covers all that has waited so far. */
  flushing(): void {
    this.#recentImports.records = 0
    this.#batchAtMs = Infinity
    this.#flushAtMs = Infinity
    this.#promptFlushes.flushing(performance.now())
  }

  /** Calls `flush` if the batch is due or large, urgent changes have gathered, or writers are quiet. */
  async runIfDue(flush: () => Promise<void>): Promise<void> {
    const now = performance.now()
    const isQuiet = now - this.#recentImports.atMs >= TIMES.batchMs
    const hasGathered = now >= Math.max(this.#flushAtMs, this.#gatherUntilMs)
    const isBatchDue = now >= this.#batchAtMs || this.#recentImports.records >= BULK_RECORDS
    const isDue = isBatchDue || hasGathered || isQuiet
    if (!isDue) return
    await flush()
    const end = performance.now()
    // A long batch must not hold up the next new patient.
    if (hasGathered)
      this.#gatherUntilMs = end + Math.min(GATHER_FACTOR * (end - now), TIMES.gatherMaxMs)
    // Without new keys, the next look at the ledger can wait.
    if (isQuiet) this.#recentImports.atMs = end
  }
}
