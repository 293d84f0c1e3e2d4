/**
 * Rounds results to what their standard errors support. Further digits tell a reader nothing about
 * the population, but would let her solve several results for one patient's value.
 */
import type { ModelEstimate, ModelTerm } from '../../client/model-types.ts'

/** A ratio keeps two significant digits, however uncertain it is. */
const RELATIVE_ERROR_MAX = 0.3

/** The largest power of ten that is at most a third of the standard error (Kelley's rule). */
export const roundingStep = (standardError: number): number =>
  Number(`1e${Math.floor(Math.log10(standardError / 3))}`)

/** Rounds to a power of ten. The detour through text leaves no binary residue, and no negative zero. */
export const roundTo = (value: number, step: number): number =>
  Number((Math.round(value / step) * step).toPrecision(15))

export function roundTerm(term: ModelTerm): ModelTerm {
  const { standardError, ratio } = term
  const roundedTo = roundingStep(standardError)
  // The standard error of a logarithm is the relative error of its ratio.
  const relativeError = Math.min(standardError, RELATIVE_ERROR_MAX)
  const roundRatio = (value: number): number => roundTo(value, roundingStep(value * relativeError))
  return {
    ...term,
    ...mapEstimate(term, (value) => roundTo(value, roundedTo)),
    standardError: Number(standardError.toPrecision(2)),
    roundedTo,
    ...(ratio && { ratio: mapEstimate(ratio, roundRatio) }),
  }
}

function mapEstimate(
  { estimate, low, high }: ModelEstimate,
  change: (value: number) => number,
): ModelEstimate {
  return { estimate: change(estimate), low: change(low), high: change(high) }
}
