/**
 * Has the custodian compare a patient's identity with an account, and refuses a contradiction.
 *
 * A claim is the identity that a caller states for an account. It contradicts the account if a
 * detail differs from what the custodian knows (`differing`), or if other accounts have one of its
 * identifiers (`owners`).
 */
import type { Client } from '../../client/create-client.ts'
import { identityTerms, NO_IDENTITY } from '../../custodian-api/patients/patient-identity.ts'
import type { PatientIdentity } from '../../custodian-api/patients/patient-identity.ts'
import { isContradiction } from '../../custodian-api/patients/identity-claims.ts'
import type { ClaimMode, ClaimResult } from '../../custodian-api/patients/identity-claims.ts'
import type { CustodianDoorClient } from '../../custodian-api/socket-client.ts'
import { equalBytes, toHex } from '../../primitives/bytes.ts'
import { SteleError } from '../../primitives/error.ts'
import {
  closeDuplicateReview,
  findReview,
  reasonToStop,
  requireApproval,
} from './identity-review.ts'

type Custodian = Pick<CustodianDoorClient, 'claimIdentity' | 'reviews'>

interface Claim {
  readonly account: Uint8Array
  readonly identity: PatientIdentity
}

/**
 * Compares an identity with an account's. Throws `PATIENT_MISMATCH` if it is refused, or waits for
 * a review. What happens to an accepted identity depends on `mode`:
 *
 * - `check`: nothing is remembered.
 * - `add`: the custodian adds it to what it knows.
 * - `replace`: the custodian remembers it in place of what it knew.
 * - `confirm`: as `add`, but the caller asserts that this is the same person, whatever differs.
 */
export function claimIdentity(
  custodian: Custodian,
  account: Uint8Array,
  identity: PatientIdentity,
  mode: ClaimMode,
): Promise<ClaimResult> {
  if (mode === 'confirm') return claimAsSamePerson(custodian, { account, identity })
  return claimUnlessContradicted(custodian, { account, identity }, mode)
}

/**
 * Accepts a claim that contradicts nothing. A differing detail is always refused. Another account's
 * identifier goes to the review queue, and passes once that review is approved.
 */
async function claimUnlessContradicted(
  custodian: Custodian,
  claim: Claim,
  mode: Exclude<ClaimMode, 'confirm'>,
): Promise<ClaimResult> {
  const { account, identity } = claim
  const result = await custodian.claimIdentity(account, identity, mode)
  if (!isContradiction(result)) return result

  // A review is about identifying numbers, so a claim without any cannot get one.
  const isReviewable = result.differing.length === 0 && identityTerms(identity).length > 0
  if (!isReviewable) throw mismatchError(result, account)
  await requireReviewPassed(custodian, claim, result, { isAssertedSamePerson: false })
  if (mode === 'check') return result

  // The custodian has not kept the contradicting claim, and `confirm` makes it do so. That mode
  // only adds to the known identity, so a replacement must clear the old one first.
  if (mode === 'replace') await custodian.claimIdentity(account, NO_IDENTITY, 'replace')
  return custodian.claimIdentity(account, identity, 'confirm')
}

/**
 * Accepts a claim on the caller's assertion that it is the same person. Only the identifier of a
 * patient who is recorded as dead still needs a review.
 */
async function claimAsSamePerson(custodian: Custodian, claim: Claim): Promise<ClaimResult> {
  const { account, identity } = claim
  // `confirm` would store the claim at once, so it is only compared until the review has passed.
  const compared = await custodian.claimIdentity(account, identity, 'check')
  await requireReviewPassed(custodian, claim, compared, { isAssertedSamePerson: true })
  const confirmed = await custodian.claimIdentity(account, identity, 'confirm')
  if (compared.owners.length > 0)
    await closeDuplicateReview(custodian, { about: account, account, identity })
  return confirmed
}

/** If the comparison calls for a review, opens it, and throws unless it is approved already. */
async function requireReviewPassed(
  custodian: Custodian,
  { account, identity }: Claim,
  compared: ClaimResult,
  { isAssertedSamePerson }: { readonly isAssertedSamePerson: boolean },
): Promise<void> {
  const reason = reasonToStop(compared, isAssertedSamePerson)
  if (reason === undefined) return
  const doubt = { reason, about: account, account, identity, others: compared.owners }
  await requireApproval(custodian, doubt)
}

/** Whether `claimIdentity` would accept the details. For a preview, which must open no review. */
export async function wouldAccept(
  custodian: Custodian,
  account: Uint8Array,
  identity: PatientIdentity,
): Promise<boolean> {
  const result = await custodian.claimIdentity(account, identity, 'check')
  const isAssertedSamePerson = false
  const reason = reasonToStop(result, isAssertedSamePerson)
  if (result.differing.length > 0) return false
  if (reason === undefined) return true
  return (await findReview(custodian, { reason, about: account, identity }))?.status === 'approved'
}

/**
 * Builds the error for a contradiction. Names fields and accounts but no values, because errors end
 * up in logs.
 */
function mismatchError(
  { differing, owners }: Pick<ClaimResult, 'differing' | 'owners'>,
  account: Uint8Array,
): SteleError {
  return new SteleError({
    code: 'PATIENT_MISMATCH',
    message:
      differing.length > 0
        ? 'the patient differs from the person who owns this account'
        : 'the patient already has another account',
    details: {
      account: toHex(account),
      ...(differing.length > 0 && { fields: differing }),
      ...(owners.length > 0 && { otherAccounts: owners.map(toHex) }),
    },
  })
}

/** The tag key of a patient account. Throws `USAGE_SUBJECT` for any other account. */
export async function requireTagKey(
  custodian: Pick<CustodianDoorClient, 'tagKey'>,
  subject: Uint8Array,
): Promise<Uint8Array> {
  const tagKey = await custodian.tagKey(subject)
  if (tagKey !== undefined) return tagKey
  throw new SteleError({
    code: 'USAGE_SUBJECT',
    message: 'the custodian does not know this account as a patient: it has no tag key for it',
    details: { subject: toHex(subject) },
  })
}

/**
 * Throws `USAGE_SUBJECT` for the institution's own account. That has a tag key for its chart, and
 * so passes `requireTagKey`, but takes no patient's data.
 */
export function requirePatient(client: Client, subject: Uint8Array): void {
  if (!equalBytes(subject, client.signer().id)) return
  throw new SteleError({
    code: 'USAGE_SUBJECT',
    message: "this is the institution's own account, not a patient's",
    details: { subject: toHex(subject) },
  })
}
