/** A model as it is typed, and its form in a study file. */
import type { StudyModel } from 'stele/portal'
import { defaultCovariates, inheritedCovariates } from './covariates.ts'
import { numberOf } from './criterion-draft.ts'

/** What a model needs to know of a column. */
export interface ModelColumn {
  readonly name: string
  readonly kind: string
  readonly values?: readonly string[]
  readonly categories?: readonly { readonly name: string }[]
}

/** A field that is absent keeps its default. */
export interface RegressionDraft {
  /** The name of the column that the model explains. It is empty until one is chosen. */
  readonly outcome: string
  readonly covariates?: readonly string[] | undefined
  readonly siteIntercepts?: boolean | undefined
}

export interface RuleDraft {
  readonly column: string
  readonly min: string
  readonly max: string
  readonly values: readonly string[]
}

export interface SensitivityDraft extends RegressionDraft {
  readonly name: string
  /** Only a loaded file states it. The outcome decides it. */
  readonly kind?: StudyModel['kind']
  readonly where: readonly RuleDraft[]
}

export interface ModelDraft extends RegressionDraft {
  readonly references: ReadonlyMap<string, string>
  readonly sensitivity: readonly SensitivityDraft[]
}

const MODEL_KINDS: Readonly<Record<string, StudyModel['kind']>> = {
  age: 'linear',
  measurement: 'linear',
  presence: 'logistic',
  variant: 'logistic',
  days: 'cox',
}

export const emptyRule = (): RuleDraft => ({ column: '', min: '', max: '', values: [] })
export const emptySensitivity = (): SensitivityDraft => ({ name: '', outcome: '', where: [] })
export const emptyModel = (): ModelDraft => ({
  outcome: '',
  references: new Map(),
  sensitivity: [],
})

/** Writes a number without an exponent, which the form does not read. */
const typed = (bound: number | undefined): string =>
  bound?.toLocaleString('en', { useGrouping: false, maximumSignificantDigits: 21 }) ?? ''

export function loadModel(model: StudyModel): ModelDraft {
  const { outcome, covariates, siteIntercepts, references = {}, sensitivity = [] } = model
  return {
    outcome,
    covariates,
    siteIntercepts,
    references: new Map(Object.entries(references)),
    sensitivity: sensitivity.map(({ where = [], ...analysis }) => ({
      outcome: '',
      ...analysis,
      where: where.map((rule) => ({
        values: [],
        ...rule,
        min: typed(rule.min),
        max: typed(rule.max),
      })),
    })),
  }
}

/** The regression that an outcome needs. It is undefined if no such column can be an outcome. */
export function regressionKind(
  columns: readonly ModelColumn[],
  outcome: string,
): StudyModel['kind'] | undefined {
  const column = columns.find(({ name }) => name !== '' && name === outcome)
  return column && MODEL_KINDS[column.kind]
}

/** Lists a column's categories. A number has none. */
export function listCategories(columns: readonly ModelColumn[], name: string): string[] {
  const column = columns.find((each) => each.name === name)
  if (column?.values) return [...column.values, 'other']
  if (column?.categories) return [...column.categories.map((each) => each.name), 'none']
  if (column?.kind === 'sex') return ['female', 'male', 'other']
  return regressionKind(columns, name) === 'logistic' ? ['no', 'yes'] : []
}

export const possibleCovariates = (columns: readonly ModelColumn[], outcome: string): string[] =>
  columns
    .filter(({ name, kind }) => name !== '' && name !== outcome && kind !== 'days')
    .map(({ name }) => name)

/** Lists the covariates of a sensitivity analysis, or without one those of the main model. */
export function chosenCovariates(
  columns: readonly ModelColumn[],
  model: ModelDraft,
  analysis?: SensitivityDraft,
): string[] {
  const chosen = analysis
    ? (analysis.covariates ?? inheritedCovariates(chosenCovariates(columns, model), analysis))
    : (model.covariates ?? defaultCovariates(columns, [model, ...model.sensitivity]))
  const possible = possibleCovariates(columns, analysis?.outcome || model.outcome)
  return chosen.filter((name) => possible.includes(name))
}

/** Lists the categorical covariates of all analyses, each of which can have a reference. */
export function categoricalCovariates(
  columns: readonly ModelColumn[],
  model: ModelDraft,
): string[] {
  const further = model.sensitivity.flatMap((each) => chosenCovariates(columns, model, each))
  const all = new Set([...chosenCovariates(columns, model), ...further])
  return [...all].filter((name) => listCategories(columns, name).length > 0)
}

/**
 * Writes the study file's `model`. A choice that the form no longer shows, such as the reference of
 * a removed column, is left out. Fields that are undefined drop out of the JSON.
 */
export function writeModel(columns: readonly ModelColumn[], model: ModelDraft): object | undefined {
  const kind = regressionKind(columns, model.outcome)
  if (kind === undefined) return undefined
  const categorical = categoricalCovariates(columns, model)
  const references = [...model.references].filter(
    ([name, value]) => categorical.includes(name) && listCategories(columns, name).includes(value),
  )
  const sensitivity = model.sensitivity.map((each) => writeSensitivity(columns, model, each))
  return {
    kind,
    outcome: model.outcome,
    covariates: model.covariates && chosenCovariates(columns, model),
    siteIntercepts: kind === 'cox' ? undefined : model.siteIntercepts,
    references: references.length > 0 ? Object.fromEntries(references) : undefined,
    sensitivity: sensitivity.length > 0 ? sensitivity : undefined,
  }
}

function writeSensitivity(
  columns: readonly ModelColumn[],
  model: ModelDraft,
  analysis: SensitivityDraft,
): object {
  const kind = regressionKind(columns, analysis.outcome || model.outcome)
  const inheritsKind = !analysis.kind && kind === regressionKind(columns, model.outcome)
  // A rule whose column was removed stays, and is refused, so that no subgroup widens unnoticed.
  const where = analysis.where.map(({ column, min, max, values }) => {
    const categories = listCategories(columns, column)
    if (categories.length === 0) return { column, min: numberOf(min), max: numberOf(max) }
    return { column, values: values.filter((value) => categories.includes(value)) }
  })
  return {
    name: analysis.name.trim(),
    kind: inheritsKind ? undefined : kind,
    outcome: analysis.outcome || undefined,
    covariates: analysis.covariates && chosenCovariates(columns, model, analysis),
    siteIntercepts: kind === 'cox' ? undefined : analysis.siteIntercepts,
    where: where.length > 0 ? where : undefined,
  }
}
