/**
 * What an algorithm decided. Released rows stand class by class: class `c` holds `order[starts[c]]` up to, not including, `order[starts[c + 1]]`.
 * A generalised value is the run of ranks `low[q][c]` to `high[q][c]` of quasi-identifier `q`; for columns with a hierarchy `level[q][c]` names the node above it.
 */
export interface Recoding {
  readonly order: Int32Array
  readonly starts: Int32Array
  readonly low: readonly Int32Array[]
  readonly high: readonly Int32Array[]
  readonly level: readonly (Int32Array | undefined)[]
  /** Rows left out, ascending. */
  readonly suppressed: Int32Array
  /** Level per quasi-identifier, where one code book holds for the whole table. */
  readonly levels?: readonly number[] | undefined
  /** Where `sets[q]` exists, class `c` has just the ranks `sets[q][c]`, not the whole run. */
  readonly sets?: readonly (readonly (readonly number[])[] | undefined)[] | undefined
  /** Classes may overlap, and each row is in the first that covers it. */
  readonly isOrdered?: boolean | undefined
}

/** The recoding without the classes that are marked: their rows are suppressed. */
export function withoutClasses({ order, starts, low, high, level, levels }: Omit<Recoding, 'suppressed'>, marked: Uint8Array): Recoding {
  const rowsOf = (index: number): Int32Array => order.subarray(starts[index]!, starts[index + 1]!)
  const standing = Array.from(marked.keys()).filter((index) => marked[index] === 0)
  const suppressed = Array.from(marked.keys()).filter((index) => marked[index] === 1).flatMap((index) => [...rowsOf(index)])
  const kept = new Int32Array(order.length - suppressed.length)
  const keptStarts = new Int32Array(standing.length + 1)
  for (const [i, index] of standing.entries()) {
    kept.set(rowsOf(index), keptStarts[i]!)
    keptStarts[i + 1] = keptStarts[i]! + rowsOf(index).length
  }
  const pick = (values: Int32Array): Int32Array => Int32Array.from(standing, (index) => values[index]!)
  return { order: kept, starts: keptStarts, low: low.map(pick), high: high.map(pick), level: level.map((each) => each && pick(each)), suppressed: Int32Array.from(suppressed).sort(), levels }
}

/** Called now and then with rows done. */
export type Report = (done: number) => void

/**
 * Whether rows may stand as one class. Row ids are `data[i * stride]` for `first ≤ i < last`.
 * It tells everything that the policy asks beyond k; k itself is compared by the caller.
 */
export type ClassTest = (data: Int32Array, first: number, last: number, stride: number) => boolean
