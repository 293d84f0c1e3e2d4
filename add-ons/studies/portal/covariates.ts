/** The covariates that an analysis has if it names none. A test compares them with the engine's. */
import type { SensitivityAnalysis, SubgroupRule } from 'stele/portal'

interface Variation extends Pick<SensitivityAnalysis, 'outcome'> {
  readonly where?: readonly Pick<SubgroupRule, 'column' | 'values'>[]
}

/** The main model takes every column that is no analysis's outcome. */
export const defaultCovariates = (
  columns: readonly { readonly name: string }[],
  analyses: readonly Variation[],
): string[] =>
  columns
    .map(({ name }) => name)
    .filter((name) => analyses.every(({ outcome }) => outcome !== name))

/** A sensitivity analysis drops its own outcome, and each column with one value in its subgroup. */
export function inheritedCovariates(
  main: readonly string[],
  { outcome, where = [] }: Variation,
): string[] {
  const constant = where.filter(({ values }) => values?.length === 1).map(({ column }) => column)
  return main.filter((name) => name !== outcome && !constant.includes(name))
}
