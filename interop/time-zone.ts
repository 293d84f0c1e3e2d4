/** Finds the UTC offset of a local time in an IANA time zone. */

const DAY_MS = 86_400_000
/** Cached formats by zone, in lower case, so that other spellings do not add entries. */
const formats = new Map<string, Intl.DateTimeFormat>()

/**
 * Whether a name is an IANA zone. An abbreviation is refused: `EST` would silently lack daylight
 * saving, and `BST` means Bangladesh.
 */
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
  const before = offsetAt(zone, ms - DAY_MS)
  const after = offsetAt(zone, ms + DAY_MS)
  const fits = (offset: string): boolean => offsetAt(zone, Date.parse(local + offset)) === offset
  if (before === after || fits(before)) return before
  // A time that the clocks skip fits neither offset.
  return fits(after) ? after : before
}

/** The local `YYYY-MM-DD` of a moment. */
export function dayIn(zone: string, ms: number): string {
  const offsetMs = -Date.parse(`1970-01-01T00:00${offsetAt(zone, ms)}`)
  return new Date(ms + offsetMs).toISOString().slice(0, 10)
}

function offsetAt(timeZone: string, ms: number): string {
  const format =
    formats.get(timeZone.toLowerCase()) ??
    new Intl.DateTimeFormat('en', { timeZone, timeZoneName: 'longOffset' })
  formats.set(timeZone.toLowerCase(), format)
  return /GMT([+-](?:(?:0\d|1[0-3]):\d\d|14:00))/.exec(format.format(ms))?.[1] ?? '+00:00'
}
