/** Reads the CSV export of a glucose sensor: LibreView or Dexcom Clarity. Its times have no zone. */
import type { GlucoseFormat } from '../../../interop/recognize-wearables.ts'
import { parseNumber } from '../../../interop/table/numbers.ts'
import { isMissingWord } from '../../../interop/table/text.ts'
import type { Point } from '../../../primitives/terminology/measures.ts'
import { LOCAL_SOURCES } from '../clinical/local-times.ts'
import { wearableError } from './errors.ts'
import { readGlucoseTable, type GlucoseRow } from './glucose-tables.ts'
import type { WearableOptions } from './options.ts'
import type { Tally } from './report.ts'
import { readText } from './table-text.ts'
import { readTimes } from './table-times.ts'
import type { TimeZone } from './times.ts'
import { convert } from './units.ts'

/** The whole file is held, because a late row may settle the order of an early date. */
const BYTES_MAX = 128 * 1024 * 1024
/** Low or High in any language, or a bound such as <40. */
const BEYOND_RANGE = /^(?:[\p{L}\p{M} ]+|[<>] ?[\d.,]+)$/u

export async function* readGlucose(
  format: GlucoseFormat,
  chunks: AsyncIterable<Uint8Array>,
  tally: Tally,
  options: WearableOptions,
  zone: TimeZone,
): AsyncGenerator<Point[]> {
  const text = await readText(chunks, BYTES_MAX)
  const { readings, titleDates } = readGlucoseTable(text, format, tally)
  const times = [...readings.values()].flatMap((rows) => rows.map(({ time }) => time))
  const { instantOf } = readTimes(times.concat(titleDates), options, zone, tally)
  const source = LOCAL_SOURCES[format]
  for (const [measure, rows] of readings) {
    const seen = new Set<string>()
    let previousMs: number | undefined
    for (const row of rows) {
      const ms = instantOf(row.time, row.line, previousMs)
      previousMs = ms
      const number = numberOf(row, tally)
      if (number === undefined) continue
      const value = convert(measure, number, row.unit, row.line)
      if (seen.size === seen.add(`${ms} ${value}`).size) tally.repeated++
      else tally.add({ measure, startMs: ms, endMs: ms, value, source }, row.line)
    }
    yield tally.take()
  }
}

/** No glucose value reaches a thousand, so either mark is a decimal mark. */
function numberOf({ value, line }: GlucoseRow, tally: Tally): number | undefined {
  const number = parseNumber(value, value.includes(',') ? 'comma' : 'point')
  if (number !== undefined) return Number(number)
  if (isMissingWord(value)) tally.skip(value, 'no glucose value', line)
  else if (BEYOND_RANGE.test(value)) {
    tally.skip(value, "beyond the sensor's range", line)
    tally.note({ kind: 'beyond-range' })
  } else {
    const details = { line, value: value.slice(0, 40) }
    throw wearableError('WEARABLE_INVALID', 'a cell is not a number', details)
  }
  return undefined
}
