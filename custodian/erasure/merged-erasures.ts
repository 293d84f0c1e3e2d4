/**
 * Asks staff whether an account that is merged with an erased one is the same patient's, and
 * carries out their answer (ADR 0147). The ledger says which accounts are undecided. The review
 * queue only mirrors that, so it can be lost, and an answer to an outdated question erases nothing.
 */
import { erasePatient, listErasures } from '../../client/actions/erasure/erase.ts'
import type { ChartLog } from '../../client/actions/get-chart-log.ts'
import { getMergeStatus, unmergeAccounts } from '../../client/actions/merges.ts'
import { sendAndWait } from '../../client/actions/wait-for-receipt.ts'
import type {
  Doubt,
  Review,
  ReviewDecision,
} from '../../custodian-api/patients/identity-reviews.ts'
import { splitNotes } from '../../custodian-api/patients/patient-identity.ts'
import { readStoredChart, type PackParts } from '../../institution/charts/stored-chart.ts'
import { fromHex, toHex } from '../../primitives/bytes.ts'
import { announcedBy } from '../../primitives/calls/charts/announcements.ts'
import type { RpcMergeStatus } from '../../primitives/rpc-types.ts'
import { KeyedLock } from '../../storage/keyed-lock.ts'
import { eraseInBatches, type FollowUpParts } from './erase-in-batches.ts'
import { splitCareAtErasure } from './older-care.ts'

type GroupErasure = NonNullable<RpcMergeStatus['erasure']>

/** Reads which of the accounts merged with this one are erased. Undefined if none is. */
async function readGroupErasure(
  { client, signal }: FollowUpParts,
  account: Uint8Array,
): Promise<GroupErasure | undefined> {
  return (await getMergeStatus(client, account, { signal, consistency: 'linearizable' })).erasure
}

/** The erasure in the account's group, if staff have yet to decide on this account. */
async function findUndecided(
  services: FollowUpParts,
  account: Uint8Array,
): Promise<GroupErasure | undefined> {
  const erasure = await readGroupErasure(services, account)
  return erasure?.undecided.includes(toHex(account)) ? erasure : undefined
}

/** The height at which the first of these accounts was closed for its erasure, or Infinity. */
export async function findErasureHeight(
  { client, signal }: FollowUpParts,
  accounts: readonly string[],
): Promise<number> {
  const lists = await Promise.all(
    accounts.map((account) => listErasures(client, { subject: fromHex(account), signal })),
  )
  return Math.min(
    ...lists
      .flat()
      .filter(({ all }) => all)
      .map(({ height }) => height),
  )
}

export class MergedErasures {
  readonly #services: FollowUpParts & PackParts
  readonly #lock = new KeyedLock()

  constructor(services: FollowUpParts & PackParts) {
    this.#services = services
  }

  /** Opens a review for each undecided account of this chart's group. */
  async ask({ head, rows, chart }: ChartLog): Promise<void> {
    // Only an erasure of the whole account raises the question. Its announcement names no records.
    // One that was undone counts too, because the account may be undecided again.
    const announcesWholeErasure = (row: ChartLog['rows'][number]): boolean =>
      announcedBy(row)?.length === 0
    if (!head.erased && !rows.some(announcesWholeErasure)) return
    return this.#lock.run('reviews', async () => {
      const erasure = await readGroupErasure(this.#services, chart.subject)
      if (erasure === undefined) return
      for (const account of erasure.undecided) await this.#openReview(fromHex(account))
    })
  }

  /** Lists the reviews, and deletes those that an undo, an unmerge or an erasure has answered. */
  list(): Promise<Review[]> {
    const { reviews } = this.#services.keys
    return this.#lock.run('reviews', async () => {
      const current: Review[] = []
      for (const review of await reviews.list()) {
        if (review.reason !== 'erased-merge') continue
        const isOutdated =
          review.status === 'pending' && !(await findUndecided(this.#services, review.about))
        if (isOutdated) await reviews.remove(review)
        else current.push(review)
      }
      return current
    })
  }

  /**
   * Carries out a decision: approval erases the account, and rejection undoes the merge. Returns
   * the review. Undefined if the question no longer stands. After a failure, the review is still
   * pending.
   */
  decide(id: Uint8Array, status: ReviewDecision, nowMs: number): Promise<Review | undefined> {
    const { reviews } = this.#services.keys
    return this.#lock.run('reviews', async () => {
      const review = await reviews.find(id)
      if (review?.reason !== 'erased-merge') return undefined
      const erasure = await findUndecided(this.#services, review.about)
      // A signed decision works once, even if its effect was undone since, so a repeat changes
      // nothing.
      if (erasure === undefined || review.status !== 'pending')
        return review.status === status ? review : undefined
      if (status === 'approved') await this.#erase(review.about, erasure)
      else await this.#unmergeFromErased(review.about, erasure)
      return reviews.decide(id, status, nowMs)
    })
  }

  /** Opens a pending review of the account, in place of any that was decided before. */
  async #openReview(account: Uint8Array): Promise<void> {
    const { patients, reviews } = this.#services.keys
    const { identity } = splitNotes(await patients.identity(account))
    const doubt: Doubt = { reason: 'erased-merge', about: account, account, identity, others: [] }
    const { status } = await reviews.open(doubt, Date.now())
    if (status === 'pending') return
    await reviews.remove(doubt)
    await reviews.open(doubt, Date.now())
  }

  /** Undoes the merge of this account with each erased account of its group. */
  async #unmergeFromErased(from: Uint8Array, { erased }: GroupErasure): Promise<void> {
    const { client, signal } = this.#services
    for (const into of erased.map(fromHex))
      await unmergeAccounts(client, { from, into }, { signal })
  }

  /** Erases the account. If it has taken new care since her erasure, only the older records go. */
  async #erase(subject: Uint8Array, { erased, areClosed }: GroupErasure): Promise<void> {
    const { client, signal } = this.#services
    const height = await findErasureHeight(this.#services, erased)
    const stored = await readStoredChart(this.#services, subject)
    const { older: olderRecords, hasNewer } = await splitCareAtErasure(
      stored,
      await this.#services.keys.tagKey(subject),
      height,
    )
    if (!hasNewer) {
      await erasePatient(client, { subject, signal })
      return
    }
    await eraseInBatches(this.#services, subject, olderRecords)
    if (!areClosed) return
    const call = { contract: 'identity', call: 'spareMerged', args: { account: subject } } as const
    await sendAndWait(client, call, { signal })
  }
}
