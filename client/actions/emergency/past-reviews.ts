/** Lists the emergencies that an officer's institution has reviewed (docs/staff/emergency.md). */
import { equalBytes, toHex } from '../../../primitives/bytes.ts'
import { attemptInto, type AuditGap } from '../../audit/attempt.ts'
import { loadRequesters } from '../../audit/requesters.ts'
import { requesterWords } from '../../audit/sentence.ts'
import { provenAccount, signedOf } from '../../charts/sources.ts'
import type { Client, SignedOptions } from '../../create-client.ts'
import { provenAccounts } from '../../proven-rows.ts'
import { listEmergencies, type EmergencyList, type ListedEmergency } from './emergency-reviews.ts'

export interface PastReview extends ListedEmergency {
  /** The review by the signer's institution. */
  readonly review: ListedEmergency['reviews'][number]
  readonly clinicianName: string
  readonly reviewerName: string
}

export interface PastReviews extends EmergencyList<PastReview> {
  /** Whether `limit` has left out older reviews. */
  readonly hasMore: boolean
  readonly gaps: readonly AuditGap[]
}

/** Lists the newest reviews by the signing officer's institution, but none of her own break-glass. */
export async function listPastReviews(
  client: Client,
  { limit = Infinity, ...options }: SignedOptions & { readonly limit?: number } = {},
): Promise<PastReviews> {
  const officer = client.signer(options.account).id
  const signed = signedOf(options)
  const { emergencies: all, ...list } = await listEmergencies(client, options)
  const { member } = await provenAccount(client, officer, signed)
  const visible = all.filter((each) => each.asOfficer && !equalBytes(each.clinician, officer))
  const reviewers = visible.flatMap(({ reviews }) => reviews.map(({ reviewer }) => reviewer))
  const accounts = await provenAccounts(client, reviewers, signed)
  const reviewed = visible
    .flatMap((each) =>
      each.reviews
        .filter(({ reviewer }) => accounts.get(toHex(reviewer))?.member === member)
        .map((review) => ({ ...each, review })),
    )
    .sort((a, b) => a.review.timeMs - b.review.timeMs)
  const newest = reviewed.slice(Math.max(0, reviewed.length - limit))

  const gaps: AuditGap[] = []
  const attempt = attemptInto(gaps, options.signal)
  const named = newest.flatMap(({ clinician, review }) => [clinician, review.reviewer])
  const personAt = await attempt('requesters', () => loadRequesters(client, named, attempt, signed))
  const nameAt = (account: Uint8Array, timeMs: number): string =>
    requesterWords(account, personAt?.(account, timeMs) ?? null).replace(/,$/, '')
  const emergencies = newest.map((each) => ({
    ...each,
    clinicianName: nameAt(each.clinician, each.sinceMs),
    reviewerName: nameAt(each.review.reviewer, each.review.timeMs),
  }))
  return { ...list, emergencies, hasMore: reviewed.length > newest.length, gaps }
}
