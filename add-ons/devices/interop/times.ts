/** Reads timestamps, and places local times in a time zone. */
import { maybeDayNumber } from '../../../primitives/calendar.ts'
import { DAY_MS } from '../../../primitives/time.ts'
import { wearableError } from './errors.ts'
import type { Remark } from './remarks.ts'

const EPOCH_DAY = maybeDayNumber('1970-01-01')!
const CLOCK =
  /^(\d\d?):([0-5]\d)(?::([0-5]\d|60)(?:[.,](\d+))?)?\s?(?:([ap])\.? ?m\.?)?\s?(?:(z|utc|gmt)?([+-])([01]\d|2[0-3]):?([0-5]\d)?|(z|utc|gmt))?$/i

export interface Clock {
  /** Since midnight. */
  readonly ms: number
  /** Ahead of UTC, if the text says. */
  readonly offsetMs: number | undefined
}

/** Reads `22:50`, `10:50PM`, `22:50:00.5Z` or `22:50:00 -0500`. */
export function parseClock(text: string): Clock | undefined {
  const match = CLOCK.exec(text)
  if (match === null) return undefined
  const [, hours, minutes, seconds = 0, fraction = '', half, , sign, aheadH, aheadM = 0, utc] =
    match
  let hour = Number(hours)
  if (hour > (half === undefined ? 23 : 12)) return undefined
  if (half !== undefined) hour = (hour % 12) + (half.toLowerCase() === 'p' ? 12 : 0)
  const whole = (hour * 60 + Number(minutes)) * 60 + Number(seconds)
  const ms = whole * 1000 + Number(fraction.padEnd(3, '0').slice(0, 3))
  if (sign === undefined) return { ms, offsetMs: utc === undefined ? undefined : 0 }
  return { ms, offsetMs: (sign === '-' ? -1 : 1) * (Number(aheadH) * 60 + Number(aheadM)) * 60_000 }
}

/** Midnight in UTC of `YYYY-MM-DD`, if that day exists. */
export function parseDay(text: string): number | undefined {
  const day = maybeDayNumber(text)
  return day === undefined ? undefined : (day - EPOCH_DAY) * DAY_MS
}

/** Reads a date and time with an offset, as RFC 3339 or Apple writes it. */
export function parseInstant(text: string): number | undefined {
  const day = parseDay(text.slice(0, 10))
  const clock = parseClock(text.slice(11))
  if (day === undefined || clock?.offsetMs === undefined) return undefined
  return day + clock.ms - clock.offsetMs
}

export class TimeZone {
  readonly #format: Intl.DateTimeFormat
  readonly #name: string | undefined
  readonly #offsets = new Map<number, number>()
  #isUsed = false

  /** Throws `WEARABLE_TIME_ZONE`. */
  constructor(name: string | undefined) {
    this.#name = name
    try {
      this.#format = new Intl.DateTimeFormat('en-US', {
        timeZone: name ?? 'UTC',
        timeZoneName: 'longOffset',
      })
    } catch (error) {
      if (!(error instanceof RangeError)) throw error
      throw wearableError('WEARABLE_TIME_ZONE', 'the time zone is unknown', { timeZone: name })
    }
  }

  /** What the reader assumed, if any time needed the zone. */
  get note(): Remark | undefined {
    return this.#isUsed ? { kind: 'zone', zone: this.#name ?? null } : undefined
  }

  /**
   * The instant at which clocks show `localMs`. A time that occurs twice is the earlier one, unless
   * only the later follows `previousMs`. A time that the clocks skip moves forward.
   */
  instant(localMs: number, previousMs = -Infinity): number {
    this.#isUsed = true
    const day = Math.floor(localMs / DAY_MS)
    const before = this.#offsetOnDay(day - 1)
    const after = this.#offsetOnDay(day + 2)
    if (before === after) return localMs - before
    const fits = (offset: number): boolean => this.#offsetAt(localMs - offset) === offset
    const isSecondTime = localMs - before < previousMs && previousMs < localMs - after
    return localMs - (fits(after) && (isSecondTime || !fits(before)) ? after : before)
  }

  /** What the clocks show at an instant. */
  local(ms: number): number {
    this.#isUsed = true
    const day = Math.floor(ms / DAY_MS)
    const offset = this.#offsetOnDay(day)
    return ms + (offset === this.#offsetOnDay(day + 1) ? offset : this.#offsetAt(ms))
  }

  /** Start and end of the local day with this date. */
  day(dateMs: number): [startMs: number, endMs: number] {
    return [this.instant(dateMs), this.instant(dateMs + DAY_MS)]
  }

  #offsetOnDay(day: number): number {
    if (this.#offsets.size > 1000) this.#offsets.clear()
    if (!this.#offsets.has(day)) this.#offsets.set(day, this.#offsetAt(day * DAY_MS))
    return this.#offsets.get(day)!
  }

  #offsetAt(ms: number): number {
    const [, sign, hours = 0, minutes = 0] =
      /GMT([+-])(\d\d):(\d\d)/.exec(this.#format.format(ms)) ?? []
    return (sign === '-' ? -1 : 1) * (Number(hours) * 60 + Number(minutes)) * 60_000
  }
}
