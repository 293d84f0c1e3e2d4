/** Opens one page of hits. A hit is a match with a sort key, whose body may not be open yet. */
import { forEachBounded } from '../../../primitives/bounded.ts'
import { toHex } from '../../../primitives/bytes.ts'
import type { Chart } from '../read/chart.ts'
import type { Row } from '../read/listing.ts'
import { CHARTS_AT_ONCE } from '../read/reading.ts'
import type { Served } from '../read/served.ts'
import { selectPage, type SortKey } from './paging.ts'

/** A page with more content than this ends early. */
const PAGE_BYTES_MAX = 128 * 1024 * 1024

export interface RowHit {
  readonly key: SortKey
  readonly chart: Chart
  readonly row: Row
}

export type Hit = RowHit | { readonly key: SortKey; readonly served: Served }

export interface Page {
  readonly page: readonly Served[]
  readonly next: SortKey | undefined
}

/**
 * Fills `cache` with one result for each row. It opens the bodies of the rows that have none, a
 * batch at a time, and keeps only the result. `prepareBatch` returns the function that gives each
 * resource's result.
 */
export async function cacheBodyResults<T>(
  chart: Chart,
  rows: readonly Row[],
  cache: WeakMap<Row, T>,
  prepareBatch: (batch: readonly Served[]) => Promise<(served: Served) => T>,
): Promise<void> {
  const uncachedRows = rows.filter((row) => !cache.has(row))
  const byId = new Map(uncachedRows.map((row) => [row.id, row]))
  for await (const batch of chart.open(uncachedRows)) {
    const resultFor = await prepareBatch(batch)
    for (const served of batch) cache.set(byId.get(toHex(served.record))!, resultFor(served))
  }
}

/**
 * Opens the `count` hits after the cursor, or fewer if they are too large. Their references are
 * still as stored. Records that were withheld since the listing are left out.
 */
export async function openPage(
  hits: readonly Hit[],
  descending: readonly boolean[],
  count: number,
  after: SortKey | undefined,
): Promise<Page> {
  const { page, next } = selectPage(hits, { keyOf: ({ key }) => key, descending }, count, after)
  const opened = new Map<string, Served>()
  let bytes = 0
  const isTooLarge = (): boolean => bytes > PAGE_BYTES_MAX && opened.size > 1
  const byChart = Map.groupBy(
    page.filter((hit) => 'row' in hit),
    ({ chart }) => chart,
  )
  await forEachBounded([...byChart], CHARTS_AT_ONCE, async ([chart, chartHits]) => {
    if (isTooLarge()) return
    for await (const batch of chart.open(chartHits.map(({ row }) => row))) {
      for (const served of batch) {
        opened.set(toHex(served.record), served)
        bytes += served.size ?? 0
      }
      if (isTooLarge()) return
    }
  })
  // Start again with half as many as were opened.
  if (isTooLarge()) return openPage(hits, descending, Math.floor(opened.size / 2), after)
  const served = page.flatMap((hit) => ('row' in hit ? (opened.get(hit.row.id) ?? []) : hit.served))
  return { page: served, next }
}
