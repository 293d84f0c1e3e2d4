/** Keeps a long load from crowding out live traffic, and carries it through an outage. */
import { isRetryable } from '../../client/errors.ts'
import { isDiskFull } from '../../host/disk-full.ts'
import { retry } from '../../primitives/async/retry.ts'
import { awaitsRecovery } from '../core/retry.ts'

/** How much longer than at its best a small request may take before the load backs off. */
const DELAY_MS_MAX = 100
const OUTAGE_MS_MAX = 15 * 60_000

/**
 * Sets `lanes`, the number of parts of an export that are stored at once. It adds one after a quick
 * probe, and halves them after a slow one. A probe is a small request to the node and the
 * custodian.
 */
export class Pace {
  readonly #lanesMax: number
  #bestMs = Infinity
  lanes: number

  constructor(lanesMax: number) {
    this.#lanesMax = lanesMax
    this.lanes = Math.min(4, lanesMax)
  }

  /** Adjusts `lanes` to the duration of a probe, which is Infinity if it failed. */
  observe(ms: number): void {
    this.#bestMs = Math.min(this.#bestMs, ms)
    const isQuick = ms < this.#bestMs + DELAY_MS_MAX
    this.lanes = isQuick ? Math.min(this.#lanesMax, this.lanes + 1) : Math.ceil(this.lanes / 2)
  }
}

/** Repeats a step while the node or the custodian is away. */
export function throughOutage<T>(step: () => Promise<T>, signal?: AbortSignal): Promise<T> {
  let untilMs: number | undefined
  const when = (error: unknown): boolean => {
    if (!isRetryable(error) || isDiskFull(error) || awaitsRecovery(error)) return false
    untilMs ??= performance.now() + OUTAGE_MS_MAX
    return performance.now() < untilMs
  }
  return retry(step, { when, pauseMs: 1000, signal })
}
