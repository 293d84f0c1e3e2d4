/** The regressions that a study asks for instead of a table, and their results. */

/** One regression. Ages and measurements enter as numbers, and other columns as categories. */
export interface Regression {
  /** A Cox model is stratified by site, and treats ties as Breslow does. */
  readonly kind: 'linear' | 'logistic' | 'cox'
  /**
   * A column's name: a measurement or an age for a linear model, a presence or a variant for a
   * logistic one, and a `days` column for Cox. No covariate can be a `days` column.
   */
  readonly outcome: string
  /** Names of columns. By default, the main model takes every column that is no model's outcome. */
  readonly covariates?: readonly string[]
  /** Gives each site its own intercept, in a linear or logistic model. */
  readonly siteIntercepts?: boolean
}

/** Keeps the patients whose number is from `min` to `max`, or whose category is among `values`. */
export interface SubgroupRule {
  readonly column: string
  readonly min?: number
  readonly max?: number
  readonly values?: readonly string[]
}

/** A variation of the main model, from which it takes every field that it leaves out. */
export interface SensitivityAnalysis extends Partial<Regression> {
  readonly name: string
  /** A patient must meet every rule. */
  readonly where?: readonly SubgroupRule[]
}

/** A study's main model, with its sensitivity analyses. */
export interface StudyModel extends Regression {
  /** The reference category by column. It is otherwise `female`, `no` or the first value. */
  readonly references?: Readonly<Record<string, string>>
  readonly sensitivity?: readonly SensitivityAnalysis[]
}

/** An estimate with its 95 % confidence interval. */
export interface ModelEstimate {
  readonly estimate: number
  readonly low: number
  readonly high: number
}

/** One coefficient. That of a number is for each year, or for each unit of the measurement. */
export interface ModelTerm extends ModelEstimate {
  /**
   * `(intercept)`, a column's name such as `age`, or a column and its value: `sex=male`. The term
   * `(site)=2` says how much the intercept of member 2 differs from that of the first site.
   */
  readonly name: string
  /** The intercept has none. */
  readonly column?: string
  /** For a category: its value, the value that it is compared with, and its patients. */
  readonly level?: string
  readonly reference?: string
  readonly patients?: number
  /** It has two significant digits. */
  readonly standardError: number
  /** The power of ten to which the estimate and its interval are rounded. Release 0.4 rounded none. */
  readonly roundedTo?: number
  /** The odds ratio or hazard ratio. An intercept and the terms of a linear model have none. */
  readonly ratio?: ModelEstimate
}

/** The mean and the sample standard deviation of an age, a measurement or the days of follow-up. */
export interface NumberSummary {
  readonly column: string
  readonly mean: number
  readonly standardDeviation: number
  /** The power of ten to which both are rounded. */
  readonly roundedTo: number
}

/** The exact number of patients in each category that has any. */
export interface CategorySummary {
  readonly column: string
  readonly levels: readonly { readonly level: string; readonly patients: number }[]
}

/** Describes the analysed patients. A sensitivity analysis lists only columns that the main model lacks. */
export interface PatientTable {
  /** The covariates, and the outcome of a linear or logistic model, in the study's order. */
  readonly columns: readonly (NumberSummary | CategorySummary)[]
  /** For a Cox model: the days until the event or the censoring, and their rounded sum. */
  readonly followUp?: NumberSummary & { readonly personDays: number }
}

/**
 * The way from the consenting patients of all sites to the analysed ones. Each count is rounded down
 * to a multiple of `roundedTo`: with 5, a count of 45 means 45 to 49, and 0 means fewer than 5.
 */
export interface PatientFlow {
  readonly roundedTo: number
  readonly consenting: number
  readonly cohort: number
  /** Patients of the cohort who break a `where` rule. It is absent if there is no such rule. */
  readonly outsideSubgroup?: number
  /** Those of the others who lack at least one value. */
  readonly incomplete: number
  /** How many of them lack each column that can be empty. */
  readonly missing: readonly { readonly column: string; readonly patients: number }[]
  /** Patients with every value who were left out so that no difference of results isolates anyone. */
  readonly withheld: number
}

/** The result of one regression. */
export interface ModelFit extends Pick<Regression, 'kind' | 'outcome'> {
  /** The patients of all sites on whom the model was fitted. */
  readonly patients: number
  /** Those of them who had the outcome. A linear model has none. */
  readonly events?: number
  /** Whether at least k patients of the cohort were left out for a missing value. */
  readonly hasIncomplete: boolean
  readonly rounds: number
  readonly terms: readonly ModelTerm[]
  /** A model that a site fitted with release 0.4 has no table and no flow. */
  readonly table?: PatientTable
  readonly flow?: PatientFlow
}

/** Why a model is not released. */
export interface ModelRefusal {
  readonly code: string
  readonly message: string
}

/** A sensitivity analysis that is refused takes nothing from the study's other results. */
export type SensitivityResult =
  | { readonly name: string; readonly fit: ModelFit }
  | { readonly name: string; readonly refusal: ModelRefusal }

/** The main model's result, with those of its sensitivity analyses. */
export interface FittedModel extends ModelFit {
  /** Counts the study's fits from 1. */
  readonly number: number
  readonly timeMs: number
  readonly sensitivity?: readonly SensitivityResult[]
  /** What could mislead, such as a code that hardly any patient has. */
  readonly warnings?: readonly string[]
}

/** An earlier result of the steward's site that shares patients with the study under review. */
export interface EarlierResult {
  /** The study's id and name. */
  readonly id: string
  readonly name: string
  readonly kind: 'model' | 'table'
  /** The name of a sensitivity analysis. */
  readonly analysis?: string
  /** Its patients at this site, and how many of them are in the present cohort. */
  readonly patients: number
  readonly shared: number
}

/** What the site would do with one of a study's results today. Only its steward may learn this. */
export interface ReleaseCheck {
  /** The name of a sensitivity analysis. The main model, or a table, has none. */
  readonly analysis?: string
  /** The site's patients that it would use, and those that it would leave out to isolate nobody. */
  readonly patients: number
  readonly withheld: number
  /** The site would refuse it. */
  readonly refusal?: ModelRefusal
  /** It is refused for this reason unless the other sites' patients make up the difference. */
  readonly possibleRefusal?: ModelRefusal
}
