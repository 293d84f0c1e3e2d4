/** Changes some parts of a consent's terms and keeps the others, whether or not the wallet can name them. */
import type { ConsentTerms } from '../../primitives/calls/consent.ts'
import {
  areRulesValid,
  DIRECTIVE_LIMITS,
  NO_END,
} from '../../primitives/calls/directives/directives.ts'
import type {
  Condition,
  DirectiveTerms,
  Rule,
} from '../../primitives/calls/directives/directives.ts'
import type { Action } from '../../primitives/calls/labels.ts'
import type { TagDictionary } from '../../privacy/tags.ts'
import { dayStart, invalid } from '../consent-choices.ts'
import { guessDataPeriod } from '../fhir-consent/data-period.ts'
import { compileRule } from './choices.ts'
import type { RuleChoices } from './choices.ts'
import { isAboutDates } from './data-choices.ts'
import { meansTheSame } from './stored.ts'

const GRANT_TAGS_MAX = 32

/** Each part that is given replaces that part of the root. `exceptions` are added. */
export interface Amendment extends Omit<RuleChoices, 'effect' | 'actors'> {
  /** Removes the exceptions that the consent has so far. */
  readonly clearExceptions?: boolean | undefined
}

/** Which part of the data a filter limits. */
const partOf = (each: Condition): string =>
  isAboutDates(each) ? 'date' : each.kinds.join() || (each.classes.length > 0 ? 'class' : 'level')

/** The result is no longer tied to an imported document. Throws `CLIENT_CONSENT_INVALID`. */
export function amendTerms(
  terms: DirectiveTerms,
  changes: Amendment,
  tags: TagDictionary | undefined,
  nowMs: number,
): DirectiveTerms {
  const [before, ...exceptions] = terms.rules as [Rule, ...Rule[]]
  const { from, days, until } = changes
  if (before.effect === 'deny' && changes.exceptions !== undefined)
    throw invalid('exceptions', 'can be added only to a consent that permits')
  // `days` counts from the first day, or from today if that has passed.
  const start = from === undefined ? Math.max(Number(before.from), nowMs) : dayStart('from', from)
  const period = { from: new Date(start).toISOString().slice(0, 10) }
  const dated = (changes.dataFrom ?? changes.dataUntil) && before.filters.find(isAboutDates)
  const dates = dated && tags ? guessDataPeriod(dated, tags) : undefined
  const { dataFrom = dates?.start, dataUntil = dates?.end } = changes
  const given = compileRule(
    { ...changes, ...period, dataFrom, dataUntil, effect: before.effect },
    0,
    tags,
    nowMs,
  )
  const replaced = new Set(given.filters.map(partOf))
  const hasPurposes = (changes.purposes ?? changes.localPurposes) !== undefined
  const root: Rule = {
    ...before,
    ...(from !== undefined && { from: given.from }),
    ...((days ?? until) !== undefined && { until: given.until }),
    ...(changes.actions && { actions: given.actions }),
    ...(hasPurposes && { purposes: given.purposes, localPurposes: given.localPurposes }),
    labels: given.labels ?? before.labels,
    filters: [...before.filters.filter((each) => !replaced.has(partOf(each))), ...given.filters],
  }
  if (root.from >= root.until || root.until <= nowMs)
    throw invalid('until', 'must be in the future, and not before the first day')
  const rules = [root, ...(changes.clearExceptions === true ? [] : exceptions)]
  const alone = (rule: Rule): DirectiveTerms => ({ ...terms, rules: [rule] })
  for (const choices of changes.exceptions ?? []) {
    if (choices.exceptions !== undefined) throw invalid('exceptions', 'must not be nested')
    const added = compileRule(choices, 0, tags, nowMs)
    const isThere = rules.some(
      (each, at) =>
        at > 0 &&
        !rules.some(({ parent }) => parent === at) &&
        meansTheSame(alone(each), alone(added), nowMs),
    )
    if (!isThere) rules.push(added)
  }
  if (rules.length > DIRECTIVE_LIMITS.rulesMax || root.filters.length > 6 || !areRulesValid(rules))
    throw invalid(
      'exceptions',
      `must be fewer than ${DIRECTIVE_LIMITS.rulesMax}, with 6 limits each`,
    )
  return { ...terms, document: null, rules }
}

/** The terms of a grant that means the same, if there is one. */
export function asGrant({
  active,
  exclusive,
  document,
  rules,
}: DirectiveTerms): ConsentTerms | undefined {
  const [{ effect, actors, from, until, actions, purposes, localPurposes, labels, filters }] =
    rules as [Rule]
  const [grantee] = actors
  const byClass = filters.filter((each) => partOf(each) === 'class')
  const byTag = filters.filter((each) => ['type', 'code'].includes(partOf(each)))
  const isPlain =
    active &&
    !exclusive &&
    document === null &&
    rules.length === 1 &&
    effect === 'permit' &&
    until !== NO_END &&
    actors.length === 1 &&
    localPurposes.length === 0 &&
    purposes.length > 0 &&
    actions.length > 0 &&
    !actions.includes('collect') &&
    byClass.length <= 1 &&
    byClass.length + byTag.length === filters.length &&
    byTag.every((each) => each.tags.length <= GRANT_TAGS_MAX)
  const confidentialityMax = labels?.levels.at(-1)
  if (!isPlain || confidentialityMax === undefined) return undefined
  if (grantee?.kind !== 'account' && grantee?.kind !== 'member') return undefined
  return {
    grantee,
    from,
    until,
    requires: byTag.map((each) => each.tags),
    classes: byClass[0]?.classes ?? [],
    confidentialityMax,
    purposes,
    actions: actions as Action[],
  }
}
