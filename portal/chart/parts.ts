/** The parts in which a long chart loads, and how much of each is complete. */
import type { ChartPart, Item, Trend } from 'stele/summary'
import type { ShownChart } from './gaps.tsx'

/** What each tab lists. */
export const TAB_PARTS = {
  results: { types: ['Observation', 'DiagnosticReport'] },
  visits: { types: ['Encounter', 'Appointment'] },
  documents: { types: ['DocumentReference', 'Composition', 'Binary', 'Media'] },
  all: {},
} as const satisfies Record<string, ChartPart>

/** The summary reads only the newest records of these kinds, and all of any other line. */
export const hasHistory = ({ kind }: Item): boolean =>
  kind === 'medicines' || kind === 'results' || kind === 'vitals'

/** Names the records of the same test, drug or visit as some records, and the files that they show. */
export const partLike = (items: readonly Item[]): ChartPart => ({
  like: items.map(({ resource: { subject, record } }) => ({ subject, record })),
})

/** Names the tests or drugs of some records, by the first of each spelling in each account. */
export function historyPart(items: readonly Item[]): ChartPart {
  const spellingOf = ({ account, type, title, resource }: Item): string =>
    JSON.stringify([account, type, title, resource.descriptor.codes])
  const spellings = Map.groupBy(items.filter(hasHistory), spellingOf)
  return partLike([...spellings.values()].map(([first]) => first!))
}

/**
 * The time from which a chart has all records of a part, by any of the given parts that contain it.
 * It is Infinity before the first page, and -Infinity if nothing is lacking.
 */
export function completeSinceMs({ rest }: ShownChart, ...parts: readonly ChartPart[]): number {
  if (rest === undefined) return -Infinity
  return Math.min(...[...parts, TAB_PARTS.all].map((part) => rest.sinceMs(part)))
}

/** Whether a record lies in the stretch that has no holes. Undated ones come with the first page. */
export const isSince = (sinceMs: number, { ms }: Pick<Item, 'ms'>): boolean =>
  ms === -Infinity ? sinceMs < Infinity : ms >= sinceMs

/** Cuts a trend to the stretch that has no holes. Undefined if fewer than two results are left. */
export function trendSince(trend: Trend, sinceMs: number): Trend | undefined {
  if (sinceMs === -Infinity) return trend
  const items = trend.items.filter((item) => isSince(sinceMs, item))
  if (items.length < 2) return undefined
  // A trend places its points by the clock of its newest result.
  const offsetMs = Math.max(...trend.series.map(({ points }) => points.at(-1)![0])) - items[0]!.ms
  const series = trend.series
    .map((each) => ({ ...each, points: each.points.filter(([ms]) => ms - offsetMs >= sinceMs) }))
    .filter(({ points }) => points.length > 0)
  return { ...trend, items, series }
}
