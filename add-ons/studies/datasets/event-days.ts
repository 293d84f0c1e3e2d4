/** When an event begins and ends, and whether it goes on today. */
import type { StudyEvent } from '../client/study-types.ts'
import { courseDays, daysIn, endOf, lastDayOf, startOf } from '../../../clinical/course.ts'
import { statusOf } from '../../../clinical/course.ts'
import { hasFlag, type RecordFacts } from '../../../clinical/facts.ts'
import { textAt, valuesAt, type Json } from '../../../clinical/json.ts'
import { numberIn } from '../../../clinical/units/quantities.ts'
import { standingOf } from '../../../clinical/standing.ts'
import { spanOf, type Span } from './days.ts'

const YEAR_DAYS = 365.25
const AGE_MAX = 150

export interface EventDays {
  readonly start: Span
  /** The record's own date. For a diagnosis it may be long after the onset. */
  readonly recorded: Span
  /** Undefined if it goes on, or if its end is not stated. */
  readonly end: Span | undefined
  readonly isCurrent: boolean
  /** A medicine that was stopped or paused. */
  readonly isStopped?: boolean
}

interface Context {
  /** The date in the record's descriptor. */
  readonly recorded: string | undefined
  /** The Encounter to which the record belongs. */
  readonly visit: Json | undefined
  readonly birth: Span
  /** The day of the prescription that replaces this one. */
  readonly replaced: Span | undefined
  readonly today: number
  readonly nowMs: number
}

export function daysOf(event: StudyEvent, reading: RecordFacts, context: Context): EventDays {
  const { recorded, visit, birth, replaced, today, nowMs } = context
  const json = reading.json!
  // The summary's date prefers the day of recording or issue to these.
  const began =
    event === 'medicine'
      ? startOf(json)
      : textAt(json, 'onsetPeriod.start', 'effectiveTiming.event')
  const written = began || reading.date || recorded
  const noted = written ? spanOf(written) : startAt(visit, event)
  const start = vagueStart(json, birth, Math.min(noted.last, today)) ?? noted
  const isStopped = event === 'medicine' && hasFlag(reading, 'stopped', 'discontinued', 'on-hold')
  const implied = event === 'medicine' ? impliedEnd(json, start) : undefined
  const stated = lastDateOf(event, reading, nowMs)
  const end = implied ?? (stated === '' ? undefined : spanOf(stated))
  const isReplaced = replaced !== undefined && replaced.last <= today
  const isOver = isReplaced || (implied !== undefined && implied.last < today)
  const lasts = event === 'diagnosis' || event === 'medicine' || event === 'allergy'
  const isStanding = lasts && !isStopped && standingOf(reading, nowMs) === 'current'
  const isCutShort = isReplaced && (end ? replaced.last < end.last : isStanding)
  return {
    start,
    recorded: recorded === undefined ? start : spanOf(recorded),
    end: isCutShort ? replaced : end,
    isCurrent: lasts
      ? isStanding && !isOver
      : /^(?:in-progress|arrived|triaged|onleave)$/.test(statusOf(json['status'])),
    isStopped,
  }
}

/** A start that is given as an age or in words. It lies no later than the day on which it was noted. */
function vagueStart(json: Json, birth: Span, notedOn: number): Span | undefined {
  const key = Object.keys(json).find((each) =>
    /^(?:onset|performed|occurrence)(?:Age|Range|String)$/.test(each),
  )
  if (key === undefined) return undefined
  const dayAt = (side: 'low' | 'high', moreYears: number): number => {
    const age = valuesAt(json[key], side)[0] ?? json[key]
    const years = /^(?:a$|y)/i.test(textAt(age, 'code', 'unit')) ? numberIn(age) : NaN
    return years >= 0 && years <= AGE_MAX ? (years + moreYears) * YEAR_DAYS : NaN
  }
  const written = spanOf(textAt(json, key))
  const first = Math.floor(birth.first + dayAt('low', 0)) || written.first
  const last = Math.ceil(birth.last + dayAt('high', 1)) || written.last
  const latest = Math.min(last, notedOn)
  return first <= latest ? { first, last: latest } : { first: -Infinity, last: notedOn }
}

/** For a record without a date. A medicine or a vaccination that a visit lists may be much older. */
function startAt(visit: Json | undefined, event: StudyEvent): Span {
  const { first, last } = spanOf(textAt(visit, 'period.start'))
  if (event === 'diagnosis') return { first, last }
  if (event !== 'procedure' && event !== 'result') return spanOf()
  return { first, last: Math.max(last, spanOf(textAt(visit, 'period.end')).last) }
}

/** The last day by the length of a course or a supply, if the record states no last day. */
function impliedEnd(json: Json, start: Span): Span | undefined {
  if (lastDayOf(json) !== '') return undefined
  const field = (path: string): unknown => valuesAt(json, path)[0]
  const fills = 1 + (Number(field('dispenseRequest.numberOfRepeatsAllowed')) || 0)
  // An active prescription outlasts its supply, because many systems renew it in place.
  const isCompleted = statusOf(json['status']) === 'completed'
  const supply = isCompleted ? fills * daysIn(field('dispenseRequest.expectedSupplyDuration')) : 0
  const days = Math.ceil(daysIn(field('daysSupply')) || fills * courseDays(json) || supply)
  return days > 0 ? { first: start.first + days - 1, last: start.last + days - 1 } : undefined
}

function lastDateOf(
  event: StudyEvent,
  { json = {}, date, ended }: RecordFacts,
  nowMs: number,
): string {
  if (event === 'visit') return textAt(json, 'period.end')
  if (event === 'medicine') return lastDayOf(json) || (ended ?? endOf(json, nowMs) ?? '')
  if (event === 'diagnosis' || event === 'allergy') return endOf(json, nowMs) ?? ''
  return 'performedPeriod' in json ? textAt(json, 'performedPeriod.end') : date
}
