/** Turns a record's date into day numbers. The day is the one written, in the record's own zone. */
import { compare } from '../../../clinical/json.ts'
import { instantOf } from '../../../clinical/values.ts'
import { maybeDayNumber } from '../../../primitives/calendar.ts'
import { DAY_MS } from '../../../primitives/time.ts'

/** The days that a date may mean: one for `2024-03-05`, 366 for `2024`, and all if there is none. */
export interface Span {
  readonly first: number
  readonly last: number
  /** Only if it has a time of day. */
  readonly ms?: number
}

const UNKNOWN: Span = { first: -Infinity, last: Infinity }

export function spanOf(date = ''): Span {
  const day = date.slice(0, 10)
  const first = maybeDayNumber(day + '0000-01-01'.slice(day.length))
  if (first === undefined || ![4, 7, 10].includes(day.length)) return UNKNOWN
  const ms = date.length > 10 ? instantOf(date) : -Infinity
  if (day.length === 10) return { first, last: first, ...(ms > -Infinity && { ms }) }
  const month = day.length === 4 ? `${day}-12` : day
  const ends = [31, 30, 29, 28].map((each) => maybeDayNumber(`${month}-${each}`))
  return { first, last: ends.find((each) => each !== undefined)! }
}

/** Of a day that was checked. */
export const dayNumber = (day: string): number => maybeDayNumber(day)!

export const dayText = (day: number): string =>
  new Date((day - dayNumber('1970-01-01')) * DAY_MS).toISOString().slice(0, 10)

export const daysBetween = ({ since, until }: { since?: string; until?: string }): Span => ({
  first: since === undefined ? -Infinity : dayNumber(since),
  last: until === undefined ? Infinity : dayNumber(until),
})

export const isExact = ({ first, last }: Span): boolean => first === last
export const isWithin = (span: Span, period: Span): boolean =>
  span.first >= period.first && span.last <= period.last
export const mayBeWithin = (span: Span, period: Span): boolean =>
  span.last >= period.first && span.first <= period.last

/** False if the dates leave the order open. */
export const isBefore = (a: Span, b: Span): boolean =>
  a.ms !== undefined && b.ms !== undefined ? a.ms < b.ms : a.last < b.first

/** The fewest different days that these dates can mean. */
export function fewestDays(spans: readonly Span[]): number {
  const days: number[] = []
  for (const { first, last } of spans.toSorted((a, b) => compare(a.last, b.last)))
    if (days.length === 0 || first > days.at(-1)!) days.push(last)
  return days.length
}

/** The most different days that these dates can mean. */
export const mostDays = (spans: readonly Span[]): number =>
  fewestDays(spans.filter(isExact)) + spans.filter((span) => !isExact(span)).length
