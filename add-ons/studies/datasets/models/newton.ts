/**
 * Newton's method over the sums of all sites. Every site runs it, starting from zero, and derives
 * the next coefficients from the totals. No message carries coefficients.
 */
import type { StudyModel } from '../../client/model-types.ts'
import { studyError } from '../errors.ts'
import type { Channel, Exchange } from './channel.ts'
import { sumsAt, type Observation, type Sums } from './likelihood.ts'
import { cholesky, dot, inverseForm, solve, unitVector, zeros } from './matrix.ts'
import type { Factor, Vector } from './matrix.ts'

export const ROUNDS_MAX = 25
/** The squared length of the last step, in standard errors. */
const CONVERGED = 1e-12
/** A relative change of the log-likelihood that rounding can explain. */
const ROUNDING = 1e-11
/** A variance grows without end if its coefficient is infinite. */
const VARIANCE_GROWTH_MAX = 1e6
/** A full step can overshoot the log ratio of a rare category by hundreds. */
const CATEGORY_STEP_MAX = 3

export interface Problem {
  readonly kind: StudyModel['kind']
  readonly parameters: readonly { readonly name: string; readonly level?: string }[]
  /** This site's own. */
  readonly observations: readonly Observation[]
  /** Those of all sites. */
  readonly patients: number
}

export interface Solution {
  readonly beta: Vector
  /** The variance of a weighted sum of the coefficients. */
  varianceOf(weights: Vector): number
  readonly rounds: number
}

const unstable = (message: string): Error => studyError('STUDY_MODEL_UNSTABLE', message)

const separated = (name: string): Error =>
  unstable(
    `${name} predicts the outcome perfectly for some patients (separation), so no estimate is finite`,
  )

/** Throws `STUDY_MODEL_UNSTABLE` naming the first parameter that the earlier ones determine. */
export function independentFactor(matrix: Vector, parameters: Problem['parameters']): Factor {
  const factor = cholesky(matrix, parameters.length)
  const dependent = parameters[factor.length]
  if (dependent === undefined) return factor
  throw unstable(
    `${dependent.name} follows from other columns or from the site (collinearity); remove it`,
  )
}

function* totalsAt(channel: Pick<Channel, 'sum'>, problem: Problem, beta: Vector): Exchange<Sums> {
  const own = sumsAt(problem.kind, problem.observations, beta)
  const totals = yield* channel.sum([own.logLikelihood, ...own.score, ...own.information])
  const end = 1 + beta.length
  return { logLikelihood: totals[0]!, score: totals.slice(1, end), information: totals.slice(end) }
}

/** Throws `STUDY_MODEL_UNSTABLE`, at the latest after `ROUNDS_MAX` sums. */
export function* maximize(channel: Pick<Channel, 'sum'>, problem: Problem): Exchange<Solution> {
  const { kind, parameters, patients } = problem
  const size = parameters.length
  let best = { beta: zeros(size), logLikelihood: -Infinity }
  let step = zeros(size)
  let first: Point | undefined
  for (let rounds = 1; rounds <= ROUNDS_MAX; rounds++) {
    const beta = moved(best.beta, step)
    const { logLikelihood, score, information } = yield* totalsAt(channel, problem, beta)
    if (logLikelihood < best.logLikelihood * (1 + ROUNDING)) {
      step = step.map((value) => value / 2)
      continue
    }
    best = { beta, logLikelihood }
    first ??= { logLikelihood, factor: independentFactor(information, parameters) }
    const factor = cholesky(information, size)
    demandFinite(problem, first, { logLikelihood, factor })
    const dispersion = kind === 'linear' ? (-2 * logLikelihood) / (patients - size) : 1
    step = solve(factor, score)
    if (dot(step, score) <= CONVERGED * dispersion) {
      const varianceOf = (weights: Vector): number => dispersion * inverseForm(factor, weights)
      return { beta: moved(beta, step), varianceOf, rounds }
    }
    if (kind !== 'linear') step = shortened(step, parameters)
  }
  throw unstable(
    `the model did not converge in ${ROUNDS_MAX} rounds; use fewer columns or narrower bounds`,
  )
}

const moved = (beta: Vector, step: Vector): number[] => beta.map((value, at) => value + step[at]!)

function shortened(step: Vector, parameters: Problem['parameters']): number[] {
  const ofCategories = step.filter((_, at) => parameters[at]!.level !== undefined)
  const longest = Math.max(CATEGORY_STEP_MAX, ...ofCategories.map(Math.abs))
  return step.map((value) => value * (CATEGORY_STEP_MAX / longest))
}

interface Point {
  readonly logLikelihood: number
  readonly factor: Factor
}

/** Stops a hopeless fit early, because further rounds would put all weight on a few patients. */
function demandFinite({ kind, parameters }: Problem, first: Point, now: Point): void {
  if (kind === 'linear') {
    if (now.logLikelihood < first.logLikelihood * ROUNDING) return
    throw unstable('the outcome follows exactly from the other columns (collinearity)')
  }
  // A likelihood above one half means that every single outcome is predicted correctly.
  if (now.logLikelihood > -Math.LN2 || now.factor.length < parameters.length)
    throw separated('a column or a combination of columns')
  const growing = parameters.findLast((_, at) => {
    const unit = unitVector(parameters.length, at)
    return inverseForm(now.factor, unit) > VARIANCE_GROWTH_MAX * inverseForm(first.factor, unit)
  })
  if (growing !== undefined) throw separated(growing.name)
}
