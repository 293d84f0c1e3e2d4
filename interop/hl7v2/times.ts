/** Turns HL7 v2 times (DTM) into FHIR dates and times of the same precision. */
import { offsetIn } from '../time-zone.ts'
import type { Element } from './json.ts'
import type { Segment } from './message.ts'

/** `YYYY[MM[DD[HH[MM[SS[.S]]]]]]`, with an optional offset from UTC. */
const DTM =
  /^(\d{4})(?:(\d\d)(?:(\d\d)(?:(\d\d)(?:(\d\d)(?:(\d\d)(\.\d{1,9})?)?)?)?)?)?([+-]\d{4}|Z)?$/
const ISO_DATE = /^\d{4}-\d\d-\d\d/
/** FHIR allows an offset of up to 14 hours. */
const FHIR_OFFSET = /^(?:Z|[+-](?:(?:0\d|1[0-3]):[0-5]\d|14:00))$/

/** Reads the times of one message, and warns of each that is invalid. */
export class Times {
  /** MSH-7 as a FHIR instant. */
  readonly sent: string | undefined
  /** The offset from UTC in MSH-7. */
  readonly #messageOffset: string | undefined
  /** The time zone in the sender's settings. */
  readonly #timeZone: string | undefined
  readonly #warn: (message: string, omitted?: string) => void

  constructor(msh: Segment, warn: (message: string, omitted?: string) => void) {
    this.#warn = warn
    this.#messageOffset = parse(msh.get(7))?.zone
    this.#timeZone = msh.first(7).sender.timeZone
    this.sent = this.instant(msh, 7)
  }

  date(segment: Segment, field: number): string | undefined {
    return this.#read(segment.get(field), `${segment.name}-${field}`)?.date
  }

  dateTime(segment: Segment, field: number, component = 1): string | undefined {
    return this.convert(segment.get(field, component), `${segment.name}-${field}`)
  }

  /** Undefined if the field has no time of day. */
  instant(segment: Segment, field: number): string | undefined {
    const value = this.dateTime(segment, field)
    return value?.includes('T') ? value : undefined
  }

  /**
   * Converts a time. One without an offset takes the sender's time zone, or else the offset of
   * MSH-7, or else UTC. `position` names the field in a warning.
   */
  convert(text: string, position: string): string | undefined {
    const parts = this.#read(text, position)
    if (parts?.time === undefined) return parts?.date
    const local = `${parts.date}T${parts.time}`
    const zone =
      parts.zone ?? (this.#timeZone ? offsetIn(this.#timeZone, local) : this.#messageOffset)
    if (zone === undefined) this.#warn('times without an offset were read as UTC: MSH-7 has none')
    return local + (zone ?? 'Z')
  }

  /** Whether `convert` must guess the offset of a time. That of MSH-7 may be of another season. */
  assumesZone(text: string): boolean {
    return parse(text)?.zone === undefined && !this.#timeZone
  }

  /** Makes a Period. An end before the start is left out, with a warning about `position`. */
  period(start: string | undefined, end: string | undefined, position: string): Element {
    if (start === undefined || end === undefined) return { start, end }
    // FHIR cannot order a day and a time within that day.
    if (start.startsWith(end)) return { start: end, end }
    if (end.startsWith(start)) return { start, end: start }
    if (Date.parse(start) <= Date.parse(end)) return { start, end }
    this.#warn(`${position} is before the start of its period and was left out`, position)
    return { start }
  }

  #read(text: string, position: string): ReturnType<typeof parse> {
    const parts = parse(text)
    if (parts === undefined && text !== '') {
      this.#warn(`${position} is not a valid date or time and was left out`, position)
    }
    return parts
  }
}

/** Splits a DTM into its FHIR date, time and offset. Undefined if it is not a valid time. */
function parse(
  text: string,
): { date: string; time: string | undefined; zone: string | undefined } | undefined {
  // Some senders write ISO 8601, which becomes a DTM once its separators are dropped.
  const compact = ISO_DATE.test(text)
    ? text.slice(0, 10).replaceAll('-', '') + text.slice(10).replace(/[T :]/g, '')
    : text
  const [, year, month, day, hour, minute = '00', second = '00', fraction = '', offset] =
    DTM.exec(compact) ?? []
  if (year === undefined || year === '0000') return undefined
  const whole = `${year}-${month ?? '01'}-${day ?? '01'}T${hour ?? '00'}:${minute}:${second}`
  // A date that does not exist, such as 30 February, does not survive the round trip.
  if (new Date(`${whole}Z`).toJSON()?.slice(0, 19) !== whole) return undefined
  const zone = offset?.replace(/\d\d$/, ':$&')
  if (zone !== undefined && !FHIR_OFFSET.test(zone)) return undefined
  const date = [year, month, day].filter((part) => part !== undefined).join('-')
  return { date, time: hour && `${hour}:${minute}:${second}${fraction}`, zone }
}
