/** Reads the days of an Encounter or a Procedure, and picks the visit that a claim line is for. */
import { HOUR_MS } from '../../../primitives/time.ts'
import { asText, valuesAt, type JsonObject } from '../../../interop/fhir/json.ts'
import { dayIn } from '../../../interop/time-zone.ts'
import type { ClaimLine, Days } from './model.ts'
import { dayOf } from './values.ts'

const NOT_GIVEN = ['planned', 'preparation', 'cancelled', 'not-done', 'entered-in-error']
const STARTS = ['period.start', 'performedPeriod.start', 'performedDateTime']
const ENDS = ['period.end', 'performedPeriod.end']
/** The classes of Encounter for which a patient stays overnight. */
const STAYS = ['IMP', 'ACUTE', 'NONAC', 'SS', 'OBSENC']
const IN_UTC = /T.*(?:Z|[+-]00:00)$/
/** No time zone is further ahead of UTC. */
const OFFSET_MAX_MS = 14 * HOUR_MS

export interface Calendar {
  readonly nowMs: number
  /** The provider's IANA time zone. Without it, a time in UTC counts for its day in UTC. */
  readonly timeZone: string | undefined
}

const textAt = (json: JsonObject, paths: readonly string[]): string | undefined =>
  paths
    .flatMap((path) => valuesAt(json, path))
    .map(asText)
    .find(Boolean)

/** A time with another offset than UTC's is in local time already. */
function localDay(time: string, { timeZone }: Calendar): string {
  const ms = IN_UTC.test(time) ? Date.parse(time) : NaN
  return timeZone === undefined || Number.isNaN(ms) ? time.slice(0, 10) : dayIn(timeZone, ms)
}

/**
 * Undefined if the service has no date or did not take place. A stay in progress lasts until today.
 * Any other record without an end has one day, because outpatient visits are often left open.
 */
export function daysOfRecord(json: JsonObject, calendar: Calendar): Days | undefined {
  const status = asText(json['status']) ?? ''
  const start = textAt(json, STARTS)
  if (start === undefined || NOT_GIVEN.includes(status)) return undefined
  const isOpenStay =
    ['in-progress', 'onleave'].includes(status) &&
    STAYS.includes(textAt(json, ['class.code']) ?? '')
  const today = new Date(calendar.nowMs + OFFSET_MAX_MS).toISOString().slice(0, 10)
  const end = textAt(json, ENDS) ?? (isOpenStay ? today : start)
  return { date: localDay(start, calendar), endDate: localDay(end, calendar) }
}

/** An Encounter of the patient's chart. */
export interface Visit {
  readonly json: JsonObject
  /** Whether the claim cites it for another line. */
  readonly isCited: boolean
  /** Whether its confidentiality is above normal. */
  readonly isRestricted: boolean
}

export type Sought = Pick<ClaimLine, 'date' | 'endDate' | 'code'>

/**
 * For each line, one of the visits that include its first day, so that the payer reads no other.
 * Prefers a cited visit, then one with all of the line's days, then one with its code, and then the
 * first in the list.
 *
 * A claim that cites nothing is refused for a day without a visit, and that leaves no audit entry.
 * For such a claim, a day with only restricted visits has none. In every other case a restricted
 * visit can be the best, because the claim must then get its confidentiality.
 */
export function pickVisits<V extends Visit>(
  visits: readonly V[],
  lines: readonly Sought[],
  calendar: Calendar,
  citesAny = false,
): (V | undefined)[] {
  const dated = visits.flatMap((visit) => {
    const days = daysOfRecord(visit.json, calendar)
    // A year or a month alone does not say that the patient came on a given day.
    if (!days || !dayOf(days.date) || !dayOf(days.endDate)) return []
    return [{ visit, ...days, codes: valuesAt(visit.json, 'type.coding.code') }]
  })
  return lines.map((line) => {
    const rank = ({ visit, endDate, codes }: (typeof dated)[number]): number =>
      (visit.isCited ? 4 : 0) +
      (endDate >= line.endDate ? 2 : 0) +
      (codes.includes(line.code) ? 1 : 0)
    const ofDay = dated.filter(({ date, endDate }) => date <= line.date && line.date <= endDate)
    if (!citesAny && ofDay.every(({ visit }) => visit.isRestricted)) return undefined
    return ofDay.sort((a, b) => rank(b) - rank(a))[0]?.visit
  })
}
