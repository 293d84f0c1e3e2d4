/** `$summary`: the SDK's summary of a chart, as an International Patient Summary. */
import { ipsOf, loadUnits, type Entry, type Json } from '../../../client/summary/index.ts'
import { isSummarized } from '../../../clinical/summary/summarize.ts'
import { requireScope } from '../../auth/caller.ts'
import { badRequest, forbidden, notFound } from '../../core/refusal.ts'
import type { FhirJson } from '../json.ts'
import { locate } from '../locate.ts'
import type { RequestReading } from '../read/reading.ts'
import type { Served } from '../read/served.ts'
import { limitToSummary } from '../read/summary-choice.ts'
import { refuseOtherParameters } from '../search/query.ts'
import { isPatientHit, JOIN_PARAMETERS, selectMerged } from './everything.ts'
import { joinHospitals, joinIdentified } from './hospitals.ts'

const REQUIRED_TYPES =
  `Patient AllergyIntolerance Condition Medication MedicationRequest MedicationStatement
  MedicationDispense MedicationAdministration Observation DiagnosticReport`.split(/\s+/)
/** A token without one of these still gets a summary, which says what it lacks. */
const OPTIONAL_TYPES = `Consent Flag ServiceRequest Device DeviceUseStatement Procedure Immunization
  CarePlan Encounter Specimen`.split(/\s+/)
/** The most records in a summary. They are all in memory at once. Device readings do not count. */
const RECORDS_MAX = 250_000

const PROFILE =
  /^http:\/\/hl7\.org\/fhir\/uv\/ips\/StructureDefinition\/(?:Composition|Bundle)-uv-ips(?:\||$)/

/**
 * Finds the patient's account, and joins her charts at other hospitals if the request asks for
 * them.
 */
async function findAndJoinCharts(
  reading: RequestReading,
  id: string | undefined,
  params: URLSearchParams,
): Promise<Uint8Array> {
  refuseOtherParameters(params, [
    'profile',
    ...(id === undefined ? ['identifier', 'hospitals'] : JOIN_PARAMETERS),
  ])
  if (!params.getAll('profile').every((each) => PROFILE.test(each)))
    throw badRequest('profile must be that of the International Patient Summary')
  if (id === undefined) return joinIdentified(reading, params)
  const { subject } = await locate(reading, 'Patient', id)
  if (reading.isInstitutionChart(subject)) throw notFound()
  if (JOIN_PARAMETERS.some((name) => params.has(name)))
    await joinHospitals(reading, subject, params)
  return subject
}

/** Builds the summary of a patient. Without an id, the parameter `identifier` names the patient. */
export async function summary(
  reading: RequestReading,
  id: string | undefined,
  params: URLSearchParams,
): Promise<FhirJson> {
  // Without one of these, a stopped medicine or a withdrawn result could look current.
  for (const type of REQUIRED_TYPES) requireScope(reading.caller, type, 'r')
  const limited = REQUIRED_TYPES.find((type) => reading.filter?.limits(type))
  if (limited !== undefined)
    throw forbidden(`a summary needs the scope ${limited}.r without a query`)
  const typesOutOfScope = OPTIONAL_TYPES.filter(
    (type) => !reading.caller.scopes.allows(type, 'r') || reading.filter?.limits(type),
  )
  const types = [
    ...REQUIRED_TYPES,
    ...OPTIONAL_TYPES.filter((type) => !typesOutOfScope.includes(type)),
  ]
  const subject = await findAndJoinCharts(reading, id, params)
  await limitToSummary(reading, subject, types)
  const selection = await selectMerged(reading, subject, { types })
  // The caller sees nothing of her. That is a 404, unless an outage or a loss may be the cause.
  if (selection === undefined) {
    reading.requireNoOutageOrLoss()
    throw notFound()
  }

  const entries: Entry[] = []
  /** Adds the records that a summary uses to `entries`, and notes them as handed out. */
  function addEntries(batch: readonly Served[]): void {
    for (const served of batch) {
      const { json, id: record, subject: account } = served
      const source = reading.hospitalOf(reading.chart(account)) ?? 'This chart'
      // Turns the decimals that were kept as text into numbers.
      const entry = { json: JSON.parse(JSON.stringify(json)) as Json, source, record }
      if (!isSummarized(entry)) continue
      entries.push(entry)
      reading.recordAsServed([served])
    }
    if (entries.length > RECORDS_MAX)
      throw badRequest(`a summary takes at most ${RECORDS_MAX} records; search by type and date`)
  }
  // `finish` joins the Patients of merged accounts only at the start of a batch.
  const hitGroups = Map.groupBy(selection.hits, (hit) =>
    isPatientHit(hit) ? 'Patient' : hit.chart,
  )
  for (const hits of hitGroups.values())
    for await (const batch of hits[0]!.chart.open(hits.map(({ row }) => row)))
      addEntries(await selection.finish(batch))
  reading.requireEveryChartRead()
  // Throws if an outage is the reason why the summary is empty.
  if (entries.length === 0) reading.requireInReach()
  const cautions = reading.issues.map(({ diagnostics }) => `May be incomplete: ${diagnostics}.`)
  if (typesOutOfScope.length > 0)
    cautions.push(`May be incomplete: the token's scopes leave out ${typesOutOfScope.join(', ')}.`)
  return ipsOf(entries, { nowMs: Date.now(), convert: await loadUnits(), cautions })
}
