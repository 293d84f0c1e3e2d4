/** Orders and directives about resuscitation. None replaces another: all are shown, newest first. */
import { plannedDirectives } from '../emergency-kind.ts'
import { hasFlag, type RecordFacts } from '../facts.ts'
import { distinct, joined, textAt, textsAt, valuesAt, type Json } from '../json.ts'
import { DIRECTIVE, FULL_CODE, LIMITED_CODE, RESUSCITATION } from '../terminology/conditions.ts'
import { isAbout, extractTerms } from '../terminology/topics.ts'
import { codeWords, conceptWords, dateWords, folded } from '../values.ts'
import { text } from '../words/words.ts'
import { buildConflict, buildFact, firstOfEach, recordLine } from './lines.ts'
import { statedMs } from './reconcile.ts'
import {
  isDenied,
  isMarkedEnded,
  isType,
  isVisitDiagnosis,
  isVoid,
  notesOf,
  plainLine,
  whenStated,
} from './stated.ts'
import type { SummaryPart } from './parts.ts'
import type { Conflict, Fact } from './types.ts'

interface Directive extends RecordFacts {
  /** Undefined if it says only that there is a directive. */
  readonly decision: 'full' | 'limited' | undefined
}

const words = text.lists
const CONTENTS = ['code', 'orderDetail', 'provision.code', 'provision.provision.code']
/** The words by which a text takes a limit back, such as "DNR revoked" or "no DNR order". */
const RESCINDED =
  /\b(?:revoked|rescinded|reversed|cancell?ed|discontinued)\b|^not? dn(?:a?r|acpr)(?: order)?(?: in place)?$/i

const isResuscitation = (concept: unknown): boolean => isAbout(RESUSCITATION, extractTerms(concept))

/** Reads whether a concept asks for full or limited resuscitation. A revoked limit means full. */
function decisionIn(concept: unknown): Directive['decision'] {
  const terms = extractTerms(concept, textsAt(concept, 'coding.code'))
  if (isAbout(LIMITED_CODE, terms))
    return RESCINDED.test(conceptWords(concept)) ? 'full' : 'limited'
  return isAbout(FULL_CODE, terms) ? 'full' : undefined
}

/** A concept's own words, or else those of the decision that its code stands for. */
function decisionWords(concept: unknown): string {
  const decision = decisionIn(concept)
  const ownWords = conceptWords(concept)
  if (ownWords !== '') return ownWords
  return decision ? words.decisions[decision] : ''
}

/** The treatments that a record forbids. */
function refusedBy(record: RecordFacts): unknown[] {
  const { json } = record
  const provisions = [...valuesAt(json, 'provision'), ...valuesAt(json, 'provision.provision')]
  const denials = [
    ...provisions.filter((provision) => textAt(provision, 'type') === 'deny'),
    ...plannedDirectives(json!).filter((each) => each['doNotPerform']),
  ]
  const isWholeRecordRefusal = hasFlag(record, 'do-not-perform')
  const refusedByName = valuesAt(isWholeRecordRefusal ? json : denials, 'code')
  // A denial that names nothing refuses resuscitation, if that is the record's category.
  const deniesUnnamed = denials.length > 0 && !refusedByName[0]
  const refusedByCategory = deniesUnnamed ? valuesAt(json, 'category').filter(isResuscitation) : []
  // Senders also put "deny" or "do not perform" on a DNR itself, which does not forbid the DNR.
  return [...refusedByName, ...refusedByCategory].filter((each) => decisionIn(each) !== 'limited')
}

/** The concepts that a record states and does not refuse: its kind of directive, then its contents. */
function statedConcepts(json: Json, refusedTreatments: readonly unknown[]): unknown[] {
  const allowedConceptsAt = (paths: string[]): unknown[] =>
    paths
      .flatMap((path) => valuesAt(json, path))
      .filter((each) => !refusedTreatments.includes(each))
  const kinds = allowedConceptsAt(['category', 'policyRule'])
  const kind =
    kinds.find(decisionIn) ?? kinds.find((each) => isAbout(DIRECTIVE, extractTerms(each)))
  const planned = plannedDirectives(json).filter(
    (each) => !each['doNotPerform'] || decisionIn(each['code']) === 'limited',
  )
  return [kind, ...allowedConceptsAt(CONTENTS), ...valuesAt(planned, 'code')]
}

const answerOf = (json: Json): unknown => json['valueCodeableConcept'] ?? json['valueString']

/**
 * Finds what a record decides. A refusal of resuscitation comes first, then the answer, then the last
 * concept that decides anything. The answer "no", as in "DNR: no", turns that decision round.
 */
function findDecision(
  json: Json,
  concepts: readonly unknown[],
  refusedTreatments: readonly unknown[],
): Directive['decision'] {
  if (refusedTreatments.some(isResuscitation)) return 'limited'
  const statedDecision = [answerOf(json), ...concepts.toReversed()].map(decisionIn).find(Boolean)
  if (statedDecision === undefined || !isDenied(json)) return statedDecision
  return statedDecision === 'full' ? 'limited' : 'full'
}

/**
 * Reads what a record decides about resuscitation. Its title becomes the whole statement, because a
 * heading may show nothing else.
 */
function readDirective(record: RecordFacts): Directive {
  const { json = {}, value } = record
  const refusedTreatments = refusedBy(record)
  const concepts = statedConcepts(json, refusedTreatments)
  const refusals = refusedTreatments.map((each) =>
    words.refused(conceptWords(each) || codeWords(each)),
  )
  const parts = distinct([
    ...concepts.map(decisionWords),
    decisionWords(answerOf(json)) || value,
    ...refusals,
  ])
  const [name = words.directive, ...details] = firstOfEach(parts, folded)
  const title = joined([name, details.join(', ')], ': ')
  const decision = findDecision(json, concepts, refusedTreatments)
  // Beside "Do not resuscitate", "Do not do this" would read as its opposite, so that flag goes.
  const flags = record.flags.filter(({ code }) => code !== 'do-not-perform')
  return { ...record, kind: 'other', title, value: '', flags, decision }
}

const isOver = (each: RecordFacts): boolean => isMarkedEnded(each) || isVoid(each)

/** Whether `other` contradicts a directive in force: it decides otherwise, or ends the same decision. */
function disagrees(other: Directive, one: Directive): boolean {
  if (!one.decision || !other.decision) return false
  if (!isOver(other)) return other.decision !== one.decision
  // The date of a revoked order is not that of its revocation, so an older one counts too. But a
  // hospital revokes what it renews, so its own older order does not.
  const isRenewed = other.source === one.source && statedMs(other) < statedMs(one)
  return other.decision === one.decision && !isRenewed
}

/** Whether an ended Flag only gave way to its source's later one that says the same. */
const isRestated = (ended: Directive, current: readonly Directive[]): boolean =>
  isType(ended, 'Flag') &&
  current.some(
    (each) =>
      each.source === ended.source &&
      folded(each.title) === folded(ended.title) &&
      statedMs(each) > statedMs(ended),
  )

/** Names the visit for which a directive was recorded, or gives '' if it cites none. */
function visitWords(directive: Directive): string {
  const { json = {}, visit } = directive
  if (!('encounter' in json) || isVisitDiagnosis(directive)) return ''
  return visit ? words.atVisit(dateWords(textAt(visit, 'period.start'))) : words.atUnopenedVisit
}

function directiveState(directive: Directive): 'retracted' | 'over' | 'draft' | 'current' {
  if (hasFlag(directive, 'entered-in-error', 'withdrawn')) return 'retracted'
  if (isOver(directive)) return 'over'
  return hasFlag(directive, 'draft', 'proposed', 'proposal') ? 'draft' : 'current'
}

/** Lists the directives in force, with at most one conflict. Ended ones and drafts become notes. */
export function summarizeCodeStatus(records: readonly RecordFacts[]): SummaryPart {
  const byState = Map.groupBy(records.map(readDirective), directiveState)
  const { retracted = [], over: ended = [], draft = [], current = [] } = Object.fromEntries(byState)
  const restated = ended.filter((each) => isRestated(each, current))
  const over = ended.filter((each) => !restated.includes(each))
  // An unconfirmed order gets its own line, so that it lends no date or note to a confirmed one.
  const byTitle = (all: Directive[]): Directive[][] => [
    ...Map.groupBy(
      all,
      (each) => `${folded(each.title)} ${hasFlag(each, 'unconfirmed-order')}`,
    ).values(),
  ]
  const codeStatus: Fact[] = []
  const conflicts: Conflict[] = []
  for (const all of byTitle(current)) {
    const contradictions = [...current, ...over].filter((each) => disagrees(each, all[0]!))
    const distinctContradictions = firstOfEach(
      contradictions,
      ({ source, title }) => source + title,
    )
    const isDisputed = distinctContradictions.length > 0
    if (isDisputed && conflicts.length === 0)
      conflicts.push(buildConflict('status', all[0]!, distinctContradictions))
    const disputed = isDisputed ? text.summary.disputed : ''
    const when = [whenStated(all[0]!), visitWords(all[0]!)]
    codeStatus.push(plainLine(all, ...when, ...notesOf(all), disputed))
  }
  const notes = [...byTitle(over), ...byTitle(draft)].map((all) =>
    buildFact({ ...all[0]!, title: words.notInForce(all[0]!.title) }, all),
  )
  return { codeStatus, conflicts, notes, past: [...retracted, ...restated].map(recordLine) }
}
