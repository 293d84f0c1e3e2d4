/**
 * Stops a doubtful identity until somebody has approved it in the custodian's review queue.
 *
 * A doubt is what a review is about: its reason, the stated identity, and the accounts concerned.
 */
import { identityTerms } from '../../custodian-api/patients/patient-identity.ts'
import type { ClaimResult } from '../../custodian-api/patients/identity-claims.ts'
import type { Doubt, Review, ReviewReason } from '../../custodian-api/patients/identity-reviews.ts'
import type { CustodianDoorClient } from '../../custodian-api/socket-client.ts'
import { equalBytes, toHex } from '../../primitives/bytes.ts'
import { SteleError } from '../../primitives/error.ts'

export const REASON_TEXT: Readonly<Record<ReviewReason, string>> = {
  duplicate: 'the patient already has another account',
  deceased: 'an identifier belongs to a patient who is recorded as dead',
  'deceased-elsewhere':
    'an identifier belongs to a patient whom another institution records as dead',
  disputed: 'a patient of another institution has the same identifier, and disputes this enrolment',
  'erased-merge': 'this account is merged with that of a patient who has had everything erased',
}

/**
 * Returns the reason why a stated identity needs a review, or undefined if it needs none. `owners`
 * are the other accounts that have one of its identifiers. A dead owner always needs a review. A
 * living one does unless staff have asserted that it is the same person.
 */
export function reasonToStop(
  { owners, isOwnerDead }: ClaimResult,
  isAssertedSamePerson: boolean,
): ReviewReason | undefined {
  if (isOwnerDead) return 'deceased'
  return owners.length > 0 && !isAssertedSamePerson ? 'duplicate' : undefined
}

/**
 * Adds a review of this doubt to the queue, if it has none yet. Throws `PATIENT_MISMATCH`, with the
 * review's id, unless that review is approved.
 */
export async function requireApproval(
  custodian: Pick<CustodianDoorClient, 'reviews'>,
  doubt: Doubt,
): Promise<void> {
  const { id, status, reason } = await custodian.reviews('open', doubt)
  if (status === 'approved') return
  const outcome =
    status === 'rejected'
      ? 'a review has rejected this'
      : 'stopped for review, see `stele identity review list`'
  throw new SteleError({
    code: 'PATIENT_MISMATCH',
    message: `${REASON_TEXT[reason]}; ${outcome}`,
    details: {
      review: toHex(id),
      reason,
      status,
      ...(doubt.account !== null && { account: toHex(doubt.account) }),
      ...(doubt.others.length > 0 && { otherAccounts: doubt.others.map(toHex) }),
    },
  })
}

/** Finds the review with the same reason, `about` and identifiers. It adds none to the queue. */
export async function findReview(
  custodian: Pick<CustodianDoorClient, 'reviews'>,
  { reason, about, identity }: Pick<Doubt, 'reason' | 'about' | 'identity'>,
): Promise<Review | undefined> {
  const statedIdentifiers = identityTerms({ identifiers: identity.identifiers }).join('\n')
  return (await custodian.reviews('list', {})).find(
    (review) =>
      review.reason === reason &&
      equalBytes(review.about, about) &&
      identityTerms(review.identity).join('\n') === statedIdentifiers,
  )
}

/**
 * Closes the review of a duplicate that staff have since asserted to be the same person. It gives
 * the review the account, and approves it if it is pending.
 */
export async function closeDuplicateReview(
  custodian: Pick<CustodianDoorClient, 'reviews'>,
  { about, account, identity }: Pick<Doubt, 'about' | 'account' | 'identity'>,
): Promise<void> {
  const found = await findReview(custodian, { reason: 'duplicate', about, identity })
  if (found === undefined) return
  const { reason, others } = found
  const { id, status } = await custodian.reviews('open', {
    reason,
    about,
    account,
    identity,
    others,
  })
  if (status === 'pending') await custodian.reviews('decide', { id, status: 'approved' })
}
