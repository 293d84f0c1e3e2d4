/** Limits the presentations that a node verifies for each member that relays them. */
import { SteleError } from '../../primitives/error.ts'
import type { Clock } from '../../primitives/ports.ts'

/** One in half a second on average, and eight at once. */
export const PRESENTATION_QUOTA = { pauseMs: 500, burst: 8 } as const

export class PresentationQuota {
  readonly #clock: Pick<Clock, 'monotonicMs'>
  /** Member → when its quota is whole again. */
  readonly #wholeAtMs = new Map<number, number>()

  constructor(clock: Pick<Clock, 'monotonicMs'>) {
    this.#clock = clock
  }

  /** Throws `CONSENSUS_BUSY`. */
  take(member: number): void {
    const { pauseMs, burst } = PRESENTATION_QUOTA
    const nowMs = this.#clock.monotonicMs()
    const wholeAtMs = Math.max(nowMs, this.#wholeAtMs.get(member) ?? 0) + pauseMs
    if (wholeAtMs - nowMs > burst * pauseMs) {
      const message = 'this member has relayed too many anonymous requests; try again in a moment'
      throw new SteleError({
        code: 'CONSENSUS_BUSY',
        message,
        details: { member },
        retryable: true,
      })
    }
    this.#wholeAtMs.set(member, wholeAtMs)
  }
}
