/**
 * Translates the stages of an ATLAS definition into a study's cohort.
 *
 * ATLAS filters the entry events three times: by the primary criteria, the additional criteria and
 * the inclusion rules. After each stage it may keep only the first or last event. Only the earliest
 * such limit has an effect, so the filters before it choose the index event, and the rest test it.
 */
import type { StudyExit } from '../../client/study-types.ts'
import { allOf, anyOf, groupRules, selections, withWhere } from './criteria.ts'
import type { Context, Rule } from './criteria.ts'
import { readExit, skipExit } from './exit.ts'
import { plainLine, type Fields } from './fields.ts'

export interface NamedRule {
  readonly name: string
  readonly rule: Rule
}

export interface Cohort {
  readonly index: Rule
  readonly has: NamedRule[]
  readonly lacks: NamedRule[]
  readonly exit?: StudyExit | undefined
}

type Limit = 'first' | 'last' | 'all'

const limitOf = (fields: Fields, key: string): Limit =>
  fields.object(key, (limit) => limit.choice('Type', ['first', 'last', 'all'])) ?? 'first'

function primaryEvents(primary: Fields, context: Context): { events: Rule; limit: Limit } {
  primary.require('CriteriaList')
  const events = anyOf(primary.list('CriteriaList', (each) => selections(each, context)).flat())
  const observed = primary.object('ObservationWindow', (window) => ({
    before: window.integer('PriorDays', 0) || undefined,
    after: window.integer('PostDays', 0) || undefined,
  }))
  const limit = limitOf(primary, 'PrimaryCriteriaLimit')
  if (!observed?.before && !observed?.after) return { events, limit }
  context.note(
    "ObservationWindow counts from a patient's first visit and last event at the site. Other criteria also find earlier history.",
  )
  return { events: withWhere(events, [{ observed }]), limit }
}

const named = (name: string, rules: Rule[]): NamedRule[] =>
  rules.length === 0 ? [] : [{ name: plainLine(name), rule: allOf(rules) }]

export const cohortOf = (definition: Fields, context: Context): Cohort => ({
  ...entryOf(definition, context),
  exit: context.isColumn ? readExit(definition, context) : skipExit(definition, context),
})

function entryOf(definition: Fields, context: Context): Cohort {
  const readGroup = (group: Fields): Rule[] => groupRules(group, context)
  definition.require('PrimaryCriteria')
  const { events = {}, limit: primaryLimit = 'first' } =
    definition.object('PrimaryCriteria', (each) => primaryEvents(each, context)) ?? {}
  const additional = definition.object('AdditionalCriteria', readGroup)
  const inclusions = definition.list('InclusionRules', (rule) => {
    rule.require('expression')
    rule.skip('description')
    return named(rule.text('name') ?? '', rule.object('expression', readGroup) ?? [])
  })
  const qualifiedLimit = limitOf(definition, 'QualifiedLimit')
  const finalLimit = limitOf(definition, 'ExpressionLimit')

  const everyRule = [...named('Additional criteria', additional ?? []), ...inclusions.flat()]
  if (primaryLimit !== 'all') return assemble(primaryLimit, events, everyRule)
  // ATLAS applies this limit only if there are additional criteria.
  if (additional && qualifiedLimit !== 'all')
    return assemble(qualifiedLimit, withWhere(events, additional), inclusions.flat())
  if (finalLimit === 'all' && context.isColumn) return assemble('every', events, everyRule)
  if (finalLimit === 'all')
    context.note(
      'ExpressionLimit lets a patient enter several times. A study takes the first entry.',
    )
  const side = finalLimit === 'last' ? 'last' : 'first'
  return assemble(everyRule.length > 0 ? `${side}-qualifying` : side, events, everyRule)
}

function assemble(pick: string, events: Rule, rules: readonly NamedRule[]): Cohort {
  const { has = [], lacks = [] } = Object.groupBy(rules, ({ rule }) =>
    rule['atMost'] === 0 ? 'lacks' : 'has',
  )
  return {
    index: { pick, ...events },
    has,
    lacks: lacks.map(({ name, rule }) => ({ name, rule: { ...rule, atMost: undefined } })),
  }
}
