/** Counts each moment of one source once, however its exports overlap (ADR 0212). */
import { MEASURES, type Measure } from '../../../primitives/terminology/measures.ts'
import { DAY_MS } from '../../../primitives/time.ts'
import { dateOfDay, hasLocalTimes, zoneShifts, type Reading } from './local-times.ts'

/** The points that one export, or one batch of it, holds for one measure and source. */
export interface Delivery {
  readonly points: readonly Reading[]
  readonly receivedMs: number
}

/** How far an export reaches: the end of its last activity, and then the value of that. */
type Reach = readonly [endMs: number, value: number]

interface Candidate {
  readonly point: Reading
  /** The period by which it is compared, on a clock that all deliveries share. */
  readonly startMs: number
  readonly endMs: number
  /** The calendar date, if the period is a whole local day. */
  readonly date: number | undefined
  readonly reach: Reach
  readonly receivedMs: number
}

type Span = readonly [startMs: number, endMs: number]

export const compareReadings = (a: Reading, b: Reading): number =>
  a[0] - b[0] || a[1] - b[1] || a[2] - b[2]

const compareReach = (a: Reach, b: Reach): number => a[0] - b[0] || a[1] - b[1]
const lengthOf = ({ startMs, endMs }: Candidate): number => endMs - startMs
const newestFirst = (a: Candidate, b: Candidate): number => compareReach(b.reach, a.reach)

/** Of equal readings in two time zones the later import stays, because it corrects the zone. */
const lastImportFirst = (a: Candidate, b: Candidate): number =>
  b.receivedMs - a.receivedMs || compareReadings(a.point, b.point)

/**
 * The points that count, oldest first. Where exports overlap, the one that reaches furthest is the
 * newest, and it counts. The order of the deliveries does not change a total.
 */
export function countOnce(
  measure: Measure,
  source: string,
  deliveries: readonly Delivery[],
): Reading[] {
  const { isCumulative } = MEASURES[measure]
  const all = candidatesOf(deliveries, hasLocalTimes(measure, source))
  const days = newestDays(
    all.filter(({ date }) => date !== undefined),
    isCumulative,
  )
  const others = withoutRepeats(all.filter(({ date }) => date === undefined))
  const kept = days.concat(others)
  const points = isCumulative ? withoutOverlaps(kept) : kept.map(({ point }) => point)
  return points.sort(compareReadings)
}

function candidatesOf(deliveries: readonly Delivery[], isLocal: boolean): Candidate[] {
  const lists = deliveries.map(({ points }) => points)
  const shifts = isLocal ? zoneShifts(lists) : []
  return deliveries.flatMap(({ points, receivedMs }, index) => {
    const shiftAt = (at: number): number => shifts[index]?.[at] ?? 0
    let reach: Reach = [-Number.MAX_VALUE, 0]
    for (const [at, point] of points.entries()) {
      const date = dateOfDay(point)
      const endMs = date === undefined ? point[1] + shiftAt(at) : (date + 1) * DAY_MS
      // An export lists days that the device had not reported yet as 0.
      if (point[2] !== 0 && compareReach([endMs, point[2]], reach) > 0) reach = [endMs, point[2]]
    }
    return points.map((point, at): Candidate => {
      const date = dateOfDay(point)
      const shift = date === undefined ? shiftAt(at) : 0
      return { point, startMs: point[0] + shift, endMs: point[1] + shift, date, reach, receivedMs }
    })
  })
}

/** For each date, the total of the newest export, or all its values if they do not add up. */
function newestDays(days: readonly Candidate[], isCumulative: boolean): Candidate[] {
  const byDate = [...Map.groupBy(days, ({ date }) => date!)].sort(([a], [b]) => a - b)
  let previousEndMs = -Infinity
  return byDate.flatMap(([, versions]) => {
    const [best, ...rest] = versions.toSorted(
      (a, b) => newestFirst(a, b) || b.point[2] - a.point[2] || lastImportFirst(a, b),
    ) as [Candidate, ...Candidate[]]
    if (!isCumulative) {
      const newest = [best, ...rest.filter((each) => newestFirst(each, best) === 0)]
      return newest.filter(({ point }, at) => point[2] !== newest[at - 1]?.point[2])
    }
    // Neighbouring dates that were read in different zones overlap, but both count in full.
    const startMs = Math.max(best.startMs, previousEndMs)
    previousEndMs = Math.max(startMs, best.endMs)
    return { ...best, startMs, endMs: previousEndMs }
  })
}

/** Keeps one of the readings with the same period and value, as new as the newest of them. */
function withoutRepeats(candidates: Candidate[]): Candidate[] {
  const compare = (a: Candidate, b: Candidate): number =>
    a.startMs - b.startMs || a.endMs - b.endMs || a.point[2] - b.point[2]
  const kept: Candidate[] = []
  for (const each of candidates.sort((a, b) => compare(a, b) || lastImportFirst(a, b))) {
    const last = kept.at(-1)
    if (last === undefined || compare(last, each) !== 0) kept.push(each)
    else if (newestFirst(each, last) < 0) kept[kept.length - 1] = { ...last, reach: each.reach }
  }
  return kept
}

/** Divides the periods into groups that overlap, and settles each. An instant takes no time. */
function withoutOverlaps(candidates: Candidate[]): Reading[] {
  const instants: Reading[] = []
  const groups: Candidate[][] = []
  let groupEndMs = -Infinity
  for (const each of candidates.sort((a, b) => a.startMs - b.startMs)) {
    if (lengthOf(each) <= 0) {
      instants.push(each.point)
      continue
    }
    if (each.startMs < groupEndMs) groups.at(-1)!.push(each)
    else groups.push([each])
    groupEndMs = Math.max(groupEndMs, each.endMs)
  }
  return instants.concat(groups.flatMap(settle))
}

/**
 * Gives each moment to one period: that of the newest export, then the longest, then the largest.
 * A period that newer exports mostly cover is an earlier version, and goes. Any other keeps the
 * time that is left, with that share of its value.
 */
function settle(group: Candidate[]): Reading[] {
  if (group.length === 1) return [group[0]!.point]
  group.sort(
    (a, b) =>
      newestFirst(a, b) ||
      lengthOf(b) - lengthOf(a) ||
      b.point[2] - a.point[2] ||
      a.startMs - b.startMs,
  )
  const taken: Span[] = []
  const kept: Reading[] = []
  for (const ofExport of Map.groupBy(group, ({ reach }) => reach.join()).values()) {
    const current = ofExport.filter((each) => 2 * totalOf(gapsIn(taken, each)) >= lengthOf(each))
    for (const each of current) {
      const gaps = gapsIn(taken, each)
      if (totalOf(gaps) === lengthOf(each)) kept.push(each.point)
      else for (const gap of gaps) kept.push(partOf(each, gap))
      take(taken, each)
    }
  }
  return kept
}

const totalOf = (spans: readonly Span[]): number =>
  spans.reduce((total, [startMs, endMs]) => total + endMs - startMs, 0)

function partOf(candidate: Candidate, [startMs, endMs]: Span): Reading {
  const shift = candidate.endMs - candidate.point[1]
  const value = (candidate.point[2] * (endMs - startMs)) / lengthOf(candidate)
  return [startMs - shift, endMs - shift, value]
}

/** The index of the first span that ends at `ms` or later. The spans are sorted and apart. */
function firstReaching(taken: readonly Span[], ms: number): number {
  let low = 0
  let high = taken.length
  while (low < high) {
    const middle = (low + high) >> 1
    if (taken[middle]![1] < ms) low = middle + 1
    else high = middle
  }
  return low
}

/** The parts of the period that are not taken. */
function gapsIn(taken: readonly Span[], { startMs, endMs }: Candidate): Span[] {
  const gaps: Span[] = []
  let fromMs = startMs
  for (let at = firstReaching(taken, startMs); fromMs < endMs; at++) {
    const [nextStartMs, nextEndMs] = taken[at] ?? [endMs, endMs]
    if (nextStartMs > fromMs) gaps.push([fromMs, Math.min(nextStartMs, endMs)])
    fromMs = nextEndMs
  }
  return gaps
}

/** Adds the period to the spans, and joins it with those that it touches. */
function take(taken: Span[], { startMs, endMs }: Candidate): void {
  const first = firstReaching(taken, startMs)
  let after = first
  while (after < taken.length && taken[after]![0] <= endMs) after++
  const joined: Span =
    after === first
      ? [startMs, endMs]
      : [Math.min(startMs, taken[first]![0]), Math.max(endMs, taken[after - 1]![1])]
  taken.splice(first, after - first, joined)
}
