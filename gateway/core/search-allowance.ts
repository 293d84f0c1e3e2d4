/** Limits each caller's lists of patients and searches by name, so that nobody pages through the register unnoticed. */
import { LRUCache } from 'lru-cache'
import { entriesUpTo } from '../../primitives/collections/cache-limit.ts'
import { Refusal } from './refusal.ts'

/**
 * The limit is a leaky bucket that is measured in time. Each search and each patient found adds its
 * cost, and a caller may owe one minute. That allows 300 searches at once, then 5 a second.
 */
export const COST_MS = { search: 200, patient: 20 } as const
const AHEAD_MS_MAX = 60_000

export class SearchAllowance {
  /** For each caller, the time at which its bucket will be empty. */
  readonly #paidAtMs = new LRUCache<string, number>(entriesUpTo(100_000))

  /** Charges one search, or throws a 429 if the caller is over the limit. */
  admit(caller: string, nowMs = performance.now()): void {
    const retryAfterMs = (this.#paidAtMs.get(caller) ?? 0) + COST_MS.search - nowMs - AHEAD_MS_MAX
    if (retryAfterMs > 0) {
      const message = 'too many searches for patients by name or birth date, or lists of patients'
      throw new Refusal(429, 'GATEWAY_RATE_LIMITED', message, { retryAfterMs })
    }
    this.charge(caller, COST_MS.search, nowMs)
  }

  charge(caller: string, costMs: number, nowMs = performance.now()): void {
    this.#paidAtMs.set(caller, Math.max(this.#paidAtMs.get(caller) ?? 0, nowMs) + costMs)
  }
}
