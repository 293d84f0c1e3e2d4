/** FHIR's rules for comparing tokens and dates (R4 §3.1.1.4). */
import { parseRange, type Range } from '../../../interop/fhir/date-range.ts'
import { asList, asObject } from '../../../interop/fhir/json.ts'
import { isWantedToken, tokensOf, type Token } from '../../../interop/fhir/tokens.ts'

export { parseRange, tokensOf, type Range, type Token }

/** Splits where no backslash escapes the separator, and keeps the escapes. */
export function splitAt(text: string, separator: ',' | '|'): string[] {
  const parts = ['']
  for (const [piece] of text.matchAll(/\\?./gs)) {
    if (piece === separator) parts.push('')
    else parts[parts.length - 1] += piece
  }
  return parts
}

export const unescaped = (text: string): string => text.replaceAll(/\\([\\|,$])/g, '$1')

/**
 * Parses `code`, `system|code`, `|code` or `system|`. A part that is undefined matches anything,
 * and an empty system means that there must be none. Returns undefined for any other form.
 */
export function parseToken(text: string): Token | undefined {
  const parts = splitAt(text, '|').map(unescaped)
  if (parts.length > 2 || parts.join('') === '') return undefined
  return { system: parts.length === 2 ? parts[0] : undefined, code: parts.at(-1) || undefined }
}

export const matchesToken = (wanted: Token, value: unknown): boolean =>
  tokensOf(value).some((each) => isWantedToken(wanted, each))

/** The time zone at the end of a time. A URL turns an unescaped `+` into a space. */
const ZONE = /(?:Z|[ +-]\d\d:\d\d)$/

/** Returns the time span of a date, a Period or a Timing. `asWritten` ignores time zones. */
export function rangeOf(value: unknown, asWritten = false): Range | undefined {
  if (typeof value === 'string') return parseRange(asWritten ? value.replace(ZONE, '') : value)
  const { start, end, event, repeat } = asObject(value) ?? {}
  if (start !== undefined || end !== undefined) {
    const first = rangeOf(start, asWritten)
    const last = rangeOf(end, asWritten)
    if (first === undefined && last === undefined) return undefined
    return { start: first?.start ?? -Infinity, end: last?.end ?? Infinity }
  }
  // A Timing spans from the earliest of its events and bounds to the latest.
  return [...asList(event), ...asList(asObject(repeat)?.['boundsPeriod'])]
    .flatMap((each) => rangeOf(each, asWritten) ?? [])
    .reduce<Range | undefined>(
      (a, b) => (a ? { start: Math.min(a.start, b.start), end: Math.max(a.end, b.end) } : b),
      undefined,
    )
}

type Comparison = (value: Range, wanted: Range) => boolean

const within: Comparison = (value, wanted) => value.start >= wanted.start && value.end <= wanted.end

export const DATE_PREFIXES: Readonly<Record<string, Comparison>> = {
  eq: within,
  ne: (value, wanted) => !within(value, wanted),
  gt: (value, wanted) => value.end > wanted.end,
  lt: (value, wanted) => value.start < wanted.start,
  ge: (value, wanted) => value.end > wanted.end || within(value, wanted),
  le: (value, wanted) => value.start < wanted.start || within(value, wanted),
  sa: (value, wanted) => value.start >= wanted.end,
  eb: (value, wanted) => value.end <= wanted.start,
  ap(value, wanted) {
    const margin = Math.abs(Date.now() - wanted.start) / 10
    return value.start < wanted.end + margin && value.end > wanted.start - margin
  },
}

/**
 * Parses a date from a query. A client that does not escape the `+` of a time zone sends a space.
 */
export const parseWantedRange = (text: string): Range | undefined =>
  parseRange(text.replace(' ', '+'))

/**
 * Compiles a date with an optional prefix into a test, or returns undefined if it is malformed. A
 * date without a zone means each value's local time: an evening in California is on the day that
 * its record states.
 */
export function dateTest(text: string): ((value: unknown) => boolean) | undefined {
  const [, prefix = 'eq', date] = /^([a-z]{2})?(.*)$/s.exec(text)!
  const compare = DATE_PREFIXES[prefix]
  const wanted = parseWantedRange(date!)
  if (compare === undefined || wanted === undefined) return undefined
  const isLocal = !ZONE.test(text)
  return (value) => {
    const range = rangeOf(value, isLocal)
    return range !== undefined && compare(range, wanted)
  }
}

/** The time by which a date sorts: its start, or else its end. Null if it has neither. */
export function sortTimeOf(date: unknown): number | null {
  const range = rangeOf(date)
  if (range === undefined) return null
  return [range.start, range.end].find(Number.isFinite) ?? null
}
