/** Paces long background work, so that it does not delay blocks. */
import { setTimeout as sleep } from 'node:timers/promises'

/** A slice of work, and the longest rest after it. */
export const GENTLE = { workMs: 6, restMs: 15 } as const

/**
 * The returned function rests once a slice has passed, so that the work takes about `share` of the
 * time. It throws when `signal` aborts.
 */
export function gently(signal: AbortSignal, share: number = 0.3): () => Promise<void> {
  let start = performance.now()
  return async () => {
    signal.throwIfAborted()
    const workedMs = performance.now() - start
    if (workedMs < GENTLE.workMs) return
    // On a busy event loop most of that time was others' work, so the rest must not grow with it.
    await sleep(Math.min(GENTLE.restMs, workedMs * (1 / share - 1)))
    signal.throwIfAborted()
    start = performance.now()
  }
}
