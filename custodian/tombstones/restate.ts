/**
 * Restates a refusal of a former account under the tag key of a new one. It does no I/O.
 *
 * A refusal is a tree of rules that deny, with exceptions below them. Its conditions name records
 * by tags, which are keyed hashes. A tag can be made again under the new key only if its meaning,
 * such as a code, is known. A condition is known if all its tags are. To widen a rule is to make it
 * refuse more.
 */
import type { Meanings } from '../../client/directives/meanings.ts'
import { canonicalCondition } from '../../client/fhir-consent/conditions.ts'
import { equalBytes, toHex } from '../../primitives/bytes.ts'
import {
  condition as conditionSchema,
  conditionsOf,
} from '../../primitives/calls/directives/directives.ts'
import type {
  Condition,
  DirectiveTerms,
  Rule,
} from '../../primitives/calls/directives/directives.ts'
import { encode } from '../../primitives/codec.ts'
import type { TagDictionary } from '../../privacy/tags.ts'

export interface Restated {
  readonly terms: DirectiveTerms
  /** `widened`: a meaning was unknown, so the terms differ, and the patient must choose again. */
  readonly carried: 'exact' | 'widened'
}

const READ_ACTIONS = ['query', 'read', 'export', 'reshare', 'decrypt'] as const

/**
 * Returns one exact copy if every tag has a meaning. Otherwise the first copy denies the whole
 * chart to the readers that the refusal names. It never forbids all collection, which would lose
 * her new care for good, so a second copy keeps the known part of a limit on collection.
 * `tags` learns the meanings that are used.
 */
export function restate(
  terms: DirectiveTerms,
  meanings: Meanings,
  tags: TagDictionary,
): Restated[] {
  const hasMeaning = (tag: Uint8Array): boolean => meanings.has(toHex(tag))
  const isKnown = (each: Condition): boolean => [...each.tags, ...each.doubtful].every(hasMeaning)
  const retaggedCopy = (rules: readonly Rule[], carried: Restated['carried']): Restated => ({
    carried,
    terms: { ...terms, document: null, rules: rules.map((each) => retag(each, meanings, tags)) },
  })
  const { rules } = terms
  if (rules.flatMap(conditionsOf).every(isKnown)) return [retaggedCopy(rules, 'exact')]

  const widened = retaggedCopy(
    rules.map((_, at) => widen(pathTo(rules, at), isKnown)),
    'widened',
  )
  // A record can still meet a condition that has a level, a class, or a tag with a meaning.
  const canBeMet = (each: Condition): boolean =>
    each.levels.length + each.classes.length > 0 || each.tags.some(hasMeaning)
  const stillLimitsCollection = rules.some(({ effect }, at) => {
    const path = pathTo(rules, at)
    return (
      effect === 'deny' && path.some(namesCollection) && path.flatMap(conditionsOf).every(canBeMet)
    )
  })
  return stillLimitsCollection ? [widened, retaggedCopy(rules, 'widened')] : [widened]
}

const namesCollection = ({ actions }: Rule): boolean => actions.includes('collect')

const isOnlyAboutCollection = ({ actions }: Rule): boolean => String(actions) === 'collect'

/** The rules from the root down to the one at `at`. */
const pathTo = (rules: readonly Rule[], at: number): Rule[] =>
  at === 0 ? [rules[0]!] : [...pathTo(rules, rules[at]!.parent), rules[at]!]

/** Drops the unknown conditions of the last rule of `path`, so that it refuses more. */
function widen(path: readonly Rule[], isKnown: (each: Condition) => boolean): Rule {
  const rule = path.at(-1)!
  const denials = path.slice(0, -1).filter(({ effect }) => effect === 'deny')
  // An exception that only repeats a condition of its refusal holds wherever that refusal holds.
  const refusalConditions = denials.slice(0, 1).flatMap(conditionsOf)
  const isRepeated = (own: Condition): boolean =>
    refusalConditions.some((each) =>
      equalBytes(encode(conditionSchema, each), encode(conditionSchema, own)),
    )
  const isInDoubt = conditionsOf(rule).some((each) => !isKnown(each) && !isRepeated(each))
  // An exception for storing must not become one for reading.
  const isAboutStoring = namesCollection(rule) && !denials.every(isOnlyAboutCollection)
  const dropsException = denials.length > 0 && (isInDoubt || isAboutStoring)
  const actions = rule.actions.flatMap((action) => (action === 'collect' ? READ_ACTIONS : [action]))
  return {
    ...rule,
    effect: dropsException ? 'deny' : rule.effect,
    actions: [...new Set(actions)],
    labels: rule.labels !== null && isKnown(rule.labels) ? rule.labels : null,
    filters: rule.filters.filter(isKnown),
  }
}

/**
 * Replaces a rule's tags by those of the new account. An unknown tag becomes one that no record
 * has. The old tag would link the two accounts.
 */
function retag(rule: Rule, meanings: Meanings, tags: TagDictionary): Rule {
  const newTag = (tag: Uint8Array): Uint8Array => {
    const meaning = meanings.get(toHex(tag))
    if (meaning !== undefined) return tags.add(meaning)
    return tags.tagOf({ kind: 'source', system: 'urn:stele:unknown-tag', value: toHex(tag) })
  }
  const convert = (each: Condition): Condition =>
    canonicalCondition({
      ...each,
      tags: each.tags.map(newTag),
      doubtful: each.doubtful.map(newTag),
    })
  return {
    ...rule,
    labels: rule.labels === null ? null : convert(rule.labels),
    filters: rule.filters.map(convert),
  }
}
