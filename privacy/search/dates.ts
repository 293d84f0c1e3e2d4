/** Dates in the index. A posting has a tag for its year, month and day, each under its term's key. */
import { utf8Bytes } from '../../primitives/bytes.ts'
import { hash } from '../../primitives/hash.ts'
import { DAY_MS } from '../../primitives/time.ts'
import { searchError } from './errors.ts'

/** A range with an open end reaches this far. */
export const SEARCH_YEARS = { first: 1900, last: 2099 } as const

/** Every range is padded to this many tags, so that their number says nothing about it. */
export const RANGE_TAGS = 288

/** Whole UTC days as YYYY-MM-DD, both included. */
export interface DateRange {
  readonly since?: string
  readonly until?: string
}

/** The year, month and day of a FHIR date or time in UTC, as far as it has them. */
export function bucketsOf(date: string | undefined): string[] {
  // `Date` knows no leap second.
  const instant = date?.includes('T') ? Date.parse(date.replace(/(T\d\d:\d\d):60/, '$1:59')) : NaN
  const utc = Number.isNaN(instant) ? (date ?? '') : new Date(instant).toISOString()
  const known = /^\d{4}(?:-\d\d){0,2}/.exec(utc)?.[0] ?? ''
  return [4, 7, 10].filter((length) => length <= known.length).map((n) => known.slice(0, n))
}

function dayStart(field: string, text: string): number {
  const start = /^\d{4}-\d\d-\d\d$/.test(text) ? Date.parse(`${text}T00:00:00Z`) : NaN
  const year = Number(text.slice(0, 4))
  const isDay = !Number.isNaN(start) && new Date(start).toISOString().startsWith(text)
  if (isDay && year >= SEARCH_YEARS.first && year <= SEARCH_YEARS.last) return start
  const rule = `must be a day from ${SEARCH_YEARS.first} to ${SEARCH_YEARS.last}, as YYYY-MM-DD`
  throw searchError('SEARCH_TERM_INVALID', `${field} ${rule}`, { field, rule })
}

/** The fewest years, months and days that make up the range. Throws `SEARCH_TERM_INVALID`. */
export function coverOf({ since, until }: DateRange): string[] {
  const first = dayStart('since', since ?? `${SEARCH_YEARS.first}-01-01`)
  const end = dayStart('until', until ?? `${SEARCH_YEARS.last}-12-31`) + DAY_MS
  if (end <= first) {
    const rule = 'must not be before since'
    throw searchError('SEARCH_TERM_INVALID', `until ${rule}`, { field: 'until', rule })
  }
  const cover: string[] = []
  for (let at = first; at < end;) {
    const date = new Date(at)
    const year = date.getUTCFullYear()
    const month = date.getUTCMonth()
    const day = date.getUTCDate()
    const nextYear = Date.UTC(year + 1, 0)
    const nextMonth = Date.UTC(year, month + 1)
    const isYear = month === 0 && day === 1 && nextYear <= end
    const isMonth = day === 1 && nextMonth <= end
    cover.push(date.toISOString().slice(0, isYear ? 4 : isMonth ? 7 : 10))
    at = isYear ? nextYear : isMonth ? nextMonth : at + DAY_MS
  }
  return cover
}

export const DATE_TAG_BYTES = 6

/** `dateKey` is the second half of a term's OPRF output. Nodes never see it. */
export const dateTag = (dateKey: Uint8Array, bucket: string): Uint8Array =>
  hash('search-date', dateKey, utf8Bytes(bucket)).subarray(0, DATE_TAG_BYTES)
