/** Splits a study into its analyses: the main model, and then each sensitivity analysis. */
import type { SensitivityAnalysis, StudyModel, SubgroupRule } from '../../client/model-types.ts'
import type { Study } from '../../client/study-types.ts'

export const SENSITIVITY_ANALYSES_MAX = 8

export interface Analysis {
  /** The main model has none. */
  readonly name: string | undefined
  /** The study with this one model, and with only its outcome and covariates as columns. */
  readonly study: Study
  readonly where: readonly SubgroupRule[]
  /** The names of the columns that its table of patients describes. */
  readonly described: readonly string[]
  /** The names of the columns that it needs, also for its subgroup, and that a patient can lack. */
  readonly mayBeMissing: readonly string[]
}

/** Lists the analyses of a study that has a model, with every default filled in. */
export function listAnalyses(study: Study): Analysis[] {
  const { sensitivity = [], ...model } = study.model!
  const outcomes = new Set([model, ...sensitivity].map(({ outcome }) => outcome))
  const covariates = model.covariates ?? columnNames(study).filter((name) => !outcomes.has(name))
  const main = withOneModel(study, model, covariates)
  return [
    {
      name: undefined,
      study: main,
      where: [],
      described: columnNames(main),
      mayBeMissing: keepOptional(study, columnNames(main)),
    },
    ...sensitivity.map((variation) => varyMainModel(study, main, variation)),
  ]
}

function varyMainModel(
  study: Study,
  main: Study,
  { name, where = [], ...changes }: SensitivityAnalysis,
): Analysis {
  // A column that has one value in the whole subgroup cannot be a covariate there.
  const constant = where.filter(({ values }) => values?.length === 1).map(({ column }) => column)
  const inherited = main.model!.covariates!.filter(
    (column) => column !== changes.outcome && !constant.includes(column),
  )
  const varied = withOneModel(
    study,
    { ...main.model!, ...changes },
    changes.covariates ?? inherited,
  )
  const described = columnNames(varied).filter((column) => !columnNames(main).includes(column))
  const needed = [...columnNames(varied), ...where.map(({ column }) => column)]
  return { name, study: varied, where, described, mayBeMissing: keepOptional(study, needed) }
}

/** Keeps the columns that can be empty. */
function keepOptional({ columns }: Study, names: readonly string[]): string[] {
  return columns
    .filter(({ name, kind }) => names.includes(name) && (kind === 'measurement' || kind === 'days'))
    .map(({ name }) => name)
}

function withOneModel(study: Study, model: StudyModel, covariates: readonly string[]): Study {
  const used = [model.outcome, ...covariates]
  // A Cox model has a stratum for each site instead, and a single site has the one intercept.
  const siteIntercepts =
    model.siteIntercepts === true && model.kind !== 'cox' && study.sites.length > 1
  return {
    ...study,
    columns: study.columns.filter(({ name }) => used.includes(name)),
    model: { ...model, covariates, siteIntercepts },
  }
}

export const columnNames = ({ columns }: Study): string[] => columns.map(({ name }) => name)
