/** Keeps the sums of a table's columns, to recognise a row of totals by its figures. */

const NUMBER = /^-?\d+(?:[.,]\d+)?$/

interface Sum {
  total: number
  /** How many cells other than zero went into it. */
  terms: number
}

export class ColumnSums {
  /** For each column: of all rows, and of those since the last subtotal. */
  private readonly sums: { readonly all: Sum; group: Sum }[] = []

  add(cells: readonly string[]): void {
    for (let at = 0; at < cells.length; at++) {
      const cell = cells[at]!
      const value = NUMBER.test(cell) ? Number(cell.replace(',', '.')) : 0
      if (value === 0) continue
      this.sums[at] ??= { all: emptySum(), group: emptySum() }
      const { all, group } = this.sums[at]!
      all.total += value
      all.terms++
      group.total += value
      group.terms++
    }
  }

  startGroup(): void {
    this.sums.forEach((column) => {
      column.group = emptySum()
    })
  }

  /** Whether the row has filled cells, and each is the sum of its column or of the current group. */
  areIn(cells: readonly string[]): boolean {
    if (cells.every((cell) => cell === '')) return false
    return (['all', 'group'] as const).some((rows) =>
      cells.every((cell, at) => cell === '' || isSum(cell, this.sums[at]?.[rows])),
    )
  }
}

function emptySum(): Sum {
  return { total: 0, terms: 0 }
}

/** Whether a cell equals a sum of at least three terms. With fewer, it too often does by chance. */
function isSum(cell: string, sum: Sum | undefined): boolean {
  if (sum === undefined || sum.terms < 3) return false
  const readings = [cell.replaceAll(/[ ,]/g, ''), cell.replaceAll(/[ .]/g, '').replace(',', '.')]
  return readings.some((text) => Math.abs(Number(text) - sum.total) <= Math.abs(sum.total) * 1e-9)
}
