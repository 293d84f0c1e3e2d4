/** Paces long work, so that it does not delay blocks or requests. */
import { setImmediate, setTimeout as sleep } from 'node:timers/promises'

/** A slice of work, and the longest rest after it. */
export const GENTLE = { workMs: 6, restMs: 15 } as const
/** The share for work that a caller waits for. It lets other work run, but does not rest. */
export const FULL_SPEED = 1

export type Pause = () => Promise<void>

/**
 * The returned function rests once a slice has passed, so that the work takes about `share` of the
 * time. It throws when `signal` aborts.
 */
export function gently(signal: AbortSignal | undefined, share: number = 0.3): Pause {
  let start = performance.now()
  return async () => {
    signal?.throwIfAborted()
    const workedMs = performance.now() - start
    if (workedMs < GENTLE.workMs) return
    // On a busy event loop most of that time was others' work, so the rest must not grow with it.
    const restMs = Math.min(GENTLE.restMs, workedMs * (1 / share - 1))
    await (restMs > 0 ? sleep(restMs) : setImmediate())
    signal?.throwIfAborted()
    start = performance.now()
  }
}
