/** The problem list, and beside it the diagnoses of past visits and the grave illnesses that are over. */
import { groupBy } from '../../primitives/group-by.ts'
import { hasFlag, type RecordFacts } from '../facts.ts'
import { distinct, textAt } from '../json.ts'
import { disagree } from '../patient.ts'
import { standingOf } from '../standing.ts'
import { CHRONIC_ILLNESS, CIRCUMSTANCE, GRAVE_ILLNESS } from '../terminology/conditions.ts'
import { HISTORY, MENTION, ORGAN_FAILURE } from '../terminology/conditions.ts'
import { isAbout, termsOf, type Topic } from '../terminology/topics.ts'
import { conceptWords, dateWords, DAY_MS, hasPassed, instantOf } from '../values.ts'
import { text } from '../words/words.ts'
import { recordWords, sourceOf } from './lines.ts'
import { disputes, lineOf, reconcile, type Thing } from './reconcile.ts'
import { sameByProof } from './same.ts'
import { isOfVisit, isVoid, plainLine, whenStated } from './stated.ts'
import type { Fact, Summary } from './types.ts'

const words = text.summary
const RANKS = [ORGAN_FAILURE, GRAVE_ILLNESS, CHRONIC_ILLNESS]
const OFTEN_REWORDED = /heart failure|diabetes|kidney disease|hepatitis [bc]|leuka?emia|coronary/
/** Many senders never say that a visit has ended. */
const VISIT_MS = 30 * DAY_MS
const STAY_MS = 366 * DAY_MS

function has(topic: Topic, { concept }: RecordFacts): boolean {
  const terms = termsOf(concept)
  return isAbout(topic, terms) && !isAbout(MENTION, terms)
}

export const isGrave = (reading: RecordFacts): boolean => has(GRAVE_ILLNESS, reading)

function isVisitOver({ visit, ms }: RecordFacts, nowMs: number): boolean {
  if (/^(?:finished|cancelled)$/.test(textAt(visit, 'status'))) return true
  if (hasPassed(textAt(visit, 'period.end'), nowMs)) return true
  if (visit === undefined) return ms + VISIT_MS < nowMs
  const isStay = /^(?:IMP|ACUTE|NONAC)$/.test(textAt(visit, 'class.code'))
  const startMs = Math.max(ms, instantOf(textAt(visit, 'period.start')))
  return startMs > -Infinity && startMs + (isStay ? STAY_MS : VISIT_MS) < nowMs
}

/** The diagnosis of a past visit is a note: it stands behind a problem, and never makes one. */
const standing: typeof standingOf = (each, nowMs) => {
  const own = standingOf(each, nowMs)
  return own === 'current' && isOfVisit(each) && isVisitOver(each, nowMs) ? 'note' : own
}

/**
 * Some charts have no other diagnoses, so what changes a treatment comes first. An illness that is
 * in `seen` under another name waits until each of the others has had a line.
 */
function rankOf(reading: RecordFacts, seen: Set<string>): number {
  const { title, concept } = reading
  const rank = RANKS.findIndex((topic) => has(topic, reading))
  if (rank < 0) return RANKS.length + (isAbout(CIRCUMSTANCE, termsOf(concept)) ? 2 : 1)
  const illness = `${rank} ${OFTEN_REWORDED.exec(title.toLowerCase())?.[0] ?? title}`
  if (seen.has(illness)) return RANKS.length
  seen.add(illness)
  return rank
}

/** `against` says that it has since ended, or was ruled out. */
function visitDiagnosisOf(all: readonly RecordFacts[], against: RecordFacts | undefined): Fact {
  const [latest = '', ...earlier] = distinct(all.map(whenStated))
  const more = earlier[0] ? text.lists.earlier(earlier.length) : ''
  const fact = plainLine(all, latest, more, against ? words.also(recordWords(against)) : '')
  return against ? { ...fact, records: [sourceOf(against), ...fact.records] } : fact
}

/** Whether `past` is another episode of the illness, whose end says nothing about `lead`. */
function isOtherEpisode(past: RecordFacts, lead: RecordFacts): boolean {
  const onsetOf = ({ json }: RecordFacts): string =>
    textAt(json, 'onsetDateTime', 'onsetPeriod.start').slice(0, 10)
  const onset = onsetOf(lead)
  const end = textAt(past.json, 'abatementDateTime', 'abatementPeriod.end').slice(0, 10)
  if (end !== '') return end < onset && disagree(end, onset)
  // Two hospitals often give one episode different onsets.
  return past.source === lead.source && disagree(onsetOf(past), onset)
}

const disputesProblem: typeof disputes = (other, lead, nowMs) =>
  disputes(other, lead, nowMs) && (hasFlag(other, 'refuted') || !isOtherEpisode(other, lead))

function problemOf(thing: Thing): Fact {
  const onsets = thing.current.map(({ json }) => textAt(json, 'onsetDateTime', 'onsetPeriod.start'))
  const [onset] = distinct(onsets).sort()
  const { json, date } = thing.lead
  const when = onset ? words.since(dateWords(onset)) : date && words.dated(dateWords(date))
  const severity = conceptWords(json!['severity'])
  const fact = lineOf(thing, severity, [when])
  return { ...fact, remarks: distinct([severity, ...fact.remarks]) }
}

const SOCIAL =
  /\b(?:(?:un)?employ(?:ed|ment)|labou?r force|educat(?:ed|ion)|criminal record|military service|armed forces)\b/i

/** Work, schooling and the like, which ICD-10 has from Z55 to Z65. */
const isSocial = ({ name, codes }: Fact): boolean =>
  SOCIAL.test(name) ||
  codes.some(({ system, code }) => /icd-10/i.test(system) && /^Z(?:5[5-9]|6[0-5])/.test(code))

export function addProblems(
  readings: readonly RecordFacts[],
  nowMs: number,
  summary: Summary,
): void {
  const listed: RecordFacts[][] = []
  const seen = new Set<string>()
  const ofVisits: { rank: number; fact: Fact }[] = []
  for (const all of sameByProof(readings)) {
    const by = Object.fromEntries(groupBy(all, (each) => standing(each, nowMs)))
    const { current, note: coded, past = [] } = by
    const over = past.filter((each) => !isVoid(each))
    if (current || !coded) {
      listed.push(all)
      if (!current && over.some(isGrave))
        summary.pastIllnesses.push(plainLine(over, whenStated(over[0]!)))
      continue
    }
    const lead = coded[0]!
    const against = past.find((each) => disputesProblem(each, lead, nowMs))
    const fact = visitDiagnosisOf(coded, against)
    const isOver = has(HISTORY, lead) || (against && !hasFlag(against, 'refuted'))
    if (isOver && isGrave(lead)) summary.pastIllnesses.push(fact)
    else ofVisits.push({ rank: rankOf(lead, seen), fact })
    const rest = all.filter((each) => !coded.includes(each))
    if (rest.length > 0) listed.push(rest)
  }
  for (const { fact } of ofVisits.sort((a, b) => a.rank - b.rank)) summary.visitDiagnoses.push(fact)
  const rules = { group: () => listed, disputes: disputesProblem, standing }
  for (const each of reconcile(readings, nowMs, summary, rules))
    summary.problems.push(problemOf(each))
  summary.problems.sort((a, b) => Number(isSocial(a)) - Number(isSocial(b)))
}
