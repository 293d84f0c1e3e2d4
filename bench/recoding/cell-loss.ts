// Measures information loss from the text of a release's cells, without the kernel's own metrics.

export interface OriginalColumn {
  /** The distinct values of the original column. */
  readonly values: readonly string[]
  /** The lines of its hierarchy, each from a value to `*`, if the release has labels. */
  readonly paths?: readonly (readonly string[])[] | undefined
}

/** The original values that a cell stands for. */
export function coveredValues(cell: string, { values, paths }: OriginalColumn): readonly string[] {
  if (cell === '*') return values
  if (paths !== undefined) {
    const leaves = new Set(paths.filter((path) => path.includes(cell)).map(([leaf]) => leaf))
    return values.filter((value) => leaves.has(value))
  }
  const [low, high] = cell.split('..').map(Number)
  if (high === undefined) return values.filter((value) => cell.split(' | ').includes(value))
  return values.filter((value) => low! <= Number(value) && Number(value) <= high)
}

/**
 * The mean over cells of (values covered − 1) ÷ (values in the column − 1). `rows` start with the
 * cells of `columns`. Each cell of the rows that are missing from `rowCount` costs 1.
 */
export function cellLoss(
  rows: Iterable<readonly string[]>,
  columns: readonly OriginalColumn[],
  rowCount: number,
): number {
  const known = columns.map(() => new Map<string, number>())
  let loss = rowCount * columns.length
  for (const row of rows) {
    for (const [q, column] of columns.entries()) {
      const covered = known[q]!.get(row[q]!) ?? coveredValues(row[q]!, column).length
      if (covered === 0) throw new Error(`the cell ${row[q]} covers no original value`)
      known[q]!.set(row[q]!, covered)
      loss += (covered - 1) / Math.max(1, column.values.length - 1) - 1
    }
  }
  return loss / (rowCount * columns.length)
}
