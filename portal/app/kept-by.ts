/** Finds what a hospital keeps of one patient, who may also have an account that it has inherited. */
import type { Network } from './network.ts'

/** The items of the hospital's own accounts or, if there are none, those of inherited ones. */
export function keptBy<T>(
  { institution }: Pick<Network, 'institution'>,
  member: number,
  items: readonly T[],
  enrollerOf: (item: T) => number,
): T[] {
  const own = items.filter((each) => enrollerOf(each) === member)
  if (own.length > 0) return own
  return items.filter((each) => institution(enrollerOf(each)).member === member)
}
