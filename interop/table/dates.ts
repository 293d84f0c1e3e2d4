/** Reads a column of dates in the usual spellings as YYYY-MM-DD. */
import { maybeDayNumber } from '../../primitives/calendar.ts'
import { DAY_MS } from '../../primitives/time.ts'
import { ambiguous, invalid } from './cells.ts'
import type { ParsedCells, Problem } from './cells.ts'
import type { DateOrder } from './options.ts'

export interface DateRules {
  readonly dateOrder?: DateOrder | undefined
  readonly latestYear?: number | undefined
  readonly thisYear: number
  /** The column holds birth dates, which may lie more than a century back. */
  readonly isBirth?: boolean
  /**
   * Whether a five-digit number is a spreadsheet's day number. If not, this rule says how to allow
   * it.
   */
  readonly serials: true | string
  /** Accept a year, or a year and month. */
  readonly partial?: boolean
}

type Parts = readonly [year: string, month: string, day: string]

/** The ways to read a date: one, or one for each possible order of its numbers. */
interface Spelling {
  /** The only reading, if the year has four digits and comes first, or the month is named. */
  readonly fixed?: Parts
  readonly orders?: Partial<Record<DateOrder, Parts>>
  readonly isDotted?: boolean
  readonly note?: string
  readonly time?: string | undefined
}

/**
 * A time at the end of a date, such as `T09:30:00Z` or ` at 9:30 pm`. Its group leaves out the
 * zone.
 */
const TIME =
  /(?:t|,? (?:at )?|(?<=\d{4}):)(\d{1,2}:[0-5]\d(?::[0-6]\d(?:[.,]\d+)?)?(?: ?[ap]\.?m\.?)?)(?: ?(?:z|uhr|utc|gmt|[a-z]{1,3}t))?(?: ?[+-]\d\d(?::?\d\d)?)?$/
/** 0:00 or 12:00 a.m. */
const MIDNIGHT = /^(?:[0:.,]+|12[0:.,]+ ?a.*)$/
const WEEKDAY = /^(?:mon|tue|wed|thu|fri|sat|sun)[a-z]*\.?,? /
const LIFETIME_YEARS = 110
const DATE_CHARS_MAX = 64
/** Days from 1899-12-30, day 0 of Excel's 1900 system for dates since March 1900, to 1970-01-01. */
const SERIAL_OF_EPOCH = 25_569
export const SERIAL = /^\d{5}(?:[.,]\d+)?$/

const MONTH_NAMES = [
  'january januar jänner janvier enero gennaio januari janeiro',
  'february februar février fevrier febrero febbraio februari fevereiro',
  'march märz maerz mrz mars marzo maart mrt março',
  'april avril abril aprile',
  'may mai mayo maggio mei maio',
  'june juni juin junio giugno junho',
  'july juli juillet julio luglio julho',
  'august août aout agosto augustus',
  'september septembre septiembre settembre setembro',
  'october oktober octobre octubre ottobre outubro',
  'november novembre noviembre novembro',
  'december dezember décembre diciembre dicembre dezembro',
].map((names) => names.split(' '))

/** The month that a name, or an abbreviation of at least three letters, stands for. */
function monthOf(word: string): string | undefined {
  const months = MONTH_NAMES.flatMap((names, at) =>
    names.some((name) => name.startsWith(word)) ? [at + 1] : [],
  )
  return word.length >= 3 && months.length === 1 ? String(months[0]) : undefined
}

/**
 * Finds the ways to read a text as a date, without its weekday and time. Undefined if it is none.
 */
function parseSpelling(text: string): Spelling | undefined {
  if (text.length > DATE_CHARS_MAX || !/[\d０-９]/.test(text)) return undefined
  const lower = text.normalize('NFKC').toLowerCase().replaceAll(/ +/g, ' ')
  const time = TIME.exec(lower)
  const day = lower.slice(0, time?.index).replace(WEEKDAY, '')
  const spelling = numericSpelling(day) ?? namedSpelling(day)
  return spelling === undefined ? undefined : { ...spelling, time: time?.[1] }
}

/** Reads three numbers. Unless a four-digit year comes first, each possible order is kept. */
function numericSpelling(text: string): Spelling | undefined {
  const match = /^(\d{1,4})([-/.]) ?(\d{1,2})\2 ?(\d{1,4})\.?$/.exec(text)
  if (match === null) return undefined
  const [, a = '', separator, b = '', c = ''] = match
  if (a.length === 4 && c.length <= 2) return { fixed: [a, b, c] }
  if (a.length > 2 || (c.length !== 2 && c.length !== 4)) return undefined
  const isDotted = separator === '.'
  // 1.2.10 is more often a section or a version.
  if (isDotted && c.length === 2 && a.length + b.length < 4) return undefined
  const ymd: Parts | undefined = a.length === 2 && c.length === 2 ? [a, b, c] : undefined
  return { orders: { dmy: [c, b, a], mdy: [c, a, b], ...(ymd && { ymd }) }, isDotted }
}

/** Reads a date with the name of its month, such as `31st of January 2025`. */
function namedSpelling(text: string): Spelling | undefined {
  const bare = text.replaceAll(/(?<=\d)(?:st|nd|rd|th|er)\b| (?:of|de)(?= )/g, '')
  if (/[^\p{L}\d ,./-]/u.test(bare)) return undefined
  const [a = '', b = '', c = '', fourthWord] = bare.match(/\d+|\p{L}+/gu) ?? []
  if (fourthWord !== undefined) return undefined
  const [year, name, day] = inYearMonthDayOrder(a, b, c)
  const hasYearAndDay = /^\d\d(?:\d\d)?$/.test(year) && /^\d\d?$/.test(day)
  const month = hasYearAndDay ? monthOf(name) : undefined
  return month === undefined ? undefined : { fixed: [year, month, day], note: 'month names' }
}

/** Orders the three words of `2025 Jan 31`, `Jan 31 2025` or `31 Jan 2025`. */
function inYearMonthDayOrder(a: string, b: string, c: string): Parts {
  if (/^\d{4}$/.test(a)) return [a, b, c]
  const isMonthFirst = !/^\d/.test(a)
  return isMonthFirst ? [c, a, b] : [c, b, a]
}

/** Whether the text is written like a date, even an impossible one. */
export const isDateLike = (text: string): boolean => parseSpelling(text) !== undefined

/** Whether the text is a date with a time other than midnight. */
export function hasTimeOfDay(text: string): boolean {
  const time = parseSpelling(text)?.time
  return time !== undefined && !MIDNIGHT.test(time)
}

/** The date of a text such as 20250131. */
export function parseCompactDate(text: string): string | undefined {
  const match = /^((?:19|20)\d\d)(\d\d)(\d\d)$/.exec(text)
  return match === null ? undefined : isoDate([match[1]!, match[2]!, match[3]!], 0)
}

/** Writes a date if it exists. A two-digit year is the latest such year up to `latestYear`. */
function isoDate([year, month, day]: Parts, latestYear: number): string | undefined {
  const full = year.length === 4 ? year : latestYear - ((latestYear - Number(year)) % 100)
  const text = `${full}-${month.padStart(2, '0')}-${day.padStart(2, '0')}`
  return maybeDayNumber(text) === undefined ? undefined : text
}

/** `YYYY` or `YYYY-MM` for a year or a month. */
function parsePartial(text: string): string | undefined {
  if (/^\d{4}(?:-(?:0[1-9]|1[0-2]))?$/.test(text)) return text
  if (/^\d{4}\.0$/.test(text)) return text.slice(0, 4)
  const [, word = '', year = ''] = /^([\p{L}\d]+)[-/. ]+(\d{4})$/u.exec(text.toLowerCase()) ?? []
  const month = /^\d\d?$/.test(word) ? word : monthOf(word)
  return month === undefined ? undefined : isoDate([year, month, '1'], 0)?.slice(0, 7)
}

const ORDER_NOTES = { dmy: 'day first', mdy: 'month first', ymd: 'year first' }
const ORDER_RULE = 'name the order with --date-order dmy (day first), mdy (month first) or ymd'

/** The orders that the column allows. Empty if its dates contradict each other. */
function possibleOrders(
  spellings: readonly (Spelling | undefined)[],
  latestYear: number,
): DateOrder[] {
  const undecided = spellings.filter((spelling) => spelling?.orders !== undefined) as Spelling[]
  let orders: DateOrder[] = ['dmy', 'mdy', 'ymd']
  for (const { orders: partsByOrder = {} } of undecided) {
    const validOrders = (Object.keys(partsByOrder) as DateOrder[]).filter((order) =>
      isoDate(partsByOrder[order]!, latestYear),
    )
    if (validOrders.length > 0) orders = orders.filter((order) => validOrders.includes(order))
  }
  // Dates with dots are written day first wherever they are in use.
  return orders.includes('dmy') && undecided.every(({ isDotted }) => isDotted) ? ['dmy'] : orders
}

/** What holds for all dates of one column. */
interface ColumnRules extends DateRules {
  /** The orders of day, month and year that the column allows. */
  readonly orders: readonly DateOrder[]
  /** A two-digit year means the latest such year up to this one. */
  readonly yearMax: number
}

/** A cell's date or its problem, and what to tell the user about how it was read. */
interface CellReading {
  readonly cell: string | Problem
  readonly notes?: readonly string[]
}

const NOT_DATE = invalid('a date')

/** Reads a column's dates. The order of day and month is settled once, from all its cells. */
export function readDates(texts: readonly string[], rules: DateRules): ParsedCells {
  // A birth lies in the past, while another date may lie in the next year.
  const defaultYearMax = rules.isBirth === true ? rules.thisYear : rules.thisYear + 1
  const yearMax = rules.latestYear ?? defaultYearMax
  const spellings = texts.map(parseSpelling)
  let orders =
    rules.dateOrder === undefined ? possibleOrders(spellings, yearMax) : [rules.dateOrder]
  // 25/01/14 is not written year first in practice, but 25-01-14 is.
  if (orders.length > 1 && texts.some((text) => text.includes('/'))) {
    orders = orders.filter((order) => order !== 'ymd')
  }
  const columnRules = { ...rules, orders, yearMax }

  const cells: (string | Problem)[] = []
  const notes = new Set<string>()
  for (const [at, spelling] of spellings.entries()) {
    const reading =
      spelling === undefined
        ? readOtherForm(texts[at]!, rules)
        : readSpelling(spelling, columnRules)
    cells.push(reading.cell)
    for (const note of reading.notes ?? []) notes.add(note)
  }
  return { type: 'date', cells, notes: [...notes] }
}

/** Reads a date such as 20250131 or, if the rules allow it, a year, a month or a day number. */
function readOtherForm(text: string, rules: DateRules): CellReading {
  const compact = parseCompactDate(text)
  if (compact !== undefined) return { cell: compact }
  const period = rules.partial === true ? parsePartial(text) : undefined
  if (period !== undefined) return { cell: period }
  if (!SERIAL.test(text)) return { cell: NOT_DATE }
  if (rules.serials !== true) return { cell: invalid('a date', `; ${rules.serials}`) }
  const days = Number(text.slice(0, 5)) - SERIAL_OF_EPOCH
  const date = new Date(days * DAY_MS).toISOString().slice(0, 10)
  return { cell: date, notes: ['spreadsheet day numbers'] }
}

/** Reads a cell if all orders that its column allows give one date. */
function readSpelling(spelling: Spelling, rules: ColumnRules): CellReading {
  const { fixed, orders: partsByOrder = {}, note, time } = spelling
  const { orders, yearMax } = rules
  if (fixed === undefined && orders.length === 0) {
    const message = 'the column mixes dates with the day first and the month first'
    return { cell: ambiguous(message, ORDER_RULE) }
  }
  const readings =
    fixed === undefined
      ? orders.map((order) => partsByOrder[order]).filter((parts) => parts !== undefined)
      : [fixed]
  const [date, otherDate] = new Set(readings.flatMap((parts) => isoDate(parts, yearMax) ?? []))
  if (date === undefined) return { cell: NOT_DATE }
  if (otherDate !== undefined)
    return { cell: ambiguous('a date can be read in more than one order', ORDER_RULE) }

  const [yearDigits] = readings[0]!
  const hasShortYear = yearDigits.length === 2
  if (hasShortYear && mayBeBornCenturyEarlier(date, rules)) {
    const message = 'a year of birth with two digits may lie in either century'
    return { cell: ambiguous(message, 'name the latest year that occurs with --latest-year') }
  }
  const notes: string[] = []
  if (hasShortYear) notes.push(`two-digit years up to ${yearMax}`)
  if (fixed === undefined) notes.push(ORDER_NOTES[orders[0]!])
  if (note !== undefined) notes.push(note)
  if (time !== undefined) notes.push('times dropped')
  return { cell: date, notes }
}

/**
 * Whether a birth 100 years before this date is within a lifetime, and the user has not settled it.
 */
function mayBeBornCenturyEarlier(date: string, rules: DateRules): boolean {
  if (rules.isBirth !== true || rules.latestYear !== undefined) return false
  return rules.thisYear - Number(date.slice(0, 4)) + 100 <= LIFETIME_YEARS
}
