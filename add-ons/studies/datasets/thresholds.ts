/** Compares a result's number with the bounds of a criterion. */
import type { StudyValue } from '../client/study-types.ts'
import { textAt } from '../../../clinical/json.ts'
import { numberIn, unitKey, type Convert } from '../../../clinical/units/quantities.ts'
import type { Answer } from './answers.ts'
import type { Fact } from './facts.ts'

/** A conversion's rounding error must not move a result across a bound that it equals. */
const DIGITS = 12

export const isWrittenIn = (quantity: unknown, unit: string): boolean =>
  unit === textAt(quantity, 'unit') || unitKey({ unit }) === unitKey(quantity)

/** The answer is open if the unit cannot be converted, or if a limit such as "<7" spans a bound. */
export function hasValue({ value, terms }: Fact, bounds: StudyValue, convert: Convert): Answer {
  const { min = -Infinity, max = Infinity, above = -Infinity, below = Infinity } = bounds
  const { unit, writtenIn } = bounds
  const quantity = value?.quantity
  const written = numberIn(quantity)
  if (!Number.isFinite(written)) return false
  const isOwnUnit = (each: string): boolean => isWrittenIn(quantity, each)
  if (writtenIn && !writtenIn.some(isOwnUnit)) return false
  const converted =
    unit === undefined || isOwnUnit(unit)
      ? written
      : convert(written, unitKey(quantity), unitKey({ unit }), terms)
  if (converted === undefined) return undefined

  const number = converted === written ? written : Number(converted.toPrecision(DIGITS))
  const fits = number >= min && number > above && number <= max && number < below
  const comparator = textAt(quantity, 'comparator')
  if (comparator === '') return fits

  // The result is any number beyond the limit, and with "=" also the limit itself.
  const low = Math.max(min, above)
  const high = Math.min(max, below)
  const isUpward = comparator.startsWith('>')
  const allFit = isUpward ? number >= low && high === Infinity : number <= high && low === -Infinity
  const noneFits = isUpward ? number >= high : number <= low
  if (!allFit && !noneFits) return undefined
  return comparator.endsWith('=') && fits !== allFit ? undefined : allFit
}
