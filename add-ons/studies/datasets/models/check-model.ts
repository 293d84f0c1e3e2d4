/** The form and the rules of a study file's `model`. */
import { Type } from 'typebox'
import type { Regression, StudyModel, SubgroupRule } from '../../client/model-types.ts'
import type { Study, StudyColumn } from '../../client/study-types.ts'
import { demand, invalid, isDistinct } from '../check-criteria.ts'
import { valuesOf } from '../columns.ts'
import { columnNames, listAnalyses, SENSITIVITY_ANALYSES_MAX } from './analyses.ts'
import { parameterCount, variablesOf } from './variables.ts'

const PARAMETERS_MAX = 40
const OUTCOMES: Readonly<Record<StudyModel['kind'], readonly StudyColumn['kind'][]>> = {
  linear: ['measurement', 'age'],
  logistic: ['presence', 'variant'],
  cox: ['days'],
}

const CLOSED = { additionalProperties: false }
const modelKind = Type.Enum(['linear', 'logistic', 'cox'])
const columnName = Type.String({ minLength: 1, maxLength: 40 })
const category = Type.String({ minLength: 1, maxLength: 200 })
const adjustment = {
  covariates: Type.Optional(Type.Array(columnName, { minItems: 1, maxItems: 24 })),
  siteIntercepts: Type.Optional(Type.Boolean()),
}
const subgroupRule = Type.Object(
  {
    column: columnName,
    min: Type.Optional(Type.Number()),
    max: Type.Optional(Type.Number()),
    values: Type.Optional(Type.Array(category, { minItems: 1, maxItems: 200 })),
  },
  CLOSED,
)
const sensitivityAnalysis = Type.Object(
  {
    name: Type.String({ pattern: '^[a-z][a-z0-9_-]{0,47}$' }),
    kind: Type.Optional(modelKind),
    outcome: Type.Optional(columnName),
    ...adjustment,
    where: Type.Optional(Type.Array(subgroupRule, { minItems: 1, maxItems: 8 })),
  },
  CLOSED,
)

export const modelSchema = Type.Object(
  {
    kind: modelKind,
    outcome: columnName,
    ...adjustment,
    references: Type.Optional(Type.Record(Type.String(), category)),
    sensitivity: Type.Optional(
      Type.Array(sensitivityAnalysis, { maxItems: SENSITIVITY_ANALYSES_MAX }),
    ),
  },
  CLOSED,
)

/** Checks the main model and each sensitivity analysis. Throws `STUDY_INVALID`. */
export function checkModel(study: Study, model: StudyModel): void {
  const { series, reward, privacy } = study
  for (const [field, value] of Object.entries({ series, reward, 'privacy.l': privacy.l }))
    demand(value === undefined, field, 'cannot be combined with a model')
  const { sensitivity = [], references = {} } = model
  const names = ['main', ...sensitivity.map(({ name }) => name)]
  demand(isDistinct(names), 'model.sensitivity', 'must have different names, and none may be main')

  const analyses = listAnalyses(study)
  const written = [model, ...sensitivity]
  for (const [at, analysis] of analyses.entries()) {
    const path = at === 0 ? 'model' : `model.sensitivity.${at - 1}`
    checkRegression(study, analysis.study, written[at]!, path)
    for (const [index, rule] of analysis.where.entries())
      checkSubgroupRule(study, rule, `${path}.where.${index}`)
  }
  const covariates = analyses.flatMap((analysis) => analysis.study.model!.covariates!)
  for (const [name, reference] of Object.entries(references)) {
    demand(covariates.includes(name), 'model.references', 'must have covariates as its keys')
    const path = `model.references.${name}`
    checkCategories(findColumn(study, name, path), [reference], path)
  }
  const used = analyses.flatMap((analysis) => [
    ...columnNames(analysis.study),
    ...analysis.where.map(({ column }) => column),
  ])
  for (const [at, { name }] of study.columns.entries())
    demand(used.includes(name), `columns.${at}`, `(${name}) is used by no model; remove it`)
}

function checkRegression(
  study: Study,
  analysed: Study,
  written: Partial<Regression>,
  path: string,
): void {
  const { kind, outcome, covariates = [] } = analysed.model!
  const kinds = OUTCOMES[kind]
  demand(
    study.columns.some((column) => column.name === outcome && kinds.includes(column.kind)),
    `${path}.outcome`,
    `must name a column of the kind ${kinds.join(' or ')} for a ${kind} model`,
  )
  demand(covariates.length > 0, path, 'needs a covariate beside the outcome')
  demand(
    isDistinct([outcome, ...covariates]),
    `${path}.covariates`,
    'must name each column once, and not the outcome',
  )
  for (const [at, name] of covariates.entries()) {
    const column = findColumn(study, name, `${path}.covariates.${at}`)
    const field = `columns.${study.columns.indexOf(column)}`
    demand(column.kind !== 'days', field, 'is of the kind days, which cannot be a covariate')
  }
  demand(
    kind !== 'cox' || written.siteIntercepts !== true,
    `${path}.siteIntercepts`,
    'is not for a Cox model, which always has a stratum for each site',
  )
  const count = parameterCount(analysed, variablesOf(analysed, []))
  demand(count <= PARAMETERS_MAX, path, `has ${count} parameters; the limit is ${PARAMETERS_MAX}`)
}

function checkSubgroupRule(study: Study, rule: SubgroupRule, path: string): void {
  const { min, max, values } = rule
  const column = findColumn(study, rule.column, `${path}.column`)
  demand(column.kind !== 'days', `${path}.column`, 'cannot be of the kind days')
  const hasBounds = min !== undefined || max !== undefined
  if (isNumeric(column)) {
    demand(hasBounds && values === undefined, path, 'needs min or max, and no values, for a number')
    demand((min ?? -Infinity) <= (max ?? Infinity), `${path}.min`, 'is above max')
    return
  }
  if (hasBounds || values === undefined)
    throw invalid(path, 'needs values, and no min or max, for a category')
  checkCategories(column, values, `${path}.values`)
}

function checkCategories(column: StudyColumn, values: readonly string[], path: string): void {
  demand(!isNumeric(column), path, 'is a number, and has no categories')
  const categories = valuesOf(column)
  const areKnown = values.every((value) => categories.includes(value))
  demand(areKnown, path, `must be among ${categories.join(', ')}`)
}

function findColumn(study: Study, name: string, path: string): StudyColumn {
  const column = study.columns.find((each) => each.name === name)
  if (column !== undefined) return column
  throw invalid(path, `must name one of the columns ${columnNames(study).join(', ')}`)
}

const isNumeric = ({ kind }: StudyColumn): boolean => kind === 'age' || kind === 'measurement'
