/** Has the custodian compare a patient's identity with an account, and refuses a contradiction. */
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

/**
 * Compares an identity with an account's and, as `mode` says, has the custodian remember it. Throws
 * `PATIENT_MISMATCH` for a contradiction, unless `mode` is `confirm`. Another account's identifier
 * goes to the review queue, and passes once that is approved.
 */
export async function claimIdentity(
  custodian: Pick<CustodianDoorClient, 'claimIdentity' | 'reviews'>,
  account: Uint8Array,
  identity: PatientIdentity,
  mode: ClaimMode,
): Promise<ClaimResult> {
  const samePerson = mode === 'confirm'
  const result = await custodian.claimIdentity(account, identity, samePerson ? 'check' : mode)
  if (!samePerson && !isContradiction(result)) return result
  const isMixUp = result.differing.length > 0 || identityTerms(identity).length === 0
  if (!samePerson && isMixUp) throw mismatchError(result, account)
  const reason = reasonToStop(result, samePerson)
  if (reason !== undefined) {
    const doubt = { reason, about: account, account, identity, others: result.owners }
    await requireApproval(custodian, doubt)
  }
  if (mode === 'check') return result
  if (mode === 'replace') await custodian.claimIdentity(account, NO_IDENTITY, mode)
  const confirmed = await custodian.claimIdentity(account, identity, 'confirm')
  if (samePerson && result.owners.length > 0)
    await closeDuplicateReview(custodian, { about: account, account, identity })
  return confirmed
}

/** Whether `claimIdentity` would accept the details. For a preview, which must open no review. */
export async function wouldAccept(
  custodian: Pick<CustodianDoorClient, 'claimIdentity' | 'reviews'>,
  account: Uint8Array,
  identity: PatientIdentity,
): Promise<boolean> {
  const result = await custodian.claimIdentity(account, identity, 'check')
  const reason = reasonToStop(result, false)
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
 * The institution's own account has a tag key for its chart, but takes no patient's
 * data.
 */
export function requirePatient(client: Client, subject: Uint8Array): void {
  if (!equalBytes(subject, client.signer().id)) return
  throw new SteleError({
    code: 'USAGE_SUBJECT',
    message: "this is the institution's own account, not a patient's",
    details: { subject: toHex(subject) },
  })
}
