/** Chooses the segments to merge. Each one costs every search an evaluation for each term. */

/** The weight of a segment is about its number of postings. This many always fit in a blob. */
export const WEIGHT_MAX = 750_000
/** A segment of this weight is merged no further. */
export const FULL_WEIGHT: number = WEIGHT_MAX / 2
/** How many smaller ones there may be. */
export const SMALL_SEGMENTS_MAX = 4

export interface Mergeable {
  readonly weight: number
  /** It holds postings of erased records. */
  readonly stale: boolean
}

/** The segments that the next one replaces. Empty if the index is in good shape. */
export function planMerge<T extends Mergeable>(segments: readonly T[]): T[] {
  const stale = segments.find((each) => each.stale)
  if (stale !== undefined) return [stale]
  const small = segments
    .filter(({ weight }) => weight < FULL_WEIGHT)
    .sort((a, b) => a.weight - b.weight)
  if (small.length <= SMALL_SEGMENTS_MAX) return []
  // Begin with the neighbours that are closest in size, and take all smaller ones along.
  // So a large segment is not rewritten for the sake of a tiny one.
  const ratio = (i: number): number => (small[i]!.weight + 1) / (small[i - 1]!.weight + 1)
  let last = 1
  for (let i = 2; i < small.length; i++) if (ratio(i) <= ratio(last)) last = i
  const chosen: T[] = []
  let weight = 0
  for (const each of small.slice(0, last + 1).reverse()) {
    weight += each.weight
    if (weight > WEIGHT_MAX) break
    chosen.push(each)
  }
  return chosen
}
