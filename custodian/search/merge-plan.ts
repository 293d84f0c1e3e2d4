/**
 * Chooses which segments of the search index to merge. Fewer are better, because a search evaluates
 * each of its terms once for each segment.
 *
 * A segment is a piece of the index, and a posting is one term of one record in it.
 */

/** The weight of a segment is about its number of postings. This many always fit in a blob. */
export const WEIGHT_MAX = 750_000
/** How many segments may be below half of a plan's largest weight. */
export const SMALL_SEGMENTS_MAX = 4
/** A merge holds one file of each input in memory. */
const INPUTS_MAX = 16

/** The largest weight of a part, and of a segment that consists of parts. */
export interface PartSizes {
  readonly part: number
  readonly segment: number
}
/** A part's tables then fit in about one chunk of its blob. */
export const PART_SIZES: PartSizes = { part: 250_000, segment: 128_000_000 }

export interface Mergeable {
  readonly weight: number
  /** It holds postings of erased records. */
  readonly stale: boolean
}

/**
 * Returns the segments to rewrite as one: a stale one, or several small ones. Empty if none needs
 * that.
 */
export function planMerge<T extends Mergeable>(
  segments: readonly T[],
  weightMax: number = WEIGHT_MAX,
): T[] {
  const stale = segments.find((each) => each.stale)
  if (stale !== undefined) return [stale]
  const small = segments
    .filter(({ weight }) => weight < weightMax / 2)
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
    if (weight > weightMax || chosen.length === INPUTS_MAX) break
    chosen.push(each)
  }
  return chosen
}
