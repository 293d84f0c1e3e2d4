/** Writes a model's numbers with the digits that were released, and no more. */
import type { ModelEstimate, ModelTerm, NumberSummary } from './model-types.ts'

const UNROUNDED_DIGITS = 4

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

export function ratioText({ ratio, roundedTo }: ModelTerm): string {
  if (ratio === undefined) return '–'
  if (roundedTo !== undefined) return intervalText(ratio, String)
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
