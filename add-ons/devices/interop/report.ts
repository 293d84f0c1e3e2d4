/** Collects the points of a file for the next batch, and counts them. */
import {
  isPlausible,
  MEASURES,
  type Measure,
  type Point,
} from '../../../primitives/terminology/measures.ts'
import { wearableError } from './errors.ts'
import { PeriodTotal } from './period-totals.ts'
import { sentenceOf, type Remark } from './remarks.ts'
import { tidy } from './units.ts'
import type { WearableFormat } from '../../../interop/recognize-wearables.ts'

export interface Totals {
  readonly count: number
  /** Of a cumulative measure, it counts each moment of one source once. */
  readonly sum: number
  readonly min: number
  readonly max: number
  readonly startMs: number
  readonly endMs: number
}

export interface MeasureTotals extends Totals {
  readonly measure: Measure
  readonly loinc: string
  readonly unit: string
  /** Sources of a cumulative measure cover the same period, so `sum` may count things twice. */
  readonly sourcesOverlap: boolean
  readonly sources: readonly (Totals & { readonly source: string | null })[]
}

/** Values that gave no point. */
export interface Unmapped {
  /** The record type, schema or column, as the file names it, or else the measure. */
  readonly type: string
  readonly reason: string
  readonly count: number
  readonly firstLine: number
}

export interface WearableReport {
  readonly file: string
  readonly format: WearableFormat
  readonly points: number
  /** Records that the file holds twice, and that count once. */
  readonly repeated: number
  readonly measures: readonly MeasureTotals[]
  readonly unmapped: readonly Unmapped[]
  /** What the reader assumed, and what a user of the sums must know. */
  readonly notes: readonly string[]
  /** The same as data, for a screen that has its own words. */
  readonly remarks: readonly Remark[]
}

const SOURCES_MAX = 1000
const CUMULATIVE_POINTS_MAX = 20_000_000
const TYPES_MAX = 1000
const NAME_LENGTH_MAX = 200
const TIME_RANGE_MS = [Date.UTC(1900, 0), Date.UTC(2200, 0)] as const

type Mutable<T> = { -readonly [K in keyof T]: T[K] }

/** A copy, because a substring keeps the whole chunk that it came from in memory. */
export const detached = (text: string): string => JSON.parse(JSON.stringify(text)) as string

export class Tally {
  repeated = 0
  readonly #remarks = new Map<string, Remark>()
  #batch: Point[] = []
  readonly #sources = new Map<string, string>()
  readonly #totals = new Map<Measure, Map<string | undefined, Mutable<Totals>>>()
  readonly #periods = new Map<Measure, Map<string | undefined, PeriodTotal>>()
  #periodCount = 0
  readonly #unmapped = new Map<string, Mutable<Unmapped>>()

  /** Takes the point, or counts it as unmapped if it cannot be true. */
  add({ measure, startMs, endMs, value, source: written }: Point, line: number): void {
    if (endMs < startMs) return this.skip(measure, 'ends before it starts', line)
    if (!(startMs >= TIME_RANGE_MS[0] && endMs < TIME_RANGE_MS[1])) {
      return this.skip(measure, 'implausible time', line)
    }
    if (!isPlausible(measure, value)) return this.skip(measure, 'implausible value', line)
    const source = written ? this.source(written, line) : undefined
    this.#batch.push({ measure, startMs, endMs, value, ...(source && { source }) })
    let bySource = this.#totals.get(measure)
    if (bySource === undefined) this.#totals.set(measure, (bySource = new Map()))
    const one = { count: 1, sum: value, min: value, max: value, startMs, endMs }
    const before = bySource.get(source)
    bySource.set(source, before === undefined ? one : combine(before, one))
    if (!MEASURES[measure].isCumulative) return
    this.#periodsOf(measure, source).add(startMs, endMs, value)
    if (++this.#periodCount <= CUMULATIVE_POINTS_MAX) return
    const details = { line, cumulativePointsMax: CUMULATIVE_POINTS_MAX }
    throw wearableError('WEARABLE_TOO_LARGE', 'the file holds too many points', details)
  }

  #periodsOf(measure: Measure, source: string | undefined): PeriodTotal {
    let bySource = this.#periods.get(measure)
    if (bySource === undefined) this.#periods.set(measure, (bySource = new Map()))
    let periods = bySource.get(source)
    if (periods === undefined) bySource.set(source, (periods = new PeriodTotal()))
    return periods
  }

  /** Replaces the plain sums by those in which each moment counts once. */
  #countOnce(): void {
    for (const [measure, bySource] of this.#periods) {
      for (const [source, periods] of bySource) {
        const totals = this.#totals.get(measure)!.get(source)!
        const sum = periods.sum(measure)
        // The two sums add in different orders, so they may differ by rounding.
        if (totals.sum - sum > sum * 1e-9) this.note({ kind: 'records-overlap', measure })
        totals.sum = sum
      }
    }
  }

  /** Keeps each remark once. */
  note(remark: Remark): void {
    this.#remarks.set(sentenceOf(remark), remark)
  }

  skip(written: string, reason: string, line: number): void {
    let type = written.slice(0, NAME_LENGTH_MAX)
    if (this.#unmapped.size >= TYPES_MAX && !this.#unmapped.has(`${reason}\n${type}`)) {
      type = 'other types'
    }
    const key = `${reason}\n${type}`
    const known = this.#unmapped.get(key)
    if (known !== undefined) known.count++
    else
      this.#unmapped.set(detached(key), { type: detached(type), reason, count: 1, firstLine: line })
  }

  /** The one copy of a source's name that all its points share. */
  source(written: string, line: number): string {
    const known = this.#sources.get(written.slice(0, NAME_LENGTH_MAX))
    if (known !== undefined) return known
    const name = detached(written.slice(0, NAME_LENGTH_MAX))
    if (this.#sources.set(name, name).size <= SOURCES_MAX) return name
    const details = { line, sourcesMax: SOURCES_MAX }
    throw wearableError('WEARABLE_TOO_LARGE', 'the file names too many sources', details)
  }

  /** The points since the last call. */
  take(): Point[] {
    const batch = this.#batch
    this.#batch = []
    return batch
  }

  report(file: string, format: WearableFormat): WearableReport {
    this.#countOnce()
    const measures = (Object.keys(MEASURES) as Measure[]).flatMap((measure) => {
      const bySource = this.#totals.get(measure)
      return bySource === undefined ? [] : [measureTotals(measure, bySource)]
    })
    for (const { measure, sourcesOverlap } of measures)
      if (sourcesOverlap) this.note({ kind: 'sources-overlap', measure })
    return {
      file,
      format,
      points: measures.reduce((points, { count }) => points + count, 0),
      repeated: this.repeated,
      measures,
      unmapped: [...this.#unmapped.values()],
      notes: [...this.#remarks.keys()],
      remarks: [...this.#remarks.values()],
    }
  }
}

function combine(a: Totals, b: Totals): Totals {
  return {
    count: a.count + b.count,
    sum: a.sum + b.sum,
    min: Math.min(a.min, b.min),
    max: Math.max(a.max, b.max),
    startMs: Math.min(a.startMs, b.startMs),
    endMs: Math.max(a.endMs, b.endMs),
  }
}

function measureTotals(
  measure: Measure,
  bySource: ReadonlyMap<string | undefined, Totals>,
): MeasureTotals {
  const { loinc, unit, isCumulative } = MEASURES[measure]
  const sources = [...bySource].map(([source = null, totals]) => ({
    source,
    ...totals,
    sum: tidy(totals.sum),
  }))
  const sourcesOverlap =
    isCumulative &&
    sources.some((a) => sources.some((b) => a !== b && a.startMs < b.endMs && b.startMs < a.endMs))
  const all = [...bySource.values()].reduce(combine)
  return { measure, loinc, unit, ...all, sum: tidy(all.sum), sourcesOverlap, sources }
}
