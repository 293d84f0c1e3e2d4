/**
 * Completes a timing that has no repeat pattern. A change may send only new times of day or a new
 * end, and must not turn a weekly dose into one that reads as daily.
 */
import { objectOf, textAt } from '../../clinical/json.ts'
import type { Resource } from './view.ts'

/** Whether a Timing has a pattern. A converted one always has the sender's code for it. */
export const hasPattern = (timing: unknown): boolean => textAt(timing, 'code.text') !== ''

/** Gives the bounds of `repeat` with those of `other` that it omits, or undefined if they do not fit. */
function joinBounds(repeat: Resource, other: Resource): Resource | undefined {
  const period = objectOf(repeat['boundsPeriod'])
  if (repeat['boundsDuration']) return { boundsPeriod: undefined }
  if (!repeat['boundsPeriod']) return {}
  // FHIR bounds a schedule by dates or by a length, not both.
  if (other['boundsDuration']) return period['end'] ? { boundsDuration: undefined } : undefined
  const joined = { ...objectOf(other['boundsPeriod']), ...period }
  const isReversed = Date.parse(textAt(joined, 'start')) > Date.parse(textAt(joined, 'end'))
  return { boundsPeriod: isReversed ? period : joined }
}

/**
 * Returns `timing` with the parts of `other` that it omits. `losesLength` tells that the length of
 * the course had to give way to a new start.
 */
export function completeTiming(
  timing: Resource,
  other: Resource,
): { timing: Resource; losesLength: boolean } {
  const own = objectOf(timing['repeat'])
  const others = objectOf(other['repeat'])
  const bounds = joinBounds(own, others)
  const parts = Object.entries({
    ...others,
    ...own,
    ...(bounds ?? { boundsDuration: undefined }),
    // FHIR allows times of day or `when`, not both.
    ...(own['timeOfDay'] !== undefined && { when: undefined }),
  })
  const repeat = Object.fromEntries(parts.filter(([, value]) => value !== undefined))
  return { timing: { ...other, repeat }, losesLength: bounds === undefined }
}
