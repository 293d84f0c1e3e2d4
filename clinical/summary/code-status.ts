/** Orders and directives about resuscitation. None replaces another: all are shown, newest first. */
import { groupBy } from '../../primitives/group-by.ts'
import { plannedDirectives } from '../emergency-kind.ts'
import { hasFlag, type RecordFacts } from '../facts.ts'
import { distinct, joined, textAt, textsAt, valuesAt } from '../json.ts'
import { DIRECTIVE, FULL_CODE, LIMITED_CODE, RESUSCITATION } from '../terminology/conditions.ts'
import { isAbout, termsOf } from '../terminology/topics.ts'
import { codeWords, conceptWords, folded } from '../values.ts'
import { text } from '../words/words.ts'
import { conflictOf, factOf, firstOfEach } from './lines.ts'
import { statedMs } from './reconcile.ts'
import { isDenied, isLapsed, isVoid, notesOf, plainLine, whenStated } from './stated.ts'
import type { Summary } from './types.ts'

interface Directive extends RecordFacts {
  /** Undefined if it says only that there is a directive. */
  readonly decision: 'full' | 'limited' | undefined
}

const words = text.lists
const CONTENTS = ['code', 'orderDetail', 'provision.code', 'provision.provision.code']
const RESCINDED =
  /\b(?:revoked|rescinded|reversed|cancell?ed|discontinued)\b|^not? dn(?:a?r|acpr)(?: order)?(?: in place)?$/i

const isResuscitation = (concept: unknown): boolean => isAbout(RESUSCITATION, termsOf(concept))

function decisionIn(concept: unknown): Directive['decision'] {
  const terms = termsOf(concept, textsAt(concept, 'coding.code'))
  if (isAbout(LIMITED_CODE, terms))
    return RESCINDED.test(conceptWords(concept)) ? 'full' : 'limited'
  return isAbout(FULL_CODE, terms) ? 'full' : undefined
}

function wordsOf(concept: unknown): string {
  const decision = decisionIn(concept)
  return conceptWords(concept) || (decision ? words.decisions[decision] : '')
}

/** The treatments that it forbids. Senders also put "deny" or "do not perform" on a DNR itself. */
function refusedBy(reading: RecordFacts): unknown[] {
  const { json } = reading
  const rules = [...valuesAt(json, 'provision'), ...valuesAt(json, 'provision.provision')]
  const denied = rules.filter((rule) => textAt(rule, 'type') === 'deny')
  denied.push(...plannedDirectives(json!).filter((each) => each['doNotPerform']))
  const named = valuesAt(hasFlag(reading, 'do-not-perform') ? json : denied, 'code')
  const implied = denied[0] && !named[0] ? valuesAt(json, 'category').filter(isResuscitation) : []
  return [...named, ...implied].filter((each) => decisionIn(each) !== 'limited')
}

/** Its title becomes the whole statement, because a heading may show nothing else. */
function directiveOf(reading: RecordFacts): Directive {
  const { json = {}, value } = reading
  const refused = refusedBy(reading)
  const at = (paths: string[]): unknown[] =>
    paths.flatMap((path) => valuesAt(json, path)).filter((each) => !refused.includes(each))
  const kinds = at(['category', 'policyRule'])
  const kind = kinds.find(decisionIn) ?? kinds.find((each) => isAbout(DIRECTIVE, termsOf(each)))
  const planned = plannedDirectives(json).filter(
    (each) => !each['doNotPerform'] || decisionIn(each['code']) === 'limited',
  )
  const concepts = [kind, ...at(CONTENTS), ...valuesAt(planned, 'code')]
  const answer = json['valueCodeableConcept'] ?? json['valueString']
  const refusals = refused.map((each) => words.refused(conceptWords(each) || codeWords(each)))
  const parts = distinct([...concepts.map(wordsOf), wordsOf(answer) || value, ...refusals])
  const [name = words.directive, ...details] = firstOfEach(parts, folded)
  const title = joined([name, details.join(', ')], ': ')
  const said = [answer, ...concepts.toReversed()].map(decisionIn).find(Boolean)
  const opposite = said && (said === 'full' ? 'limited' : 'full')
  const meant = isDenied(json) ? opposite : said
  const decision = refused.some(isResuscitation) ? 'limited' : meant
  // Beside "Do not resuscitate", "Do not do this" would read as its opposite.
  const flags = reading.flags.filter(({ code }) => code !== 'do-not-perform')
  return { ...reading, kind: 'other', title, value: '', flags, decision }
}

const isOver = (each: RecordFacts): boolean => isLapsed(each) || isVoid(each)

function disagrees(other: Directive, one: Directive): boolean {
  if (!one.decision || !other.decision) return false
  if (!isOver(other)) return other.decision !== one.decision
  // The date of a revoked order is not that of its revocation. A hospital revokes what it renews.
  const isRenewed = other.source === one.source && statedMs(other) < statedMs(one)
  return other.decision === one.decision && !isRenewed
}

export function addCodeStatus(readings: readonly RecordFacts[], summary: Summary): void {
  const directives = readings.map(directiveOf)
  const {
    past = [],
    over = [],
    draft = [],
    current = [],
  } = Object.fromEntries(
    groupBy(directives, (each) => {
      if (hasFlag(each, 'entered-in-error', 'withdrawn')) return 'past'
      if (isOver(each)) return 'over'
      return hasFlag(each, 'draft', 'proposed', 'proposal') ? 'draft' : 'current'
    }),
  )
  // An unconfirmed order gets its own line, so that it lends no date or note to a confirmed one.
  const byTitle = (all: Directive[]): Directive[][] => [
    ...groupBy(
      all,
      (each) => `${folded(each.title)} ${hasFlag(each, 'unconfirmed-order')}`,
    ).values(),
  ]
  let hasConflict = false
  for (const all of byTitle(current)) {
    const against = [...current, ...over].filter((each) => disagrees(each, all[0]!))
    const sides = firstOfEach(against, ({ source, title }) => source + title)
    if (sides[0] && !hasConflict) summary.conflicts.push(conflictOf('status', all[0]!, sides))
    hasConflict ||= sides.length > 0
    const disputed = sides[0] ? text.summary.disputed : ''
    summary.codeStatus.push(plainLine(all, whenStated(all[0]!), ...notesOf(all), disputed))
  }
  for (const all of [...byTitle(over), ...byTitle(draft)])
    summary.notes.push(factOf({ ...all[0]!, title: words.notInForce(all[0]!.title) }, all))
  for (const each of past) summary.past.push(factOf(each, [each]))
}
