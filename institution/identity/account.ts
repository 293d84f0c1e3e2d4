/**
 * Finds or enrols the account of a patient, for every route by which FHIR arrives (ADR 0113).
 *
 * It never chooses among several accounts, and never returns an account that the patient's details
 * contradict. It enrols only a patient whom no account matches. A route decides whether it enrols,
 * and how it reports a patient who gets no account. Messages, which can also correct and merge
 * patients, go through `resolve.ts`.
 */
import type { PatientIdentity } from '../../custodian-api/patients/patient-identity.ts'
import type { JsonObject } from '../../interop/fhir/json.ts'
import { toHex } from '../../primitives/bytes.ts'
import { SteleError } from '../../primitives/error.ts'
import type { Institution } from '../core/institution.ts'
import { claimIdentity } from '../enrolment/identity-check.ts'
import type { CheckParts } from '../enrolment/identity-elsewhere.ts'
import { carryRefusals, enrolUnclaimed } from '../enrolment/unclaimed.ts'
import { ERASED_PERSON, isErasedPerson } from '../tombstones/consult.ts'

type Parts = Pick<Institution, 'client' | 'custodian' | 'member'> & Pick<CheckParts, 'minHeight'>

const NO_ACCOUNT = {
  none: 'the patient has no account',
  several: "the patient's identifiers lead to several accounts",
  unidentified: 'the patient has no account, and no Patient resource with an id or identifier',
  erased: ERASED_PERSON,
}

export interface NoAccount<Reason = keyof typeof NO_ACCOUNT> {
  readonly reason: Reason
  /** The accounts that the identifiers lead to: none, or several. */
  readonly accounts: readonly Uint8Array[]
}

export interface PatientAccount {
  readonly account: Uint8Array
  readonly isNew: boolean
}

/**
 * Whether an unknown patient is enrolled, and where she comes from. A caller that registers her
 * keeps the id of a new account, and has decided that an earlier erasure does not stand in the way.
 */
export type AccountOptions =
  | { readonly enrols: false }
  | { readonly enrols: true; readonly from: 'registration' }
  | FileEnrolment

/** A file enrols no patient who is unidentified, or who was erased and has had no new care. */
export interface FileEnrolment {
  readonly enrols: true
  readonly from: 'file'
  /** Reads the patient's resources in the file. */
  readonly resources: () => readonly JsonObject[]
  /** When the file began to arrive. It shows no new care of a patient who was erased since. */
  readonly receivedMs?: number | undefined
}

/**
 * Returns the patient's account, which may be new, or the reason why she gets none. Throws
 * `PATIENT_MISMATCH` if the details contradict the account, or need a review. Safe to repeat if the
 * patient has an identifier or a source id. Enrol each patient in one call at a time.
 */
export async function findOrEnrol(
  parts: Parts,
  identity: PatientIdentity,
  options: AccountOptions,
): Promise<PatientAccount | NoAccount> {
  const found = await lookUpAccount(parts, identity)
  if ('account' in found) {
    const { account } = found
    await claimIdentity(parts.custodian, account, withoutAccountId(identity, account), 'check')
    // An earlier attempt may have ended just after the enrolment, so its last step is repeated:
    // copying her refusals from any account of hers that was erased.
    if (options.enrols) await carryRefusals(parts, account)
    return found
  }
  if (!options.enrols || found.reason === 'several') return found
  if (options.from === 'file') {
    if (found.reason === 'unidentified') return found
    if (await isErasedPerson(parts, identity, options.resources, options.receivedMs))
      return { reason: 'erased', accounts: [] }
  }
  const allowsTakenNumbers = false
  return { account: await enrolUnclaimed(parts, identity, allowsTakenNumbers), isNew: true }
}

/** The first step of `findOrEnrol`. The caller must compare the details before it stores anything. */
export async function lookUpAccount(
  { custodian }: Pick<Parts, 'custodian'>,
  identity: PatientIdentity,
): Promise<PatientAccount | NoAccount<'none' | 'several' | 'unidentified'>> {
  const accounts = await custodian.findAccounts(identity)
  if (accounts.length === 1) return { account: accounts[0]!, isNew: false }
  if (accounts.length > 1) return { reason: 'several', accounts }
  // Without a number or an id, each repetition would enrol her again.
  const isNumbered = identity.identifiers.length + identity.sourceIds.length > 0
  // Only a Patient resource has notes. An account made from a mere reference would have no details
  // to compare, so the next person with that id or number would get its records.
  const isDescribed = identity.notes !== undefined || identity.names.length > 0
  return { reason: isNumbered && isDescribed ? 'none' : 'unidentified', accounts }
}

/** `findOrEnrol` for a caller that registers the patient, and so needs an account or an error. */
export async function registerPatient(
  parts: Parts,
  identity: PatientIdentity,
): Promise<PatientAccount> {
  const found = await findOrEnrol(parts, identity, { enrols: true, from: 'registration' })
  if ('reason' in found) throw noAccountError(found)
  return found
}

export function noAccountError({ reason, accounts }: NoAccount): SteleError {
  const message = NO_ACCOUNT[reason]
  if (reason !== 'several') return new SteleError({ code: 'PATIENT_NO_ACCOUNT', message })
  const [account, ...otherAccounts] = accounts.map(toHex)
  return new SteleError({ code: 'PATIENT_MISMATCH', message, details: { account, otherAccounts } })
}

/**
 * Drops a source id that is the account's own. An export of the FHIR API calls the patient so,
 * which contradicts no source.
 */
export function withoutAccountId(identity: PatientIdentity, account: Uint8Array): PatientIdentity {
  return { ...identity, sourceIds: identity.sourceIds.filter(({ id }) => id !== toHex(account)) }
}
