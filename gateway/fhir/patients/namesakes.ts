/**
 * Finds Patients by name and birth date: the custodian's index proposes accounts, and their Patient
 * records are then read. The index knows withheld patients and former names, so only a permitted
 * Patient that itself fits the query may affect an answer.
 */
import {
  fitsQuery,
  searchable,
  type NameQuery,
} from '../../../custodian-api/messages/name-query.ts'
import { personOf } from '../../../interop/fhir/person.ts'
import { fromHex, toHex } from '../../../primitives/bytes.ts'
import { errorCode } from '../../../primitives/error.ts'
import { badRequest } from '../../core/refusal.ts'
import { CHARTS_AT_ONCE, type RequestReading } from '../read/reading.ts'
import type { Served } from '../read/served.ts'
import { readableCharts } from '../readable.ts'
import { COST_MS, SearchAllowance } from '../../core/search-allowance.ts'

/** How many Patients one request opens. Each gets an entry in her audit trail. */
export const PATIENTS_OPENED = { usual: 20, max: 100 } as const
const CHECKED_AT_ONCE = 512
const TERMS_MAX = 32

/** Keeps the accounts that the caller may read. The check leaves no audit entry. */
export async function readableAmong(
  { context, caller }: RequestReading,
  accounts: readonly Uint8Array[],
): Promise<Uint8Array[]> {
  const subjects = accounts.map((each) => toHex(each))
  const charts = await readableCharts(context, caller, { subjects }).catch(async (error) => {
    // A node of release 0.2.0 takes one subject at a time.
    if (errorCode(error) !== 'RPC_PARAMS_INVALID') throw error
    const found = []
    for (const subject of subjects) found.push(await readableCharts(context, caller, { subject }))
    return found.flat()
  })
  return charts.map(({ subject }) => fromHex(subject))
}

/** Reads the only Patient that a single-patient token can find. Undefined for other callers. */
export async function readTokenPatient(reading: RequestReading): Promise<Served[] | undefined> {
  const names = reading.confined?.slice(0, 1).map(({ hex }) => `Patient/${hex}`)
  return names === undefined ? undefined : reading.named(names)
}

function fits({ json }: Served, query: NameQuery): boolean {
  const { names, birthDates } = personOf(json)
  const texts = names.map(({ text }) => text)
  return fitsQuery(searchable(texts, birthDates), query)
}

/**
 * Reads this account's Patient if it fits the query. For a merged account it returns nothing if the
 * survivor's own Patient fits, so that the person is listed once.
 */
async function namesakeAt(
  reading: RequestReading,
  account: Uint8Array,
  query: NameQuery,
): Promise<Served[]> {
  const [survivor] = await reading.chartsOf(account)
  for (const id of new Set([survivor!.hex, toHex(account)])) {
    const patient = await reading.patient(fromHex(id))
    if (patient && fits(patient, query))
      return toHex(patient.subject) === toHex(account) ? [patient] : []
  }
  return []
}

/**
 * Starts a search after the account `after`. Each call of the returned function opens up to `count`
 * further matches, in the order of their accounts.
 */
export async function namesakes(
  reading: RequestReading,
  query: NameQuery,
  after = '',
): Promise<(count: number) => Promise<Served[]>> {
  const { context, caller } = reading
  const ownMatches = (await readTokenPatient(reading))?.filter((patient) => fits(patient, query))
  // A token for one patient can find only her, so the index is not asked.
  if (ownMatches !== undefined) return async (count) => ownMatches.splice(0, count)
  const terms = [...query.names.flat().flatMap(({ words }) => words), ...query.born.flat()]
  if (terms.length > TERMS_MAX)
    throw badRequest(`a search for Patient takes at most ${TERMS_MAX} words and birth dates`)
  const allowance = context.service(SearchAllowance)
  // Throws if this caller has lately read too many patients.
  allowance.admit(caller.grant.profile.id)
  const { custodian } = context.institution
  const proposedAccounts = await custodian.findByName(query)
  if (proposedAccounts === undefined)
    reading.warn('incomplete', 'to search by name, upgrade the custodian')
  const unchecked = (proposedAccounts ?? []).filter((account) => toHex(account) > after)
  const readable: Uint8Array[] = []
  return async (count) => {
    const found: Served[] = []
    while (found.length < count && unchecked.length + readable.length > 0) {
      if (readable.length === 0)
        readable.push(...(await readableAmong(reading, unchecked.splice(0, CHECKED_AT_ONCE))))
      const batch = readable.splice(0, Math.min(count - found.length, CHARTS_AT_ONCE))
      const opened = await Promise.all(batch.map((each) => namesakeAt(reading, each, query)))
      found.push(...opened.flat())
    }
    allowance.charge(caller.grant.profile.id, found.length * COST_MS.patient)
    return found
  }
}
