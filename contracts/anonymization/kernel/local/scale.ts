// Measures what a group of rows loses in one quasi-identifier if it is published as one class.
import type { CodedColumn, NumericColumn, TreeColumn } from '../coding.ts'
import { withoutGap } from '../gaps.ts'
import type { Hierarchy } from '../hierarchy.ts'
import { allRows } from '../row-order.ts'
import { divideBig, quotient } from '../arithmetic/whole.ts'

/** The cost of a cell that has lost everything, at weight 1. Sums over all rows stay below 2^53. */
const UNIT = 1 << 20
const BAND_COUNTS = [16, 8, 4, 2, 1]

/** The lowest level at which one node covers both leaves. */
export function commonLevel({ nodeOf }: Hierarchy, low: number, high: number): number {
  let level = 0
  while (nodeOf[level]![low] !== nodeOf[level]![high]) level++
  return level
}

/** One way to divide a column into nodes. */
export interface Level {
  /** The node of each rank. */
  readonly nodeOf: Int32Array
  /** The cost of a cell in each node, and the least cost of a node that is not just its one child. */
  readonly costs: Int32Array
  readonly least: number
}

/** The values of some rows in one column, and the cost of publishing values together. */
export class Scale {
  readonly column: CodedColumn
  /** After `count`: the first `distinct` entries are the ranks found, ascending. */
  readonly ranks: Int32Array
  /** After `count`: the rows of each entry of `ranks`. */
  readonly rows: Int32Array
  distinct = 0
  /** The cost of a cell that has lost everything. */
  readonly full: number
  /** Numbers: the position of each rank. Sets: the cost of each size. */
  private readonly steps: Int32Array
  private readonly nodeCosts: readonly Int32Array[] = []
  /** All zero between calls. */
  private readonly tally: Int32Array

  constructor(column: CodedColumn, weight: number) {
    const size = column.texts.length
    const full = UNIT * weight
    this.column = column
    this.full = full
    this.ranks = new Int32Array(size)
    this.rows = new Int32Array(size)
    this.tally = new Int32Array(size)
    this.steps = column.coding === 'numeric' ? positions(column, full) : setCosts(size, full)
    if (column.coding === 'tree') this.nodeCosts = nodeCosts(column, full)
  }

  /** The cost of one cell that covers `distinct` values, from rank `low` to rank `high`. */
  cost(low: number, high: number, distinct: number): number {
    const { column, steps } = this
    if (column.coding === 'numeric') return steps[high]! - steps[low]!
    if (column.coding === 'ordered') return steps[distinct - 1]!
    const level = commonLevel(column.hierarchy, low, high)
    return this.nodeCosts[level]![column.hierarchy.nodeOf[level]![low]!]!
  }

  /** From single values to all values: the hierarchy, or else bands of numbers that double. */
  levels(): Level[] {
    const { column, steps } = this
    const ranks = allRows(column.texts.length)
    const levelOf = (nodeOf: Int32Array, costs: Int32Array, level: number): Level => ({
      nodeOf,
      costs,
      least: level === 0 ? 0 : costs.reduce((a, b) => (b > 0 && b < a ? b : a), this.full),
    })
    if (column.coding === 'tree') {
      return column.hierarchy.nodeOf.map((of, level) => levelOf(of, this.nodeCosts[level]!, level))
    }
    const widths = (column.coding === 'numeric' ? BAND_COUNTS : [1])
      .filter((bands) => bands < ranks.length)
      .map((bands) => ({ bands, width: quotient(this.full, bands) }))
    return [
      levelOf(ranks, new Int32Array(ranks.length), 0),
      ...widths.map(({ bands, width }, i) => {
        // The gap has a node of its own, except at the top.
        const nodeOf = steps.map((position) =>
          position < 0 ? (bands === 1 ? 0 : bands) : Math.min(bands - 1, quotient(position, width)),
        )
        return levelOf(nodeOf, new Int32Array(ranks.length).fill(width), i + 1)
      }),
    ]
  }

  count(order: Int32Array, start: number, end: number): void {
    const { ranks, rows, tally } = this
    const { codes } = this.column
    let distinct = 0
    for (let at = start; at < end; at++) {
      const rank = codes[order[at]!]!
      if (tally[rank]!++ === 0) ranks[distinct++] = rank
    }
    sortFirst(ranks, distinct)
    for (let i = 0; i < distinct; i++) {
      rows[i] = tally[ranks[i]!]!
      tally[ranks[i]!] = 0
    }
    this.distinct = distinct
  }

  /** The cost of all cells of these rows. It overwrites what `count` found. */
  loss(order: Int32Array, start: number, end: number): number {
    const { ranks, tally } = this
    const { codes, coding } = this.column
    let low = codes[order[start]!]!
    let high = low
    let distinct = 0
    if (coding === 'ordered') {
      for (let at = start; at < end; at++) {
        const rank = codes[order[at]!]!
        if (tally[rank]!++ === 0) ranks[distinct++] = rank
      }
      for (let i = 0; i < distinct; i++) tally[ranks[i]!] = 0
    } else {
      for (let at = start + 1; at < end; at++) {
        const rank = codes[order[at]!]!
        if (rank < low) low = rank
        if (rank > high) high = rank
      }
    }
    return (end - start) * this.cost(low, high, distinct)
  }
}

/** Most lists are short, and insertion sorts them without allocating a view. */
function sortFirst(values: Int32Array, length: number): void {
  if (length > 24) return void values.subarray(0, length).sort()
  for (let i = 1; i < length; i++) {
    const value = values[i]!
    let at = i
    for (; at > 0 && values[at - 1]! > value; at--) values[at] = values[at - 1]!
    values[at] = value
  }
}

/** Half by rank and half by value, so that a few extreme values do not make all others look alike. */
function positions(column: NumericColumn, full: number): Int32Array {
  if (column.hasGap) return Int32Array.from([-full, ...positions(withoutGap(column), full)])
  const { units } = column
  const last = Math.max(1, units.length - 1)
  const span = BigInt(Math.max(1, units.at(-1)! - units[0]!))
  return Int32Array.from(units, (value, rank) => {
    const byValue = Number(divideBig(BigInt(value - units[0]!) * BigInt(full), span))
    return (quotient(rank * full, last) + byValue) >> 1
  })
}

function setCosts(size: number, full: number): Int32Array {
  return new Int32Array(size).map((_, others) => quotient(others * full, Math.max(1, size - 1)))
}

/** Only leaves that occur in the table count. */
function nodeCosts({ hierarchy, codes }: TreeColumn, full: number): Int32Array[] {
  const before = new Int32Array(hierarchy.leaves.length + 1)
  for (let row = 0; row < codes.length; row++) before[codes[row]! + 1] = 1
  for (let leaf = 1; leaf < before.length; leaf++) before[leaf]! += before[leaf - 1]!
  const costs = setCosts(before.at(-1)!, full)
  return hierarchy.levels.map(({ low, high }) =>
    low.map((first, node) => costs[Math.max(0, before[high[node]! + 1]! - before[first]! - 1)]!),
  )
}
