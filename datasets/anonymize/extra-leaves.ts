/**
 * Hierarchies for columns with values that have no place among the others: kept gaps, and open ends
 * such as `90+`. A branch with fewer than k rows would keep its whole column at `*`, so these values
 * share a branch with others, and its labels say so.
 */
import { ANY, hierarchyFromPaths } from '../../contracts/anonymization/kernel/index.ts'
import type { Hierarchy } from '../../contracts/anonymization/kernel/index.ts'

/** The number of rows that hold each value of a column. */
export type RowCounts = ReadonlyMap<string, number>

export const isOpenEnd = (value: string): boolean => /^<=|\+$/.test(value)

const sumOf = (values: readonly string[], rows: RowCounts): number =>
  values.reduce((sum, value) => sum + (rows.get(value) ?? 0), 0)

/** The leaves under each node of a level. */
function nodesOf({ levels, leaves }: Hierarchy, level: number): Band[] {
  const { labels, low, high } = levels[level]!
  return labels.map((label, at) => ({ label, values: leaves.slice(low[at], high[at]! + 1) }))
}

export function hasRareBranch(hierarchy: Hierarchy, rows: RowCounts, k: number): boolean {
  const branches = nodesOf(hierarchy, hierarchy.levels.length - 2)
  return branches.some(({ values }) => sumOf(values, rows) < k)
}

/** Adds the empty leaf. Fewer than k gaps share the branch of the most frequent value. */
export function withGap(hierarchy: Hierarchy, rows: RowCounts, k: number): Hierarchy {
  const { name, leaves, levels, nodeOf, leafOf } = hierarchy
  if (leafOf.has('')) return hierarchy
  const rowsOf = (leaf: string | undefined): number => rows.get(leaf!) ?? 0
  const branches = leaves.map((_, at) =>
    levels.slice(0, -1).map(({ labels }, level) => labels[nodeOf[level]![at]!]!),
  )
  const shared = branches.reduce((best, each) => (rowsOf(each[0]) > rowsOf(best[0]) ? each : best))
  const widen = (branch: readonly string[]): string[] =>
    branch.map((label, level) => (label === shared[level] ? `${label} or missing` : label))
  const paths =
    rowsOf('') >= k
      ? [...branches, shared.map(() => '')]
      : [...branches.map((branch) => [branch[0]!, ...widen(branch)]), ['', ...widen(shared)]]
  const root = levels.at(-1)!.labels[0]!
  return hierarchyFromPaths(
    name,
    paths.map((path) => [...path, root]),
  )
}

interface Band {
  readonly label: string
  readonly values: readonly string[]
}

/**
 * Lines up the bottom-coded values, the narrowest ranges of `ranges`, the top-coded values and the
 * gap, and halves that line again and again by rows. `ranges` has its leaves in ascending order.
 */
export function halvedRanges(ranges: Hierarchy, rows: RowCounts): Hierarchy {
  const alone = (test: (value: string) => boolean): Band[] =>
    [...rows.keys()]
      .filter(test)
      .sort((a, b) => boundOf(a) - boundOf(b))
      .map((label) => ({ label, values: [label] }))
  const all = [
    ...alone((value) => value.startsWith('<=')),
    ...nodesOf(ranges, ranges.levels.length > 2 ? 1 : 0),
    ...alone((value) => value.endsWith('+')),
    ...alone((value) => value === ''),
  ]
  const paths: string[][] = []
  const descend = (bands: readonly Band[], above: readonly string[]): void => {
    if (bands.length === 1) {
      for (const value of bands[0]!.values) paths.push([value, ...above])
      return
    }
    const half =
      sumOf(
        bands.flatMap(({ values }) => values),
        rows,
      ) / 2
    let cut = 1
    let before = sumOf(bands[0]!.values, rows)
    for (; cut < bands.length - 1; cut++) {
      const next = before + sumOf(bands[cut]!.values, rows)
      if (Math.abs(next - half) >= Math.abs(before - half)) break
      before = next
    }
    for (const part of [bands.slice(0, cut), bands.slice(cut)])
      descend(part, [labelOf(part), ...above])
  }
  descend(all, [ANY])
  const height = paths.reduce((most, { length }) => Math.max(most, length), 0)
  const even = paths.map(([leaf, ...above]) => [
    leaf!,
    ...Array.from({ length: height - 1 - above.length }, () => above[0]!),
    ...above,
  ])
  return hierarchyFromPaths(ranges.name, even)
}

const boundOf = (value: string): number => Number(value.replaceAll(/[<=+]/g, ''))

/** `40..59`, `80+`, `<=19` or `80+ or missing`. */
function labelOf(bands: readonly Band[]): string {
  const first = bands[0]!.label
  const last = bands.at(-1)!.label
  if (bands.length === 1) return first
  if (last === '') return `${labelOf(bands.slice(0, -1))} or missing`
  const low = first.split('..')[0]!
  const high = last.split('..').at(-1)!
  const open = bands.map(({ label }) => label).filter(isOpenEnd)
  const top = open.find((label) => label.endsWith('+'))
  const bottom = open.findLast((label) => label.startsWith('<='))
  if (top !== undefined && bottom !== undefined) return 'any value'
  // Where a range overlaps an open end, the open end alone would be the label of two nodes.
  if (top !== undefined) {
    return boundOf(low) < boundOf(top) ? `${boundOf(low)}+` : `${top} or ${first}`
  }
  if (bottom !== undefined) {
    return boundOf(high) > boundOf(bottom) ? `<=${boundOf(high)}` : `${bottom} or ${last}`
  }
  return `${low}..${high}`
}
