/** Reads a Fitbit CSV export. The file states no units, date order, decimal mark or time zone. */
import { MEASURES, type Measure, type Point } from '../../../primitives/terminology/measures.ts'
import { parseNumber, provenMarks } from '../../../interop/table/numbers.ts'
import type { DecimalMark } from '../../../interop/table/options.ts'
import { LOCAL_SOURCES } from '../clinical/local-times.ts'
import { wearableError } from './errors.ts'
import { readRows, type Cell, type Row } from './fitbit-tables.ts'
import type { WearableOptions } from './options.ts'
import type { Tally } from './report.ts'
import { readText } from './table-text.ts'
import { readTimes } from './table-times.ts'
import type { TimeZone } from './times.ts'
import { convert } from './units.ts'

/** The whole file is held, because a late row may settle how to read an early one. */
const BYTES_MAX = 16 * 1024 * 1024
const FRACTIONAL = new Set<Measure>(['body-mass', 'body-mass-index', 'body-fat', 'distance'])

type Values = ReadonlyMap<Measure, number>

interface UnitRule {
  readonly option: keyof WearableOptions
  readonly flag: string
  readonly evidence: string
  readonly ratio: (value: number, row: Values) => number
  /** The median ratio that each unit gives. The gaps between the ranges are ambiguous. */
  readonly ranges: readonly (readonly [unit: string, min: number, max: number])[]
}

const UNIT_RULES: Partial<Record<Measure, UnitRule>> = {
  // The wearer's height in metres, if the weight is in kilograms.
  'body-mass': {
    option: 'weightUnit',
    flag: '--weight-unit kg, lb or st',
    evidence: 'BMI',
    ratio: (weight, row) => Math.sqrt(weight / (row.get('body-mass-index') ?? 0)),
    ranges: [
      ['st', 0.55, 0.85],
      ['kg', 1.35, 2.05],
      ['lb', 2.15, 3.2],
    ],
  },
  // The length of a step in metres, if the distance is in kilometres.
  distance: {
    option: 'distanceUnit',
    flag: '--distance-unit km or mi',
    evidence: 'steps',
    ratio: (distance, row) => (distance * 1000) / (row.get('steps') ?? 0),
    ranges: [
      ['mi', 0.33, 0.53],
      ['km', 0.62, 1],
    ],
  },
}

export async function* readFitbit(
  chunks: AsyncIterable<Uint8Array>,
  tally: Tally,
  options: WearableOptions,
  zone: TimeZone,
): AsyncGenerator<Point[]> {
  const rows = readRows(await readText(chunks, BYTES_MAX), tally)
  const periods = readPeriods(rows, options, zone, tally)
  const values = readNumbers(rows, options.decimal)
  const units: Partial<Record<Measure, string | undefined>> = {
    'body-mass': options.weightUnit,
    distance: options.distanceUnit,
  }
  const seen = new Map<string, number>()
  for (const [at, { line, cells }] of rows.entries()) {
    const [startMs, endMs] = periods[at]!
    for (const [measure, number] of values[at]!) {
      const { isCumulative } = MEASURES[measure]
      // Fitbit writes 0 for a weight, BMI or body fat that was not measured.
      if (number === 0 && !isCumulative) {
        tally.skip(cells.get(measure)!.column, '0 means not measured', line)
        continue
      }
      const unit =
        cells.get(measure)!.unit ?? (units[measure] ??= deriveUnit(measure, values, line, tally))
      const value = number === 0 ? 0 : convert(measure, number, unit, line)
      const key = `${measure} ${startMs} ${endMs}`
      const before = seen.get(key)
      seen.set(key, value)
      if (before === value) tally.repeated++
      else if (before !== undefined && isCumulative) {
        const message = 'two rows give different totals for the same period; remove one'
        throw wearableError('WEARABLE_INVALID', message, { line, measure })
      } else tally.add({ measure, startMs, endMs, value, source: LOCAL_SOURCES.fitbit }, line)
    }
  }
  yield tally.take()
}

/** The unit of weights or distances that the other values show. Throws `WEARABLE_AMBIGUOUS`. */
export function deriveUnit(
  measure: Measure,
  rows: readonly Values[],
  line: number,
  tally: Tally,
): string {
  const { unit: own } = MEASURES[measure]
  const rule = UNIT_RULES[measure]
  if (rule === undefined || !rows.some((row) => row.get(measure))) return own
  const ratios = rows
    .map((row) => rule.ratio(row.get(measure) ?? 0, row))
    .filter((ratio) => ratio > 0 && ratio < Infinity)
    .sort((a, b) => a - b)
  const median = ratios[ratios.length >> 1] ?? 0
  const [unit] = rule.ranges.find(([, min, max]) => median >= min && median <= max) ?? []
  if (unit === undefined) {
    const message = `the file does not show the unit; name it with ${rule.flag}`
    throw wearableError('WEARABLE_AMBIGUOUS', message, { line, measure, option: rule.option })
  }
  tally.note({ kind: 'unit', measure, unit, evidence: rule.evidence, flag: rule.flag })
  return unit
}

function readNumbers(rows: readonly Row[], named: DecimalMark | undefined): Values[] {
  const proven = provenMarks(
    rows.flatMap(({ cells }) => [...cells.values()].map(({ text }) => text)),
  )
  const mark = named ?? (proven.length === 1 ? proven[0] : undefined)

  const read = (measure: Measure, { text, column }: Cell, line: number): number => {
    const details = { line, column, value: text.slice(0, 40) }
    const parse = (each: DecimalMark): number[] => {
      const number = parseNumber(text, each)
      return number === undefined ? [] : [Number(number)]
    }
    const readings = [...new Set(named ? parse(named) : [...parse('point'), ...parse('comma')])]
    if (readings.length === 0)
      throw wearableError('WEARABLE_INVALID', 'a cell is not a number', details)
    if (readings.length === 1) return readings[0]!
    // Steps, calories and minutes are whole, so the mark in 12,345 or 12.345 groups thousands.
    const whole = readings.filter((number) => Number.isInteger(number))
    if (!FRACTIONAL.has(measure) && whole.length === 1) return whole[0]!
    if (mark !== undefined) return parse(mark)[0]!
    if (!FRACTIONAL.has(measure)) return Math.max(...readings)
    const message =
      'a number can be read in two ways; name the decimal mark with --decimal point or comma'
    throw wearableError('WEARABLE_AMBIGUOUS', message, { ...details, option: 'decimal' })
  }

  return rows.map(
    ({ line, cells }) =>
      new Map([...cells].map(([measure, cell]) => [measure, read(measure, cell, line)])),
  )
}

function readPeriods(
  rows: readonly Row[],
  options: WearableOptions,
  zone: TimeZone,
  tally: Tally,
): (readonly [startMs: number, endMs: number])[] {
  const texts = rows.flatMap(({ start, end }) => [start, end ?? start])
  const { dayOf, instantOf } = readTimes(texts, options, zone, tally)
  return rows.map(({ start, end, line }) => {
    if (end !== undefined) return [instantOf(start, line), instantOf(end, line)]
    return zone.day(dayOf(start, line))
  })
}
