/** Whether the patient is pregnant. A pregnancy runs out, or a later record ends it. */
import { hasFlag, type RecordFacts } from '../facts.ts'
import { joined, textAt } from '../json.ts'
import { DUE_DATE, IN_PREGNANCY, PREGNANCY_END, PREGNANT } from '../terminology/conditions.ts'
import { isAbout, extractTerms } from '../terminology/topics.ts'
import { DAY_MS, instantOf } from '../values.ts'
import { text } from '../words/words.ts'
import { buildConflict, buildFact, toSource } from './lines.ts'
import { markEnded, isAffirmed, isDenied, isMarkedEnded, isType, isVoid } from './stated.ts'
import { isVisitDiagnosis, plainLine, whenStated } from './stated.ts'
import type { SummaryPart } from './parts.ts'
import type { Fact } from './types.ts'

const WEEK_MS = 7 * DAY_MS
const TERM_WEEKS = 40
const OVERDUE_MS = 4 * WEEK_MS
/** The days to add to a date of this length: a bare year or month may mean its last day. */
const VAGUE_DAYS: Readonly<Record<number, number>> = { 4: 365, 7: 30 }

/** The due date that a record gives, or -Infinity if it gives none. */
const dueMs = ({ json, concept }: RecordFacts): number =>
  isAbout(DUE_DATE, extractTerms(concept))
    ? instantOf(textAt(json, 'valueDateTime', 'valueDate', 'valueString'))
    : -Infinity

const givesDueDate = (record: RecordFacts): boolean => dueMs(record) > -Infinity

/** Whether a record says that the patient is pregnant. Undefined for an answer such as "unknown". */
export function saysPregnant(record: RecordFacts): boolean | undefined {
  const { json = {}, concept, value } = record
  const isAnswered = isType(record, 'Observation') && value !== ''
  const answer = json['valueCodeableConcept'] ?? value
  const terms = extractTerms(isAnswered ? answer : concept)
  if (isDenied(json) || isAbout(PREGNANCY_END, terms)) return false
  const isSaid = isAbout(PREGNANT, terms) || isAbout(IN_PREGNANCY, terms)
  if (isSaid || isAffirmed(json) || givesDueDate(record)) return true
  return undefined
}

/** The week of a title such as "Pregnancy, 20 weeks", or 0 if it gives none. */
function weeksIn({ title }: RecordFacts): number {
  const match = /^(?:pregnancy,? )?(\d\d?) weeks/i.exec(title)
  return match ? Number(match[1]) : 0
}

/** Whether a record says how far the pregnancy has come. */
export const givesWeekOrDueDate = (record: RecordFacts): boolean =>
  givesDueDate(record) || weeksIn(record) > 0

/** The last moment that a record's date may mean. */
export function latestMs({ ms, date }: RecordFacts): number {
  const extraDays = VAGUE_DAYS[date.length] ?? 0
  return ms + extraDays * DAY_MS
}

/** When the pregnancy passes 44 weeks at the latest. -Infinity for a record without a date. */
export function runsOutMs(record: RecordFacts): number {
  if (givesDueDate(record)) return dueMs(record) + OVERDUE_MS
  const weeksToTerm = Math.max(0, TERM_WEEKS - weeksIn(record))
  return latestMs(record) + weeksToTerm * WEEK_MS + OVERDUE_MS
}

const hasRunOut = (record: RecordFacts, nowMs: number): boolean =>
  runsOutMs(record) > -Infinity && runsOutMs(record) < nowMs

/** Whether a diagnosis says only that the patient is pregnant. It is then not on the problem list. */
export const isPregnancyOnly = (each: RecordFacts): boolean =>
  isType(each, 'Condition') &&
  isAbout(PREGNANT, extractTerms(each.concept)) &&
  saysPregnant(each) === true

/** The time of a record that ends a pregnancy: its date, or its abatement or discharge if later. */
export function endMs(each: RecordFacts): number {
  const discharge = isVisitDiagnosis(each) ? textAt(each.visit, 'period.end') : ''
  const endDate = textAt(each.json, 'abatementDateTime') || discharge
  return Math.max(each.ms, instantOf(endDate))
}

/**
 * Whether a record's date is that of the event. The day on which an earlier birth was written into
 * her history says nothing of this pregnancy.
 */
export const isDatedEvent = (each: RecordFacts): boolean =>
  !isType(each, 'Condition') ||
  isVisitDiagnosis(each) ||
  textAt(each.json, 'onsetDateTime', 'abatementDateTime') !== ''

/** Finds the record among `ends` that ends the pregnancy which `record` states. */
function findEnd(
  record: RecordFacts,
  ends: readonly RecordFacts[],
  nowMs: number,
): RecordFacts | undefined {
  return ends.find((end) => {
    // An answer replaces an earlier answer, and only contradicts a diagnosis.
    if (isType(end, 'Observation') && !isType(record, 'Observation')) return false
    const isOneVisit =
      isVisitDiagnosis(record) && record.visit !== undefined && record.visit === end.visit
    if (isOneVisit) return true
    const isDated = record.ms > -Infinity
    const hasHappened = end.ms <= nowMs
    return isDated && hasHappened && endMs(end) >= record.ms
  })
}

/** Builds the line of a diagnosis that is no longer current. It says "Ended" if its status does not. */
function pastLine(record: RecordFacts): Fact {
  const showsItsEnd = isMarkedEnded(record) || isVoid(record)
  return buildFact(showsItsEnd ? record : markEnded(record, ''), [record])
}

/** Builds the line of a current pregnancy, and a note if one has ended before it would have run out. */
export function summarizePregnancy(records: readonly RecordFacts[], nowMs: number): SummaryPart {
  const validRecords = records.filter((each) => !isVoid(each) && !hasFlag(each, 'other-subject'))
  const unexpiredRecords = validRecords.filter(
    (each) => saysPregnant(each) && !isMarkedEnded(each) && !hasRunOut(each, nowMs),
  )
  const contraryRecords = validRecords.filter(
    (each) => saysPregnant(each) === false || (isPregnancyOnly(each) && isMarkedEnded(each)),
  )
  // A test may be falsely negative, so it contradicts a pregnancy and does not end it.
  const ends = contraryRecords.filter((each) => !isDenied(each.json!) && isDatedEvent(each))
  const endOf = (each: RecordFacts): RecordFacts | undefined => findEnd(each, ends, nowMs)
  const current = unexpiredRecords.filter((each) => !endOf(each))
  const past = records
    .filter((each) => isPregnancyOnly(each) && !current.includes(each))
    .map(pastLine)
  const part = { ...describeCurrent(current, contraryRecords), past }
  const end = unexpiredRecords.map(endOf).find(Boolean)
  if (end === undefined) return part
  const title = text.lists.pregnancyEnded(end.title)
  const note = buildFact({ ...end, title, kind: 'other' }, [end, ...unexpiredRecords.filter(endOf)])
  return { ...part, notes: [note] }
}

/** Builds the pregnancy's line, and a conflict if a record that is no older speaks against it. */
function describeCurrent(
  current: readonly RecordFacts[],
  contraryRecords: readonly RecordFacts[],
): SummaryPart {
  const lead = current.find(isPregnancyOnly) ?? current[0]
  if (lead === undefined) return {}
  const denial = contraryRecords.find((each) => endMs(each) >= current[0]!.ms)
  const conflicts = denial ? [buildConflict('status', current[0]!, [denial])] : []
  const titleWithValue = ({ title, value }: RecordFacts): string => joined([title, value], ': ')
  const dueDateRecord = current.find(givesDueDate)
  const hasSeparateDueDate = dueDateRecord !== undefined && dueDateRecord !== lead
  const line = plainLine(
    [{ ...lead, title: titleWithValue(lead) }, ...current.filter(isPregnancyOnly)],
    whenStated(lead) || text.summary.undated,
    hasSeparateDueDate ? titleWithValue(dueDateRecord) : '',
    denial ? text.summary.disputed : '',
  )
  return { pregnancy: [{ ...line, records: current.map(toSource) }], conflicts }
}
