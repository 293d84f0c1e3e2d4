/** Limits the time that all callers without a credential together can spend on checking studies. */
import { Refusal } from '../../../gateway/core/refusal.ts'

/** A check blocks the event loop, so checks get this share of the time, after a first burst. */
const SHARE = 0.1
const BURST_MS = 5_000

export class CheckBudget {
  /** The moment at which all the time that was spent will have been earned again. */
  #repaidAtMs = 0

  /** Throws `GATEWAY_RATE_LIMITED` while the budget is overdrawn. A check that fails is charged too. */
  run<T>(check: () => T, nowMs = (): number => performance.now()): T {
    const startMs = nowMs()
    const retryAfterMs = Math.ceil(this.#repaidAtMs - startMs - BURST_MS / SHARE)
    if (retryAfterMs > 0) {
      const message = 'too many anonymous studies are being checked; try again later'
      throw new Refusal(429, 'GATEWAY_RATE_LIMITED', message, { retryAfterMs })
    }
    try {
      return check()
    } finally {
      this.#repaidAtMs = Math.max(this.#repaidAtMs, startMs) + (nowMs() - startMs) / SHARE
    }
  }
}
