/** A regression that a study asks for instead of a table, and its result. */

/**
 * Every column of the study but the outcome is a covariate. Ages and measurements enter as
 * numbers, and other columns as categories, whose reference is `female`, `no` or the first value.
 */
export interface StudyModel {
  /** A Cox model is stratified by site, and treats ties as Breslow does. */
  readonly kind: 'linear' | 'logistic' | 'cox'
  /**
   * A column's name: a measurement or an age for a linear model, a presence or a variant for a
   * logistic one, and a `days` column for Cox. No covariate can be a `days` column.
   */
  readonly outcome: string
}

/** An estimate with its 95 % confidence interval. */
export interface ModelEstimate {
  readonly estimate: number
  readonly low: number
  readonly high: number
}

/** One coefficient. That of a number is for each year, or for each unit of the measurement. */
export interface ModelTerm extends ModelEstimate {
  /** `(intercept)`, a column's name such as `age`, or a column and its value: `sex=male`. */
  readonly name: string
  /** The intercept has none. */
  readonly column?: string
  /** For a category: its value, the value that it is compared with, and its patients. */
  readonly level?: string
  readonly reference?: string
  readonly patients?: number
  readonly standardError: number
  /** The odds ratio or hazard ratio. An intercept and the terms of a linear model have none. */
  readonly ratio?: ModelEstimate
}

export interface FittedModel extends StudyModel {
  /** Counts the study's fits from 1. */
  readonly number: number
  readonly timeMs: number
  /** The patients of all sites on whom the model was fitted. */
  readonly patients: number
  /** Those of them who had the outcome. A linear model has none. */
  readonly events?: number
  /** Whether at least k patients of the cohort were left out for a missing value. */
  readonly hasIncomplete: boolean
  readonly rounds: number
  readonly terms: readonly ModelTerm[]
  /** What could mislead, such as a code that hardly any patient has. */
  readonly warnings?: readonly string[]
}
