/** The searches that US Core expects without a patient, and that no index covers (ADR 0074). */
import { fromHex } from '../../../primitives/bytes.ts'
import { requireNetworkFor } from '../../core/outage-rules.ts'
import type { Chart } from '../read/chart.ts'
import type { RequestReading } from '../read/reading.ts'
import { readableCharts } from '../readable.ts'
import { SEARCH_LIMITS, type Query } from './query.ts'

export const UNINDEXED: Readonly<Record<string, string>> = {
  CareTeam: 'role',
  Encounter: 'identifier',
  RelatedPerson: 'name',
}

export const ONLY_HERE_WARNING =
  `only this institution was searched, because you may read over ${SEARCH_LIMITS.placesMax} charts; ` +
  'name a patient to search other institutions'

export const isUnindexed = ({ type, filters }: Query): boolean =>
  filters.some(({ parameter }) => parameter.name === UNINDEXED[type])

/**
 * Lists every chart that the caller may read, at any institution, so that such a search can scan
 * them. Returns undefined if there are too many, or if the search is not one of these.
 */
export async function chartsToScan(
  reading: RequestReading,
  query: Query,
): Promise<Chart[] | undefined> {
  if (!isUnindexed(query)) return undefined
  requireNetworkFor(reading.context, 'a search across patients')
  const max = SEARCH_LIMITS.placesMax
  const readable = await readableCharts(reading.context, reading.caller, {}, max)
  if (readable.length > max) return undefined
  return readable.map(({ subject }) => reading.chart(fromHex(subject)))
}
