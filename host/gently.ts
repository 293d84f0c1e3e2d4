/** Paces long background work, so that it does not delay blocks. */
import { setTimeout as sleep } from 'node:timers/promises'

export const GENTLE = { workMs: 5, restMs: 20 } as const

/** The returned function rests once a slice of work has passed. It throws when `signal` aborts. */
export function gently(signal: AbortSignal): () => Promise<void> {
  let start = performance.now()
  return async () => {
    signal.throwIfAborted()
    if (performance.now() - start < GENTLE.workMs) return
    await sleep(GENTLE.restMs, undefined, { signal })
    start = performance.now()
  }
}
