/** Finds the UTC offset of a local time in an IANA time zone. */

const DAY_MS = 86_400_000
/** One for each zone of the configuration. */
const formats = new Map<string, Intl.DateTimeFormat>()

/** Not an abbreviation: `EST` would silently lack daylight saving, and `BST` means Bangladesh. */
export function isTimeZone(name: string): boolean {
  try {
    return /\/|^UTC$/i.test(name) && offsetAt(name, 0) !== ''
  } catch {
    return false
  }
}

/**
 * The offset, such as `-05:00`, of `YYYY-MM-DDThh:mm:ss`. A time that the clocks repeat or skip takes
 * the offset from before the change, as in RFC 5545, so that every message reads it the same way.
 */
export function offsetIn(zone: string, local: string): string {
  const ms = Date.parse(`${local}Z`)
  const [before, after] = [offsetAt(zone, ms - DAY_MS), offsetAt(zone, ms + DAY_MS)]
  const fits = (offset: string): boolean => offsetAt(zone, Date.parse(local + offset)) === offset
  return before === after || fits(before) || !fits(after) ? before : after
}

function offsetAt(timeZone: string, ms: number): string {
  const format =
    formats.get(timeZone) ?? new Intl.DateTimeFormat('en', { timeZone, timeZoneName: 'longOffset' })
  formats.set(timeZone, format)
  return /GMT([+-](?:(?:0\d|1[0-3]):\d\d|14:00))/.exec(format.format(ms))?.[1] ?? '+00:00'
}
