/** Converts between a FHIR Period, which includes both ends, and milliseconds with an exclusive end. */
import { NO_END } from '../../primitives/calls/directives/directives.ts'
import type { Rule } from '../../primitives/calls/directives/directives.ts'
import { DAY_MS } from '../../primitives/time.ts'
import type { Element } from './element.ts'

/** The first instant that FHIR cannot write. */
const YEAR_10000 = Date.UTC(10_000, 0)
const DATE_TIME =
  /^(?!0000)(\d{4})(?:-(\d\d)(?:-(\d\d)(?:T((?:[01]\d|2[0-3]):[0-5]\d):([0-5]\d|60)(?:\.(\d+))?(Z|[+-](?:(?:0\d|1[0-3]):[0-5]\d|14:00)))?)?)?$/

export interface Period {
  readonly start?: string
  readonly end?: string
}

/** An open end is infinite. */
export interface Span {
  readonly from: number
  readonly until: number
}

export const dayOf = (ms: number): string => new Date(ms).toISOString().slice(0, 10)

/** All the instants that a dateTime stands for. A date without a time is in UTC. */
function spanOf(at: Element): Span {
  const [, year, month, day, time, second, fraction, zone] = DATE_TIME.exec(at.text()) ?? []
  const date = `${year}-${month ?? '01'}-${day ?? '01'}`
  const midnight = Date.parse(`${date}T00:00:00Z`)
  if (year === undefined || Number.isNaN(midnight) || dayOf(midnight) !== date)
    throw at.refusal('must be a date that exists, such as 2024-03-09, or a time with its offset')
  if (time !== undefined) {
    // `Date` knows no leap second.
    const whole = Date.parse(`${date}T${time}:${second === '60' ? '59' : second}${zone}`)
    if (fraction === undefined) return { from: whole, until: whole + 1000 }
    const from = whole + Number(fraction.padEnd(3, '0').slice(0, 3))
    return { from, until: from + 1 }
  }
  const next = new Date(midnight)
  if (day !== undefined) next.setUTCDate(next.getUTCDate() + 1)
  else next.setUTCMonth(next.getUTCMonth() + (month === undefined ? 12 : 1))
  return { from: midnight, until: next.getTime() }
}

export function readSpan(period: Element): Span {
  const start = period.only(['start', 'end']).child('start')
  const end = period.child('end')
  if (!start.isPresent && !end.isPresent) throw period.refusal('needs a start or an end')
  const from = start.isPresent ? spanOf(start).from : -Infinity
  const until = end.isPresent ? spanOf(end).until : Infinity
  if (until <= from) throw end.refusal('must not be before the start')
  return { from, until }
}

export function readPeriod(period: Element): Pick<Rule, 'from' | 'until'> {
  if (!period.isPresent) return { from: 0n, until: NO_END }
  const { from, until } = readSpan(period)
  if (until <= 0) throw period.child('end').refusal('must not be before 1970')
  if (from >= YEAR_10000) throw period.child('start').refusal('must be before the year 10000')
  return { from: BigInt(Math.max(from, 0)), until: until >= YEAR_10000 ? NO_END : BigInt(until) }
}

export function writePeriod(rule: Pick<Rule, 'from' | 'until'>): Period | undefined {
  const from = Math.min(Number(rule.from), YEAR_10000 - 1)
  const until = Number(rule.until)
  const hasStart = from > 0
  const hasEnd = until < YEAR_10000
  if (!hasStart && !hasEnd) return undefined
  // Both ends have one precision, or validators cannot compare them.
  const isWholeDays = from % DAY_MS === 0 && (!hasEnd || until % DAY_MS === 0)
  const write = (ms: number): string => (isWholeDays ? dayOf(ms) : new Date(ms).toISOString())
  return { ...(hasStart && { start: write(from) }), ...(hasEnd && { end: write(until - 1) }) }
}
