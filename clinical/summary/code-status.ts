/** Orders and directives about resuscitation. None replaces another: all are shown, newest first. */
import { groupBy } from '../../primitives/collections/group-by.ts'
import { plannedDirectives } from '../emergency-kind.ts'
import { hasFlag, type RecordFacts } from '../facts.ts'
import { distinct, joined, textAt, textsAt, valuesAt } from '../json.ts'
import { DIRECTIVE, FULL_CODE, LIMITED_CODE, RESUSCITATION } from '../terminology/conditions.ts'
import { isAbout, extractTerms } from '../terminology/topics.ts'
import { codeWords, conceptWords, folded } from '../values.ts'
import { text } from '../words/words.ts'
import { buildConflict, buildFact, firstOfEach, recordLine } from './lines.ts'
import { statedMs } from './reconcile.ts'
import { isDenied, isLapsed, isVoid, notesOf, plainLine, whenStated } from './stated.ts'
import type { SummaryPart } from './parts.ts'
import type { Conflict, Fact } from './types.ts'

interface Directive extends RecordFacts {
  /** Undefined if it says only that there is a directive. */
  readonly decision: 'full' | 'limited' | undefined
}

const words = text.lists
const CONTENTS = ['code', 'orderDetail', 'provision.code', 'provision.provision.code']
const RESCINDED =
  /\b(?:revoked|rescinded|reversed|cancell?ed|discontinued)\b|^not? dn(?:a?r|acpr)(?: order)?(?: in place)?$/i

const isResuscitation = (concept: unknown): boolean => isAbout(RESUSCITATION, extractTerms(concept))

function decisionIn(concept: unknown): Directive['decision'] {
  const terms = extractTerms(concept, textsAt(concept, 'coding.code'))
  if (isAbout(LIMITED_CODE, terms))
    return RESCINDED.test(conceptWords(concept)) ? 'full' : 'limited'
  return isAbout(FULL_CODE, terms) ? 'full' : undefined
}

function decisionWords(concept: unknown): string {
  const decision = decisionIn(concept)
  return conceptWords(concept) || (decision ? words.decisions[decision] : '')
}

/** The treatments that a record forbids. Senders also put "deny" or "do not perform" on a DNR itself. */
function refusedBy(record: RecordFacts): unknown[] {
  const { json } = record
  const rules = [...valuesAt(json, 'provision'), ...valuesAt(json, 'provision.provision')]
  const denied = rules.filter((rule) => textAt(rule, 'type') === 'deny')
  denied.push(...plannedDirectives(json!).filter((each) => each['doNotPerform']))
  const named = valuesAt(hasFlag(record, 'do-not-perform') ? json : denied, 'code')
  const implied = denied[0] && !named[0] ? valuesAt(json, 'category').filter(isResuscitation) : []
  return [...named, ...implied].filter((each) => decisionIn(each) !== 'limited')
}

/**
 * Reads what a record decides about resuscitation. Its title becomes the whole statement, because a
 * heading may show nothing else.
 */
function readDirective(record: RecordFacts): Directive {
  const { json = {}, value } = record
  const refused = refusedBy(record)
  const allowedConceptsAt = (paths: string[]): unknown[] =>
    paths.flatMap((path) => valuesAt(json, path)).filter((each) => !refused.includes(each))
  const kinds = allowedConceptsAt(['category', 'policyRule'])
  const kind =
    kinds.find(decisionIn) ?? kinds.find((each) => isAbout(DIRECTIVE, extractTerms(each)))
  const planned = plannedDirectives(json).filter(
    (each) => !each['doNotPerform'] || decisionIn(each['code']) === 'limited',
  )
  const concepts = [kind, ...allowedConceptsAt(CONTENTS), ...valuesAt(planned, 'code')]
  const answer = json['valueCodeableConcept'] ?? json['valueString']
  const refusals = refused.map((each) => words.refused(conceptWords(each) || codeWords(each)))
  const parts = distinct([
    ...concepts.map(decisionWords),
    decisionWords(answer) || value,
    ...refusals,
  ])
  const [name = words.directive, ...details] = firstOfEach(parts, folded)
  const title = joined([name, details.join(', ')], ': ')
  const said = [answer, ...concepts.toReversed()].map(decisionIn).find(Boolean)
  const opposite = said && (said === 'full' ? 'limited' : 'full')
  const meant = isDenied(json) ? opposite : said
  const decision = refused.some(isResuscitation) ? 'limited' : meant
  // Beside "Do not resuscitate", "Do not do this" would read as its opposite.
  const flags = record.flags.filter(({ code }) => code !== 'do-not-perform')
  return { ...record, kind: 'other', title, value: '', flags, decision }
}

const isOver = (each: RecordFacts): boolean => isLapsed(each) || isVoid(each)

/** Whether `other` contradicts a directive in force: it decides otherwise, or ends the same decision. */
function disagrees(other: Directive, one: Directive): boolean {
  if (!one.decision || !other.decision) return false
  if (!isOver(other)) return other.decision !== one.decision
  // The date of a revoked order is not that of its revocation. A hospital revokes what it renews.
  const isRenewed = other.source === one.source && statedMs(other) < statedMs(one)
  return other.decision === one.decision && !isRenewed
}

function directiveState(directive: Directive): 'past' | 'over' | 'draft' | 'current' {
  if (hasFlag(directive, 'entered-in-error', 'withdrawn')) return 'past'
  if (isOver(directive)) return 'over'
  return hasFlag(directive, 'draft', 'proposed', 'proposal') ? 'draft' : 'current'
}

/** Lists the directives in force, with at most one conflict. Ended ones and drafts become notes. */
export function summarizeCodeStatus(records: readonly RecordFacts[]): SummaryPart {
  const byState = groupBy(records.map(readDirective), directiveState)
  const { past = [], over = [], draft = [], current = [] } = Object.fromEntries(byState)
  // An unconfirmed order gets its own line, so that it lends no date or note to a confirmed one.
  const byTitle = (all: Directive[]): Directive[][] => [
    ...groupBy(
      all,
      (each) => `${folded(each.title)} ${hasFlag(each, 'unconfirmed-order')}`,
    ).values(),
  ]
  const codeStatus: Fact[] = []
  const conflicts: Conflict[] = []
  for (const all of byTitle(current)) {
    const against = [...current, ...over].filter((each) => disagrees(each, all[0]!))
    const sides = firstOfEach(against, ({ source, title }) => source + title)
    if (sides[0] && conflicts.length === 0) conflicts.push(buildConflict('status', all[0]!, sides))
    const disputed = sides[0] ? text.summary.disputed : ''
    codeStatus.push(plainLine(all, whenStated(all[0]!), ...notesOf(all), disputed))
  }
  const notes = [...byTitle(over), ...byTitle(draft)].map((all) =>
    buildFact({ ...all[0]!, title: words.notInForce(all[0]!.title) }, all),
  )
  return { codeStatus, conflicts, notes, past: past.map(recordLine) }
}
