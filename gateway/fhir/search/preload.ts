/**
 * Fetches ahead the records that a search will probably open (ADR 0073).
 *
 * Opening records needs an access decision of the ledger, which takes time and is an entry in the
 * patient's audit trail. One decision covers up to `PAGE_LIMITS.entriesMax` records, so they are
 * best asked for together. A `Row` describes one record of a chart, without its body.
 */
import { PAGE_LIMITS } from '../../../primitives/calls/charts/chart-requests.ts'
import type { Chart } from '../read/chart.ts'
import type { Row } from '../read/listing.ts'
import type { RequestReading } from '../read/reading.ts'
import { authorizeAndListJoins, compileDescriptorTest } from './filter.ts'
import { includedTypes } from './includes.ts'
import type { TypeParameters } from './parameters.ts'
import type { Query } from './query.ts'

/**
 * Fetches the bodies of the candidates into the chart's cache, together with those of the types
 * that the search's chains, `_has` and includes may need. Whatever does not fit into one access
 * decision is left out, and is opened later if it is needed.
 */
export async function preload(
  reading: RequestReading,
  chart: Chart,
  candidates: readonly Row[],
  query: Query,
  parameters: TypeParameters,
): Promise<void> {
  const rowsToFetch = new Set(candidates)
  if (rowsToFetch.size === 0 || rowsToFetch.size > PAGE_LIMITS.entriesMax) return
  if (query.includes.length + query.joins.length === 0) return chart.preload([...rowsToFetch])
  const listing = await chart.listing()
  // A search that only counts has no page, and so includes nothing.
  const typesToInclude = query.count === 0 ? [] : includedTypes(reading.caller, query.includes)
  const rowsByType = typesToInclude.map((type) => listing.ofTypes([type]))
  for (const { branch, isReverse } of authorizeAndListJoins(reading.caller, query)) {
    const rows = listing.ofTypes([branch.type])
    // A `_has` needs only the records that may meet its conditions. The test returns null for a row
    // that certainly does not, and all other rows are kept. A chain has no test, and keeps every
    // row.
    const testDescriptor = isReverse
      ? await compileDescriptorTest(reading, branch, parameters)
      : undefined
    rowsByType.push(rows.filter((row) => testDescriptor?.(row) !== null))
  }
  // Add whole types, the smallest first, as long as they fit into one access decision.
  for (const rows of rowsByType.sort((a, b) => a.length - b.length)) {
    const added = rows.filter((row) => !rowsToFetch.has(row))
    if (rowsToFetch.size + added.length <= PAGE_LIMITS.entriesMax)
      for (const row of added) rowsToFetch.add(row)
  }
  await chart.preload([...rowsToFetch])
}
