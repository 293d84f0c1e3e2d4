/** Why the patient of a message is in doubt, and what staff can decide. */
import type { IdentityField } from '../../custodian-api/patients/patient-identity.ts'
import { toHex } from '../../primitives/bytes.ts'
import { SteleError } from '../../primitives/error.ts'
import { ERASED_PERSON } from '../tombstones/consult.ts'

const MESSAGES = {
  mismatch: 'the patient differs from the person who has this number',
  several: "the patient's identifiers lead to several accounts",
  unidentified: 'the patient has no record number',
  unknown: 'the patient has no account',
  erased: ERASED_PERSON,
  review: 'the enrolment is stopped for review, see `stele identity review list`',
  limit: 'the sender has contradicted this patient too often',
  'correction-forbidden': "this sender may not correct a patient's name or birth date",
  'merge-mismatch': 'the two patients of the merge seem to be different people',
  'merge-undone': 'a merge of these patients was undone or declined before',
  'merge-forbidden': 'this sender may not merge, unmerge or renumber patients',
  'merge-unavailable': 'a merge needs protocol 3, see `stele member upgrade`',
  'merge-refused': 'the ledger has refused to merge or unmerge these accounts',
  'move-forbidden': 'this sender may not move a visit to another patient',
  'move-unclear': 'MRG does not name a visit and exactly one known patient to move it from',
  'move-mismatch': 'the name in MRG differs from the person who has that number',
  'move-unavailable': 'moving a visit needs protocol 2, see `stele member upgrade`',
  'one-account': 'both numbers of the unmerge belong to one account',
} as const

/** Why a message is held for staff. It has no personal data. */
export interface PatientDoubt {
  readonly reason: keyof typeof MESSAGES
  readonly message: string
  readonly fields: readonly IdentityField[]
  /** Accounts, in hex. */
  readonly candidates: readonly string[]
}

export type Doubted = { readonly doubt: PatientDoubt }

/** Where a message is filed. It never confirms a doubtful merge. */
export type PatientDecision = { readonly account: Uint8Array } | 'new'

/** Builds a doubt about these candidate accounts and differing fields. */
export function doubted(
  reason: PatientDoubt['reason'],
  among: readonly { readonly account: Uint8Array }[] = [],
  fields: readonly IdentityField[] = ['identifier'],
): Doubted {
  const candidates = among.map(({ account }) => toHex(account))
  return { doubt: { reason, message: MESSAGES[reason], fields, candidates } }
}

export function errorOf({ message, fields, candidates }: PatientDoubt): SteleError {
  const [account, ...otherAccounts] = candidates
  const details = {
    fields,
    ...(account && { account }),
    ...(otherAccounts.length > 0 && { otherAccounts }),
  }
  return new SteleError({ code: 'PATIENT_MISMATCH', message, details })
}
