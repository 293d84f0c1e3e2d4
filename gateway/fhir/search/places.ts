/**
 * Plans a search. Each chart is encrypted and permitted on its own, so the parameters must first be
 * turned into places to look: certain charts, the encrypted index, or a list across patients.
 *
 * `isLocal` marks the condition of a write, which looks only among this institution's patients. The
 * catalogue has the resources that are in no chart (unfiled.ts).
 */
import { RELATIVE_ROLES } from '../../../interop/fhir/subjects.ts'
import { forEachBounded } from '../../../primitives/bounded.ts'
import { fromHex, toHex } from '../../../primitives/bytes.ts'
import { requireScope } from '../../auth/caller.ts'
import { badRequest, type Refusal } from '../../core/refusal.ts'
import { isFhirId } from '../ids.ts'
import { isListedType, isPoll, isScan } from './list-question.ts'
import { locate } from '../locate.ts'
import { findPatients, isNameSearch, type NamePage, type NamePaging } from '../patients/search.ts'
import { AUDIT_ROLE, readAuditEvents } from '../read/audit-events.ts'
import type { Chart } from '../read/chart.ts'
import { readConsentsById, readConsents } from '../read/consents.ts'
import { requirePatientFound } from '../read/outage-answers.ts'
import { CHARTS_AT_ONCE, PROVIDER_TYPES, type RequestReading } from '../read/reading.ts'
import type { Served } from '../read/served.ts'
import { allAccountsOf } from '../readable.ts'
import { Unfiled } from '../unfiled.ts'
import { readProvenancesById, buildProvenances } from '../us-core/provenance.ts'
import { comparesLinks } from './conditions.ts'
import { findPatientCharts, authorizeAndListJoins, isTypeAndId, keepMatches } from './filter.ts'
import { relative, typeIn, wantedReferences } from './filter.ts'
import { findPatientsByIdentifier } from './indexes.ts'
import type { Token } from './matching.ts'
import { PATIENT_PARAMETERS, type TypeParameters } from './parameters.ts'
import { preload } from './preload.ts'
import { plainValues, SEARCH_LIMITS, type Filter, type Query } from './query.ts'
import { chartsToScan, isUnindexed, ONLY_HERE_WARNING } from './unindexed.ts'
import { tokensIn } from './values.ts'

function requireWithinLimit<T>(patientsOrIds: readonly T[]): readonly T[] {
  if (patientsOrIds.length > SEARCH_LIMITS.placesMax)
    throw badRequest(`a search names at most ${SEARCH_LIMITS.placesMax} patients or ids`)
  return patientsOrIds
}

/** Finds the accounts of the patients named, merged ones included. Undefined if none is named. */
async function findNamedAccounts(
  reading: RequestReading,
  { type, patients, patientIdentifiers }: Query,
  isLocal: boolean,
): Promise<string[] | undefined> {
  requireWithinLimit([...patients, ...patientIdentifiers].flat())
  if (patientIdentifiers.length > 0) requireScope(reading.caller, 'Patient', 's')
  const accountOf = async (value: string): Promise<string> => {
    const id = relative(reading, value).replace(/^Patient\//, '')
    if (!isFhirId(id)) throw badRequest('patient and subject must be ID or Patient/ID')
    return (await locate(reading, 'Patient', id)).id
  }
  const named = await Promise.all([
    ...patients.map((values) => Promise.all(values.map(accountOf))),
    ...patientIdentifiers.map(async (tokens) =>
      (await findPatientsByIdentifier(reading, tokens, isLocal)).map(({ id }) => id),
    ),
  ])
  for (const list of named) requirePatientFound(reading, list.length)
  // A privacy officer may open no chart, so her search takes all merged accounts, readable or not.
  // Each account's trail then gets a decision of its own.
  const isOfficerReadingTrail =
    type === 'AuditEvent' && reading.caller.grant.profile.role === AUDIT_ROLE
  const withMerged = async (account: string): Promise<string[]> =>
    isOfficerReadingTrail
      ? allAccountsOf(reading.context, account)
      : (await reading.chartsOf(fromHex(account))).map(({ hex }) => hex)
  const lists = await Promise.all(
    named.map(async (list) => (await Promise.all(list.map(withMerged))).flat()),
  )
  const [first] = lists
  if (first === undefined) return undefined
  // Every parameter must hold, so only the accounts that are in all lists remain.
  return [...new Set(first)].filter((id) => lists.every((list) => list.includes(id)))
}

/** Where the matches of a search are. */
export interface SearchPlan {
  /** The finished page of a search by name, which opens no other patients. */
  readonly named?: NamePage
  readonly charts?: readonly Chart[]
  /** Candidates that are open already. */
  readonly served?: readonly Served[]
  /** The codes to look up in the encrypted index. */
  readonly codes?: readonly Token[]
  /** The search does not say where to look, so its matches may be in any of the institution's charts. */
  readonly isList?: true
}

const ONLY_EQUIPMENT =
  "only the catalogue was searched; for the Devices in patients' charts, add patient or _sort=_lastUpdated"

/**
 * Reads the catalogue, which has the resources that belong to no chart. Undefined if the catalogue
 * does not answer the search. Patients' own devices are in their charts.
 */
async function searchCatalogue(
  reading: RequestReading,
  query: Query,
  parameters: TypeParameters,
): Promise<Served[] | undefined> {
  const listed = await reading.context.service(Unfiled).list(reading.caller, query.type)
  if (listed === undefined || query.type !== 'Device') return listed
  if (isPoll(query)) return undefined
  const matches = await keepMatches(reading, listed, query, parameters)
  return matches.length > 0 ? [...matches] : undefined
}

/** Plans a search in these accounts: their charts, and what the ledger has of the type. */
async function planInAccounts(
  reading: RequestReading,
  type: string,
  accounts: string[],
): Promise<SearchPlan> {
  const subjects = accounts.map(fromHex)
  const lists: Served[][] = []
  await forEachBounded(subjects, CHARTS_AT_ONCE, async (subject) => {
    if (type === 'AuditEvent') lists.push(await readAuditEvents(reading, subject))
    if (type === 'Consent') lists.push(await readConsents(reading, subject))
  })
  // AuditEvents come only from the ledger. An imported Consent is a record like any other, so the
  // charts are searched for Consents too.
  const charts = type === 'AuditEvent' ? [] : subjects.map((subject) => reading.chart(subject))
  return { charts, served: lists.flat() }
}

/**
 * Reads the resources that `_id` names. If chains or includes will need their charts' listings, it
 * loads those first, together with the bodies.
 */
async function readByIds(
  reading: RequestReading,
  query: Query,
  parameters: TypeParameters,
  ids: readonly string[],
): Promise<Served[]> {
  const { type, joins, includes } = query
  // Other includes take one more decision, which is less than listing a large chart.
  const needsListing = includes.some(
    ({ isReverse, iterates, parameter }) =>
      isReverse || iterates || PATIENT_PARAMETERS.includes(parameter.name),
  )
  if (joins.length > 0 || needsListing) {
    const locations = await Promise.all(ids.map((id) => locate(reading, type, id)))
    // Only an id that shows its chart may lead to a listing before its record is known to be permitted.
    const inKnownCharts = locations.filter(({ id, subject }) =>
      id.includes(toHex(subject).slice(0, 32)),
    )
    const byChart = Map.groupBy(inKnownCharts, ({ subject }) => reading.chart(subject))
    await forEachBounded([...byChart], CHARTS_AT_ONCE, async ([chart, chartLocations]) => {
      const listing = await chart.listing()
      const rows =
        type === 'Patient'
          ? listing.ofTypes([type])
          : chartLocations.flatMap(({ id }) => listing.byId.get(id) ?? [])
      await preload(reading, chart, rows, query, parameters)
    })
  }
  return [
    ...(type === 'Consent' ? await readConsentsById(reading, ids) : []),
    ...(type === 'Provenance' ? await readProvenancesById(reading, ids) : []),
    ...(await reading.named(ids.map((id) => `${type}/${id}`))),
  ]
}

/** The references that lead into one chart, whichever patient's it is. */
export const INTO_A_CHART = ['encounter', 'target', 'beneficiary']

/** The permitted resources that the search's matches must cite. Undefined if it names none. */
async function readCitedResources(
  reading: RequestReading,
  { filters }: Query,
  names: readonly string[],
): Promise<Served[] | undefined> {
  const filter = filters.find((each) => comparesLinks(each) && names.includes(each.parameter.name))
  if (filter === undefined) return undefined
  const wanted = wantedReferences(reading, filter).filter(isTypeAndId)
  if (wanted.length > SEARCH_LIMITS.placesMax)
    throw badRequest(
      `${filter.parameter.name} must be Type/ID, at most ${SEARCH_LIMITS.placesMax} times`,
    )
  const { scopes } = reading.caller
  const allowed = wanted.filter((name) => scopes.allows(typeIn(name), 'r'))
  // If the token may read none of them, refuse the search with the scope that is missing.
  const mayReadNone = wanted.length > 0 && allowed.length === 0
  if (mayReadNone) requireScope(reading.caller, typeIn(wanted[0]!), 'r')
  return reading.named(allowed)
}

/**
 * Whether a filter may name a relative of the patient, as a child's Coverage names its subscriber.
 */
const mayCiteRelative = ({ parameter }: Filter): boolean =>
  parameter.paths.some(([root]) => typeof root === 'string' && RELATIVE_ROLES.has(root))

/** The patients of the first filter that names only patients, as `actor=Patient/ID` does. */
function patientsCitedBy(reading: RequestReading, { filters }: Query): string[] | undefined {
  const isPatient = (name: string): boolean =>
    name.startsWith('Patient/') && isFhirId(name.slice('Patient/'.length))
  return filters
    .filter((filter) => comparesLinks(filter) && !mayCiteRelative(filter))
    .map((filter) => wantedReferences(reading, filter))
    .find((names) => names.length > 0 && names.every(isPatient))
}

/** The refusal of a search that must say where to look, and does not. */
export function nowhereToLook({ type, filters }: TypeParameters): Refusal {
  const others = ['code', ...INTO_A_CHART].filter((name) => filters.has(name))
  const narrowingParameters =
    type === 'Patient'
      ? ['identifier', 'name', 'family', 'given', 'birthdate']
      : ['patient', 'subject', 'patient.identifier', ...others]
  return badRequest(
    `this search for ${type} must name one of: ${narrowingParameters.join(', ')}, _id`,
  )
}

/** Plans a search for Patient: by identifier, by name and birth date, or else as a list. */
async function planPatientSearch(
  reading: RequestReading,
  query: Query,
  parameters: TypeParameters,
  isLocal: boolean,
  paging: NamePaging | undefined,
): Promise<SearchPlan> {
  // A token for one patient finds only her, and the first of its charts has her id.
  const ownId = reading.confined?.slice(0, 1).map(({ hex }) => hex)
  if (ownId) return { served: await readByIds(reading, query, parameters, ownId) }
  const tokens = query.filters
    .filter(({ parameter, modifier }) => parameter.name === 'identifier' && !modifier)
    .map(({ values }) => tokensIn('identifier', values))
    .find((list) => list.every(({ code }) => code !== undefined))
  if (tokens !== undefined)
    return { served: await findPatientsByIdentifier(reading, requireWithinLimit(tokens), isLocal) }
  if (!isNameSearch(query)) return { isList: true }
  const keep = (some: readonly Served[]) => keepMatches(reading, some, query, parameters)
  const named = await findPatients(reading, query, keep, paging)
  return paging ? { named } : { served: named.page }
}

/**
 * Chooses the narrowest places that hold every match. The first of these that the search has
 * decides: a Provenance's targets, patients, ids, a type with a place of its own, a token for one
 * patient, the catalogue, codes, and references.
 */
export async function planSearch(
  reading: RequestReading,
  query: Query,
  parameters: TypeParameters,
  isLocal: boolean,
  paging?: NamePaging,
): Promise<SearchPlan> {
  const { type } = query
  const { caller, confined } = reading
  authorizeAndListJoins(caller, query)
  const ids = plainValues(query, '_id')
  const codes = plainValues(query, 'code')
  const looksUpHere = isLocal || query.isOwnHospital === true
  const accounts = await findNamedAccounts(reading, query, looksUpHere)
  const targets =
    type === 'Provenance' ? await readCitedResources(reading, query, ['target']) : undefined
  if (targets !== undefined) {
    const isOfNamedPatient = ({ subject }: Served): boolean =>
      accounts === undefined || accounts.includes(toHex(subject))
    const wantedTargets = targets.filter(isOfNamedPatient)
    return {
      charts: [...(await findPatientCharts(reading, wantedTargets))],
      served: await buildProvenances(reading, wantedTargets),
    }
  }
  if (accounts !== undefined) return planInAccounts(reading, type, accounts)
  if (type === 'AuditEvent') throw badRequest('a search for AuditEvent must name the patient')
  const catalogue = await searchCatalogue(reading, query, parameters)
  const served: Served[] = catalogue ?? []
  if (ids !== undefined) {
    const validIds = requireWithinLimit(ids).filter(isFhirId)
    return { served: served.concat(await readByIds(reading, query, parameters, validIds)) }
  }
  if (type === 'Patient') return planPatientSearch(reading, query, parameters, looksUpHere, paging)
  if (PROVIDER_TYPES.includes(type)) return { charts: reading.institutionCharts }
  // A token for one patient is searched in her charts.
  if (confined) return { charts: confined, served }
  const codeTokens = codes && tokensIn('code', codes)
  // The index can look up a code, but not a system alone.
  const isIndexed = codeTokens?.every(({ code }) => code !== undefined)
  if (catalogue && type === 'Device') reading.warn('suppressed', ONLY_EQUIPMENT)
  if (catalogue) {
    // Beside the catalogue only the index is searched, and not by a condition that has candidates.
    const hasLocalCandidates = isLocal && catalogue.length > 0
    if (!isIndexed || hasLocalCandidates) return { served }
  }
  if (codeTokens && isIndexed)
    return { codes: codeTokens, served: await keepMatches(reading, served, query, parameters) }
  return planByReference(reading, query, parameters, isLocal)
}

/** Plans a search without a patient, id or code: in the charts that it cites, or else as a list. */
async function planByReference(
  reading: RequestReading,
  query: Query,
  parameters: TypeParameters,
  isLocal: boolean,
): Promise<SearchPlan> {
  const { type } = query
  const cited = await readCitedResources(reading, query, INTO_A_CHART)
  if (cited !== undefined) return { charts: [...(await findPatientCharts(reading, cited))] }
  const scanned = isLocal ? undefined : await chartsToScan(reading, query)
  if (scanned !== undefined) return { charts: scanned }
  // The timeline finds an indexed reference in every chart, and not only in the patient's own.
  // A write's condition must not miss a match in another chart, such as her child's.
  const patients = !isLocal && isScan(query) ? patientsCitedBy(reading, query) : undefined
  if (patients !== undefined)
    return planSearch(reading, { ...query, patients: [patients] }, parameters, isLocal)
  // A document Bundle is built from its Composition, so a list would silently miss it.
  if (!isListedType(type) || (type === 'Bundle' && !isPoll(query))) throw nowhereToLook(parameters)
  if (!isLocal && isUnindexed(query)) reading.warn('too-costly', ONLY_HERE_WARNING)
  return { isList: true }
}
