/** The searches that US Core expects without a patient, and that no index covers (ADR 0074). */
import { fromHex } from '../../../primitives/bytes.ts'
import type { Chart } from '../read/chart.ts'
import { tooCostly } from '../read/permits.ts'
import type { RequestReading } from '../read/reading.ts'
import { readableCharts } from '../readable.ts'
import { SEARCH_LIMITS, type Query } from './query.ts'

export const UNINDEXED: Readonly<Record<string, string>> = {
  CareTeam: 'role',
  Encounter: 'identifier',
  RelatedPerson: 'name',
}

/** Every chart that the caller may read. Undefined for any other search. */
export async function chartsToScan(
  reading: RequestReading,
  { type, filters }: Query,
): Promise<Chart[] | undefined> {
  if (!filters.some(({ parameter }) => parameter.name === UNINDEXED[type])) return undefined
  const max = SEARCH_LIMITS.placesMax
  const readable = await readableCharts(reading.context, reading.caller, {}, max)
  if (readable.length > max)
    throw tooCostly(`this caller may read more than ${max} charts; add patient to the search`)
  return readable.map(({ subject }) => reading.chart(fromHex(subject)))
}
