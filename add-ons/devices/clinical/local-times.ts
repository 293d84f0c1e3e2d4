/** Recognizes readings that a file gave in local time, and that were read in different zones. */
import type { Measure } from '../../../primitives/terminology/measures.ts'
import { DAY_MS } from '../../../primitives/time.ts'

export type Reading = readonly [startMs: number, endMs: number, value: number]

/** The sources that the readers give to files whose times state no zone. */
export const LOCAL_SOURCES = {
  fitbit: 'Fitbit',
  libreview: 'LibreView',
  'dexcom-clarity': 'Dexcom Clarity',
} as const

const HOUR_MS = 3_600_000
/** Every zone differs from UTC by a multiple of this. */
const ZONE_STEP_MS = HOUR_MS / 4
/** Less than a day, so that the next night is not taken for this one. */
const SHIFT_MAX_MS = 22 * HOUR_MS
/** Smallest first, and without 0. */
const SHIFTS = Array.from(
  { length: SHIFT_MAX_MS / ZONE_STEP_MS },
  (_, at) => (at + 1) * ZONE_STEP_MS,
).flatMap((shift) => [shift, -shift])
/** Instants agree by chance, so it takes this many in a row, with three different values. */
const INSTANTS_MIN = 8

/** Whether the times of this series, other than whole days, depend on the zone of the import. */
export function hasLocalTimes(measure: Measure, source: string): boolean {
  if (source === LOCAL_SOURCES.fitbit) return ['sleep-duration', 'time-in-bed'].includes(measure)
  return source === LOCAL_SOURCES.libreview || source === LOCAL_SOURCES['dexcom-clarity']
}

/** The date, in days since 1970, of a period that is one day in a zone from UTC−10:45 to UTC+13. */
export function dateOfDay([startMs, endMs]: Reading): number | undefined {
  const isDay = Math.abs(endMs - startMs - DAY_MS) <= HOUR_MS && startMs % ZONE_STEP_MS === 0
  return isDay ? Math.floor((startMs + 13 * HOUR_MS) / DAY_MS) : undefined
}

/**
 * For each point of each list, what to add to its times so that the readings that two lists share
 * coincide. The result does not depend on the order of the lists.
 */
export function zoneShifts(lists: readonly (readonly Reading[])[]): number[][] {
  const known = new KnownReadings()
  const shifts = lists.map((): number[] => [])
  const order = lists.map((points, index) => ({
    index,
    firstMs: points.reduce((first, [startMs]) => Math.min(first, startMs), Infinity),
  }))
  // In the order of time, so that a list meets the earlier one that it overlaps.
  order.sort((a, b) => a.firstMs - b.firstMs || compareLists(lists[a.index]!, lists[b.index]!))
  for (const { index } of order) {
    const points = lists[index]!
    shifts[index] = shiftsOf(points, known)
    for (const [at, point] of points.entries()) known.add(point, shifts[index][at]!)
  }
  return shifts
}

const compareLists = (a: readonly Reading[], b: readonly Reading[]): number =>
  b.length - a.length || (String(a) < String(b) ? -1 : 1)

class KnownReadings {
  readonly #byStart = new Map<number, Reading[]>()
  count = 0
  lastMs = -Infinity

  add(point: Reading, shift: number): void {
    if (this.has(point, shift)) return
    const startMs = point[0] + shift
    this.#byStart.set(startMs, [...(this.#byStart.get(startMs) ?? []), point])
    this.lastMs = Math.max(this.lastMs, startMs)
    this.count++
  }

  /** A night in which the clocks change is an hour longer or shorter than it is in UTC. */
  has([startMs, endMs, value]: Reading, shift: number): boolean {
    const isSame = (other: Reading): boolean =>
      other[2] === value && [0, HOUR_MS].includes(Math.abs(other[1] - other[0] - (endMs - startMs)))
    return this.#byStart.get(startMs + shift)?.some(isSame) === true
  }
}

/** Finds runs of points that are known under one shift. The others take that of the run before. */
function shiftsOf(points: readonly Reading[], known: KnownReadings): number[] {
  const instantsMin = Math.min(INSTANTS_MIN, points.length, known.count)
  const runFrom = (from: number, shift: number): number => {
    let end = from
    while (end < points.length && known.has(points[end]!, shift)) end++
    if (end === from || points[from]![1] > points[from]![0]) return end - from
    const values = new Set(points.slice(from, end).map(([, , value]) => value))
    return end - from >= instantsMin && values.size >= Math.min(3, instantsMin) ? end - from : 0
  }
  const shifts: number[] = []
  let current: number | undefined
  while (shifts.length < points.length) {
    const from = shifts.length
    const isNear = points[from]![0] <= known.lastMs + SHIFT_MAX_MS
    const found = isNear
      ? [current ?? 0, 0].concat(SHIFTS).find((shift) => runFrom(from, shift) > 0)
      : undefined
    if (current === undefined && found !== undefined) shifts.fill(found)
    current = found ?? current
    const length = found === undefined ? 1 : runFrom(from, found)
    for (let count = 0; count < length; count++) shifts.push(current ?? 0)
  }
  return shifts
}
