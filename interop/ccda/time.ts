/** Converts HL7 v3 timestamps and intervals, keeping their precision. */
import { isFillerDate } from '../../clinical/death.ts'
import { offsetIn } from '../time-zone.ts'
import type { Fields } from './output.ts'
import type { Scope } from './scope.ts'
import { first, type Element } from './xml.ts'

/** `YYYYMMDDhhmmss.fff+zzzz`, which may end after any part. Each part is captured, the zone eighth. */
const TIMESTAMP =
  /^(\d{4})(?:(\d\d)(?:(\d\d)(?:(\d\d)(?:(\d\d)(?:(\d\d)(\.\d{1,9})?)?)?)?)?)?(Z|[+-]\d\d(?::?\d\d)?)?$/

export interface Period {
  readonly start?: string | undefined
  readonly end?: string | undefined
}

/** A timestamp's zone as FHIR writes it. Undefined if it has none, or one beyond ±14:00. */
export function zoneOf(timestamp = ''): string | undefined {
  const zone = TIMESTAMP.exec(timestamp)?.[8]
  if (zone === undefined || zone === 'Z') return zone
  const offset = `${zone.slice(0, 3)}:${zone.length > 3 ? zone.slice(-2) : '00'}`
  return /^[+-](?:(?:0\d|1[0-3]):[0-5]\d|14:00)$/.test(offset) ? offset : undefined
}

/**
 * Converts a timestamp to a FHIR dateTime. FHIR allows no time of day without a zone, so one that
 * lacks it takes the sender's zone or the document's, or else keeps only its date.
 */
export function dateTime(scope: Scope, element: Element | undefined): string | undefined {
  const value = element?.attributes['value']
  if (value === undefined) return undefined
  const [, year, month, day, hour, minute = '00', second = '00', fraction = '', writtenZone] =
    TIMESTAMP.exec(value) ?? []
  // The parts that are missing are filled in, so that `Date` can check the others.
  const paddedDay = [year, month ?? '01', day ?? '01'].join('-')
  const paddedTime = [hour ?? '00', minute, second].join(':')
  const localTime = `${paddedDay}T${paddedTime}`
  const ownZone = zoneOf(value)
  const hasYear = year !== undefined && year !== '0000'
  const isReal = hasYear && new Date(`${localTime}Z`).toJSON()?.startsWith(localTime)
  const hasInvalidZone = writtenZone !== undefined && ownZone === undefined
  if (!isReal || hasInvalidZone) {
    scope.output.warn('a date or time is not valid, and is left out')
    return undefined
  }
  const date = [year, month, day].filter((part) => part !== undefined).join('-')
  if (hour === undefined) return date
  if (ownZone !== undefined) return localTime + fraction + ownZone
  const { timeZone } = scope.sender
  if (timeZone !== undefined) return localTime + fraction + offsetIn(timeZone, localTime)
  if (scope.zone === undefined) {
    scope.output.warn('a time has no zone, nor has the document, so only its date is kept')
    return date
  }
  scope.output.warn("a time has no zone, and is read in that of the document's time")
  return localTime + fraction + scope.zone
}

export function dateOf(scope: Scope, element: Element | undefined): string | undefined {
  // The zone does not matter, since the time of day is dropped.
  const value = element?.attributes['value']?.replace(/^(\d{8})(?:\d\d){1,3}(?:\.\d+)?$/, '$1')
  if (element === undefined) return undefined
  const converted = dateTime(scope, { ...element, attributes: { value } })
  return converted?.slice(0, 10)
}

/** Converts an interval to a Period. A single time becomes its start. */
export function mapPeriod(scope: Scope, element: Element | undefined): Period {
  const start =
    dateTime(scope, first(element, 'low')) ??
    dateTime(scope, element) ??
    dateTime(scope, first(element, 'center'))
  const end = dateTime(scope, first(element, 'high'))
  if (end !== undefined && isFillerDate(end)) return { start }
  if (start === undefined || end === undefined) return { start, end }
  // FHIR cannot order a day and a time within it, so both take the lower precision.
  const length = Math.min(start.length, end.length)
  const bothHaveTime = length > 10
  const [from, to] = bothHaveTime ? [start, end] : [start.slice(0, length), end.slice(0, length)]
  const isInOrder = Date.parse(from) <= Date.parse(to)
  if (!isInOrder) {
    scope.output.warn('an interval ends before it starts, so its end is left out')
    return { start }
  }
  // Ends that differ even at the lower precision can be ordered, and so keep their own.
  return from === to ? { start: from, end: to } : { start, end }
}

/** `<name>DateTime` for a single time, `<name>Period` for an interval. */
export function timeChoice(scope: Scope, name: string, element: Element | undefined): Fields {
  const { start, end } = mapPeriod(scope, element)
  const isPoint = start === end || (end === undefined && !first(element, 'low'))
  return isPoint ? { [`${name}DateTime`]: start } : { [`${name}Period`]: { start, end } }
}

/** When the statement was written down. */
export function authoredAt(scope: Scope, element: Element): string | undefined {
  return dateTime(scope, first(element, 'author/time') ?? scope.parent?.authorTime)
}
