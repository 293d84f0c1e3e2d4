/** Fits a model whose counts have passed, and states its coefficients in the columns' own units. */
import type { ModelFit, ModelTerm } from '../../client/model-types.ts'
import type { Study } from '../../client/study-types.ts'
import type { Channel, Exchange } from './channel.ts'
import type { Counts } from './counts.ts'
import { demandSpreadInfluence } from './influence.ts'
import { dot, total, unitVector, type Vector } from './matrix.ts'
import { maximize } from './newton.ts'
import { covariatesOf, outcomeOf, type Variable } from './variables.ts'

const INTERCEPT = '(intercept)'
/** Leaves room below the largest double for a ratio's rounding. */
const RATIO_MAX = 1e300
const NORMAL_QUANTILE = 1.959963984540054

/** Student's 97.5 % quantile as a series in 1 / `degrees`. It has six digits from 18 degrees on. */
function studentQuantile(degrees: number): number {
  const z = NORMAL_QUANTILE
  const series = [
    z,
    (z ** 3 + z) / 4,
    (5 * z ** 5 + 16 * z ** 3 + 3 * z) / 96,
    (3 * z ** 7 + 19 * z ** 5 + 17 * z ** 3 - 15 * z) / 384,
    (79 * z ** 9 + 776 * z ** 7 + 1482 * z ** 5 - 1920 * z ** 3 - 945 * z) / 92_160,
  ]
  return total(series.map((term, power) => term / degrees ** power))
}

/**
 * Each variable is centred on its mean over all sites, which keeps the matrices well conditioned.
 * It is also divided by its public range, so that the sums fit their fixed-point numbers.
 */
export function* fitModel(channel: Channel, study: Study, counts: Counts): Exchange<ModelFit> {
  const { patients, hasIncomplete, variables } = counts
  const { kind } = study.model!
  const covariates = covariatesOf(study, variables)
  const outcome = outcomeOf(study, variables)
  const means = yield* channel.sum(
    [...covariates, outcome].map(({ values }) => total(values) / patients),
  )
  const rows = outcome.values.map((_, patient) =>
    covariates.map(({ values, range }, at) => (values[patient]! - means[at]!) / range),
  )
  yield* demandSpreadInfluence(channel, covariates, rows, { patients, k: study.privacy.k })

  const hasIntercept = kind !== 'cox'
  const parameters = hasIntercept ? [{ name: INTERCEPT }, ...covariates] : covariates
  const centre = kind === 'linear' ? means.at(-1)! : 0
  const firstOf = (column: string): Variable => variables.find((each) => each.column === column)!
  const days = firstOf(outcome.column).values
  const observations = rows.map((row, patient) => ({
    x: hasIntercept ? [1, ...row] : row,
    y: (outcome.values[patient]! - centre) / outcome.range,
    days: days[patient]!,
  }))
  const { beta, varianceOf, rounds } = yield* maximize(channel, {
    kind,
    parameters,
    observations,
    patients,
  })

  const quantile = kind === 'linear' ? studentQuantile(patients - beta.length) : NORMAL_QUANTILE
  const termOf = (name: string, weights: Vector, offset = 0): ModelTerm => {
    const estimate = offset + outcome.range * dot(weights, beta)
    const standardError = outcome.range * Math.sqrt(varianceOf(weights))
    const margin = quantile * standardError
    return { name, estimate, standardError, low: estimate - margin, high: estimate + margin }
  }
  const terms = covariates.map(({ name, column, level, range, patients: count }, at): ModelTerm => {
    const weights = unitVector(beta.length, at + Number(hasIntercept)).map((unit) => unit / range)
    const category = level !== undefined && {
      level,
      reference: firstOf(column).level!,
      patients: count!,
    }
    const term = { ...termOf(name, weights), column, ...category }
    return kind === 'linear' ? term : withRatio(term)
  })
  const atZero = [1, ...covariates.map(({ range }, at) => -means[at]! / range)]
  return {
    kind,
    outcome: outcome.column,
    patients,
    ...(outcome.patients !== undefined && { events: outcome.patients }),
    hasIncomplete,
    rounds,
    terms: hasIntercept ? [termOf(INTERCEPT, atZero, centre), ...terms] : terms,
  }
}

/** The ratio for a unit far above a measurement's values can exceed any number, and is left out. */
function withRatio(term: ModelTerm): ModelTerm {
  const ratio = {
    estimate: Math.exp(term.estimate),
    low: Math.exp(term.low),
    high: Math.exp(term.high),
  }
  return ratio.low > 1 / RATIO_MAX && ratio.high < RATIO_MAX ? { ...term, ratio } : term
}
