/** Lists the uses of break-glass that concern an account, and reviews them (docs/staff/emergency.md). */
import { forEachBounded } from '../../../primitives/bounded.ts'
import { equalBytes } from '../../../primitives/bytes.ts'
import type { ReviewOutcome } from '../../../primitives/calls/emergency.ts'
import { DAY_MS } from '../../../primitives/time.ts'
import { attemptInto } from '../../audit/attempt.ts'
import type { AuditGap } from '../../audit/attempt.ts'
import { loadRequesters } from '../../audit/requesters.ts'
import type { Requester } from '../../audit/requesters.ts'
import { requesterWords } from '../../audit/sentence.ts'
import { provenAccount, signedOf } from '../../charts/sources.ts'
import type { Client, SignedOptions } from '../../create-client.ts'
import { catchUp } from '../../notices/catch-up.ts'
import { groupFlaggedReads, type FlaggedReads } from '../../emergency/flagged-reads.ts'
import { emergenciesOf } from '../../emergency/history.ts'
import type { ListedEmergency } from '../../emergency/history.ts'
import { reasonsOf } from '../../emergency/reasons.ts'
import type { StatedReasons } from '../../emergency/reasons.ts'
import { listNotices } from '../family/notices.ts'
import type { NoticeList, NoticeOptions } from '../family/notices.ts'
import type { SendOptions } from '../send-transaction.ts'
import { sendAndWait } from '../wait-for-receipt.ts'
import type { ConfirmedReceipt, WaitOptions } from '../wait-for-receipt.ts'

export type { ListedEmergency }

export interface EmergencyList<T = ListedEmergency> extends Omit<NoticeList, 'notices'> {
  /** Oldest first. */
  readonly emergencies: T[]
}

export interface PendingReview extends ListedEmergency, StatedReasons {
  /** Null if the account could not be proven. */
  readonly person: Requester | null
  /** "Dr Rao, physician at Lakeside Clinic" */
  readonly clinicianName: string
  /** It blocks the clinician's next use of break-glass. */
  readonly overdue: boolean
}

export interface ReviewQueue extends EmergencyList<PendingReview> {
  /** The last 30 days' reads of outages that the ledger would have refused, oldest first. */
  readonly flagged: readonly (FlaggedReads & { readonly requesterName: string })[]
  readonly gaps: readonly AuditGap[]
}

/** How long one that the other institution has reviewed stays in the queue. */
const SECOND_REVIEW_MS = 30 * DAY_MS
const FLAGGED_SHOWN_MS = 30 * DAY_MS
const TRAILS_AT_ONCE = 4

/** From the reader's notices, as a clinician, patient, guardian or officer. Default: all of them. */
export async function listEmergencies(
  client: Client,
  { sinceMs = 0, ...options }: NoticeOptions = {},
): Promise<EmergencyList> {
  const { notices, ...list } = await listNotices(client, { ...options, sinceMs })
  return { ...list, emergencies: emergenciesOf(notices) }
}

/** The signing officer's queue. A failed lookup hides no emergency: `gaps` names it. */
export async function listEmergencyReviews(
  client: Client,
  options: SignedOptions = {},
): Promise<ReviewQueue> {
  const officer = client.signer(options.account).id
  const nowMs = client.nowMs()
  const { notices, ...list } = await listNotices(client, { ...options, sinceMs: 0 })
  const reads = groupFlaggedReads(notices, nowMs - FLAGGED_SHOWN_MS)
  const { member } = await provenAccount(client, officer, signedOf(options))
  const open = emergenciesOf(notices).filter(
    ({ asOfficer, clinician, reviews, sinceMs, reportedMs = sinceMs }) =>
      asOfficer &&
      !equalBytes(clinician, officer) &&
      (reviews.length === 0 || (reviews.length === 1 && nowMs < reportedMs + SECOND_REVIEW_MS)),
  )
  const gaps: AuditGap[] = []
  const attempt = attemptInto(gaps, options.signal)
  const ids = open.flatMap((each) => [each.clinician, ...each.reviews.map((r) => r.reviewer)])
  ids.push(...reads.map(({ requester }) => requester))
  const personAt = await attempt('requesters', () => loadRequesters(client, ids, attempt, options))
  const waiting = open.filter(({ reviews }) =>
    reviews.every(({ reviewer, timeMs }) => personAt?.(reviewer, timeMs)?.member !== member),
  )
  const stated = new Map<ListedEmergency, StatedReasons | undefined>()
  await forEachBounded(waiting, TRAILS_AT_ONCE, async (each) => {
    stated.set(each, await attempt('reasons', () => reasonsOf(client, each, options)))
  })
  const emergencies = waiting.map((each): PendingReview => {
    const person = personAt?.(each.clinician, each.sinceMs) ?? null
    return {
      ...each,
      ...(stated.get(each) ?? { reasons: [], reasonState: 'unavailable' }),
      person,
      clinicianName: requesterWords(each.clinician, person).replace(/,$/, ''),
      overdue: each.reviews.length === 0 && each.reviewDueMs <= nowMs,
    }
  })
  const flagged = reads.map((each) => {
    const person = personAt?.(each.requester, each.firstMs) ?? null
    return { ...each, requesterName: requesterWords(each.requester, person).replace(/,$/, '') }
  })
  return { ...list, emergencies, flagged, gaps }
}

/**
 * For a privacy officer of the patient's or the clinician's institution. `unjustified` also ends
 * the access. Throws `UPGRADE_VOTE_MISSING` and `CLIENT_TX_FAILED`.
 */
export async function reviewEmergency(
  client: Client,
  { emergency, outcome }: { readonly emergency: Uint8Array; readonly outcome: ReviewOutcome },
  options: SendOptions & WaitOptions = {},
): Promise<ConfirmedReceipt> {
  await catchUp(client, options)
  const call = { contract: 'emergency', call: 'review', args: { emergency, outcome } } as const
  return sendAndWait(client, call, { everywhere: true, ...options })
}
