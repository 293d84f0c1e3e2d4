/** Finds the patient who gets a pack, by an identifier or by a name with a birth date. */
import type { DrugPatient } from '../client/types.ts'
import type { DeskPatient } from '../../../client/portal/patient-lookup.ts'
import { isAmong } from '../../../contracts/drugs/partners.ts'
import type { GatewayContext } from '../../../gateway/core/context.ts'
import { findPatientAccount } from '../../../gateway/core/own-patients.ts'
import { notFound } from '../../../gateway/core/refusal.ts'
import { lookUpPatients } from '../../../gateway/portal/staff/patient-lookup.ts'
import { openLedger, refusal } from './drugs-contract.ts'

/** The custodian also matches this many digits of an account. */
const ACCOUNT_DIGITS_MIN = 4

/** Returns the account in hex. */
export async function patientOf(context: GatewayContext, text: string): Promise<string> {
  const found = await findPatientAccount(context.institution, text.trim())
  if (found !== undefined) return found.patient
  throw notFound('no single patient of this institution has that record number or identifier')
}

/** Every member sees accounts on the ledger, so the search must not put names to them. */
function isFoundByAccount({ accounts, numbers }: DeskPatient, text: string): boolean {
  const digits = text.toLowerCase()
  if (digits.length < ACCOUNT_DIGITS_MIN || numbers.includes(text)) return false
  return accounts.some(({ account }) => account.startsWith(digits))
}

/** `patient` is a whole identifier, or with `born` also a name. */
export async function findPatients(
  context: GatewayContext,
  { patient, born }: { readonly patient: string; readonly born?: string },
): Promise<DrugPatient[]> {
  const { institution } = context
  const { settings, member } = await openLedger(context)
  if (!isAmong(settings.pharmacies, member)) throw refusal('DRUG_ROLE_INVALID')
  const text = patient.trim().toWellFormed()
  const sought =
    born === undefined
      ? (await findPatientAccount(institution, text))?.patient
      : `${text} born ${born}`
  if (sought === undefined) return []
  const { patients } = await lookUpPatients(institution, sought)
  const named = patients.filter((each) => !isFoundByAccount(each, text))
  return named.map(({ account, name, birthDate, numbers, deceased }) => ({
    account,
    name,
    birthDate,
    numbers,
    deceased,
  }))
}
