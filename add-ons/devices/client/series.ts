/** Turns batches into series in which each moment counts once, and reduces them for charts. */
import { MEASURES, type Measure } from '../../../primitives/terminology/measures.ts'
import { compareReadings, countOnce, type Delivery } from '../clinical/count-once.ts'
import type { Reading } from './batch.ts'
import type { DeviceEntry, ReceivedBatch } from './entries.ts'

/** One measure from one source of one device. Never add up two of these. */
export interface DeviceSeries {
  readonly key: string
  readonly measure: Measure
  readonly source: string
  /** Oldest first. Of a period that another one overlaps, only the part that counts is here. */
  readonly points: readonly Reading[]
  /** The points that were left out, because the device was stolen. */
  readonly suspect: number
}

/** Device key → since when it counts as stolen. */
export type Thefts = ReadonlyMap<string, number>

export function theftsIn(entries: readonly DeviceEntry[]): Thefts {
  const thefts = new Map<string, number>()
  for (const { facts } of entries) {
    if (facts.kind === 'stolen')
      thefts.set(facts.key, Math.min(facts.sinceMs, thefts.get(facts.key) ?? Infinity))
  }
  return thefts
}

/** A thief can claim any time, so the time of arrival counts too. */
export const isSuspect = (
  thefts: Thefts,
  { key, receivedMs }: Pick<ReceivedBatch, 'key' | 'receivedMs'>,
  [, endMs]: Reading,
): boolean => Math.max(receivedMs, endMs) >= (thefts.get(key) ?? Infinity)

const distinct = (points: Reading[]): Reading[] =>
  points
    .sort(compareReadings)
    .filter((point, at) => at === 0 || compareReadings(points[at - 1]!, point) !== 0)

const distinctCount = (batches: readonly Delivery[]): number =>
  distinct(batches.flatMap(({ points }) => points)).length

/** The order of the batches, and repeated batches or points, do not change the result. */
export function mergeBatches(batches: readonly ReceivedBatch[], thefts: Thefts): DeviceSeries[] {
  const groups = Map.groupBy(batches, ({ measure, key, source }) => `${measure} ${key} ${source}`)
  return [...groups.keys()].sort().map((name) => {
    const group = groups.get(name)!
    const { key, measure, source } = group[0]!
    const trusted = group.map((batch) => ({
      receivedMs: batch.receivedMs,
      points: batch.points.filter((point) => !isSuspect(thefts, batch, point)),
    }))
    const suspect = thefts.has(key) ? distinctCount(group) - distinctCount(trusted) : 0
    return { key, measure, source, points: countOnce(measure, source, trusted), suspect }
  })
}

export const sumOf = (points: readonly Reading[]): number =>
  points.reduce((sum, [, , value]) => sum + value, 0)

/** The total of a cumulative measure, and the mean of any other. */
export const summaryValue = (measure: Measure, points: readonly Reading[]): number =>
  sumOf(points) / (MEASURES[measure].isCumulative ? 1 : points.length)

export type Plotted = readonly [timeMs: number, value: number]

/** One value for each day in the reader's time zone. A period counts for the day of its middle. */
export function dailyValues({ measure, points }: DeviceSeries): Plotted[] {
  const days = Map.groupBy(points, ([start, end]) =>
    new Date((start + end) / 2).setHours(0, 0, 0, 0),
  )
  return [...days]
    .map(([dayMs, ofDay]): Plotted => [dayMs, summaryValue(measure, ofDay)])
    .sort(([a], [b]) => a - b)
}

/** At most `max` of the points. It keeps the lowest and highest of each stretch, so peaks stay. */
export function downsample(points: readonly Reading[], max: number): Plotted[] {
  const size = points.length <= max ? 1 : Math.ceil(points.length / Math.floor(max / 2))
  const kept: Plotted[] = []
  for (let at = 0; at < points.length; at += size) {
    const stretch = points.slice(at, at + size)
    const low = stretch.reduce((a, b) => (b[2] < a[2] ? b : a))
    const high = stretch.reduce((a, b) => (b[2] > a[2] ? b : a))
    for (const [startMs, , value] of distinct([low, high])) kept.push([startMs, value])
  }
  return kept
}
