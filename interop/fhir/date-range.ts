/** Reads a FHIR date, dateTime or instant as a span of time. */
import { DAY_MS } from '../../primitives/time.ts'

/** In ms; `end` is exclusive. */
export interface Range {
  readonly start: number
  readonly end: number
}

const DATE =
  /^(\d{4})(?:-(\d\d)(?:-(\d\d)(?:T([01]\d|2[0-3]):([0-5]\d)(?::([0-5]\d|60)(\.\d+)?)?(Z|[+-](?:0\d|1[0-4]):[0-5]\d)?)?)?)?$/

/** The span that a date covers at its precision. Without a zone it is in UTC. */
export function parseRange(text: string): Range | undefined {
  const [, year, month, day, hour, minute, second, fraction, zone = 'Z'] = DATE.exec(text) ?? []
  const date = `${year}-${month ?? '01'}-${day ?? '01'}`
  const midnight = new Date(`${date}T00:00Z`)
  // `Date` moves a day that does not exist into the next month, so check that it kept the day.
  if (Number.isNaN(midnight.getTime()) || !midnight.toISOString().startsWith(date)) return undefined
  if (hour === undefined) {
    const start = midnight.getTime()
    if (day !== undefined) return { start, end: start + DAY_MS }
    const end = new Date(start)
    end.setUTCMonth(end.getUTCMonth() + (month ? 1 : 12))
    return { start, end: end.getTime() }
  }
  const digits = fraction?.slice(1, 4) ?? ''
  const ms = Number(second ?? 0) * 1000 + Number(digits.padEnd(3, '0'))
  const start = Date.parse(`${date}T${hour}:${minute}${zone}`) + ms
  const precisionMs = second === undefined ? 60_000 : 10 ** (3 - digits.length)
  return { start, end: start + precisionMs }
}
