// One column of the sweep: counts tuples by value and groups them by the nodes of a level.
import type { Level, Scale } from './scale.ts'

/** A tuple is a distinct combination of values. A list of tuples is `list[from]` to `list[to − 1]`. */
export class Axis {
  readonly levels: readonly Level[]
  /** After `count`: the rows that are left in the list. */
  total = 0
  /** After `choose`: the nodes, and where each one's tuples end in `grouped`. */
  readonly nodes: Int32Array
  readonly ends: Int32Array
  readonly grouped: Int32Array
  /** The rank of each tuple, and its rows that no class has taken. */
  private readonly ranks: Int32Array
  private readonly left: Int32Array
  /** The ranks that `count` found, and the rows and tuples of each rank. */
  private readonly found: Int32Array
  private distinct = 0
  private readonly rows: Int32Array
  private readonly tuples: Int32Array
  /** By node: its rows (zero between calls), its next place, and its one child or −1 for several. */
  private readonly nodeRows: Int32Array
  private readonly places: Int32Array
  private readonly child: Int32Array

  constructor(scale: Scale, ranks: Int32Array, left: Int32Array) {
    const scratch = (): Int32Array => new Int32Array(scale.ranks.length)
    this.levels = scale.levels()
    this.ranks = ranks
    this.left = left
    this.grouped = new Int32Array(ranks.length)
    this.nodes = scratch()
    this.ends = scratch()
    this.found = scratch()
    this.rows = scratch()
    this.tuples = scratch()
    this.nodeRows = scratch()
    this.places = scratch()
    this.child = scratch()
  }

  /** Drops the tuples that were taken from the list, counts the others, and returns the new end. */
  count(list: Int32Array, from: number, to: number): number {
    const { left, ranks, found, rows, tuples } = this
    for (let i = 0; i < this.distinct; i++) rows[found[i]!] = tuples[found[i]!] = 0
    let distinct = 0
    let total = 0
    let end = from
    for (let at = from; at < to; at++) {
      const tuple = list[at]!
      const size = left[tuple]!
      if (size === 0) continue
      list[end++] = tuple
      const rank = ranks[tuple]!
      if (tuples[rank]!++ === 0) found[distinct++] = rank
      rows[rank]! += size
      total += size
    }
    this.distinct = distinct
    this.total = total
    return end
  }

  /** Chooses the nodes of a level that have k rows and cost at most `bound`. Returns their number. */
  choose(level: number, k: number, bound: number): number {
    const { found, rows, tuples, nodeRows, places, child, nodes, ends, distinct } = this
    const { nodeOf, costs } = this.levels[level]!
    const childOf = this.levels[level === 0 ? 0 : level - 1]!.nodeOf
    let seen = 0
    for (let i = 0; i < distinct; i++) {
      const rank = found[i]!
      const node = nodeOf[rank]!
      if (nodeRows[node] === 0) {
        nodes[seen++] = node
        places[node] = 0
        child[node] = childOf[rank]!
      } else if (child[node] !== childOf[rank]) child[node] = -1
      nodeRows[node]! += rows[rank]!
      places[node]! += tuples[rank]!
    }
    let chosen = 0
    for (let i = 0, end = 0; i < seen; i++) {
      const node = nodes[i]!
      const size = places[node]!
      // A node with one child has the same rows as that child, which was searched at less cost.
      if (nodeRows[node]! >= k && costs[node]! <= bound && (level === 0 || child[node] === -1)) {
        places[node] = end
        nodes[chosen] = node
        ends[chosen++] = end += size
      } else places[node] = -1
      nodeRows[node] = 0
    }
    return chosen
  }

  /** Writes the tuples of the chosen nodes to `grouped`. */
  group(level: number, list: Int32Array, from: number, to: number): void {
    const { ranks, places, grouped } = this
    const { nodeOf } = this.levels[level]!
    for (let at = from; at < to; at++) {
      const tuple = list[at]!
      const node = nodeOf[ranks[tuple]!]!
      const place = places[node]!
      if (place < 0) continue
      grouped[place] = tuple
      places[node] = place + 1
    }
  }
}
