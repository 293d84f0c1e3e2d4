/** Lets the candidates of a search share one decision with what it may join or include (ADR 0073). */
import { PAGE_LIMITS } from '../../../primitives/calls/charts/chart-requests.ts'
import type { Chart } from '../read/chart.ts'
import type { Row } from '../read/listing.ts'
import type { RequestReading } from '../read/reading.ts'
import { checkJoins, rowTest } from './filter.ts'
import { includedTypes } from './includes.ts'
import type { TypeParameters } from './parameters.ts'
import type { Query } from './query.ts'

/**
 * Fetches the candidates, and the records that chains and includes may need, in one ledger
 * decision. A type with too many records to fit is left out, and is opened later as needed.
 */
export async function preload(
  reading: RequestReading,
  chart: Chart,
  candidates: readonly Row[],
  query: Query,
  parameters: TypeParameters,
): Promise<void> {
  const wanted = new Set(candidates)
  if (wanted.size === 0 || wanted.size > PAGE_LIMITS.entriesMax) return
  if (query.includes.length + query.joins.length === 0) return chart.preload([...wanted])
  const listing = await chart.listing()
  const included = query.count === 0 ? [] : includedTypes(reading.caller, query.includes)
  const lists = included.map((type) => listing.ofTypes([type]))
  for (const { branch, isReverse } of checkJoins(reading.caller, query)) {
    const rows = listing.ofTypes([branch.type])
    const test = isReverse ? await rowTest(reading, branch, parameters) : undefined
    lists.push(rows.filter((row) => test?.(row) !== null))
  }
  // Add whole types, the smallest first, as long as they fit into one decision.
  for (const rows of lists.sort((a, b) => a.length - b.length)) {
    const added = rows.filter((row) => !wanted.has(row))
    if (wanted.size + added.length <= PAGE_LIMITS.entriesMax)
      for (const row of added) wanted.add(row)
  }
  await chart.preload([...wanted])
}
