/** Refuses covariates of which a combination singles out a few patients. No outcome is read here. */
import { studyError } from '../errors.ts'
import type { Channel, Exchange } from './channel.ts'
import {
  addOuter,
  dot,
  inverseForm,
  solve,
  total,
  triangleSize,
  unitVector,
  zeros,
} from './matrix.ts'
import type { Factor, Vector } from './matrix.ts'
import { independentFactor } from './newton.ts'
import type { Variable } from './variables.ts'

/** At a leverage or a share of 1, the model reproduces those patients' outcome exactly. */
const INFLUENCE_MAX = 0.9
const ADVICE = 'narrow the bounds, or remove one of two similar columns'

/**
 * A least-squares coefficient is a weighted sum of outcomes. Returns each row's share of the squared
 * weights, which add up to 1 over all sites. If a combination of columns is zero for all but a few
 * patients, those patients hold nearly all the weight of each of these columns.
 */
function weightShares(factor: Factor, rows: readonly Vector[], covariate: number): number[] {
  const direction = solve(factor, unitVector(factor.length, covariate))
  return rows.map((row) => dot(row, direction) ** 2 / direction[covariate]!)
}

/** `rows` are centred. All sites refuse together, so that a refusal does not show a patient's hospital. */
export function* demandSpreadInfluence(
  channel: Channel,
  covariates: readonly Variable[],
  rows: readonly Vector[],
  { patients, k }: { readonly patients: number; readonly k: number },
): Exchange<void> {
  const products = zeros(triangleSize(covariates.length))
  for (const row of rows) addOuter(products, row, 1)
  const factor = independentFactor(yield* channel.sum(products), covariates)
  const hasOutlier = rows.some((row) => 1 / patients + inverseForm(factor, row) > INFLUENCE_MAX)
  // In a category of exactly k patients, each has about ten times this share, so all k count.
  const shareMin = (1 - INFLUENCE_MAX) / k
  const heavy = covariates.map((_, at) =>
    weightShares(factor, rows, at).filter((share) => share > shareMin),
  )
  const [sites, ...totals] = yield* channel.sum([
    Number(hasOutlier),
    ...heavy.map(({ length }) => Math.min(k, length)),
    ...heavy.map(total),
  ])
  if (sites !== 0 || hasOutlier)
    throw studyError('STUDY_MODEL_SMALL', `one patient would decide a coefficient; ${ADVICE}`)
  const shares = totals.slice(covariates.length)
  const narrow = covariates.find((_, at) => totals[at]! < k && shares[at]! > INFLUENCE_MAX)
  if (narrow !== undefined)
    throw studyError(
      'STUDY_MODEL_SMALL',
      `fewer than k = ${k} patients would decide the coefficient of ${narrow.name}; ${ADVICE}`,
    )
}
