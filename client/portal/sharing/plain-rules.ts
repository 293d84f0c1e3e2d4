/** Reads a consent's rules into a form without tags, which is the same at every account. */
import { toHex } from '../../../primitives/bytes.ts'
import { ROLES, SPECIALTIES } from '../../../primitives/calls/attributes.ts'
import { conditionsOf } from '../../../primitives/calls/directives/directives.ts'
import type {
  Actor,
  Condition,
  DirectiveTerms,
  Rule,
} from '../../../primitives/calls/directives/directives.ts'
import { errorCode } from '../../../primitives/error.ts'
import { DAY_MS } from '../../../primitives/time.ts'
import type { TagDictionary } from '../../../privacy/tags.ts'
import { isAboutDates, TOPIC_CODES } from '../../directives/data-choices.ts'
import { meansTheSame } from '../../directives/stored.ts'
import { guessDataPeriod } from '../../fhir-consent/data-period.ts'
import type { Period } from '../../fhir-consent/periods.ts'
import {
  compileSharing,
  isApplicationConsent,
  SHARING_PURPOSES,
  SHARING_TOPICS,
} from './choices.ts'
import type { Grantee, SharingChoices } from './choices.ts'

/** A later end, in the year 10000 or beyond, counts as none. */
const LAST_MS = 253_402_300_800_000n

/** `id` tells two actors apart: an account in hex, a group's hash, or a role or specialty in words. */
export interface PlainActor {
  readonly kind: Actor['kind']
  readonly id: string
  readonly member?: number
}

export interface PlainCondition extends Pick<Condition, 'levels' | 'classes'> {
  /** A tag that the wallet cannot name has the kind `unknown`, and itself as the value. */
  readonly meanings: readonly { readonly kind: string; readonly value: string }[]
  readonly dates: Period | undefined
}

export interface PlainRule extends Pick<Rule, 'parent' | 'effect' | 'actions' | 'purposes'> {
  /** Undefined if it has begun. */
  readonly fromMs: number | undefined
  /** Exclusive. Undefined if it has no end. */
  readonly untilMs: number | undefined
  readonly actors: readonly PlainActor[]
  readonly localPurposes: readonly string[]
  readonly conditions: readonly PlainCondition[]
}

const inOrder = <T>(items: readonly T[]): T[] =>
  items.toSorted((a, b) => (JSON.stringify(a) < JSON.stringify(b) ? -1 : 1))

/** `tags` should know the common meanings. */
export const plainRules = (
  { rules }: DirectiveTerms,
  tags: TagDictionary | undefined,
  nowMs: number,
): PlainRule[] =>
  rules.map((rule) => ({
    parent: rule.parent,
    effect: rule.effect,
    fromMs: rule.from > nowMs ? Number(rule.from < LAST_MS ? rule.from : LAST_MS) : undefined,
    untilMs: rule.until < LAST_MS ? Number(rule.until) : undefined,
    actors: inOrder(rule.actors.map(plainActor)),
    actions: inOrder(rule.actions),
    purposes: inOrder(rule.purposes),
    localPurposes: inOrder(rule.localPurposes.map(toHex)),
    conditions: inOrder(conditionsOf(rule).map((each) => plainCondition(each, tags))),
  }))

function plainActor({ kind, value }: Actor): PlainActor {
  if (kind === 'account') return { kind, id: toHex(value) }
  if (kind === 'member') return { kind, id: '', member: value }
  if (kind === 'group') return { kind, id: toHex(value.group), member: value.member }
  const names = Object.entries(kind === 'specialty' ? SPECIALTIES : ROLES)
  return { kind, id: names.find(([, number]) => number === value)?.[0] ?? String(value) }
}

function plainCondition(condition: Condition, tags: TagDictionary | undefined): PlainCondition {
  const { levels, classes } = condition
  const dates = tags && isAboutDates(condition) ? guessDataPeriod(condition, tags) : undefined
  const meanings = (dates ? [] : condition.tags).map((tag) => {
    const { kind, value } = tags?.meaningOf(tag) ?? { kind: 'unknown', value: toHex(tag) }
    return { kind, value, system: tags?.meaningOf(tag)?.system }
  })
  return { levels, classes, meanings: inOrder(meanings), dates }
}

/** The choices that give exactly these terms, if the sharing steps could have made them. */
export function choicesOf(
  terms: DirectiveTerms,
  grantee: Grantee,
  tags: TagDictionary | undefined,
  nowMs: number,
): SharingChoices | undefined {
  const rules = plainRules(terms, tags, nowMs)
  const root = rules[0]!
  const isApplication = isApplicationConsent(terms)
  const [chosen, first] = rules.slice(isApplication ? 2 : 0)
  const valuesOf = (kind: string, rule: PlainRule | undefined): string[] =>
    (rule?.conditions ?? [])
      .flatMap(({ meanings }) => meanings)
      .flatMap((meaning) => (meaning.kind === kind ? [meaning.value] : []))
  const purpose: SharingChoices['purpose'] | undefined = isApplication
    ? 'PATRQT'
    : SHARING_PURPOSES.find((each) => each === root.purposes[0])
  if (purpose === undefined || root.untilMs === undefined || root.untilMs % DAY_MS !== 0) return
  const withUnsorted = !chosen?.conditions.some(({ levels }) => levels[0] && !levels.includes('V'))
  const types = valuesOf('type', chosen)
  const named = valuesOf('topic', first)
  const topics = SHARING_TOPICS.filter((each) => named.includes(TOPIC_CODES[each]) !== withUnsorted)
  const until = new Date(root.untilMs - 1).toISOString().slice(0, 10)
  const choices = { grantee, topics, withUnsorted, purpose, until }
  const candidate = { ...choices, types: types.length > 0 ? types : undefined }
  try {
    return meansTheSame(terms, compileSharing(candidate, tags, nowMs), nowMs)
      ? candidate
      : undefined
  } catch (error) {
    if (errorCode(error) !== 'CLIENT_CONSENT_INVALID') throw error
    return undefined
  }
}
