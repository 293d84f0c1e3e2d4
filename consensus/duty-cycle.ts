/**
 * Keeps long synchronous work to half of the time. The event loop needs the other half for
 * heartbeats and requests, and followers need it to keep up with a leader's blocks.
 */
import type { Clock } from '../primitives/ports.ts'

/** Work may run ahead of its rest by this much, so ordinary bursts never wait. */
const BURST_MS = 200
/** A pause of the whole process looks like long work, and must not cost a long rest. */
const REST_MS_MAX = 1_000

export class DutyCycle {
  readonly #clock: Pick<Clock, 'monotonicMs'>
  #restedAtMs = -Infinity

  constructor(clock: Pick<Clock, 'monotonicMs'>) {
    this.#clock = clock
  }

  /** How long to wait before the next piece of work; 0 if it may start now. */
  get restMs(): number {
    return Math.max(0, this.#restedAtMs - BURST_MS - this.#clock.monotonicMs())
  }

  run<T>(work: () => T): T {
    const startMs = this.#clock.monotonicMs()
    try {
      return work()
    } finally {
      const endMs = this.#clock.monotonicMs()
      const restedAtMs = Math.max(this.#restedAtMs, startMs) + 2 * (endMs - startMs)
      this.#restedAtMs = Math.min(restedAtMs, endMs + REST_MS_MAX)
    }
  }
}
