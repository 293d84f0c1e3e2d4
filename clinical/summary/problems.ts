/** The problem list, and beside it the diagnoses of past visits and the grave illnesses that are over. */
import { groupBy } from '../../primitives/collections/group-by.ts'
import { hasFlag, type RecordFacts } from '../facts.ts'
import { distinct, textAt } from '../json.ts'
import { disagree } from '../patient.ts'
import { standingOf } from '../standing.ts'
import { CHRONIC_ILLNESS, CIRCUMSTANCE, GRAVE_ILLNESS } from '../terminology/conditions.ts'
import { HISTORY, MENTION, ORGAN_FAILURE } from '../terminology/conditions.ts'
import { isAbout, extractTerms, type Topic } from '../terminology/topics.ts'
import { conceptWords, dateWords, DAY_MS, hasPassed, instantOf } from '../values.ts'
import { text } from '../words/words.ts'
import { recordWords, toSource } from './lines.ts'
import { disputes, buildItemLine, reconcile, type CurrentItem } from './reconcile.ts'
import { groupSameConcept } from './same.ts'
import { isVisitDiagnosis, isVoid, plainLine, whenStated } from './stated.ts'
import { mergeParts, type SummaryPart } from './parts.ts'
import type { Fact } from './types.ts'

const words = text.summary
/** The illnesses that lead the diagnoses of past visits, in order. Three more ranks follow them. */
const RANKS = [ORGAN_FAILURE, GRAVE_ILLNESS, CHRONIC_ILLNESS]
const REPEATED_RANK = RANKS.length
const ORDINARY_RANK = RANKS.length + 1
const CIRCUMSTANCE_RANK = RANKS.length + 2
const OFTEN_REWORDED = /heart failure|diabetes|kidney disease|hepatitis [bc]|leuka?emia|coronary/
/** How long a visit or a stay is taken to last, since many senders never say that it has ended. */
const VISIT_MS = 30 * DAY_MS
const STAY_MS = 366 * DAY_MS

function statesTopic(topic: Topic, { concept }: RecordFacts): boolean {
  const terms = extractTerms(concept)
  return isAbout(topic, terms) && !isAbout(MENTION, terms)
}

export const isGrave = (record: RecordFacts): boolean => statesTopic(GRAVE_ILLNESS, record)

/** Whether a diagnosis's visit has ended, by its status or its end, or because it began long ago. */
function isVisitOver({ visit, ms }: RecordFacts, nowMs: number): boolean {
  if (/^(?:finished|cancelled)$/.test(textAt(visit, 'status'))) return true
  if (hasPassed(textAt(visit, 'period.end'), nowMs)) return true
  if (visit === undefined) return ms + VISIT_MS < nowMs
  const isStay = /^(?:IMP|ACUTE|NONAC)$/.test(textAt(visit, 'class.code'))
  const startMs = Math.max(ms, instantOf(textAt(visit, 'period.start')))
  return startMs > -Infinity && startMs + (isStay ? STAY_MS : VISIT_MS) < nowMs
}

/** Classifies a diagnosis. That of a past visit is a note: it can back a problem, but never makes one. */
const standing: typeof standingOf = (each, nowMs) => {
  const usual = standingOf(each, nowMs)
  const isOfPastVisit = usual === 'current' && isVisitDiagnosis(each) && isVisitOver(each, nowMs)
  return isOfPastVisit ? 'note' : usual
}

interface VisitDiagnosis {
  /** The newest record, which gives the line its name. */
  readonly lead: RecordFacts
  readonly fact: Fact
}

/**
 * Sorts the diagnoses of past visits. Some charts have no others, so what changes a treatment comes
 * first. A second name for one illness waits until each of the other illnesses has had a line.
 */
function sortByImportance(diagnoses: readonly VisitDiagnosis[]): Fact[] {
  const seen = new Set<string>()
  const ranked = diagnoses.map(({ lead, fact }) => {
    const rank = RANKS.findIndex((topic) => statesTopic(topic, lead))
    if (rank < 0) {
      const isCircumstance = isAbout(CIRCUMSTANCE, extractTerms(lead.concept))
      return { fact, rank: isCircumstance ? CIRCUMSTANCE_RANK : ORDINARY_RANK }
    }
    const illness = `${rank} ${OFTEN_REWORDED.exec(lead.title.toLowerCase())?.[0] ?? lead.title}`
    if (seen.has(illness)) return { fact, rank: REPEATED_RANK }
    seen.add(illness)
    return { fact, rank }
  })
  return ranked.sort((a, b) => a.rank - b.rank).map(({ fact }) => fact)
}

/**
 * Builds the line of a past visit's diagnosis. `against` says that it has since ended, or was ruled
 * out.
 */
function buildVisitDiagnosisLine(
  all: readonly RecordFacts[],
  against: RecordFacts | undefined,
): Fact {
  const [latest = '', ...earlier] = distinct(all.map(whenStated))
  const more = earlier[0] ? text.lists.earlier(earlier.length) : ''
  const fact = plainLine(all, latest, more, against ? words.also(recordWords(against)) : '')
  return against ? { ...fact, records: [toSource(against), ...fact.records] } : fact
}

/** Whether `past` is another episode of the illness, whose end says nothing about `lead`. */
function isOtherEpisode(past: RecordFacts, lead: RecordFacts): boolean {
  const onsetOf = ({ json }: RecordFacts): string =>
    textAt(json, 'onsetDateTime', 'onsetPeriod.start').slice(0, 10)
  const onset = onsetOf(lead)
  const end = textAt(past.json, 'abatementDateTime', 'abatementPeriod.end').slice(0, 10)
  if (end !== '') return end < onset && disagree(end, onset)
  // Two hospitals often give one episode different onsets, so only those of one source are compared.
  return past.source === lead.source && disagree(onsetOf(past), onset)
}

/** A refutation disputes a problem in any episode. An end disputes only the episode that it ends. */
function disputesProblem(other: RecordFacts, lead: RecordFacts, nowMs: number): boolean {
  if (!disputes(other, lead, nowMs)) return false
  return hasFlag(other, 'refuted') || !isOtherEpisode(other, lead)
}

function buildProblemLine(item: CurrentItem): Fact {
  const onsets = item.current.map(({ json }) => textAt(json, 'onsetDateTime', 'onsetPeriod.start'))
  const [onset] = distinct(onsets).sort()
  const { json, date } = item.lead
  const when = onset ? words.since(dateWords(onset)) : date && words.dated(dateWords(date))
  const severity = conceptWords(json!['severity'])
  const fact = buildItemLine(item, severity, [when])
  return { ...fact, remarks: distinct([severity, ...fact.remarks]) }
}

const SOCIAL =
  /\b(?:(?:un)?employ(?:ed|ment)|labou?r force|educat(?:ed|ion)|criminal record|military service|armed forces)\b/i

/** Work, schooling and the like, which ICD-10 has from Z55 to Z65. */
const isSocial = ({ name, codes }: Fact): boolean =>
  SOCIAL.test(name) ||
  codes.some(({ system, code }) => /icd-10/i.test(system) && /^Z(?:5[5-9]|6[0-5])/.test(code))

/** Where the records of one illness go. */
interface SortedIllness {
  /** The records that are reconciled as a problem, current or past. */
  readonly forProblemList: RecordFacts[]
  readonly pastIllness?: Fact
  readonly visitDiagnosis?: VisitDiagnosis
}

/**
 * Sorts the records of one illness. If none is current, those of past visits get a line of their
 * own, and a grave illness that is over is listed as a past illness.
 */
function sortIllness(all: RecordFacts[], nowMs: number): SortedIllness {
  const byStanding = Object.fromEntries(groupBy(all, (each) => standing(each, nowMs)))
  const { current, note: codedAtVisits, past = [] } = byStanding
  if (current) return { forProblemList: all }
  if (!codedAtVisits) {
    const ended = past.filter((each) => !isVoid(each))
    if (!ended.some(isGrave)) return { forProblemList: all }
    return { forProblemList: all, pastIllness: plainLine(ended, whenStated(ended[0]!)) }
  }

  const forProblemList = all.filter((each) => !codedAtVisits.includes(each))
  const lead = codedAtVisits[0]!
  const against = past.find((each) => disputesProblem(each, lead, nowMs))
  const fact = buildVisitDiagnosisLine(codedAtVisits, against)
  const hasSinceEnded = against !== undefined && !hasFlag(against, 'refuted')
  const isOver = statesTopic(HISTORY, lead) || hasSinceEnded
  if (isOver && isGrave(lead)) return { forProblemList, pastIllness: fact }
  return { forProblemList, visitDiagnosis: { lead, fact } }
}

/** Divides the Conditions into current problems, grave past illnesses and diagnoses of past visits. */
export function summarizeProblems(records: readonly RecordFacts[], nowMs: number): SummaryPart {
  const illnesses = groupSameConcept(records).map((all) => sortIllness(all, nowMs))
  const pastIllnesses = illnesses.flatMap(({ pastIllness }) => pastIllness ?? [])
  const ofVisits = illnesses.flatMap(({ visitDiagnosis }) => visitDiagnosis ?? [])
  const listed = illnesses.map((each) => each.forProblemList).filter((all) => all.length > 0)
  const rules = { group: () => listed, disputes: disputesProblem, standing }
  const { items, rest } = reconcile(records, nowMs, rules)
  const problems = items
    .map(buildProblemLine)
    .sort((a, b) => Number(isSocial(a)) - Number(isSocial(b)))
  return mergeParts([rest, { problems, pastIllnesses, visitDiagnoses: sortByImportance(ofVisits) }])
}
