import type { TreeColumn } from './coding.ts'
import { DenseKeys } from './dense-keys.ts'
import type { Prepared } from './prepare.ts'
import { allRows } from './row-order.ts'

/** Distinct tuples of leaves of all quasi-identifiers, with how many rows hold each: what all nodes of the lattice are grouped from. */
export interface BaseTuples {
  readonly columns: readonly TreeColumn[]
  readonly count: number
  /** Leaf per column and tuple. */
  readonly leaves: readonly Int32Array[]
  /** Rows per tuple; rows of the subset per tuple (the same where there is none). */
  readonly rows: Int32Array
  readonly subsetRows: Int32Array
  /** Tuple of each row. */
  readonly tupleOf: Int32Array
  /** Row ids, tuple by tuple: tuple `i` has `byTuple[begins[i]]` up to, not including, `byTuple[begins[i + 1]]`. */
  readonly byTuple: Int32Array
  readonly begins: Int32Array
}

/** Distinct runs of codes over several columns. Returns a dense id per row and how many there are. */
function denseIds(columns: readonly Int32Array[], sizes: readonly number[], count: number): { ids: Int32Array; distinct: number } {
  const ids = new Int32Array(count)
  const dense = new DenseKeys(count)
  let range = 1
  for (const [q, codes] of columns.entries()) range = dense.append(ids, codes, range, sizes[q]!)
  return { ids, distinct: dense.renumber(ids, count, range) }
}

export function baseTuples({ quasi, rowCount }: Prepared, subset: Uint8Array | undefined): BaseTuples {
  const columns = quasi.filter((column): column is TreeColumn => column.coding === 'tree')
  const { ids, distinct } = denseIds(columns.map(({ codes }) => codes), columns.map(({ texts }) => texts.length), rowCount)
  const [rows, subsetRows] = [new Int32Array(distinct), new Int32Array(distinct)]
  const leaves = columns.map(() => new Int32Array(distinct))
  for (let row = 0; row < rowCount; row++) {
    const id = ids[row]!
    if (rows[id]!++ === 0) for (let q = 0; q < columns.length; q++) leaves[q]![id] = columns[q]!.codes[row]!
    if (subset === undefined || subset[row] === 1) subsetRows[id]!++
  }
  const begins = new Int32Array(distinct + 1)
  for (let id = 0; id < distinct; id++) begins[id + 1] = begins[id]! + rows[id]!
  const byTuple = new Int32Array(rowCount)
  const next = begins.slice()
  for (let row = 0; row < rowCount; row++) byTuple[next[ids[row]!]!++] = row
  return { columns, count: distinct, leaves, rows, subsetRows, tupleOf: ids, byTuple, begins }
}

/** The tuples of one node of the lattice as classes: per class rows, rows of the subset, and one base tuple that stands for it. */
export interface Grouping { readonly count: number; readonly rows: Int32Array; readonly subsetRows: Int32Array; readonly representative: Int32Array; classOf(): Int32Array }

/** Classes in the order of their first tuples. That order is the same whichever finer classes they were rolled up from. */
type Classes = Omit<Grouping, 'classOf'>

/** Numbers that are remembered between nodes at most (four bytes each), and what an entry costs besides its arrays. */
const CACHE_NUMBERS_MAX = 32_000_000
const ENTRY_NUMBERS = 200

/**
 * Groups tuples by their generalised values: this is what full-domain search spends its time on. A node is rolled up from the fewest classes that are known: those of a node just
 * below it. If none is known, the one below in the narrowest column is grouped first, since many nodes share it. The work thus follows the number of classes, not of rows.
 */
export class Grouper {
  private readonly base: BaseTuples
  /** The columns, from the most leaves to the fewest. */
  private readonly byLeaves: readonly number[]
  /** By levels, the least recently used first. */
  private readonly known = new Map<string, Classes>()
  private remembered = 0
  private readonly all: Classes
  private readonly keys: Int32Array
  private readonly digits: Int32Array
  private readonly ids: DenseKeys

  constructor(base: BaseTuples) {
    this.base = base
    this.byLeaves = base.columns.map((_, q) => q).sort((a, b) => base.columns[b]!.hierarchy.leaves.length - base.columns[a]!.hierarchy.leaves.length || a - b)
    this.all = { count: base.count, representative: allRows(base.count), rows: base.rows, subsetRows: base.subsetRows }
    this.keys = new Int32Array(base.count)
    this.digits = new Int32Array(base.count)
    this.ids = new DenseKeys(base.count)
  }

  /** `levels`: one per column. */
  group(levels: readonly number[]): Grouping {
    const classOf = (): Int32Array => {
      this.number(this.all, levels)
      return this.keys.slice()
    }
    return { ...this.classesAt(levels), classOf }
  }

  private classesAt(levels: readonly number[]): Classes {
    const known = this.recall(levels)
    if (known !== undefined) return known
    const below = levels.flatMap((level, q) => (level > 0 && this.known.get(levels.with(q, level - 1).join())) || [])
    const narrowest = this.byLeaves.findLast((q) => levels[q]! > 0)
    if (below.length === 0 && narrowest !== undefined) below.push(this.classesAt(levels.with(narrowest, levels[narrowest]! - 1)))
    const classes = this.rollUp(below.reduce((a, b) => (b.count < a.count ? b : a), this.all), levels)
    this.remembered += 3 * classes.count + ENTRY_NUMBERS
    this.known.set(levels.join(), classes)
    if (this.remembered > CACHE_NUMBERS_MAX) this.forgetHalf()
    return classes
  }

  private recall(levels: readonly number[]): Classes | undefined {
    const key = levels.join()
    const classes = this.known.get(key)
    if (classes !== undefined && this.known.delete(key)) this.known.set(key, classes)
    return classes
  }

  private forgetHalf(): void {
    for (const [key, { count }] of this.known) {
      if (this.remembered * 2 <= CACHE_NUMBERS_MAX) return
      this.known.delete(key)
      this.remembered -= 3 * count + ENTRY_NUMBERS
    }
  }

  private rollUp(from: Classes, levels: readonly number[]): Classes {
    const count = this.number(from, levels)
    const { keys } = this
    const [rows, subsetRows, representative] = [new Int32Array(count), new Int32Array(count), new Int32Array(count)]
    for (let i = 0; i < from.count; i++) {
      const index = keys[i]!
      if (rows[index] === 0) representative[index] = from.representative[i]!
      rows[index]! += from.rows[i]!
      subsetRows[index]! += from.subsetRows[i]!
    }
    return { count, rows, subsetRows, representative }
  }

  /** Leaves the class of each entry in `keys`, and counts the classes. */
  private number({ count, representative }: Classes, levels: readonly number[]): number {
    const { keys, base } = this
    keys.fill(0, 0, count)
    let range = 1
    for (const [q, { hierarchy }] of base.columns.entries()) {
      const [nodeOf, leaves, nodes] = [hierarchy.nodeOf[levels[q]!]!, base.leaves[q]!, hierarchy.levels[levels[q]!]!.labels.length]
      if (nodes === 1) continue
      range = this.ids.append(keys, nodesOf(representative, leaves, nodeOf, this.digits), range, nodes)
    }
    return this.ids.renumber(keys, count, range)
  }
}

function nodesOf(tuples: Int32Array, leaves: Int32Array, nodeOf: Int32Array, scratch: Int32Array): Int32Array {
  for (let i = 0; i < tuples.length; i++) scratch[i] = nodeOf[leaves[tuples[i]!]!]!
  return scratch.subarray(0, tuples.length)
}

/** Row ids class by class. */
export function rowsByClass(base: BaseTuples, grouping: Grouping): { order: Int32Array; starts: Int32Array } {
  const { count, rows } = grouping
  const classOf = grouping.classOf()
  const starts = new Int32Array(count + 1)
  for (let index = 0; index < count; index++) starts[index + 1] = starts[index]! + rows[index]!
  const order = new Int32Array(base.byTuple.length)
  const next = starts.slice()
  for (let tuple = 0; tuple < base.count; tuple++) {
    const index = classOf[tuple]!
    for (let at = base.begins[tuple]!; at < base.begins[tuple + 1]!; at++) order[next[index]!++] = base.byTuple[at]!
  }
  return { order, starts }
}
