/** Whether the patient is pregnant. A pregnancy runs out, or a later record ends it. */
import { hasFlag, type RecordFacts } from '../facts.ts'
import { joined, textAt } from '../json.ts'
import { DUE_DATE, IN_PREGNANCY, PREGNANCY_END, PREGNANT } from '../terminology/conditions.ts'
import { isAbout, termsOf } from '../terminology/topics.ts'
import { DAY_MS, instantOf } from '../values.ts'
import { text } from '../words/words.ts'
import { conflictOf, factOf, sourceOf } from './lines.ts'
import { ended, isAffirmed, isDenied, isLapsed, isType, isVoid } from './stated.ts'
import { isOfVisit, plainLine, whenStated } from './stated.ts'
import type { Summary } from './types.ts'

const WEEK_MS = 7 * DAY_MS
const TERM_WEEKS = 40
const OVERDUE_MS = 4 * WEEK_MS
/** By the length of a date: one that gives only a year or a month may mean its last day. */
const VAGUE_DAYS: Readonly<Record<number, number>> = { 4: 365, 7: 30 }

const dueMs = ({ json, concept }: RecordFacts): number =>
  isAbout(DUE_DATE, termsOf(concept))
    ? instantOf(textAt(json, 'valueDateTime', 'valueDate', 'valueString'))
    : -Infinity

/** Undefined for an answer such as "unknown". */
export function saysPregnant(reading: RecordFacts): boolean | undefined {
  const { json = {}, concept, value } = reading
  const isAnswered = isType(reading, 'Observation') && value !== ''
  const terms = termsOf(isAnswered ? (json['valueCodeableConcept'] ?? value) : concept)
  if (isDenied(json) || isAbout(PREGNANCY_END, terms)) return false
  const isSaid = isAbout(PREGNANT, terms) || isAbout(IN_PREGNANCY, terms)
  return isSaid || isAffirmed(json) || dueMs(reading) > -Infinity ? true : undefined
}

const weeksIn = ({ title }: RecordFacts): number =>
  Number(/^(?:pregnancy,? )?(\d\d?) weeks/i.exec(title)?.[1] ?? 0)

/** Whether it says how far the pregnancy has come. */
export const datesPregnancy = (reading: RecordFacts): boolean =>
  dueMs(reading) > -Infinity || weeksIn(reading) > 0

/** The last moment that its date may mean. */
export const latestMs = ({ ms, date }: RecordFacts): number =>
  ms + (VAGUE_DAYS[date.length] ?? 0) * DAY_MS

/** When the pregnancy passes 44 weeks at the latest. -Infinity for a record without a date. */
export function runsOutMs(reading: RecordFacts): number {
  if (dueMs(reading) > -Infinity) return dueMs(reading) + OVERDUE_MS
  return latestMs(reading) + Math.max(0, TERM_WEEKS - weeksIn(reading)) * WEEK_MS + OVERDUE_MS
}

const hasRunOut = (reading: RecordFacts, nowMs: number): boolean =>
  runsOutMs(reading) > -Infinity && runsOutMs(reading) < nowMs

/** A diagnosis that says no more than that she is pregnant is not on the problem list too. */
export const isPregnancyOnly = (each: RecordFacts): boolean =>
  isType(each, 'Condition') && isAbout(PREGNANT, termsOf(each.concept)) && !!saysPregnant(each)

export function endMs(each: RecordFacts): number {
  const left = isOfVisit(each) ? textAt(each.visit, 'period.end') : ''
  return Math.max(each.ms, instantOf(textAt(each.json, 'abatementDateTime') || left))
}

/** The day on which an earlier birth was written into her history says nothing of this pregnancy. */
export const isDatedEvent = (each: RecordFacts): boolean =>
  !isType(each, 'Condition') ||
  isOfVisit(each) ||
  textAt(each.json, 'onsetDateTime', 'abatementDateTime') !== ''

export function addPregnancy(
  readings: readonly RecordFacts[],
  nowMs: number,
  summary: Summary,
): void {
  const valid = readings.filter((each) => !isVoid(each) && !hasFlag(each, 'other-subject'))
  const running = valid.filter(
    (each) => saysPregnant(each) && !isLapsed(each) && !hasRunOut(each, nowMs),
  )
  const against = valid.filter(
    (each) => saysPregnant(each) === false || (isPregnancyOnly(each) && isLapsed(each)),
  )
  // A test may be falsely negative, so it contradicts a pregnancy and does not end it.
  const ends = against.filter((each) => !isDenied(each.json!) && isDatedEvent(each))
  const endOf = (one: RecordFacts): RecordFacts | undefined =>
    ends.find((each) => {
      // An answer replaces an earlier answer, and only contradicts a diagnosis.
      if (isType(each, 'Observation') && !isType(one, 'Observation')) return false
      const isOneVisit = isOfVisit(one) && one.visit !== undefined && one.visit === each.visit
      return isOneVisit || (one.ms > -Infinity && endMs(each) >= one.ms && each.ms <= nowMs)
    })
  const current = running.filter((each) => !endOf(each))
  for (const each of readings.filter((one) => isPregnancyOnly(one) && !current.includes(one)))
    summary.past.push(factOf(isLapsed(each) || isVoid(each) ? each : ended(each, ''), [each]))
  const end = running.map(endOf).find(Boolean)
  if (end) {
    const title = text.lists.pregnancyEnded(end.title)
    summary.notes.push(factOf({ ...end, title, kind: 'other' }, [end, ...running.filter(endOf)]))
  }
  const lead = current.find(isPregnancyOnly) ?? current[0]
  if (lead === undefined) return
  const denial = against.find((each) => endMs(each) >= current[0]!.ms)
  if (denial) summary.conflicts.push(conflictOf('status', current[0]!, [denial]))
  const said = ({ title, value }: RecordFacts): string => joined([title, value], ': ')
  const due = current.find((each) => dueMs(each) > -Infinity)
  const line = plainLine(
    [{ ...lead, title: said(lead) }, ...current.filter(isPregnancyOnly)],
    whenStated(lead) || text.summary.undated,
    due && due !== lead ? said(due) : '',
    denial ? text.summary.disputed : '',
  )
  summary.pregnancy.push({ ...line, records: current.map(sourceOf) })
}
