// Proposes ways to cut a group of rows by the values of one column.
import type { Hierarchy } from '../hierarchy.ts'
import { quotient } from '../arithmetic/whole.ts'
import { commonLevel } from './scale.ts'
import type { Scale } from './scale.ts'

/**
 * Rows with the value `ranks[i]` go to the part `parts[i]`. The values published for a part never
 * cover a row of a later part.
 */
export interface Cut {
  readonly scale: Scale
  readonly ranks: readonly number[]
  readonly parts: readonly number[]
  readonly sizes: readonly number[]
  /** The loss that the cut saves in its own column, reduced if it wastes rows. */
  readonly gain: number
}

/** At most `wanted` cuts of the `size` rows that `scale` has counted, with `k` rows in each part. */
export function proposeCuts(scale: Scale, size: number, k: number, wanted: number): Cut[] {
  const ranks: number[] = []
  const rows: number[] = []
  const { column, distinct } = scale
  const entries: number[] = []
  for (let i = 0; i < distinct; i++) entries.push(i)
  // Frequent values go into small sets and rare values into large ones.
  if (column.coding === 'ordered') entries.sort((a, b) => scale.rows[b]! - scale.rows[a]! || a - b)
  for (const i of entries) {
    ranks.push(scale.ranks[i]!)
    rows.push(scale.rows[i]!)
  }
  const values = { scale, ranks, rows, size, k }
  if (column.coding !== 'tree') return prefixCuts(values, wanted)
  const cuts: Cut[] = []
  for (
    let level = commonLevel(column.hierarchy, ranks[0]!, ranks.at(-1)!) - 1;
    level >= 0;
    level--
  ) {
    const cut = nodeCut(values, column.hierarchy, level)
    if (cut !== undefined) cuts.push(cut)
  }
  return cuts.sort((a, b) => b.gain - a.gain).slice(0, wanted)
}

interface Values {
  readonly scale: Scale
  readonly ranks: readonly number[]
  readonly rows: readonly number[]
  readonly size: number
  readonly k: number
}

/** Cuts the list of values in two. */
function prefixCuts({ scale, ranks, rows, size, k }: Values, wanted: number): Cut[] {
  const count = ranks.length
  const first = ranks[0]!
  const last = ranks[count - 1]!
  const whole = size * scale.cost(first, last, count)
  const best: { taken: number; left: number; gain: number }[] = []
  for (let taken = 1, left = rows[0]!; size - left >= k; left += rows[taken++]!) {
    if (left < k) continue
    let gain =
      whole -
      left * scale.cost(first, ranks[taken - 1]!, taken) -
      (size - left) * scale.cost(ranks[taken]!, last, count - taken)
    // The remainders of both parts would have made one more class.
    if (left % k > size % k) gain -= quotient(gain, quotient(size, k))
    let at = best.length
    while (at > 0 && best[at - 1]!.gain < gain) at--
    if (at === wanted) continue
    best.splice(at, 0, { taken, left, gain })
    if (best.length > wanted) best.pop()
  }
  return best.map(({ taken, left, gain }) => ({
    scale,
    ranks,
    parts: ranks.map((_, i) => (i < taken ? 0 : 1)),
    sizes: [left, size - left],
    gain,
  }))
}

/**
 * Gives the largest nodes of a level a part each, and pools all other rows in the last part. Nodes
 * with at least half the rows of the largest go together, which keeps the recursion shallow.
 */
function nodeCut(values: Values, { nodeOf }: Hierarchy, level: number): Cut | undefined {
  const { scale, ranks, rows, size, k } = values
  const of = nodeOf[level]!
  const nodes: { from: number; to: number; rows: number }[] = []
  for (let i = 0; i < ranks.length; i++) {
    if (i === 0 || of[ranks[i]!] !== of[ranks[i - 1]!]) nodes.push({ from: i, to: i, rows: 0 })
    const node = nodes[nodes.length - 1]!
    node.to = i
    node.rows += rows[i]!
  }
  const large = nodes
    .filter((node) => node.rows >= k && size - node.rows >= k)
    .sort((a, b) => b.rows - a.rows || a.from - b.from)
  if (large.length === 0) return undefined
  const parts = ranks.map(() => -1)
  const sizes: number[] = []
  let pooled = size
  let gain = size * scale.cost(ranks[0]!, ranks[ranks.length - 1]!, 0)
  for (const node of large) {
    if (node.rows * 2 < large[0]!.rows || pooled - node.rows < k) break
    parts.fill(sizes.length, node.from, node.to + 1)
    sizes.push(node.rows)
    pooled -= node.rows
    gain -= node.rows * scale.cost(ranks[node.from]!, ranks[node.to]!, 0)
  }
  gain -= pooled * scale.cost(ranks[parts.indexOf(-1)]!, ranks[parts.lastIndexOf(-1)]!, 0)
  const pool = sizes.push(pooled) - 1
  return { scale, ranks, parts: parts.map((part) => (part < 0 ? pool : part)), sizes, gain }
}
