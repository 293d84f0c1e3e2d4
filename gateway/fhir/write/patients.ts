/** Finds the account of a Patient resource, and of a reference to a patient. */
import { randomBytes } from 'node:crypto'
import {
  toIdentity,
  type PatientIdentity,
} from '../../../custodian-api/patients/patient-identity.ts'
import { correctedFields } from '../../../institution/identity/correction.ts'
import { retry, waitingCustodian } from '../../../institution/core/retry.ts'
import { ERASED_PERSON, isErasedPerson } from '../../../institution/tombstones/consult.ts'
import {
  lookUpAccount,
  noAccountError,
  registerPatient,
} from '../../../institution/identity/account.ts'
import { valuesAt, type JsonObject } from '../../../interop/fhir/json.ts'
import { personOf } from '../../../interop/fhir/person.ts'
import { fromHex, toHex } from '../../../primitives/bytes.ts'
import { SteleError } from '../../../primitives/error.ts'
import type { Caller } from '../../auth/caller.ts'
import type { GatewayContext } from '../../core/context.ts'
import { badRequest, Refusal } from '../../core/refusal.ts'
import { isLedgerId } from '../ids.ts'
import { enrolmentLocks, withLocks } from '../../core/locks.ts'
import type { Homed } from './homes.ts'
import type { Lookups } from './lookups.ts'
import { countMismatch } from './mismatches.ts'
import { preconditionFailed, unknownPatient } from './refusals.ts'
import { identifierNames, isOwnIdentifier } from './siblings.ts'
import { uuidOf, type Write } from './write.ts'

export interface PatientTarget {
  /** In hex. Random if the patient has none yet. */
  readonly account: string
  readonly isProvisional: boolean
  /** The stored Patient, if there is one, stays as it is. */
  readonly keeps: boolean
  /** The write corrects the patient's name or birth date. */
  readonly corrects?: boolean
}

const SOURCE = 'FHIR gateway'

export async function identityOf(lookups: Lookups, write: Write): Promise<PatientIdentity> {
  const { identifiers, names, birthDates, deceased = false, roles = {} } = personOf(write.resource)
  // Without an identifier, the sender's id is what finds the account when a request is repeated.
  const id = identifierNames(write).length > 0 ? undefined : (write.id ?? uuidOf(write))
  const isOwn = id !== undefined && !isLedgerId(id)
  const sourceOf = async (own: string): Promise<string> =>
    write.hidesOlder === true ? lookups.ownName(SOURCE) : lookups.qualify('Patient', own, SOURCE)
  return toIdentity({
    identifiers,
    names: names.map(({ text }) => text),
    birthDates,
    deceased,
    notes: roles,
    sourceIds: isOwn ? [{ source: await sourceOf(id), id }] : [],
  })
}

/** Changes nothing. Throws `PATIENT_MISMATCH` if the resource contradicts its account. */
export async function findPatient(
  context: GatewayContext,
  caller: Caller,
  lookups: Lookups,
  write: Write,
  takesAnyId: boolean,
): Promise<PatientTarget> {
  const { client } = context.institution
  const { id, condition, isUpdate, enrolled } = write
  write.hidesOlder ??= await meansAnother(context, lookups, write)
  const identity = await identityOf(lookups, write)
  const isSearched = condition !== undefined && !isOwnIdentifier(write)
  const matched = isSearched ? await lookups.match('Patient', condition) : undefined
  const named = id === undefined || write.hidesOlder ? undefined : await lookups.patient(id)
  if (named === undefined && isLedgerId(id ?? '') && !takesAnyId) throw unknownPatient()
  if (matched !== undefined && named !== undefined && matched !== named)
    throw badRequest('the id of the resource is not that of the match')
  if (matched !== undefined && (await lookups.patient(matched)) === undefined)
    throw unknownPatient()
  if (matched !== undefined && !isUpdate)
    return { account: matched, isProvisional: false, keeps: true }

  const known = enrolled?.account ?? matched ?? named
  const found = known
    ? { account: fromHex(known) }
    : await retry(client, () => lookUpAccount(context.institution, identity))
  if (!('account' in found)) {
    if (found.reason === 'several') throw noAccountError(found)
    if (write.ifMatch !== undefined) throw preconditionFailed('the resource does not exist')
    return { account: toHex(randomBytes(32)), isProvisional: true, keeps: false }
  }
  const { account } = found
  // An alias that older clients share may be another system's, and so corrects nobody.
  if (isUpdate && named !== undefined && !(await lookups.isShared('Patient', id!))) {
    const fields = await retry(client, () =>
      correctedFields(context.institution, account, identity, id === named),
    )
    if (fields !== undefined) {
      await countMismatch(context, caller, account, identity, async () =>
        fields.includes('birthDate'),
      )
      return { account: toHex(account), isProvisional: false, keeps: false, corrects: true }
    }
  }
  // An account that this write has enrolled was given these very details.
  if (enrolled?.isNew !== true) await lookups.checkIdentity(account, identity)
  const keeps = !isUpdate && (condition !== undefined || !lookups.mayUpdate('Patient'))
  return { account: toHex(account), isProvisional: false, keeps }
}

/**
 * An alias that older clients share may be another system's. It is, if the caller's patient has
 * identifiers that are not that account's, and another name or birth date too.
 */
async function meansAnother(
  { institution: { client, door: custodian } }: GatewayContext,
  lookups: Lookups,
  write: Write,
): Promise<boolean> {
  if (write.id === undefined || !(await lookups.isShared('Patient', write.id))) return false
  const account = await lookups.patient(write.id)
  const identity = await identityOf(lookups, write)
  if (account === undefined || identity.identifiers.length === 0) return false
  const owners = await retry(client, () => custodian.findAccounts(identity))
  if (owners.some((each) => toHex(each) === account)) return false
  try {
    await lookups.checkIdentity(fromHex(account), identity)
    return false
  } catch (error) {
    if (!(error instanceof SteleError) || error.code !== 'PATIENT_MISMATCH') throw error
    const { fields = [] } = error.details as { readonly fields?: readonly string[] }
    return fields.includes('name') || fields.includes('birthDate')
  }
}

/** A plain create with no time of its own is how a desk registers somebody. Few clients send a time. */
export const registers = ({ isUpdate, condition, resource }: Write): boolean =>
  !isUpdate && condition === undefined && valuesAt(resource, 'meta.lastUpdated').length === 0

/** Refuses a new Patient with all that is only about her, if that would undo her erasure. */
export async function refuseIfErased(
  { institution }: GatewayContext,
  lookups: Lookups,
  patient: Write,
  provisionalAccount: string,
  all: readonly Homed[],
): Promise<void> {
  const hers = (): Write[] =>
    all
      .filter(({ homes }) => homes.size === 1 && homes.has(provisionalAccount))
      .map(({ write }) => write)
  // The round trip turns exact decimals into numbers.
  const read = () =>
    hers().map(({ resource }) => JSON.parse(JSON.stringify(resource)) as JsonObject)
  if (!(await isErasedPerson(institution, await identityOf(lookups, patient), read))) return
  const advice = 'send the Patient together with such care, or alone with a later meta.lastUpdated'
  const refusal = new Refusal(410, 'GATEWAY_RECORD_CLOSED', `${ERASED_PERSON}; ${advice}`)
  for (const write of [patient, ...hers()]) write.refusal ??= refusal
}

export async function enrol(
  context: GatewayContext,
  lookups: Lookups,
  write: Write,
  minHeight: number | undefined,
): Promise<void> {
  const identity = await identityOf(lookups, write)
  const custodian = waitingCustodian(context.institution.door)
  const { account, isNew } = await withLocks(context.locks, enrolmentLocks(identity), () =>
    registerPatient({ ...context.institution, door: custodian, minHeight }, identity),
  )
  write.enrolled = { account: toHex(account), isNew }
}
