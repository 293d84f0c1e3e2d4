/** A study's analyses in English. */
import { unitOf } from '../../client/describe-fit.ts'
import type { SubgroupRule } from '../../client/model-types.ts'
import type { Study } from '../../client/study-types.ts'
import type { Analysis } from './analyses.ts'

function ruleWords(study: Study, { column, min, max, values }: SubgroupRule): string {
  if (values) return `${column} is ${values.join(' or ')}`
  const bounds: string[] = []
  if (min !== undefined) bounds.push(`at least ${min}`)
  if (max !== undefined) bounds.push(`at most ${max}`)
  return `${column} is ${bounds.join(' and ')} ${unitOf(study, column)}`
}

/** Describes one of the study's analyses with its subgroup. A fit's terms name their references. */
export function analysisWords(study: Study, analysis: Analysis): string {
  const { kind, outcome, covariates = [], siteIntercepts } = analysis.study.model!
  const parts = [
    `${kind === 'cox' ? 'Cox' : kind} regression of ${outcome} on ${covariates.join(', ')}`,
  ]
  if (kind === 'cox') parts.push('stratified by site')
  if (siteIntercepts) parts.push('with an intercept for each site')
  const rules = analysis.where.map((rule) => `whose ${ruleWords(study, rule)}`)
  if (rules.length > 0) parts.push(`in the patients ${rules.join(' and ')}`)
  return parts.join(', ')
}
