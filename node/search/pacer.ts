/** Splits long work, so that a search never holds up consensus. */
import { setImmediate } from 'node:timers/promises'

const SLICE_MS = 8

export type Pause = () => Promise<void>

/** The returned function yields to the event loop once a slice of time has passed. */
export function pacer(): Pause {
  let start = performance.now()
  return async () => {
    if (performance.now() - start < SLICE_MS) return
    await setImmediate()
    start = performance.now()
  }
}
