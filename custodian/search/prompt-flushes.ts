/**
 * Decides whether a gateway's write is indexed within a second, or waits for the batch.
 *
 * Each flush costs every node a transaction, so a steady feed must share them. A hospital with few
 * writes gains nothing by waiting. This is a token bucket: a flush of writes takes a token if there
 * is one, and a write waits for the batch while there is none.
 */

/** A token comes back more slowly than batches follow each other, so a steady feed never has one. */
export const PROMPT_FLUSHES = { tokensMax: 3, refillMs: 30_000 } as const

export class PromptFlushes {
  /** The tokens that are missing from a full bucket, as of `#countedAtMs`. */
  #taken = 0
  #countedAtMs = 0
  #hasWrites = false

  /** Notes a write, and returns whether it may be flushed without waiting for the batch. */
  admit(nowMs: number): boolean {
    this.#hasWrites = true
    return this.#takenAt(nowMs) + 1 <= PROMPT_FLUSHES.tokensMax
  }

  /** Notes that a flush begins, for whatever reason. */
  flushing(nowMs: number): void {
    if (!this.#hasWrites) return
    this.#taken = Math.min(PROMPT_FLUSHES.tokensMax, this.#takenAt(nowMs) + 1)
    this.#countedAtMs = nowMs
    this.#hasWrites = false
  }

  #takenAt(nowMs: number): number {
    return Math.max(0, this.#taken - (nowMs - this.#countedAtMs) / PROMPT_FLUSHES.refillMs)
  }
}
