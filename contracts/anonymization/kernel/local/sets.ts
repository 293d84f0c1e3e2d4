// Orders and publishes sets of categories that need not be runs of ranks.
import type { ReleasedValue } from '../release.ts'

/** Sets are ascending lists of ranks. They are ordered by their ends, then member by member. */
export function compareSets(a: readonly number[], b: readonly number[]): number {
  const byEnds = a[0]! - b[0]! || a.at(-1)! - b.at(-1)!
  if (byEnds !== 0) return byEnds
  const at = a.findIndex((rank, i) => rank !== b[i])
  return at === -1 ? 0 : a[at]! - b[at]!
}

/** The distinct sets in published order, with the set of all `size` values first, and each one's code. */
export function rankSets(
  all: readonly (readonly number[])[],
  size: number,
): { readonly sets: readonly (readonly number[])[]; readonly codes: Int32Array } {
  const keys = all.map((set) => (set.length === 1 ? set[0]! : set.join()))
  const distinct = [...new Map(keys.map((key, index) => [key, all[index]!]))].sort(
    ([, a], [, b]) => Number(b.length === size) - Number(a.length === size) || compareSets(a, b),
  )
  const codeOf = new Map(distinct.map(([key], code) => [key, code]))
  return {
    sets: distinct.map(([, set]) => set),
    codes: Int32Array.from(keys.map((key) => codeOf.get(key)!)),
  }
}

export function setValue(set: readonly number[], texts: readonly string[]): ReleasedValue {
  if (set.length === 1) return { kind: 'exact', text: texts[set[0]!]! }
  if (set.length === texts.length) return { kind: 'any' }
  return { kind: 'set', values: set.map((rank) => texts[rank]!) }
}
