import { randomInt } from 'node:crypto'
import type { Clock, Random } from '../primitives/ports.ts'
import { drawRandomBytes } from './random-bytes.ts'

/** The machine's own clocks. */
export const systemClock: Clock = { nowMs: () => Date.now(), monotonicMs: () => performance.now() }
/** The machine's own randomness. */
export const systemRandom: Random = { bytes: drawRandomBytes, jitter: (below) => (below <= 1 ? 0 : randomInt(below)) }
