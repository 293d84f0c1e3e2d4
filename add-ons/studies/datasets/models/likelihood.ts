/** One site's log-likelihood, score vector and information matrix, for each kind of model. */
import type { StudyModel } from '../../client/model-types.ts'
import { addOuter, addScaled, dot, triangleSize, zeros, type Vector } from './matrix.ts'

export interface Observation {
  readonly x: Vector
  /** A number for a linear model. Otherwise 1 for an event, and 0 for none. */
  readonly y: number
  /** Only a Cox model reads it. */
  readonly days: number
}

export interface Sums {
  logLikelihood: number
  readonly score: number[]
  readonly information: number[]
}

type Accumulate = (sums: Sums, observations: readonly Observation[], beta: Vector) => void

/** The logarithm of e^a + e^b, without overflow. */
const logAdd = (a: number, b: number): number =>
  Math.max(a, b) + Math.log1p(Math.exp(-Math.abs(a - b)))

/** The variance is taken as 1, so the log-likelihood is half the residual sum of squares, negated. */
const linear: Accumulate = (sums, observations, beta) => {
  for (const { x, y } of observations) {
    const residual = y - dot(x, beta)
    sums.logLikelihood -= (residual * residual) / 2
    addScaled(sums.score, x, residual)
    addOuter(sums.information, x, 1)
  }
}

const logistic: Accumulate = (sums, observations, beta) => {
  for (const { x, y } of observations) {
    const predictor = dot(x, beta)
    const probability = 1 / (1 + Math.exp(-predictor))
    sums.logLikelihood += y * predictor - logAdd(0, predictor)
    addScaled(sums.score, x, y - probability)
    addOuter(sums.information, x, probability * (1 - probability))
  }
}

/**
 * Breslow's partial likelihood of one stratum. It goes back in time, so the risk set only grows. The
 * set's weighted mean and covariance are updated directly, because sums of weights can overflow.
 */
const cox: Accumulate = (sums, observations, beta) => {
  const mean = zeros(beta.length)
  const covariance = zeros(sums.information.length)
  let logWeight = -Infinity
  const byDay = [...Map.groupBy(observations, ({ days }) => days)].sort(([a], [b]) => b - a)
  for (const [, tied] of byDay) {
    for (const { x } of tied) {
      const predictor = dot(x, beta)
      logWeight = logAdd(logWeight, predictor)
      const share = Math.exp(predictor - logWeight)
      const deviation = x.map((value, at) => value - mean[at]!)
      addScaled(mean, deviation, share)
      addOuter(covariance, deviation, share)
      addScaled(covariance, covariance, -share)
    }
    for (const { x } of tied.filter(({ y }) => y === 1)) {
      sums.logLikelihood += dot(x, beta) - logWeight
      addScaled(sums.score, x, 1)
      addScaled(sums.score, mean, -1)
      addScaled(sums.information, covariance, 1)
    }
  }
}

const KINDS = { linear, logistic, cox }

export function sumsAt(
  kind: StudyModel['kind'],
  observations: readonly Observation[],
  beta: Vector,
): Sums {
  const { length } = beta
  const sums = { logLikelihood: 0, score: zeros(length), information: zeros(triangleSize(length)) }
  KINDS[kind](sums, observations, beta)
  return sums
}
