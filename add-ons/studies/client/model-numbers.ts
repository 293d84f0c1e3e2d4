/** Writes a model's numbers with the digits that were released, and no more. */
import type { ModelEstimate, ModelTerm, NumberSummary } from './model-types.ts'

const UNROUNDED_DIGITS = 4
const ROUNDING_MARGIN = 1.11
const RATIO_DECIMALS_MAX = 12

export const significantText = (value: number, digits: number): string =>
  String(Number(value.toPrecision(digits)))

/** Keeps trailing zeros, which show the precision. Results of release 0.4 have no `roundedTo`. */
function roundedText(value: number, roundedTo: number | undefined): string {
  if (roundedTo === undefined) return significantText(value, UNROUNDED_DIGITS)
  return value.toFixed(Math.max(0, -Math.round(Math.log10(roundedTo))))
}

const intervalText = (
  { estimate, low, high }: ModelEstimate,
  write: (value: number) => string,
): string => `${write(estimate)} (${write(low)} to ${write(high)})`

export const coefficientText = (term: ModelTerm): string =>
  intervalText(term, (value) => roundedText(value, term.roundedTo))

/**
 * Restores the trailing zeros of a rounded ratio. Its step was at most a third of its standard error
 * and a tenth of its value. Both are rounded themselves, so a margin keeps out a zero too many.
 */
function roundedRatioText(value: number, relativeError: number): string {
  const stepMax = ROUNDING_MARGIN * value * Math.min(relativeError / 3, 0.1)
  const decimals = -Math.floor(Math.log10(stepMax))
  if (decimals <= 0 || decimals > RATIO_DECIMALS_MAX) return String(value)
  const padded = value.toFixed(decimals)
  return Number(padded) === value ? padded : String(value)
}

export function ratioText({ ratio, roundedTo, standardError }: ModelTerm): string {
  if (ratio === undefined) return '–'
  if (roundedTo !== undefined)
    return intervalText(ratio, (value) => roundedRatioText(value, standardError))
  return intervalText(ratio, (value) => significantText(value, UNROUNDED_DIGITS))
}

export function standardErrorText({ standardError, roundedTo }: ModelTerm): string {
  if (roundedTo === undefined) return significantText(standardError, UNROUNDED_DIGITS)
  // From 100 on, two digits would be written with an exponent.
  return standardError < 100 ? standardError.toPrecision(2) : String(standardError)
}

export const meanText = ({ mean, standardDeviation, roundedTo }: NumberSummary): string =>
  `${roundedText(mean, roundedTo)} (${roundedText(standardDeviation, roundedTo)})`

export const shareText = (count: number, all: number): string =>
  `${count} (${((100 * count) / all).toFixed(1)} %)`

/** Gives the range that a count stands for which was rounded down to a multiple of `roundedTo`. */
export const rangeText = (count: number, roundedTo: number): string =>
  count === 0 ? `fewer than ${roundedTo}` : `${count}–${count + roundedTo - 1}`
