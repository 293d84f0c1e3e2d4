/**
 * Finds the account of a Patient resource, and checks that the resource does not contradict it.
 *
 * A shared alias is an id from release 0.2.0, which the clients of that time still have in common.
 */
import { randomBytes } from 'node:crypto'
import {
  toIdentity,
  type PatientIdentity,
} from '../../../../custodian-api/patients/patient-identity.ts'
import { retry } from '../../../../institution/core/retry.ts'
import { lookUpAccount, noAccountError } from '../../../../institution/identity/account.ts'
import { correctedFields } from '../../../../institution/identity/correction.ts'
import { personOf } from '../../../../interop/fhir/person.ts'
import { fromHex, toHex } from '../../../../primitives/bytes.ts'
import { SteleError } from '../../../../primitives/error.ts'
import { badRequest } from '../../../core/refusal.ts'
import { isLedgerId } from '../../ids.ts'
import type { AdmittedRequest } from '../rules/admit.ts'
import { identifierNames, conditionIsOwnIdentifier } from '../shared/bundle-references.ts'
import type { Lookups } from '../shared/lookups.ts'
import { compareAndCountMismatch } from '../shared/mismatches.ts'
import { preconditionFailed, unknownPatient } from '../shared/refusals.ts'
import { uuidOf, type Write } from '../shared/write.ts'

export interface PatientTarget {
  /** Her account, in hex. If she has none yet, this is a random one, and `isProvisional` is set. */
  readonly account: string
  readonly isProvisional: boolean
  /** The stored Patient, if there is one, stays as it is. */
  readonly keepsStored: boolean
  /** The write corrects the patient's name or birth date. */
  readonly corrects?: boolean
  /** Its id is a shared alias of somebody else, and becomes an alias of the caller's own. */
  readonly hidesSharedAlias: boolean
}

/** The account of each Patient resource in a request. */
export type Patients = ReadonlyMap<Write, PatientTarget>

export function provisionalAccounts(patients: Patients): Set<string> {
  const newcomers = [...patients.values()].filter(({ isProvisional }) => isProvisional)
  return new Set(newcomers.map(({ account }) => account))
}

const SOURCE = 'FHIR gateway'

/** Extracts from a Patient the details by which the custodian finds and compares accounts. */
export async function extractIdentity(
  lookups: Lookups,
  write: Write,
  hidesSharedAlias = false,
): Promise<PatientIdentity> {
  const { identifiers, names, birthDates, deceased = false, roles = {} } = personOf(write.resource)
  // Without an identifier, the sender's id is what finds the account when a request is repeated.
  const id = identifierNames(write).length > 0 ? undefined : (write.id ?? uuidOf(write))
  const isSendersId = id !== undefined && !isLedgerId(id)
  const sourceOf = async (own: string): Promise<string> =>
    hidesSharedAlias ? lookups.ownName(SOURCE) : lookups.qualify('Patient', own, SOURCE)
  return toIdentity({
    identifiers,
    names: names.map(({ text }) => text),
    birthDates,
    deceased,
    notes: roles,
    sourceIds: isSendersId ? [{ source: await sourceOf(id), id }] : [],
  })
}

/**
 * Finds a Patient's account by the write's condition, its id or her identity, and enrols nobody.
 * Throws `PATIENT_MISMATCH` if the resource contradicts that account.
 */
export async function findPatient(
  { context, caller, lookups, options }: AdmittedRequest,
  write: Write,
  { hidesSharedAlias, enrolled }: { hidesSharedAlias: boolean; enrolled: Enrolment | undefined },
): Promise<PatientTarget> {
  const { client } = context.institution
  const { id, condition, isUpdate } = write
  const defaults = { isProvisional: false, keepsStored: false, hidesSharedAlias }
  const identity = await extractIdentity(lookups, write, hidesSharedAlias)
  const isSearched = condition !== undefined && !conditionIsOwnIdentifier(write)
  const byCondition = isSearched ? await lookups.match('Patient', condition) : undefined
  const hasUsableId = id !== undefined && !hidesSharedAlias
  const byId = hasUsableId ? await lookups.patient(id) : undefined
  if (byId === undefined && isLedgerId(id ?? '') && !options.isImport) throw unknownPatient()
  if (byCondition !== undefined && byId !== undefined && byCondition !== byId)
    throw badRequest('the id of the resource is not that of the match')
  if (byCondition !== undefined && (await lookups.patient(byCondition)) === undefined)
    throw unknownPatient()
  if (byCondition !== undefined && !isUpdate)
    return { ...defaults, account: byCondition, keepsStored: true }

  // The custodian looks her up by her identity only if nothing else has named an account.
  const givenAccount = enrolled?.account ?? byCondition ?? byId
  const found = givenAccount
    ? { account: fromHex(givenAccount) }
    : await retry(client, () => lookUpAccount(context.institution, identity))
  if (!('account' in found)) {
    if (found.reason === 'several') throw noAccountError(found)
    if (write.ifMatch !== undefined) throw preconditionFailed('the resource does not exist')
    return { ...defaults, account: toHex(randomBytes(32)), isProvisional: true }
  }
  const { account } = found
  // An update by id may correct her name or birth date. But a shared alias may be another system's,
  // and so corrects nobody.
  if (isUpdate && byId !== undefined && !(await lookups.isShared('Patient', id!))) {
    const fields = await retry(client, () =>
      correctedFields(context.institution, account, identity, id === byId),
    )
    if (fields !== undefined) {
      await compareAndCountMismatch(context, caller, account, identity, async () =>
        fields.includes('birthDate'),
      )
      return { ...defaults, account: toHex(account), corrects: true }
    }
  }
  // An account that this write has enrolled was given these very details, so it needs no check.
  if (enrolled?.isNew !== true) await lookups.checkIdentity(account, identity)
  // A create leaves a stored Patient alone if it is conditional, or the caller may not update.
  const keepsStored = !isUpdate && (condition !== undefined || !lookups.mayUpdate('Patient'))
  return { ...defaults, account: toHex(account), keepsStored }
}

/**
 * Whether a Patient's id is an alias that older clients share, and that another system gave to
 * another person. That is so if her identifiers are not that account's, and her name or birth date
 * differs too.
 */
export async function isAliasOfAnother(
  { context, lookups }: AdmittedRequest,
  write: Write,
): Promise<boolean> {
  const { client, custodian } = context.institution
  if (write.id === undefined || !(await lookups.isShared('Patient', write.id))) return false
  const account = await lookups.patient(write.id)
  const identity = await extractIdentity(lookups, write)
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

/** The account, in hex, that was found or made for a Patient who had none when the request began. */
export interface Enrolment {
  readonly account: string
  readonly isNew: boolean
}
