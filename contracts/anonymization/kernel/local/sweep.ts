// Forms classes from the bottom up: the cheapest combinations of labels take their rows first.
import type { ClassJudge } from '../privacy-models/class-test.ts'
import { countBelow } from '../query-error.ts'
import { allRows, sortRows } from '../row-order.ts'
import { quotient } from '../arithmetic/whole.ts'
import { Axis } from './axis.ts'
import type { Scale } from './scale.ts'
import { groupOfRows } from './splitter.ts'
import type { Group } from './splitter.ts'

/** The search ends after this many visits per distinct row; a small table gets more. */
const VISITS_PER_TUPLE = 400
const VISITS_MIN = 8_000_000
/** The bound grows by a quarter of the cheapest lost cell, or by a third of itself if that is more. */
const STEPS_PER_CELL = 4
const GROWTH_DIVISOR = 3

/**
 * Raises a bound on the cost of a row in steps. At each step it searches the combinations of nodes
 * within the bound, column by column, and abandons those with fewer than k rows left. A combination
 * that meets the policy takes all the rows left that it covers.
 */
export class Sweep {
  private readonly order: Int32Array
  private readonly k: number
  private readonly judge: ClassJudge
  private readonly axes: readonly Axis[]
  private readonly step: number
  /** Tuple `i` has the rows `sorted[begins[i]]` up to, not including, `sorted[begins[i + 1]]`. */
  private readonly sorted: Int32Array
  private readonly begins: Int32Array
  /** The rows of each tuple; zero once a class has taken them. */
  private readonly left: Int32Array
  /** Where each class of the current group starts in `order`, and where the next one will. */
  private starts: number[] = []
  private visits = 0

  constructor(
    scales: readonly Scale[],
    { order, groups }: { readonly order: Int32Array; readonly groups: readonly Group[] },
    k: number,
    judge: ClassJudge,
  ) {
    this.order = order
    this.k = k
    this.judge = judge
    // Columns that one value dominates go first: the search keeps early columns most specific.
    const columns = scales
      .map((scale) => ({ scale, largest: largestCount(scale, order) }))
      .sort((a, b) => b.largest - a.largest)
      .map(({ scale }) => scale)
    const keys = columns.map(({ column, ranks }) => ({
      codes: column.codes,
      distinct: ranks.length,
    }))
    const groupKey = { codes: groupOfRows(order, groups), distinct: groups.length }
    const sorted = sortRows(order, [groupKey, ...keys])
    const isFirst = new Uint8Array(sorted.length + 1)
    for (const { codes } of keys) {
      for (let at = 1; at < sorted.length; at++) {
        if (codes[sorted[at]!] !== codes[sorted[at - 1]!]) isFirst[at] = 1
      }
    }
    isFirst[0] = isFirst[sorted.length] = 1
    const begins = allRows(isFirst.length).filter((at) => isFirst[at] === 1)
    const firsts = begins.subarray(0, -1)
    this.sorted = sorted
    this.begins = begins
    this.left = firsts.map((at, tuple) => begins[tuple + 1]! - at)
    this.axes = columns.map((scale) => {
      const { codes } = scale.column
      const ranks = new Int32Array(firsts.length)
      for (let i = 0; i < ranks.length; i++) ranks[i] = codes[sorted[firsts[i]!]!]!
      return new Axis(scale, ranks, this.left)
    })
    this.step = quotient(Math.min(...scales.map(({ full }) => full)), STEPS_PER_CELL)
  }

  /**
   * Rearranges the rows of a group that meets the policy into parts that do. The last part holds
   * the rows that no combination took.
   */
  parts({ start, end }: Group): Group[] {
    const { begins, left, k } = this
    const first = countBelow(begins, start)
    const tuples = allRows(countBelow(begins, end) - first).map((i) => first + i)
    const starts = (this.starts = [start])
    const most = this.axes.reduce((sum, { levels }) => sum + levels.at(-1)!.least, 0)
    this.visits = tuples.length * Math.max(VISITS_PER_TUPLE, quotient(VISITS_MIN, left.length))
    let open = tuples.length
    for (let bound = 0; bound < most && this.visits > 0 && end - starts.at(-1)! >= 2 * k;) {
      open = this.search(0, tuples, 0, open, bound)
      bound += Math.max(this.step, quotient(bound, GROWTH_DIVISOR))
    }
    const rest = tuples.subarray(0, open).filter((tuple) => left[tuple]! > 0)
    this.write(rest, 0, rest.length)
    // The rest may be too few or too alike. It then takes back the last and costliest classes.
    for (let back = 1; starts.length > 1 && !this.isAllowed(starts.at(-1)!, end); back++) {
      starts.length = Math.max(1, starts.length - 1 - (back >> 2))
    }
    return starts.map((from, i) => ({ start: from, end: starts[i + 1] ?? end }))
  }

  /** Searches the columns from `depth` on. It may drop taken tuples, and returns the list's end. */
  private search(depth: number, list: Int32Array, from: number, to: number, bound: number): number {
    if (depth === this.axes.length) {
      this.take(list, from, to)
      return to
    }
    const axis = this.axes[depth]!
    const { levels, nodes, grouped, ends } = axis
    let counted = -1
    for (let level = 0; level < levels.length && this.visits > 0; level++) {
      const { costs, least } = levels[level]!
      if (least > bound) continue
      if (counted !== this.starts.length) {
        counted = this.starts.length
        this.visits -= to - from
        to = axis.count(list, from, to)
        if (axis.total < this.k) break
      }
      const chosen = axis.choose(level, this.k, bound)
      if (chosen === 0) continue
      if (ends[0] === to - from) {
        to = this.search(depth + 1, list, from, to, bound - costs[nodes[0]!]!)
        continue
      }
      this.visits -= to - from
      axis.group(level, list, from, to)
      for (let i = 0; i < chosen; i++) {
        const start = i === 0 ? 0 : ends[i - 1]!
        this.search(depth + 1, grouped, start, ends[i]!, bound - costs[nodes[i]!]!)
      }
    }
    return to
  }

  private take(list: Int32Array, from: number, to: number): void {
    const end = this.write(list, from, to)
    if (!this.isAllowed(this.starts.at(-1)!, end)) return
    for (let at = from; at < to; at++) this.left[list[at]!] = 0
    this.starts.push(end)
  }

  /** Writes the rows of these tuples after the last class, and returns where they end. */
  private write(list: Int32Array, from: number, to: number): number {
    const { order, sorted, begins } = this
    let end = this.starts.at(-1)!
    for (let at = from; at < to; at++) {
      const tuple = list[at]!
      for (let i = begins[tuple]!; i < begins[tuple + 1]!; i++) order[end++] = sorted[i]!
    }
    return end
  }

  private isAllowed(start: number, end: number): boolean {
    if (end - start < this.k) return false
    if (this.judge.sizeDecides) return true
    this.visits -= end - start
    return this.judge.broken(this.order, start, end, 1) === undefined
  }
}

function largestCount(scale: Scale, order: Int32Array): number {
  scale.count(order, 0, order.length)
  return scale.rows.subarray(0, scale.distinct).reduce((most, rows) => Math.max(most, rows))
}
