/**
 * The problem list, and beside it the diagnoses of past visits and the grave illnesses that are over.
 * Records come newest first. A line's `lead` is the record that gives it its name.
 */
import { hasFlag, type RecordFacts } from '../facts.ts'
import { compare, distinct, textAt } from '../json.ts'
import { disagree } from '../patient.ts'
import { standingOf } from '../standing.ts'
import { CHRONIC_ILLNESS, CIRCUMSTANCE, GRAVE_ILLNESS } from '../terminology/conditions.ts'
import { HISTORY, MENTION, ORGAN_FAILURE } from '../terminology/conditions.ts'
import { RESISTANT_ORGANISM, STATES } from '../terminology/lasting-states.ts'
import { NO_ILLNESS } from '../terminology/state-names.ts'
import { isAbout, extractTerms, type Topic } from '../terminology/topics.ts'
import { conceptWords, dateWords, DAY_MS, hasPassed, instantOf } from '../values.ts'
import { text } from '../words/words.ts'
import { findCodedStates, type CodedStates } from './lasting-states.ts'
import { recordWords, toSource } from './lines.ts'
import { disputes, buildItemLine, reconcile, type CurrentItem } from './reconcile.ts'
import { groupSameConcept } from './same.ts'
import { withSources } from './state-lines.ts'
import { isVisitDiagnosis, isVoid, plainLine, whenStated } from './stated.ts'
import { mergeParts, type SummaryPart } from './parts.ts'
import type { Fact } from './types.ts'

const words = text.summary
/** The illnesses that lead the diagnoses of past visits, in order. Three more ranks follow them. */
const RANKS = [ORGAN_FAILURE, GRAVE_ILLNESS, CHRONIC_ILLNESS]
const REPEATED_RANK = RANKS.length
const ORDINARY_RANK = RANKS.length + 1
const CIRCUMSTANCE_RANK = RANKS.length + 2
/** Illnesses that one chart often has under several names. */
const OFTEN_REWORDED = /heart failure|diabetes|kidney disease|hepatitis [bc]|leuka?emia|coronary/
/** How long a visit or a stay is taken to last, since many senders never say that it has ended. */
const VISIT_MS = 30 * DAY_MS
const STAY_MS = 366 * DAY_MS

/** Whether a record says that the patient has an illness of this topic, and does not just mention it. */
function statesTopic(topic: Topic, { concept }: RecordFacts): boolean {
  const terms = extractTerms(concept)
  return isAbout(topic, terms) && !isAbout(MENTION, terms)
}

export const isGrave = (record: RecordFacts): boolean => statesTopic(GRAVE_ILLNESS, record)

/** Whether a diagnosis's visit has ended, by its status or its end, or because it began long ago. */
function isVisitOver({ visit, ms: diagnosedMs }: RecordFacts, nowMs: number): boolean {
  if (/^(?:finished|cancelled)$/.test(textAt(visit, 'status'))) return true
  if (hasPassed(textAt(visit, 'period.end'), nowMs)) return true
  if (visit === undefined) return diagnosedMs + VISIT_MS < nowMs
  const startMs = Math.max(diagnosedMs, instantOf(textAt(visit, 'period.start')))
  const isUndated = startMs === -Infinity
  if (isUndated) return false
  const isHospitalStay = /^(?:IMP|ACUTE|NONAC)$/.test(textAt(visit, 'class.code'))
  const assumedLengthMs = isHospitalStay ? STAY_MS : VISIT_MS
  return startMs + assumedLengthMs < nowMs
}

/**
 * Classifies a diagnosis as `current`, `past`, a `denial` ("no known problems") or a `note`. A note
 * is a diagnosis that was coded for a visit that is over, or that names no present illness. It can
 * back a problem, but makes one only as a lasting state.
 */
function classifyDiagnosis(record: RecordFacts, nowMs: number): ReturnType<typeof standingOf> {
  const classByStatus = standingOf(record, nowMs)
  if (classByStatus !== 'current') return classByStatus
  if (!isVisitDiagnosis(record)) return 'current'
  const isNote = isVisitOver(record, nowMs) || isAbout(NO_ILLNESS, extractTerms(record.concept))
  return isNote ? 'note' : 'current'
}

interface VisitDiagnosis {
  /** The newest record, which gives the line its name. */
  readonly lead: RecordFacts
  readonly fact: Fact
}

/** A key that the different names of one illness share, such as "acute" and "chronic heart failure". */
function illnessKey({ title }: RecordFacts, rank: number): string {
  const commonName = OFTEN_REWORDED.exec(title.toLowerCase())
  const name = commonName ? commonName[0] : title
  return `${rank} ${name}`
}

/**
 * Sorts the diagnoses of past visits. Some charts have no others, so what changes a treatment comes
 * first. A second name for one illness waits until each of the other illnesses has had a line.
 */
function sortByImportance(diagnoses: readonly VisitDiagnosis[]): Fact[] {
  const rankedIllnesses = new Set<string>()
  const rankedLines: { fact: Fact; rank: number }[] = []
  for (const { lead, fact } of diagnoses) {
    const rank = RANKS.findIndex((topic) => statesTopic(topic, lead))
    if (rank < 0) {
      const isCircumstance = isAbout(CIRCUMSTANCE, extractTerms(lead.concept))
      rankedLines.push({ fact, rank: isCircumstance ? CIRCUMSTANCE_RANK : ORDINARY_RANK })
      continue
    }
    const illness = illnessKey(lead, rank)
    rankedLines.push({ fact, rank: rankedIllnesses.has(illness) ? REPEATED_RANK : rank })
    rankedIllnesses.add(illness)
  }
  return rankedLines.sort((a, b) => a.rank - b.rank).map(({ fact }) => fact)
}

/**
 * Builds the line of a past visit's diagnosis. `contradiction` is a record that says that the illness
 * has since ended, or was ruled out.
 */
function buildVisitDiagnosisLine(
  diagnoses: readonly RecordFacts[],
  contradiction: RecordFacts | undefined,
): Fact {
  const [latestVisit = '', ...earlierVisits] = distinct(diagnoses.map(whenStated))
  const earlierRemark = earlierVisits.length > 0 ? text.lists.earlier(earlierVisits.length) : ''
  const contradictionRemark = contradiction ? words.also(recordWords(contradiction)) : ''
  const fact = plainLine(diagnoses, latestVisit, earlierRemark, contradictionRemark)
  if (contradiction === undefined) return fact
  return { ...fact, records: [toSource(contradiction), ...fact.records] }
}

const onsetOf = ({ json }: RecordFacts): string =>
  textAt(json, 'onsetDateTime', 'onsetPeriod.start')

/**
 * Whether `past` is another episode of the illness, whose end says nothing about `lead`. Dates may be
 * a bare year or month, so they count as different only if neither lies within the other.
 */
function isOtherEpisode(past: RecordFacts, lead: RecordFacts): boolean {
  const onsetDay = onsetOf(lead).slice(0, 10)
  const pastEndDay = textAt(past.json, 'abatementDateTime', 'abatementPeriod.end').slice(0, 10)
  if (pastEndDay !== '') {
    const endedBeforeOnset = pastEndDay < onsetDay && disagree(pastEndDay, onsetDay)
    return endedBeforeOnset
  }
  // Two hospitals often give one episode different onsets, so only those of one source are compared.
  if (past.source !== lead.source) return false
  return disagree(onsetOf(past).slice(0, 10), onsetDay)
}

/** A refutation disputes a problem in any episode. An end disputes only the episode that it ends. */
function disputesProblem(other: RecordFacts, lead: RecordFacts, nowMs: number): boolean {
  if (!disputes(other, lead, nowMs)) return false
  return hasFlag(other, 'refuted') || !isOtherEpisode(other, lead)
}

/** Says since when a problem has lasted: from its earliest onset, or else by the date of its lead. */
function describeOnset({ current, lead }: CurrentItem): string {
  const [earliestOnset] = distinct(current.map(onsetOf)).sort()
  if (earliestOnset !== undefined) return words.since(dateWords(earliestOnset))
  if (lead.date !== '') return words.dated(dateWords(lead.date))
  return ''
}

/** Builds a current problem's line, with its severity, its onset and what visits have added. */
function buildProblemLine(item: CurrentItem, news: readonly string[]): Fact {
  const severity = conceptWords(item.lead.json!['severity'])
  const fact = buildItemLine(item, severity, [describeOnset(item), ...news])
  return { ...fact, remarks: distinct([severity, ...fact.remarks]) }
}

const SOCIAL =
  /\b(?:(?:un)?employ(?:ed|ment)|labou?r force|educat(?:ed|ion)|criminal record|military service|armed forces)\b/i

/** Work, schooling and the like, which ICD-10 has from Z55 to Z65. */
const isSocial = ({ name, codes }: Fact): boolean =>
  SOCIAL.test(name) ||
  codes.some(({ system, code }) => /icd-10/i.test(system) && /^Z(?:5[5-9]|6[0-5])/.test(code))

/** Where the records of one illness go. */
interface IllnessPlacement {
  /** The records that are reconciled as a problem, current or past. */
  readonly forProblemList: RecordFacts[]
  readonly pastIllness?: Fact
  readonly visitDiagnosis?: VisitDiagnosis
}

/**
 * Decides in which lists the records of one illness appear. If none is current, those of past visits
 * get a line of their own, and a grave illness that is over is listed as a past illness.
 */
function assignToLists(
  records: RecordFacts[],
  endings: CodedStates['endings'],
  nowMs: number,
): IllnessPlacement {
  const byClass = Map.groupBy(records, (each) => classifyDiagnosis(each, nowMs))
  if (byClass.has('current')) return { forProblemList: records }
  const pastRecords = byClass.get('past') ?? []
  const codedAtVisits = byClass.get('note') ?? []
  if (codedAtVisits.length === 0) {
    const onceTrue = pastRecords.filter((each) => !isVoid(each))
    if (!onceTrue.some(isGrave)) return { forProblemList: records }
    return { forProblemList: records, pastIllness: plainLine(onceTrue, whenStated(onceTrue[0]!)) }
  }

  const forProblemList = records.filter((each) => classifyDiagnosis(each, nowMs) !== 'note')
  const lead = codedAtVisits[0]!
  const contradiction =
    pastRecords.find((each) => disputesProblem(each, lead, nowMs)) ?? endings.get(lead)
  const fact = buildVisitDiagnosisLine(codedAtVisits, contradiction)
  const hasSinceEnded = contradiction !== undefined && !hasFlag(contradiction, 'refuted')
  const isOver = statesTopic(HISTORY, lead) || hasSinceEnded
  const stillMatters = isGrave(lead) || statesTopic(RESISTANT_ORGANISM, lead)
  if (isOver && stillMatters) return { forProblemList, pastIllness: fact }
  return { forProblemList, visitDiagnosis: { lead, fact } }
}

/** The place of a problem that is no lasting state: grave and chronic illness first, social matters last. */
function otherRank(lead: RecordFacts, fact: Fact): number {
  const rank = RANKS.findIndex((topic) => statesTopic(topic, lead))
  if (rank >= 0) return STATES.length + rank
  return STATES.length + (isSocial(fact) ? CIRCUMSTANCE_RANK : ORDINARY_RANK)
}

/** Builds the lines of the problem list and of the states that only visits have, the gravest first. */
function buildProblems(items: readonly CurrentItem[], { states, ranks }: CodedStates): Fact[] {
  const byEntry = Map.groupBy(states, ({ listed }) => listed)
  const listedLines = items.map((item) => {
    const coded = item.current.flatMap((each) => byEntry.get(each) ?? [])
    const line = buildProblemLine(item, distinct(coded.flatMap(({ news }) => news)))
    const sources = coded.flatMap(({ fact }) => fact.records)
    const rank = item.current.reduce(
      (best, each) => Math.min(best, ranks.get(each) ?? best),
      otherRank(item.lead, line),
    )
    return {
      fact: withSources(line, sources),
      rank: Math.min(rank, ...coded.map((each) => each.rank)),
    }
  })
  return [...listedLines, ...(byEntry.get(undefined) ?? [])]
    .sort((a, b) => a.rank - b.rank)
    .map(({ fact }) => fact)
}

/**
 * Divides the Conditions into current problems, grave past illnesses and diagnoses of past visits.
 * `operations` have a list of their own, but a transplant among them is a problem too.
 */
export function summarizeProblems(
  conditions: readonly RecordFacts[],
  operations: readonly RecordFacts[],
  nowMs: number,
): SummaryPart {
  const coded = findCodedStates([...new Set([...conditions, ...operations])], nowMs)
  const records = conditions.filter((each) => !coded.covered.has(each))
  const illnesses = groupSameConcept(records).map((group) =>
    assignToLists(group, coded.endings, nowMs),
  )
  const pastIllnesses = [
    ...coded.remembered,
    ...illnesses.flatMap(({ pastIllness }) => pastIllness ?? []),
  ].sort((a, b) => compare(instantOf(b.date), instantOf(a.date)))
  const visitDiagnoses = sortByImportance(
    illnesses.flatMap(({ visitDiagnosis }) => visitDiagnosis ?? []),
  )
  const problemGroups = illnesses
    .map(({ forProblemList }) => forProblemList)
    .filter((group) => group.length > 0)
  const rules = {
    group: () => problemGroups,
    disputes: disputesProblem,
    standing: classifyDiagnosis,
  }
  const { items, rest: otherLines } = reconcile(records, nowMs, rules)
  const problems = buildProblems(items, coded)
  return mergeParts([otherLines, { problems, pastIllnesses, visitDiagnoses }])
}
