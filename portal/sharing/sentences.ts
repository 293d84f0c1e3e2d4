/** Says in plain sentences what a consent means, also one that was made outside the portal. */
import { fromHex } from 'stele'
import { copyKindOf } from 'stele/portal'
import type { PlainActor, PlainCondition, PlainRule, PolicyLimits } from 'stele/portal'
import type { SharedTerms, Sharing, SharingChoices } from 'stele/portal'
import type { Network } from '../app/network.ts'
import { PURPOSE_WORDS, typeNoun } from '../text/audit-words.ts'
import { LOCALE, roleName } from '../text/common.ts'
import { text as policyText } from '../text/policy-limits.ts'
import { text } from '../text/sharing.ts'
import { joinWords } from '../ui/format.ts'
import { kindsIn, typesOf } from './kinds.ts'
import { consentDay } from './names.ts'

const words = text.rule
const EITHER = new Intl.ListFormat(LOCALE, { type: 'disjunction' })
const either = (items: readonly string[]): string => EITHER.format(new Set(items))

function kindWords(types: readonly string[]): string[] {
  const kinds = kindsIn(types)
  const others = types.filter((type) => !typesOf(kinds).includes(type))
  return [
    ...new Set([
      ...kinds.map((kind) => text.kinds[kind]),
      ...others.map((type) => typeNoun(type)[1]),
    ]),
  ]
}

/** `name` is the person's or the institution's. */
export function choiceSentences(
  choices: SharingChoices,
  name: string,
  policy?: PolicyLimits,
): string[] {
  const { grantee, types, topics, withUnsorted, purpose, until } = choices
  const who = 'member' in grantee ? text.staffOf(name) : name
  const whyAndWhen = text.whyAndWhen(text.purposes[purpose], consentDay(until))
  if (policy?.isBlocked) return [policyText.blocked, whyAndWhen, policyText.mayChange]
  const roles = policy?.roles.map((role) => roleName(role).toLowerCase()) ?? []
  const someTopics = text.someTopics(joinWords(topics.map((topic) => text.topics[topic])))
  const isAll = topics.length === Object.keys(text.topics).length
  return [
    types === undefined ? text.canReadAll(who) : text.canRead(who, joinWords(kindWords(types))),
    topics.length === 0 ? text.noTopics : isAll ? text.allTopics : someTopics,
    ...(withUnsorted ? [text.unsorted] : []),
    ...(choices.included?.length ? [text.included(choices.included.length), text.renewals] : []),
    whyAndWhen,
    ...(roles.length > 0 ? [policyText.roles(joinWords(roles))] : []),
    ...(policy?.isLimited ? [policyText.limited] : []),
  ]
}

export function termsSentences(
  { rules, choices, policy }: Pick<SharedTerms, 'rules' | 'choices' | 'policy'>,
  name: string,
  { people }: Pick<Sharing, 'people'>,
  { institution }: Pick<Network, 'institution'>,
): string[] {
  if (choices !== undefined) return choiceSentences(choices, name, policy)
  const [root] = rules
  if (rules.length === 1 && allowsOnlyCopy(root!))
    return [text.mayCopy(name, consentDay(root!.untilMs! - 1))]
  const actorWords = ({ kind, id, member }: PlainActor): string => {
    if (kind === 'member') return text.staffOf(institution(member!).name)
    if (kind === 'group') return words.group(institution(member!).name)
    if (kind !== 'account') return words[kind](id.replaceAll('-', ' '))
    const person = people.get(id)
    return person?.name ? words.person(person.name, person.institution) : text.unnamed.toLowerCase()
  }
  // An exception follows the rule that it changes.
  const from = (position: number): string[] => [
    ...ruleSentences(
      rules[position]!,
      position === 0,
      joinWords(rules[position]!.actors.map(actorWords)),
    ),
    ...rules.flatMap(({ parent }, at) => (at > 0 && parent === position ? from(at) : [])),
  ]
  if (policy?.isBlocked) return [policyText.blocked, policyText.wouldApply(from(0).join(' '))]
  return [...from(0), ...(policy?.isLimited ? [policyText.limited] : [])]
}

const allowsOnlyCopy = ({ effect, purposes, localPurposes, untilMs }: PlainRule): boolean =>
  effect === 'permit' &&
  untilMs !== undefined &&
  purposes.length === 0 &&
  localPurposes.length === 1 &&
  copyKindOf(fromHex(localPurposes[0]!)) === 'records'

function ruleSentences(rule: PlainRule, isMain: boolean, actors: string): string[] {
  const isPermit = rule.effect === 'permit'
  const list = isPermit ? joinWords : either
  const everyone = isPermit ? words.anyone : words.nobody
  const who = actors || (isMain ? everyone : words.they)
  const can = isPermit || who === words.nobody ? words.can : words.cannot
  // Listing goes without saying beside reading.
  const actions = rule.actions.filter((each) => each !== 'query' || !rule.actions.includes('read'))
  const verbs = list(actions.map((action) => words.actions[action])) || words.use
  // The usual limit, a highest level, reads better as a sentence of its own.
  const ceiling = isMain && isPermit ? rule.conditions.find(isCeiling) : undefined
  const limits = joinWords(rule.conditions.filter((each) => each !== ceiling).map(conditionWords))
  const records = limits
    ? words.limited(words.records, limits)
    : isMain
      ? words.records
      : words.these
  const purposes = [
    ...rule.purposes.map((purpose) => PURPOSE_WORDS[purpose]),
    ...(rule.localPurposes.length > 0 ? [words.localPurpose] : []),
  ]
  const parts = [
    `${verbs} ${records}`,
    purposes.length > 0 ? words.purpose(list(purposes)) : isMain && words.anyPurpose,
    rule.fromMs !== undefined && words.from(consentDay(rule.fromMs)),
    rule.untilMs === undefined ? isMain && words.noEnd : words.until(consentDay(rule.untilMs - 1)),
  ]
  const sentence = (isMain ? words.main : words.exception)(
    who,
    can,
    parts.filter(Boolean).join(', '),
  )
  const isUnlimited = rule.conditions.every(
    (each) => each.levels.length + each.meanings.length === 0,
  )
  if (ceiling === undefined)
    return [sentence, ...(isMain && isPermit && isUnlimited ? [text.allTopics] : [])]
  if (ceiling.levels.includes('V')) return [sentence, text.allTopics]
  return [sentence, ceiling.levels.includes('R') ? words.notVerySensitive : text.noTopics]
}

const isCeiling = ({ levels, classes, meanings }: PlainCondition): boolean =>
  classes.length + meanings.length === 0 &&
  'ULMNRV'.startsWith(levels.join('')) &&
  levels.includes('N')

function conditionWords({ levels, classes, meanings, dates }: PlainCondition): string {
  const valuesOf = (kind: string): string[] =>
    meanings.flatMap((each) => (each.kind === kind ? [each.value] : []))
  const kinds = [
    ...kindWords(valuesOf('type')),
    ...classes.map((each) => words.classes[each]),
    ...levels.map((each) => words.levels[each]),
  ]
  const topics = valuesOf('topic').map((code) => text.categories[code] ?? words.otherTopic)
  const period = [dates?.start && words.from(dates.start), dates?.end && words.until(dates.end)]
  const parts = [
    kinds.length > 0 && words.ofKind(either(kinds)),
    topics.length > 0 && words.about(either(topics)),
    valuesOf('code').length > 0 && words.coded(either(valuesOf('code'))),
    dates !== undefined && words.dated(period.filter(Boolean).join(' ')),
    ...meanings
      .filter(({ kind }) => !['type', 'topic', 'code'].includes(kind))
      .map(({ kind }) =>
        kind === 'unknown' ? words.unknown : kind === 'author' ? words.byAuthor : words.chosen,
      ),
  ]
  return either(parts.filter((part) => part !== false))
}
