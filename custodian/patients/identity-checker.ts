/**
 * Does the work of `stele identity check` on a schedule, and counts the reviews that wait for a
 * person. Due identifiers are looked up once in each UTC day, because the search budget renews then.
 *
 * The check looks patients' identifiers up at other institutions. On a match it sends a claim,
 * which asks the patient there whether the account here is hers. If she says no, that is a dispute.
 */
import type { Task } from '../../host/tasks.ts'
import { checkDueAccounts } from '../../institution/enrolment/due-checks.ts'
import { collectDisputes, NO_OTHER_INDEX } from '../../institution/enrolment/identity-elsewhere.ts'
import { toHex } from '../../primitives/bytes.ts'
import { SEARCH_BUDGETS } from '../../primitives/calls/search.ts'
import { errorCode } from '../../primitives/error.ts'
import type { Logger } from '../../primitives/ports.ts'
import { DAY_MS } from '../../primitives/time.ts'
import type { ReviewStore } from './review-store.ts'

const HOUR_MS = 3_600_000
export const IDENTITY_CHECKS = {
  schedule: { firstMs: HOUR_MS, intervalMs: HOUR_MS, retryMs: HOUR_MS },
  countSchedule: { firstMs: 0, intervalMs: 10_000, retryMs: 60_000 },
  /** A backlog must leave lookups for the day's enrolments, where a match can still stop a fraud. */
  reservedLookups: SEARCH_BUDGETS.enrolment.member / 2,
}

/** These causes end a run although nothing is broken. */
const HARMLESS_STOP_CAUSES = new Set([
  NO_OTHER_INDEX,
  'UPGRADE_VOTE_MISSING',
  'CLIENT_SEARCH_BUDGET_SPENT',
])

type CheckerParts = Parameters<typeof checkDueAccounts>[0] & { readonly logger: Logger }

export interface IdentityReadings {
  readonly pendingReviews: number
  /** The last attempt to look up identifiers, or to collect disputes, met a fault. */
  readonly isFailing: boolean
}

export class IdentityChecker {
  readonly background: readonly Task[]
  readonly #parts: CheckerParts
  readonly #reviews: ReviewStore
  readonly #failing = new Set<'lookups' | 'disputes'>()
  #checkedDay: number | undefined
  #countedRevision: number | undefined
  #pendingReviews = 0
  #untracedClaims: readonly string[] = []

  constructor(parts: CheckerParts, reviews: ReviewStore) {
    this.#parts = parts
    this.#reviews = reviews
    const { schedule, countSchedule } = IDENTITY_CHECKS
    this.background = [
      { schedule, failure: 'the identity check failed', pass: () => this.#lookUpDueIdentifiers() },
      {
        schedule,
        failure: 'identity disputes were not collected',
        pass: () => this.#collectDisputes(),
      },
      {
        schedule: countSchedule,
        failure: 'reviews were not counted',
        pass: () => this.#countPendingReviews(),
      },
    ]
  }

  get readings(): IdentityReadings {
    return { pendingReviews: this.#pendingReviews, isFailing: this.#failing.size > 0 }
  }

  async #lookUpDueIdentifiers(): Promise<void> {
    const day = Math.floor(Date.now() / DAY_MS)
    if (day === this.#checkedDay) return
    const run = await checkDueAccounts(this.#parts, IDENTITY_CHECKS).catch((error: unknown) => {
      this.#failing.add('lookups')
      throw error
    })
    const { logger, signal } = this.#parts
    signal?.throwIfAborted()
    const hasFailed = run.stoppedBy !== undefined && !HARMLESS_STOP_CAUSES.has(run.stoppedBy)
    if (hasFailed) this.#failing.add('lookups')
    else this.#failing.delete('lookups')
    // The next pass repeats a failed run, unless that could ask a patient twice in one day.
    if (!hasFailed || run.claims > 0) this.#checkedDay = day
    logger[hasFailed ? 'warn' : 'info']({ event: 'identity-check', ...run }, 'identity check ended')
  }

  async #collectDisputes(): Promise<void> {
    const untraced = await collectDisputes(this.#parts).catch((error: unknown): Uint8Array[] => {
      // Before the upgrade there are no claims.
      if (errorCode(error) === 'UPGRADE_VOTE_MISSING') return []
      this.#failing.add('disputes')
      throw error
    })
    this.#failing.delete('disputes')
    const claims = untraced.map(toHex)
    for (const claim of claims.filter((each) => !this.#untracedClaims.includes(each)))
      this.#parts.logger.warn({ claim }, 'a claim is disputed, but no account is known for it')
    this.#untracedClaims = claims
  }

  async #countPendingReviews(): Promise<void> {
    const { revision } = this.#reviews
    if (revision === this.#countedRevision) return
    const all = await this.#reviews.list()
    this.#pendingReviews = all.filter(({ status }) => status === 'pending').length
    this.#countedRevision = revision
  }
}
