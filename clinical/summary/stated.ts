/** When and how firmly a record states something, for the lists that show it with its date. */
import { hasFlag, type RecordFacts } from '../facts.ts'
import { distinct, textAt, textsAt, type Json } from '../json.ts'
import { codesOf, conceptWords, dateWords, hasPassed, instantOf } from '../values.ts'
import { text } from '../words/words.ts'
import { buildItemLine } from './reconcile.ts'
import type { Fact } from './types.ts'

/** The element that says when a resource of each type ends. */
const ENDS = {
  Flag: 'period.end',
  CarePlan: 'period.end',
  Consent: 'provision.period.end',
  ServiceRequest: 'occurrencePeriod.end',
  DeviceUseStatement: 'timingPeriod.end',
}
const NO = /^(?:no?|false|neg(?:ative)?|not detected|absent|373067005|260385009|LA32-8)$/i
const YES = /^(?:y(?:es)?|true|pos(?:itive)?|detected|present|373066001|10828004|LA33-6)$/i

function answersOf(json: Json): string[] {
  const answer = json['valueCodeableConcept'] ?? json['valueString']
  return [...codesOf(answer), conceptWords(answer), String(json['valueBoolean'])]
}

/** Whether an Observation's answer is "no" or "negative". `isAffirmed` is the same for "yes". */
export const isDenied = (json: Json): boolean => answersOf(json).some((each) => NO.test(each))
export const isAffirmed = (json: Json): boolean => answersOf(json).some((each) => YES.test(each))

export const isType = ({ json }: RecordFacts, type: string): boolean =>
  json?.['resourceType'] === type

/** Whether a record was never true, or its event has not happened. */
export const isVoid = (each: RecordFacts): boolean =>
  hasFlag(each, 'entered-in-error', 'refuted', 'not-done', 'cancelled', 'withdrawn') ||
  hasFlag(each, 'rejected', 'preparation', 'intended')

/** Whether a record's status or dates say that it was true once, and no longer is. */
export const isMarkedEnded = (each: RecordFacts): boolean =>
  hasFlag(each, 'ended', 'inactive', 'resolved', 'revoked', 'stopped')

/** Whether a record is a diagnosis that was coded for one visit, and that nobody keeps up to date. */
export function isVisitDiagnosis({ json = {} }: RecordFacts): boolean {
  if (json['resourceType'] !== 'Condition') return false
  const hasClinicalStatus =
    Boolean(codesOf(json['clinicalStatus'])[0]) || conceptWords(json['clinicalStatus']) !== ''
  if (hasClinicalStatus) return false
  const categories = textsAt(json, 'category.coding.code')
  if (categories.length === 0) return 'encounter' in json
  return categories.includes('encounter-diagnosis') && !categories.includes('problem-list-item')
}

/** Gives a record the date of its visit if it has none, and marks it if its period is over. */
export function withDateAndEnd(record: RecordFacts, nowMs: number): RecordFacts {
  const { json, visit } = record
  const date = record.date || textAt(visit, 'period.start', 'period.end')
  const dated = { ...record, date, ms: instantOf(date) }
  const endPath = Object.entries(ENDS).find(([type]) => isType(record, type))?.[1]
  if (endPath === undefined) return dated
  const end = textAt(json, endPath)
  const isOver = hasPassed(end, nowMs) || textAt(json, 'status') === 'completed'
  return isOver ? markEnded(dated, end) : dated
}

/** Copies a record with the flag "Ended" in place of "Active". */
export function markEnded(record: RecordFacts, date: string): RecordFacts {
  const flags = record.flags.filter(({ code }) => code !== 'active')
  flags.push({ code: 'ended', words: text.ended(dateWords(date)), tone: 'warning' })
  return { ...record, flags }
}

/** Says in words when a record was stated, such as "at the visit of 3 May 2020". */
export function whenStated(record: RecordFacts): string {
  const ownDateWords = record.date === '' ? '' : text.summary.dated(dateWords(record.date))
  if (!isVisitDiagnosis(record)) return ownDateWords
  const start = textAt(record.visit, 'period.start')
  if (start) return text.lists.atVisit(dateWords(start))
  // A diagnosis is often coded days after its visit, so its own date is not the visit's.
  if (ownDateWords !== '') return `${ownDateWords}, ${text.lists.ofVisit}`
  return record.visit ? text.lists.atVisit('') : text.lists.atUnopenedVisit
}

export const notesOf = (all: readonly RecordFacts[]): string[] =>
  distinct(all.flatMap(({ json }) => textsAt(json, 'note.text'))).map(text.summary.note)

/** Builds an undisputed line from records that are all current, newest first. */
export const plainLine = (all: readonly RecordFacts[], ...remarks: string[]): Fact =>
  buildItemLine({ lead: all[0]!, current: all, all, isDisputed: false }, '', remarks)
