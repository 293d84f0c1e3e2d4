/**
 * Decides which records are current medicines, allergies, or part of a current pregnancy (ADR 0153).
 * A record that can no longer be read counts as the worst that it could have said, so that erasing
 * one never makes another current.
 */
import { emergencyKindOf } from '../emergency-kind.ts'
import type { RecordFacts } from '../facts.ts'
import { textAt, valuesAt, type Json } from '../json.ts'
import type { Entry, Links } from '../links.ts'
import { inferEnding, isStaleCourse } from '../medicine-end.ts'
import { standingOf } from '../standing.ts'
import { datesPregnancy, isDatedEvent, runsOutMs, saysPregnant } from '../summary/pregnancy.ts'
import { withDateAndEnd, isLapsed, isVisitDiagnosis, isType } from '../summary/stated.ts'
import { readAll } from '../summary/summarize.ts'
import {
  BEYOND_PREGNANCY,
  MENTION,
  PREGNANCY_COMPLICATION,
  PREGNANCY_END,
} from '../terminology/conditions.ts'
import { isAbout, extractTerms } from '../terminology/topics.ts'
import { DAY_MS } from '../values.ts'
import { boundsPregnancy, endsPregnancy, isOfPregnancy, lastEndMs } from './pregnancy-ends.ts'

export type CurrentKind = 'medicine' | 'allergy' | 'pregnancy'

/** What the chart's log says beyond the records that can be read. */
export interface ChartHistory {
  /** When the record's first version was stored. */
  storedMs(record: string): number
  /** Whether a record of this type is erased, withdrawn or unreadable. */
  hasGap(type: 'Encounter' | 'Medication' | 'DiagnosticReport'): boolean
  /** Whether such a record may have ended a pregnancy between that moment and now. */
  mayHaveEndedSince(ms: number): boolean
}

export const PREGNANCY_MS = 44 * 7 * DAY_MS

/** Stands in for an Encounter that cannot be read: a finished inpatient stay ends the most orders. */
const FINISHED_STAY = { status: 'finished', class: { code: 'IMP' }, period: { end: '9999-01-01' } }

const lacksVisit = ({ json = {}, visit }: RecordFacts): boolean =>
  visit === undefined && ('encounter' in json || 'context' in json)

function isCurrentMedicine(one: RecordFacts, history: ChartHistory, nowMs: number): boolean {
  const { json = {}, title, flags, drug } = one
  if (standingOf(one, nowMs) !== 'current' || isStaleCourse(json, title, nowMs)) return false
  if ('medicationReference' in json && drug === undefined && history.hasGap('Medication'))
    return false
  if (!lacksVisit(one) || !history.hasGap('Encounter')) return true
  return inferEnding(json, title, FINISHED_STAY, flags, nowMs).ended === undefined
}

/** The Medication that names a medicine, and those that it is mixed from. */
function citedDrugs(medicine: RecordFacts, links: Links<Entry>): Entry[] {
  const references = [
    ...valuesAt(medicine.json, 'medicationReference'),
    ...valuesAt(medicine.drug, 'ingredient.itemReference'),
  ]
  return references
    .flatMap((reference) => links.find(medicine, reference) ?? [])
    .filter(({ json }) => textAt(json, 'resourceType') === 'Medication')
}

export function namesComplication(json: Json): boolean {
  const terms = json['resourceType'] === 'Condition' ? extractTerms(json['code']) : []
  return (
    isAbout(PREGNANCY_COMPLICATION, terms) &&
    !isAbout(MENTION, terms) &&
    !isAbout(PREGNANCY_END, terms)
  )
}

/**
 * Finds the records of a pregnancy that is still going on, with its complications. It is stricter
 * than the summary, which can show a doubtful end beside the pregnancy. Break-glass does not open
 * the record of the end, so a doubtful end counts here.
 */
function findPregnancy(
  records: readonly RecordFacts[],
  history: ChartHistory,
  nowMs: number,
): RecordFacts[] {
  const storedMs = ({ record }: RecordFacts): number => history.storedMs(record)
  const isUndated = ({ ms }: RecordFacts): boolean => ms === -Infinity
  const earliestMs = (one: RecordFacts): number =>
    isUndated(one) ? storedMs(one) - PREGNANCY_MS : one.ms
  const expiryMs = (one: RecordFacts): number =>
    runsOutMs(isUndated(one) ? { ...one, ms: storedMs(one) } : one)
  const mayHaveLostVisit = (one: RecordFacts): boolean =>
    (isVisitDiagnosis(one) || isUndated(one)) &&
    one.visit === undefined &&
    history.hasGap('Encounter')
  const stated = records.filter(isOfPregnancy)
  const ends = stated.filter(endsPregnancy)

  function isEndedBy(one: RecordFacts, end: RecordFacts): boolean {
    if (
      isVisitDiagnosis(one) &&
      isDatedEvent(end) &&
      one.visit !== undefined &&
      one.visit === end.visit
    )
      return true
    // An earlier birth or loss is often written into her history when a pregnancy is first recorded.
    const mayBeHistory = !isDatedEvent(end) && isLapsed(end)
    if (lastEndMs(end) === -Infinity || mayHaveLostVisit(end))
      return mayBeHistory ? storedMs(end) > storedMs(one) : storedMs(end) >= earliestMs(one)
    if (end.ms > nowMs + DAY_MS) return false
    // A date without a time may mean any hour of its day.
    return lastEndMs(end) + (mayBeHistory ? 0 : DAY_MS) > earliestMs(one)
  }

  const isEnded = (one: RecordFacts): boolean => ends.some((end) => isEndedBy(one, end))
  const overdue = stated.filter(
    (each) => boundsPregnancy(each) && expiryMs(each) < nowMs && !isEnded(each),
  )

  function goesOn(one: RecordFacts): boolean {
    if (isLapsed(one) || expiryMs(one) < nowMs || isEnded(one)) return false
    if (!datesPregnancy(one) && overdue.some((each) => earliestMs(one) <= expiryMs(each)))
      return false
    if (mayHaveLostVisit(one)) return false
    // A report can withdraw a test.
    if (isType(one, 'Observation') && history.hasGap('DiagnosticReport')) return false
    return !history.mayHaveEndedSince(earliestMs(one))
  }

  const running = stated.filter((each) => saysPregnant(each) === true && goesOn(each))
  if (running.length === 0) return []
  const complications = records.filter(
    (each) =>
      namesComplication(each.json!) && standingOf(each, nowMs) === 'current' && goesOn(each),
  )
  return [...running, ...complications].filter(
    ({ concept }) => !isAbout(BEYOND_PREGNANCY, extractTerms(concept)),
  )
}

/** The kind of each current record, by its `record`. Medicines and allergies are those that the summary lists. */
export function findCurrentItems(
  records: readonly Entry[],
  history: ChartHistory,
  nowMs: number,
): Map<string, CurrentKind> {
  const { readings, links } = readAll(records, { nowMs })
  const found = new Map<string, CurrentKind>()
  for (const one of readings) {
    const isAllergy = one.kind === 'allergies' || emergencyKindOf(one.json!) === 'allergy'
    if (isAllergy && standingOf(one, nowMs) === 'current') found.set(one.record, 'allergy')
    if (one.kind !== 'medicines' || !isCurrentMedicine(one, history, nowMs)) continue
    for (const { record } of [one, ...citedDrugs(one, links)]) found.set(record, 'medicine')
  }
  const dated = readings.map((each) => withDateAndEnd(each, nowMs))
  for (const { record } of findPregnancy(dated, history, nowMs)) found.set(record, 'pregnancy')
  return found
}
