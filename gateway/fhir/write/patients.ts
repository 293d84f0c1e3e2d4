/** Finds the account of a Patient resource, and of a reference to a patient. */
import { randomBytes } from 'node:crypto'
import { toIdentity, type PatientIdentity } from '../../../custodian/patient-identity.ts'
import { claimIdentity } from '../../../institution/identity-check.ts'
import { retry } from '../../../institution/retry.ts'
import { findOrEnrolPatient } from '../../../institution/unclaimed.ts'
import { personOf } from '../../../interop/fhir/person.ts'
import { fromHex, toHex } from '../../../primitives/bytes.ts'
import type { GatewayContext } from '../../core/context.ts'
import { badRequest, Refusal } from '../../core/refusal.ts'
import { isLedgerId } from '../ids.ts'
import type { Lookups } from './lookups.ts'
import { preconditionFailed, unknownPatient } from './refusals.ts'
import { identifierNames, isOwnIdentifier } from './siblings.ts'
import { uuidOf, type Write } from './write.ts'

export interface PatientTarget {
  /** In hex. Random if the patient has none yet. */
  readonly account: string
  readonly isProvisional: boolean
  /** The stored Patient, if there is one, stays as it is. */
  readonly keeps: boolean
}

export function identityOf(write: Write): PatientIdentity {
  const { identifiers, names, birthDates, deceased = false } = personOf(write.resource)
  // Without an identifier, the sender's id is what finds the account when a request is repeated.
  const id = identifierNames(write).length > 0 ? undefined : (write.id ?? uuidOf(write))
  const isOwn = id !== undefined && !isLedgerId(id)
  return toIdentity({
    identifiers,
    names: names.map(({ text }) => text),
    birthDates,
    deceased,
    sourceIds: isOwn ? [{ source: 'FHIR gateway', id }] : [],
  })
}

/** Changes nothing. Throws `PATIENT_MISMATCH` if the resource contradicts its account. */
export async function findPatient(
  context: GatewayContext,
  lookups: Lookups,
  write: Write,
  takesAnyId: boolean,
): Promise<PatientTarget> {
  const { client, door } = context.institution
  const { id, condition, isUpdate, enrolled } = write
  const identity = identityOf(write)
  const isSearched = condition !== undefined && !isOwnIdentifier(write)
  const matched = isSearched ? await lookups.match('Patient', condition) : undefined
  const named = id === undefined ? undefined : await lookups.patient(id)
  if (named === undefined && isLedgerId(id ?? '') && !takesAnyId) throw unknownPatient()
  if (matched !== undefined && named !== undefined && matched !== named)
    throw badRequest('the id of the resource is not that of the match')
  if (matched !== undefined && (await lookups.patient(matched)) === undefined)
    throw unknownPatient()
  if (matched !== undefined && !isUpdate)
    return { account: matched, isProvisional: false, keeps: true }

  const known = enrolled?.account ?? matched ?? named
  const accounts = known ? [fromHex(known)] : await retry(client, () => door.findAccounts(identity))
  if (accounts.length > 1) {
    const message = "the patient's identifiers lead to several accounts (fields: identifier)"
    throw new Refusal(409, 'PATIENT_MISMATCH', message)
  }
  if (accounts.length === 0) {
    if (write.ifMatch !== undefined) throw preconditionFailed('the resource does not exist')
    return { account: toHex(randomBytes(32)), isProvisional: true, keeps: false }
  }
  await retry(client, () => claimIdentity(door, accounts[0]!, identity, 'check'))
  const keeps = !isUpdate && (condition !== undefined || !lookups.mayUpdate('Patient'))
  return { account: toHex(accounts[0]!), isProvisional: false, keeps }
}

export async function enrol(context: GatewayContext, write: Write): Promise<void> {
  const { account, isNew } = await context.locks.run('enrol-patient', () =>
    findOrEnrolPatient(context.institution, identityOf(write)),
  )
  write.enrolled = { account: toHex(account), isNew }
}
