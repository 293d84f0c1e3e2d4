/** `Patient/ID/$summary`: the SDK's summary of a chart, as an International Patient Summary. */
import { ipsOf, loadUnits, type Entry, type Json } from '../../../client/summary/index.ts'
import { isSummarized } from '../../../client/summary/summarize.ts'
import { requireScope } from '../../auth/caller.ts'
import { badRequest, notFound } from '../../core/refusal.ts'
import type { FhirJson } from '../json.ts'
import { locate } from '../locate.ts'
import type { Reading } from '../read/reading.ts'
import type { Served } from '../read/served.ts'
import { allowOnly } from '../search/query.ts'
import { selectMerged } from './everything.ts'

const TYPES = `Patient AllergyIntolerance Condition Medication MedicationRequest MedicationStatement
  MedicationDispense MedicationAdministration Observation DiagnosticReport`.split(/\s+/)
/** They are all in memory at once. Device readings do not count. */
const RECORDS_MAX = 250_000

export async function summary(
  reading: Reading,
  id: string,
  params: URLSearchParams,
): Promise<FhirJson> {
  // Without one of these, a stopped medicine or a withdrawn result could look current.
  for (const type of TYPES) requireScope(reading.caller, type, 'r')
  allowOnly(params, [])
  const { subject } = await locate(reading, 'Patient', id)
  if (reading.isDirectory(subject)) throw notFound()
  const selection = await selectMerged(reading, subject, { types: TYPES })
  if (selection === undefined) throw notFound()

  const source = 'This chart'
  const entries: Entry[] = []
  function keep(batch: readonly Served[]): void {
    for (const { json, id: record } of batch) {
      // Turns the decimals that were kept as text into numbers.
      const entry = { json: JSON.parse(JSON.stringify(json)) as Json, source, record }
      if (isSummarized(entry)) entries.push(entry)
    }
    if (entries.length > RECORDS_MAX)
      throw badRequest(`a summary takes at most ${RECORDS_MAX} records; search by type and date`)
  }
  // `finish` joins the Patients of merged accounts only at the start of a batch.
  const parts = Map.groupBy(selection.hits, ({ key, chart }) => (key[0] === '' ? 'Patient' : chart))
  for (const hits of parts.values())
    for await (const batch of hits[0]!.chart.open(hits.map(({ row }) => row)))
      keep(await selection.finish(batch))
  reading.requireComplete()
  return ipsOf(entries, { nowMs: Date.now(), convert: await loadUnits() })
}
