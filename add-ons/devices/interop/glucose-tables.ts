/**
 * Finds the readings in the CSV exports of LibreView and Dexcom Clarity. Both translate their
 * column names, so a column is known by its unit, its English name, or else its place.
 */
import { GLUCOSE_UNIT, type GlucoseFormat } from '../../../interop/recognize-wearables.ts'
import { CLARITY_TIME, glucoseHeader } from '../../../interop/recognize-wearables.ts'
import { isDateLike } from '../../../interop/table/dates.ts'
import { cleanText, foldName, isMissingMarker } from '../../../interop/table/text.ts'
import type { Measure } from '../../../primitives/terminology/measures.ts'
import { wearableError } from './errors.ts'
import type { Tally } from './report.ts'
import { forEachRecord } from './table-text.ts'

export interface GlucoseRow {
  readonly line: number
  readonly time: string
  /** LibreView's record type, or Clarity's event type. */
  readonly type: string
  readonly value: string
  readonly unit: 'mg/dL' | 'mmol/L'
}

export interface GlucoseTable {
  readonly readings: ReadonlyMap<Measure, readonly GlucoseRow[]>
  /** The date of the export, which is written like the others and may show their order. */
  readonly titleDates: readonly string[]
}

interface Columns {
  readonly count: number
  readonly time: number
  readonly type: number
  readonly values: readonly (readonly [at: number, unit: GlucoseRow['unit']])[]
}

const KETONE = /[kc]h?[eé]ton|кетон|ケトン/i
const CALIBRATION = /[ck]alib|talonn|ijk|калибр|較正|校正/i
/** A stored reading, a scan, and a test strip. */
const RECORD_TYPES = new Map<string, Measure>([
  ['0', 'interstitial-glucose'],
  ['1', 'interstitial-glucose'],
  ['2', 'blood-glucose'],
])

/** Counts the other rows as unmapped. Throws `CSV_*` and `WEARABLE_INVALID`. */
export function readGlucoseTable(text: string, format: GlucoseFormat, tally: Tally): GlucoseTable {
  const rows: GlucoseRow[] = []
  const titleDates: string[] = []
  let columns: Columns | undefined
  forEachRecord(text, glucoseHeader(text)?.line ?? '', (written, line) => {
    const cells = written.map((cell) => cleanText(cell).normalize('NFKC'))
    if (cells.filter((cell) => cell !== '').length < 2) return
    // Joined exports repeat the header.
    const header = cells.some((cell) => isDateLike(cell)) ? undefined : columnsOf(cells, format)
    if (header !== undefined) columns = header
    else if (columns === undefined) titleDates.push(...cells.filter((cell) => isDateLike(cell)))
    else {
      const row = rowOf(cells, columns, line)
      if (row.value !== '') rows.push(row)
      else tally.skip(typeName(row, format), 'no glucose value', line)
    }
  })
  if (columns === undefined) {
    const message = 'the table needs columns for the time, the type of record, and glucose'
    throw wearableError('WEARABLE_INVALID', message)
  }
  const measureOf = format === 'libreview' ? libreMeasure : clarityMeasures(rows)
  const readings = new Map<Measure, readonly GlucoseRow[]>()
  for (const [measure, ofMeasure] of Map.groupBy(rows, measureOf)) {
    if (measure !== undefined) readings.set(measure, ofMeasure)
    else for (const row of ofMeasure) tally.skip(typeName(row, format), 'no measure', row.line)
  }
  return { readings, titleDates }
}

const typeName = ({ type }: GlucoseRow, format: GlucoseFormat): string =>
  `${format === 'libreview' ? 'record' : 'event'} type ${type}`

function columnsOf(names: readonly string[], format: GlucoseFormat): Columns | undefined {
  const values = names.flatMap((name, at): Columns['values'] => {
    const unit = KETONE.test(name) ? undefined : GLUCOSE_UNIT.exec(name)?.[0]
    return unit === undefined ? [] : [[at, /^(?:mg|мг)/i.test(unit) ? 'mg/dL' : 'mmol/L']]
  })
  if (values.length === 0) return undefined
  const keys = names.map(foldName)
  const placeOf = (key: string, usual: number): number =>
    keys.includes(key) ? keys.indexOf(key) : usual
  const named = names.flatMap((name, at) => (name === '' ? [] : at))
  const time =
    format === 'libreview'
      ? placeOf('devicetimestamp', named[named.indexOf(values[0]![0]) - 2] ?? -1)
      : names.findIndex((name) => CLARITY_TIME.test(name))
  const type = placeOf(
    format === 'libreview' ? 'recordtype' : 'eventtype',
    named[named.indexOf(time) + 1] ?? -1,
  )
  return time < 0 ? undefined : { count: names.length, time, type, values }
}

function rowOf(cells: readonly string[], columns: Columns, line: number): GlucoseRow {
  const { count, time, type, values } = columns
  const [at, unit] = values.find(([each]) => !isGap(cells[each] ?? '')) ?? values[0]!
  const value = isGap(cells[at] ?? '') ? '' : cells[at]!
  // Clarity leaves the last cell out of some rows. One that ends at its value may be cut inside it.
  const isCut = value !== '' && cells.length === at + 1 && cells.length < count
  if (cells.length > count || isCut) {
    const message =
      'a row has another number of cells than its header; quote numbers such as "5,4", or export the file again'
    throw wearableError('WEARABLE_INVALID', message, { line, cells: cells.length, expected: count })
  }
  return {
    line,
    time: cells[time] ?? '',
    type: (cells[type] ?? '').replace(/\.$/, ''),
    value,
    unit,
  }
}

const isGap = (text: string): boolean => text === '' || isMissingMarker(text)

const libreMeasure = ({ type }: GlucoseRow): Measure | undefined =>
  RECORD_TYPES.get(type.replace(/[.,]0+$/, ''))

/**
 * Clarity translates its event types too. The sensor's is EGV, or else the most frequent one that
 * has times. The rows without a time are settings, such as the thresholds of alerts.
 */
function clarityMeasures(rows: readonly GlucoseRow[]): (row: GlucoseRow) => Measure | undefined {
  const timed = rows.filter(({ time, type }) => time !== '' && !CALIBRATION.test(type))
  const byType = Map.groupBy(timed, ({ type }) => type.toLowerCase())
  const [mostFrequent] = [...byType].sort(([, a], [, b]) => b.length - a.length)[0] ?? []
  const sensor = byType.has('egv') ? 'egv' : mostFrequent
  return ({ time, type }) => {
    if (type.toLowerCase() === sensor) return 'interstitial-glucose'
    return time !== '' && CALIBRATION.test(type) ? 'blood-glucose' : undefined
  }
}
