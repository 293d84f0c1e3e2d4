/** Says in plain sentences what a directive or a grant means. */
import { equalBytes, toHex } from '../../primitives/bytes.ts'
import { ROLES, SPECIALTIES } from '../../primitives/calls/attributes.ts'
import {
  conditionsOf,
  groupId,
  localPurposeId,
} from '../../primitives/calls/directives/directives.ts'
import type {
  Actor,
  Condition,
  DirectiveTerms,
  Rule,
} from '../../primitives/calls/directives/directives.ts'
import { CONFIDENTIALITIES } from '../../primitives/calls/labels.ts'
import { codeSystemUri } from '../../primitives/terminology/code-systems.ts'
import type { TagDictionary, TagMeaning } from '../../privacy/tags.ts'
import { PURPOSE_WORDS } from '../audit/words.ts'
import { guessDataPeriod } from '../fhir-consent/data-period.ts'
import { withCommonMeanings } from '../fhir-consent/export-conditions.ts'
import { writePeriod } from '../fhir-consent/periods.ts'
import type { Period } from '../fhir-consent/periods.ts'
import { GROUP_SYSTEM } from './choices.ts'
import { isAboutDates } from './data-choices.ts'

export interface Wording {
  readonly tags: TagDictionary | undefined
  /** Names an account or a member. Without a name, its id is shown. */
  readonly nameOf?: (actor: Actor) => string | undefined
}

const TOPIC_WORDS: Readonly<Record<string, string>> = {
  HIV: 'HIV',
  STD: 'sexually transmitted infections',
  SUD: 'substance use',
  ETHUD: 'alcohol use',
  OPIOIDUD: 'opioid use',
  MH: 'mental health',
  PSY: 'psychiatric disorders',
  COGN: 'cognitive disability',
  SEX: 'sexual and reproductive health',
  PREGNANT: 'pregnancy',
  SDV: 'violence or abuse',
  GDIS: 'genetics',
  SCA: 'sickle cell disease',
  SPI: 'specially protected matters',
  TBOO: 'taboo matters',
}
const LEVEL_WORDS = {
  U: 'unrestricted',
  L: 'low',
  M: 'moderate',
  N: 'normal',
  R: 'restricted',
  V: 'very restricted',
} as const
const KIND_WORDS: Readonly<Record<string, string>> = {
  type: 'of type',
  code: 'with the code',
  category: 'in the category',
  author: 'written by',
  encounter: 'from',
  instance: 'in the record',
}

function listed(items: readonly string[], word: 'and' | 'or'): string {
  const distinct = [...new Set(items)]
  if (distinct.length < 2) return distinct.join('')
  return `${distinct.slice(0, -1).join(', ')} ${word} ${distinct.at(-1)}`
}

/**
 * One line for each rule. An exception is indented under the rule that it changes. Names and codes
 * are other people's text, so control characters are removed.
 */
export function describeConsent(terms: DirectiveTerms, wording: Wording): string[] {
  const { rules, active, exclusive } = terms
  const known = { ...wording, tags: wording.tags && withCommonMeanings(wording.tags) }
  // "They" is clear only while the root alone names anyone.
  const isTheyClear = rules.every(({ actors }, at) => actors.length > 0 === (at === 0))
  const actorsAt = (at: number): Rule['actors'] =>
    at === 0 || rules[at]!.actors.length > 0 ? rules[at]!.actors : actorsAt(rules[at]!.parent)
  const subjectOf = (at: number): string | undefined =>
    at > 0 && isTheyClear
      ? 'they'
      : listed(
          actorsAt(at).map((actor) => actorWords(actor, known)),
          'and',
        ) || undefined
  const linesOf = (position: number, depth: number): string[] => [
    '  '.repeat(depth) + sentenceOf(rules[position]!, subjectOf(position), depth === 0, known),
    ...rules.flatMap(({ parent }, at) =>
      at > 0 && parent === position ? linesOf(at, depth + 1) : [],
    ),
  ]
  return [
    ...(active ? [] : ['It is not active, so the following decides nothing.']),
    ...linesOf(0, 0),
    ...(exclusive
      ? ["While it holds, the network's default for access without consent is off."]
      : []),
  ].map((line) => line.replaceAll(/[\p{Cc}\p{Cf}\p{Zl}\p{Zp}]/gu, ' '))
}

/** Without a subject, the rule is about everyone. */
function sentenceOf(
  rule: Rule,
  subject: string | undefined,
  isRoot: boolean,
  wording: Wording,
): string {
  const isPermit = rule.effect === 'permit'
  const joiner = isPermit ? 'and' : 'or'
  const may = isPermit ? 'may' : 'may not'
  const anyone = isPermit ? 'anyone may' : 'nobody may'
  const who = subject === undefined ? anyone : `${subject} ${may}`
  const verbs = rule.actions.map((action) => (action === 'append' ? 'append to' : action))
  const limits = conditionsOf(rule).map((each) => conditionWords(each, wording))
  const all = isRoot ? (isPermit ? 'data of every kind and level' : 'any data') : 'this data'
  const data = limits.length > 0 ? `data ${limits.join(' and ')}` : all
  const purposes = [
    ...rule.purposes.map((purpose) => PURPOSE_WORDS[purpose]),
    ...rule.localPurposes.map((id) => localPurposeWords(id, wording)),
  ]
  const why =
    purposes.length > 0 ? `, for ${listed(purposes, joiner)}` : isRoot ? ', for any purpose' : ''
  const period = writePeriod(rule)
  const when = period ? `, ${periodWords(period)}` : isRoot ? ', until it is revoked' : ''
  const start = isRoot ? who[0]!.toUpperCase() + who.slice(1) : `But ${who}`
  return `${start} ${listed(verbs, joiner) || 'access'} ${data}${why}${when}.`
}

function periodWords({ start, end }: Period): string {
  if (start === undefined) return `up to ${end}`
  return end === undefined ? `from ${start} on` : `from ${start} to ${end}`
}

function actorWords(actor: Actor, wording: Wording): string {
  const memberName = (value: number): string =>
    wording.nameOf?.({ kind: 'member', value }) ?? `member ${value}`
  switch (actor.kind) {
    case 'account':
      return wording.nameOf?.(actor) ?? `account ${toHex(actor.value)}`
    case 'member':
      return `staff of ${memberName(actor.value)}`
    case 'group': {
      const { member, group } = actor.value
      const known = wording.tags
        ?.meanings()
        .find(({ system, value }) => system === GROUP_SYSTEM && equalBytes(groupId(value), group))
      return `members of ${known?.value ?? `the group ${toHex(group)}`} at ${memberName(member)}`
    }
    default: {
      const table = actor.kind === 'specialty' ? SPECIALTIES : ROLES
      const name = Object.entries(table).find(([, value]) => value === actor.value)?.[0]
      if (actor.kind === 'anonymous')
        return `staff with the role ${name ?? actor.value}, who need not say who they are,`
      return `staff with the ${actor.kind} ${name ?? actor.value}`
    }
  }
}

function localPurposeWords(id: Uint8Array, { tags }: Wording): string {
  const known = tags
    ?.meanings()
    .find(
      ({ kind, system, value }) =>
        kind === 'category' && equalBytes(localPurposeId(system, value), id),
    )
  return `the local purpose ${known ? `${known.system}|${known.value}` : toHex(id)}`
}

function conditionWords(condition: Condition, { tags }: Wording): string {
  const { levels, classes } = condition
  const isCeiling = levels.length > 1 && levels.every((each, at) => each === CONFIDENTIALITIES[at])
  const level = isCeiling
    ? `up to the ${LEVEL_WORDS[levels.at(-1)!]} level`
    : `at the ${listed(
        levels.map((each) => LEVEL_WORDS[each]),
        'or',
      )} level`
  const period = tags && isAboutDates(condition) ? guessDataPeriod(condition, tags) : undefined
  const parts = [
    ...(levels.length > 0 ? [level] : []),
    ...(classes.length > 0 ? [`of the class ${listed(classes, 'or')}`] : []),
    ...(period
      ? [`dated ${periodWords(period)}`]
      : condition.tags.map((tag) => meaningWords(tags?.meaningOf(tag))).sort()),
  ]
  return new Set(parts).size > 1 ? `either ${listed(parts, 'or')}` : parts[0]!
}

function meaningWords(meaning: TagMeaning | undefined): string {
  if (meaning === undefined) return 'of a kind that this wallet cannot name'
  const { kind, system, value } = meaning
  if (kind === 'topic') return `about ${TOPIC_WORDS[value] ?? value}`
  const name = kind === 'code' ? `${codeSystemUri(system) ?? system}|${value}` : value
  return `${KIND_WORDS[kind] ?? `with the ${kind}`} ${name}`
}
