/** Finds a patient's charts at other hospitals, for one `$everything` or `$summary`. */
import { listPatients } from '../../../client/actions/list-patients.ts'
import { DIFFERS } from '../../../clinical/patient.ts'
import { NO_IDENTITY } from '../../../custodian-api/patients/patient-identity.ts'
import { isUnnamed } from '../../../custodian-api/patients/patient-matching.ts'
import { isPlaceholder, isSsn } from '../../../interop/fhir/patient-numbers.ts'
import { identifierKey, personOf, type Person } from '../../../interop/fhir/person.ts'
import { identifiersOf, type Identifier } from '../../../interop/fhir/search.ts'
import { fromHex } from '../../../primitives/bytes.ts'
import { purposeCovers } from '../../../primitives/calls/purposes.ts'
import { SteleError } from '../../../primitives/error.ts'
import { identifierTerms } from '../../../privacy/search/terms.ts'
import { requireScope } from '../../auth/caller.ts'
import { badRequest, notFound, Refusal } from '../../core/refusal.ts'
import { isFhirId } from '../ids.ts'
import type { FhirJson } from '../json.ts'
import { locate } from '../locate.ts'
import type { RequestReading } from '../read/reading.ts'
import type { Served } from '../read/served.ts'
import { findPatientsByIdentifier } from '../search/indexes.ts'
import { matchesToken, parseToken, type Token } from '../search/matching.ts'

/** The most identifiers to look up. Each costs one of the caller's daily lookups. */
const IDENTIFIERS_MAX = 8
/** The most Patients that the parameter `patient` may name. */
const NAMED_MAX = 16
/** For `findPatientsByIdentifier`: the search is not limited to this institution's patients. */
const IS_LOCAL = false

/** Reads the parameter `hospitals`. */
function parseHospitals(params: URLSearchParams): 'all' | 'own' | undefined {
  const [value, ...others] = new Set(params.getAll('hospitals'))
  if (others.length > 0 || (value !== undefined && value !== 'all' && value !== 'own'))
    throw badRequest('hospitals must be all or own')
  return value
}

const hasNameAndBirthDate = ({ names, birthDates }: Person): boolean =>
  birthDates.length > 0 &&
  !isUnnamed({ ...NO_IDENTITY, names: names.map(({ text }) => text), birthDates: [...birthDates] })

/**
 * Whether two Patients can safely be taken for one person. An identifier may be shared or mistyped,
 * so both must state a real name and a birth date that agree. Gender, birth order and social
 * security number must not differ where both state them.
 */
export function areOnePerson(a: FhirJson, b: FhirJson): boolean {
  const people = [personOf(a), personOf(b)]
  const isStated = (value: unknown): boolean => (value ?? 'unknown') !== 'unknown'
  const differs = (name: string): boolean =>
    isStated(a[name]) && isStated(b[name]) && JSON.stringify(a[name]) !== JSON.stringify(b[name])
  const [ourSsns = [], theirSsns = []] = people.map(({ identifiers }) =>
    identifiers
      .filter((each) => isSsn(each) && !isPlaceholder(each))
      .map(({ value }) => value.replaceAll(/\D/g, '')),
  )
  const ssnsDiffer =
    ourSsns.length > 0 && theirSsns.length > 0 && !ourSsns.some((each) => theirSsns.includes(each))
  return (
    people.every(hasNameAndBirthDate) &&
    !DIFFERS.name(a, b) &&
    !DIFFERS.birthDate(a, b) &&
    !['gender', 'multipleBirthInteger'].some(differs) &&
    !ssnsDiffer
  )
}

/** The numbers that identify her, national ones first. */
function searchableIdentifiers(patient: FhirJson): Identifier[] {
  const { identifiers, roles: { shared = [], secondary = [] } = {} } = personOf(patient)
  const all = new Map([...secondary, ...identifiers].map((each) => [identifierKey(each), each]))
  for (const each of shared) all.delete(identifierKey(each))
  return [...all.values()].filter((each) => each.system !== '' && !isPlaceholder(each))
}

/** Spells an identifier as the search index does, since hospitals spell one number differently. */
const toIndexTerm = ({ system, value }: Identifier): string | undefined =>
  identifierTerms(system, value)[0]?.value

/** Whether a Patient's identifiers, `own`, include the wanted one in any spelling. */
function showsNumber(wanted: Token, own: unknown): boolean {
  const term = toIndexTerm({ system: wanted.system ?? '', value: wanted.code! })
  return term ? identifiersOf(own).map(toIndexTerm).includes(term) : matchesToken(wanted, own)
}

/** Reads the account's Patient, or after a merge that of the surviving account. */
const readSurvivor = async (
  reading: RequestReading,
  account: Uint8Array,
): Promise<Served | undefined> => reading.patient((await reading.chartsOf(account))[0]!.subject)

/** Finds her other Patients by the sealed notes that came with her consents to the caller. */
async function findNotedPatients(reading: RequestReading, { subject }: Served): Promise<Served[]> {
  const { client } = reading.caller
  const { signal, outage } = reading.context
  // The notes name accounts at other hospitals, which an outage keeps closed.
  if (outage) return []
  const lists = (await reading.chartsOf(subject)).map(({ hex }) =>
    listPatients(client, { match: hex, signal }).catch((error: unknown) => {
      if (signal.aborted || !(error instanceof SteleError)) throw error
      reading.warn('incomplete', `patients' notes of their accounts are missing (${error.code})`)
      return { patients: [] }
    }),
  )
  const notedAccounts = (await Promise.all(lists)).flatMap(
    ({ patients }) => patients[0]?.accounts ?? [],
  )
  const found = await Promise.all(notedAccounts.map((each) => readSurvivor(reading, each.subject)))
  return found.filter((each) => each !== undefined)
}

/** Searches other hospitals by identifier, and for each identifier at most once. */
class IdentifierSearch {
  readonly #reading: RequestReading
  readonly #searched: Set<string>

  constructor(reading: RequestReading, searchedTerms: readonly string[] = []) {
    this.#reading = reading
    this.#searched = new Set(searchedTerms)
  }

  /**
   * Finds the Patients who share a number with this one. A hospital without a consent for the caller
   * leaves no trace in the result or the warnings.
   */
  find({ json }: Served): Promise<Served[]> {
    const reading = this.#reading
    const newTokens: Token[] = []
    for (const { system, value } of searchableIdentifiers(json)) {
      const term = toIndexTerm({ system, value })
      if (term === undefined || this.#searched.has(term)) continue
      this.#searched.add(term)
      if (this.#searched.size <= IDENTIFIERS_MAX) newTokens.push({ system, code: value })
      else reading.warn('too-costly', `only ${IDENTIFIERS_MAX} identifiers were looked up`)
    }
    if (!purposeCovers('TREAT', reading.caller.purpose))
      reading.warn('suppressed', 'other hospitals are searched only for a treatment purpose')
    else if (this.#searched.size === 0)
      reading.warn('suppressed', 'the Patient has no identifier by which to search other hospitals')
    return findPatientsByIdentifier(reading, newTokens, IS_LOCAL, showsNumber)
  }
}

/**
 * Joins to the first Patient, in `reading`, those whose details agree, and returns their ids. With
 * `search`, it looks for more than the named ones.
 */
async function joinAgreeing(
  reading: RequestReading,
  firstPatient: Served,
  named: readonly Served[],
  search: IdentifierSearch | undefined,
): Promise<string[]> {
  const joined: Served[] = []
  const candidates = [firstPatient, ...named]
  if (search) candidates.push(...(await findNotedPatients(reading, firstPatient)))
  // The loop also visits what it adds: a third hospital may share a number only with the second.
  for (const each of candidates) {
    if (joined.some(({ id }) => id === each.id)) continue
    if (joined.every(({ json }) => areOnePerson(json, each.json))) {
      joined.push(each)
      if (search) candidates.push(...(await search.find(each)))
    } else {
      const reason = 'its details differ or are too few, so it may be another person'
      reading.warn('conflict', `the records of Patient/${each.id} are left out: ${reason}`)
    }
  }
  await reading.join(joined.map(({ id }) => fromHex(id)))
  return joined.slice(1).map(({ id }) => id)
}

/**
 * Joins the charts that `hospitals=all` finds and that `patient` names into the reading. Returns
 * the ids of the joined Patients that `patient` did not name.
 */
export async function joinHospitals(
  reading: RequestReading,
  subject: Uint8Array,
  params: URLSearchParams,
  isFirstPage = true,
): Promise<string[]> {
  const named = params.getAll('patient').flatMap((list) => list.split(','))
  const ids = named.map((each) => each.replace(/^Patient\//, ''))
  const hospitals = parseHospitals(params)
  if (hospitals === 'own' && ids.length > 0)
    throw badRequest('hospitals=own cannot be combined with patient')
  if (!ids.every(isFhirId) || (isFirstPage && ids.length > NAMED_MAX))
    throw badRequest(`patient must be ID or Patient/ID, at most ${NAMED_MAX} times`)
  // A token for one patient has all its charts joined already, and may open no others.
  if (reading.confined || hospitals === 'own') return []
  if (hospitals === 'all') requireScope(reading.caller, 'Patient', 's')

  reading.tolerateChartOutages()
  const firstPatient = await readSurvivor(reading, subject)
  if (firstPatient === undefined) {
    reading.warn('suppressed', 'no other chart was joined, because that needs the Patient')
    return []
  }
  const shouldSearch = isFirstPage && hospitals === 'all'
  const search = shouldSearch ? new IdentifierSearch(reading) : undefined
  const candidates: Served[] = []
  for (const id of ids) {
    const patient = await readSurvivor(reading, (await locate(reading, 'Patient', id)).subject)
    if (patient !== undefined) candidates.push(patient)
    else reading.warn('not-found', `Patient/${id} could not be read, so its records are left out`)
  }
  const joined = await joinAgreeing(reading, firstPatient, candidates, search)
  return joined.filter((id) => !ids.includes(id))
}

/**
 * Joins the charts of the one person who has `identifier`, and returns her first account. With
 * `hospitals=own`, it looks only at this hospital.
 */
export async function joinIdentified(
  reading: RequestReading,
  params: URLSearchParams,
): Promise<Uint8Array> {
  requireScope(reading.caller, 'Patient', 's')
  const isLocal = parseHospitals(params) === 'own'
  const texts = params.getAll('identifier')
  const token = texts.length === 1 ? parseToken(texts[0]!) : undefined
  if (token?.code === undefined) throw badRequest('give one identifier, as system|value')
  reading.tolerateChartOutages()
  const found = await findPatientsByIdentifier(reading, [token], isLocal, showsNumber)
  const [firstPatient] = found
  if (firstPatient === undefined) {
    reading.requireNoOutageOrLoss()
    throw notFound()
  }
  const differsFromAnother = (a: Served): boolean =>
    found.some((b) => a !== b && !areOnePerson(a.json, b.json))
  if (found.some(differsFromAnother)) {
    const diagnostics = 'patients who may be different people have this identifier; ask by id'
    const issues = [{ severity: 'error', code: 'multiple-matches', diagnostics }]
    throw new Refusal(412, 'GATEWAY_BAD_REQUEST', diagnostics, { issues })
  }
  const term = toIndexTerm({ system: token.system ?? '', value: token.code })
  const search = isLocal ? undefined : new IdentifierSearch(reading, term ? [term] : [])
  if (!reading.confined) await joinAgreeing(reading, firstPatient, found, search)
  return fromHex(firstPatient.id)
}
