/** Finds the people behind the accounts that a patient has refused, since anyone can get a new one. */
import { getDirectories } from '../../../client/actions/staff/get-directories.ts'
import type { NamedPerson } from '../../../client/portal/representatives.ts'
import { liveDirectives } from '../../../contracts/consent/directives.ts'
import { inheritedRefusals } from '../../../contracts/consent/inherited.ts'
import { refusedAccounts } from '../../../contracts/guardians/oversight.ts'
import { NO_IDENTITY } from '../../../custodian-api/patients/patient-identity.ts'
import { hasSameName } from '../../../custodian-api/patients/patient-matching.ts'
import { fromHex, toHex } from '../../../primitives/bytes.ts'
import type { GatewayContext } from '../../core/context.ts'
import { patientDetails } from '../../core/merges.ts'
import { HelperNames } from '../family/names.ts'
import { AppointmentLog } from './appointment-log.ts'
import { readLedger } from './ledger.ts'

/** What the institution knows about an account's holder. Either list may be empty. */
export interface KnownPerson {
  readonly names: readonly string[]
  readonly birthDates: readonly string[]
}

/**
 * Strips titles from a name. A directory may list "Dr. Ana Lima, MD" for the person whose passport
 * says "Ana Lima".
 */
const withoutTitles = (name: string): string =>
  name.replace(/^(?:(?:dra?|prof|mrs?|ms|nurse)\.?\s+)+|,\s*(?:md|do|rn|np|phd)\.?$/gi, '')

/** The same name counts as the same person, unless the birth dates are known to differ. */
export function mayBeSamePerson(known: KnownPerson, { name, birthDate }: NamedPerson): boolean {
  const named = (names: readonly string[]) => ({ ...NO_IDENTITY, names: names.map(withoutTitles) })
  if (!hasSameName(named(known.names), named([name]))) return false
  return (
    known.birthDates.length === 0 || known.birthDates.some((date) => birthDate.startsWith(date))
  )
}

/** Lists the holders of the accounts that the patient's refusals name, inherited ones too. */
export async function findRefusedPeople(
  context: GatewayContext,
  patient: string,
): Promise<KnownPerson[]> {
  const subject = fromHex(patient)
  const accounts = await readLedger(context, (sources) => {
    const directives = [
      ...liveDirectives(sources.reader, subject),
      ...inheritedRefusals(sources, subject),
    ]
    return directives.flatMap((each) => refusedAccounts(each, sources.timeMs))
  })
  return identifyPeople(context, patient, accounts)
}

/** Finds who holds each account, among the staff, the patients, and this patient's helpers. */
export async function identifyPeople(
  context: GatewayContext,
  patient: string,
  accounts: readonly Uint8Array[],
): Promise<KnownPerson[]> {
  if (accounts.length === 0) return []
  const directories = await getDirectories(context.institution.client, { accounts })
  const staff = directories.flatMap((each) => each.staff)
  const appointed = await context.service(AppointmentLog).all()
  const helpers = await context.service(HelperNames).of(patient)

  async function identify(account: string): Promise<KnownPerson> {
    const colleague = staff.find((each) => toHex(each.account) === account)
    if (colleague !== undefined) return { names: [colleague.name], birthDates: [] }
    const entry = appointed.find(({ terms }) => terms.account === account)
    if (entry !== undefined) return { names: [entry.name], birthDates: [entry.terms.birthDate] }
    const { names, birthDates } = await patientDetails(context, account)
    const helper = helpers[account]
    return { names: helper === undefined ? names : [...names, helper], birthDates }
  }
  return Promise.all([...new Set(accounts.map(toHex))].map(identify))
}
