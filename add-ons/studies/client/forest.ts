/** The axis of a forest plot. */
import type { ModelEstimate } from './model-types.ts'

interface Axis {
  /** The values at the left end, in the middle and at the right end. */
  readonly ticks: readonly number[]
  /** A coefficient's place, in percent of the width. */
  readonly place: (coefficient: number) => number
}

/**
 * The axis holds every interval, and has "no effect" in its middle. A coefficient is the logarithm
 * of its ratio, so labelling the same places with ratios gives a logarithmic axis.
 */
export function forestAxis(terms: readonly ModelEstimate[], isRatio: boolean): Axis {
  const reach = Math.max(0, ...terms.flatMap(({ low, high }) => [-low, high])) || 1
  return {
    ticks: [-reach, 0, reach].map((each) => (isRatio ? Math.exp(each) : each)),
    place: (coefficient) => 50 + (50 * coefficient) / reach,
  }
}
