/** Reads the dates and times of a table. All of them together settle the order of day and month. */
import { readDates } from '../../../interop/table/dates.ts'
import { wearableError } from './errors.ts'
import type { WearableOptions } from './options.ts'
import type { Tally } from './report.ts'
import { parseClock, parseDay, type TimeZone } from './times.ts'

const TIME_OF_DAY = /(?<!\d)\d\d?:\d\d.*$/
const BEFORE_TIME = /(?:t|,? +(?:at )?|:)$/i

export interface TableTimes {
  /** Midnight in UTC of the cell's date. */
  readonly dayOf: (text: string, line: number) => number
  /** `previousMs` tells the two meanings of a time apart, in the hour that the clocks repeat. */
  readonly instantOf: (text: string, line: number, previousMs?: number) => number
}

/** A sensor has hundreds of times for each date, which is then read only once. */
function dateOf(text: string): string {
  const time = TIME_OF_DAY.exec(text)
  if (time === null || parseClock(time[0]) === undefined) return text
  return text.slice(0, time.index).replace(BEFORE_TIME, '')
}

/** The functions take any of `texts`, and throw `WEARABLE_AMBIGUOUS` and `WEARABLE_INVALID`. */
export function readTimes(
  texts: readonly string[],
  { dateOrder }: WearableOptions,
  zone: TimeZone,
  tally: Tally,
): TableTimes {
  const distinct = [...new Set(texts.map(dateOf))]
  const { cells, notes } = readDates(distinct, {
    dateOrder,
    thisYear: new Date().getFullYear(),
    serials: 'format the column as dates',
  })
  const dates = new Map(distinct.map((text, at) => [text, cells[at]!]))
  for (const note of notes)
    if (note.endsWith(' first')) tally.note({ kind: 'date-order', first: note.split(' ')[0]! })

  const refuse = (message: string, text: string, line: number, isAmbiguous = false): Error =>
    wearableError(isAmbiguous ? 'WEARABLE_AMBIGUOUS' : 'WEARABLE_INVALID', message, {
      line,
      value: text.slice(0, 40),
      ...(isAmbiguous && { option: 'dateOrder' }),
    })
  const dayOf: TableTimes['dayOf'] = (text, line) => {
    const date = dates.get(dateOf(text))!
    if (typeof date === 'string') return parseDay(date)!
    if (date.kind === 'ambiguous') throw refuse(`${date.message}; ${date.rule}`, text, line, true)
    throw refuse('a cell is not a date; write it like 2025-03-31', text, line)
  }
  const instantOf: TableTimes['instantOf'] = (text, line, previousMs) => {
    const day = dayOf(text, line)
    const clock = parseClock(TIME_OF_DAY.exec(text)?.[0] ?? '')
    if (clock === undefined) throw refuse('a cell has no time like 22:50 or 10:50PM', text, line)
    const local = day + clock.ms
    return clock.offsetMs === undefined ? zone.instant(local, previousMs) : local - clock.offsetMs
  }
  return { dayOf, instantOf }
}
