/** Orders and directives about resuscitation. None replaces another: all are shown, newest first. */
import { groupBy } from '../../primitives/group-by.ts'
import { hasFlag, type RecordFacts } from '../facts.ts'
import { joined, textAt, valuesAt } from '../json.ts'
import { DIRECTIVE, FULL_CODE, LIMITED_CODE, RESUSCITATION } from '../terminology/conditions.ts'
import { isAbout, termsOf } from '../terminology/topics.ts'
import { conceptOrCode, conceptWords, folded } from '../values.ts'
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
const CONCEPTS = ['code', 'orderDetail', 'provision.code', 'category', 'policyRule']
const RESCINDED = /\b(?:revoked|rescinded|reversed|cancell?ed|discontinued)\b/i

function decisionIn(...concepts: unknown[]): Directive['decision'] {
  const terms = termsOf(...concepts)
  if (isAbout(LIMITED_CODE, terms)) return 'limited'
  return isAbout(FULL_CODE, terms) ? 'full' : undefined
}

/** Its title becomes the whole statement, because a heading may show nothing else. */
function directiveOf(reading: RecordFacts): Directive {
  const { json = {}, value, type } = reading
  const concepts = CONCEPTS.flatMap((path) => valuesAt(json, path))
  const answer = json['valueCodeableConcept'] ?? json['valueString']
  const decisive = [answer, ...concepts].find((each) =>
    decisionIn(each, textAt(each, 'coding.code')),
  )
  const said = decisionIn(decisive, textAt(decisive, 'coding.code'))
  const rules = [...valuesAt(json, 'provision'), ...valuesAt(json, 'provision.provision')]
  const denied = rules.filter((rule) => textAt(rule, 'type') === 'deny')
  const refused = valuesAt(hasFlag(reading, 'do-not-perform') ? json : denied, 'code').filter(
    (each) => decisionIn(each) !== 'limited',
  )
  const general = concepts.find((each) => isAbout(DIRECTIVE, termsOf(each)))
  const name = said
    ? conceptWords(decisive) || words.decisions[said]
    : conceptWords(general) || (reading.title === type ? words.directive : reading.title)
  const details = valuesAt(json, 'orderDetail').filter((each) => each !== decisive)
  const title = joined(
    [
      refused.includes(json['code']) ? '' : name,
      said && decisive === answer ? '' : value,
      ...details.map(conceptOrCode),
      refused[0] ? words.refused(refused.map(conceptOrCode).join(', ')) : '',
    ],
    ': ',
  )
  const opposite = said && (said === 'full' ? 'limited' : 'full')
  const meant = isDenied(json) ? opposite : said
  const decision = isAbout(RESUSCITATION, termsOf(refused)) ? 'limited' : meant
  // Beside "Do not resuscitate", "Do not do this" would read as its opposite.
  const flags = reading.flags.filter(({ code }) => code !== 'do-not-perform')
  return { ...reading, kind: 'other', title, value: '', flags, decision }
}

const isOver = (each: RecordFacts): boolean =>
  isLapsed(each) || isVoid(each) || RESCINDED.test(each.title)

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
  const byTitle = (all: Directive[]): Directive[][] => [
    ...groupBy(all, ({ title }) => folded(title)).values(),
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
