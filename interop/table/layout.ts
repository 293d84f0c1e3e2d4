/**
 * Separates a table's header and data from the titles, units, totals and empty rows around them.
 */
import { SteleError } from '../../primitives/error.ts'
import { CSV_LIMITS } from '../csv/limits.ts'
import { ColumnSums } from './column-sums.ts'
import { filledCount, findHeader, HEAD_ROWS } from './header.ts'
import type { SkippedRows } from './options.ts'
import type { OnRecord, RecordOptions } from './record-options.ts'
import { isMissingMarker, isMissingWord } from './text.ts'
import { isUnitLabel } from './units.ts'

export interface RowSink {
  /** Called once, before the first row. */
  readonly onHeader: (names: readonly string[]) => void
  /** One data row, with at least as many cells as there are named columns. */
  readonly onRow: OnRecord
}

interface Row {
  readonly cells: string[]
  readonly line: number
}

const TOTAL = /^(?:grand )?(?:totals?|totale|totaal|sum|summe|gesamt|gesamtsumme|insgesamt)\b/i
const TOTAL_ALONE = new RegExp(`${TOTAL.source}(?: ?\\(.*\\))?:?$`, 'i')
const STATISTIC = /^(?:mean|average|median|count|min|max|mittelwert|all|overall):?$/i
const SUBTOTAL = /^(?:sub-? ?total|zwischensumme)\b/i
const NOTE =
  /^(?:[#*(`]|\d+ (?:rows?|records?)\b|(?:source|notes?|exported|generated|printed|end of)\b)/i
const FIGURE = /^[-+−$€£<>.]? ?\d/

export class TableLayout {
  private readonly sink: RowSink
  private readonly options: RecordOptions
  private readonly skippedByKind = new Map<SkippedRows['kind'], SkippedRows>()
  /** The first rows, until the header is found. */
  private firstRows: Row[] | undefined = []
  /** Rows that are totals or notes if no data follows them. */
  private possibleEndRows: (Row & { readonly kind: 'totals' | 'footer' })[] = []
  /** Labels such as "Total" that were seen in data rows, and so are values. */
  private readonly ordinaryLabels = new Set<string>()
  private readonly sums = new ColumnSums()
  private header: readonly string[] = []
  /** The number of columns up to the last one that has a name. */
  private namedWidth = 0
  /** The number of cells in the first data row. */
  private firstWidth: number | undefined
  private lastEmptyLine = 0
  private lastDataLine = 0
  rows = 0

  constructor(sink: RowSink, options: RecordOptions) {
    this.sink = sink
    this.options = options
  }

  get skipped(): SkippedRows[] {
    return [...this.skippedByKind.values()].sort((a, b) => a.firstLine - b.firstLine)
  }

  /** Takes the file's next row. The first rows are collected until the header can be chosen. */
  add(cells: string[], line: number): void {
    if (this.firstRows === undefined) return this.addBelowHeader({ cells, line })
    if (this.firstRows.length === 0 && filledCount(cells) === 0) return this.skip('empty', line)
    this.firstRows.push({ cells, line })
    if (this.firstRows.length === HEAD_ROWS) this.chooseHeader(this.firstRows)
  }

  /** Settles the rows that were held back. Throws `TABLE_EMPTY` if the file had no rows at all. */
  end(): void {
    if (this.firstRows?.length === 0) {
      const details = { rule: 'a table has a header and at least one row' }
      throw new SteleError({ code: 'TABLE_EMPTY', message: 'the file is empty', details })
    }
    if (this.firstRows !== undefined) this.chooseHeader(this.firstRows)
    for (const { kind, line } of this.possibleEndRows) this.skip(kind, line)
  }

  /** Finds the header among the first rows, and then passes on the rows below it. */
  private chooseHeader(head: readonly Row[]): void {
    this.firstRows = undefined
    const { columns, names } = this.options
    const rows = head.map(({ cells }) => cells)
    // If the user names the columns, the file has no header, and every row lies below position -1.
    const at = columns === undefined ? findHeader(rows, names).at : -1
    this.header = columns ?? rows[at]!
    this.namedWidth = this.header.findLastIndex((name) => name !== '') + 1
    if (columns !== undefined && !this.fits(rows[0]!, rows[0]!.length)) {
      throw new SteleError({
        code: 'TABLE_HEADER',
        message: 'there are more or fewer names than columns',
        details: {
          names: columns.length,
          columns: rows[0]!.length,
          rule: 'one name for each column',
        },
      })
    }
    this.sink.onHeader(this.header)
    const [first, ...laterRows] = rows.slice(at + 1).filter((cells) => filledCount(cells) > 0)
    for (const [position, row] of head.entries()) {
      if (position < at) this.skip(filledCount(row.cells) > 0 ? 'title' : 'empty', row.line)
      else if (row.cells === first && isUnitsRow(first, laterRows)) this.skip('units', row.line)
      else if (position > at) this.addBelowHeader(row)
    }
  }

  /**
   * Skips an empty row, a repeated header or a subtotal. A row that may be a total or a footer is
   * held back until more data or the end shows what it is. A row's label is its first filled cell.
   */
  private addBelowHeader(row: Row): void {
    const { cells, line } = row
    const label = cells.find((cell) => cell !== '')
    if (label === undefined) {
      this.lastEmptyLine = line
      return this.skip('empty', line)
    }
    if (this.repeatsHeader(cells)) return this.skip('repeated header', line)
    if (this.isSubtotal(cells, label)) {
      this.sums.startGroup()
      return this.skip('totals', line)
    }
    const kind = this.possibleEndRows.length < HEAD_ROWS ? this.kindIfLast(cells, label) : undefined
    if (kind !== undefined) {
      this.possibleEndRows.push({ ...row, kind })
      return
    }
    // Data follows the rows that were held back, so they were data too.
    for (const heldBackRow of this.possibleEndRows.splice(0)) {
      this.ordinaryLabels.add(heldBackRow.cells.find((cell) => cell !== '')!)
      this.emit(heldBackRow)
    }
    this.emit(row)
  }

  /**
   * Whether a row is a subtotal. "Total" may also start a value, so amid the data such a row must
   * add up.
   */
  private isSubtotal(cells: readonly string[], label: string): boolean {
    if (!cells.includes('') || !hasOnlyFigures(cells, label)) return false
    if (SUBTOTAL.test(label)) return true
    if (!/\btotal\b/i.test(label)) return false
    const figures = cells.map((cell) => (cell === label ? '' : cell))
    return this.sums.areIn(figures)
  }

  private repeatsHeader(cells: readonly string[]): boolean {
    return this.namedWidth > 1 && this.header.every((name, at) => name === (cells[at] ?? ''))
  }

  /** What the row is if it stands at the end of the table. */
  private kindIfLast(cells: readonly string[], label: string): 'totals' | 'footer' | undefined {
    if (this.namedWidth < 2 || this.ordinaryLabels.has(label)) return undefined
    if (TOTAL.test(label) || STATISTIC.test(label)) {
      const isSummary = TOTAL_ALONE.test(label) || filledCount(cells) < this.namedWidth
      if (isSummary && hasOnlyFigures(cells, label)) return 'totals'
    }
    if (cells[0] === '' && this.sums.areIn(cells)) return 'totals'
    const hasOnlyFirstCell = cells.findLastIndex((cell) => cell !== '') === 0
    if (!hasOnlyFirstCell) return undefined
    const followsEmptyRow = this.rows > 0 && this.lastEmptyLine > this.lastDataLine
    const isSeparatePhrase = followsEmptyRow && label.includes(' ')
    return isSeparatePhrase || NOTE.test(label) ? 'footer' : undefined
  }

  /**
   * Whether a row has the table's width. Rows may differ from the header in empty cells at the end,
   * if the first row does too.
   */
  private fits(cells: readonly string[], firstWidth: number): boolean {
    const { length } = this.header
    if (cells.length < this.namedWidth || cells.length > Math.max(length, firstWidth)) return false
    return cells.findLastIndex((cell) => cell !== '') < Math.min(length, firstWidth)
  }

  /** Checks a data row's width and the limit on rows, counts it, and passes it to the sink. */
  private emit({ cells, line }: Row): void {
    this.firstWidth ??= cells.length
    if (!this.fits(cells, this.firstWidth)) {
      throw new SteleError({
        code: 'CSV_MALFORMED',
        message: 'a record has another number of cells than the header',
        details: {
          line,
          cells: cells.length,
          expected: this.namedWidth,
          rule: 'every record has one cell for each column; a cell that holds the separator stands in quotes',
        },
      })
    }
    this.rows++
    if (this.rows > CSV_LIMITS.rowsMax) {
      throw new SteleError({
        code: 'CSV_TOO_LARGE',
        message: 'the table has more rows than the limit',
        details: { line, rowsMax: CSV_LIMITS.rowsMax, rule: 'split the table' },
      })
    }
    this.lastDataLine = line
    this.sums.add(cells)
    this.sink.onRow(cells, line)
  }

  private skip(kind: SkippedRows['kind'], line: number): void {
    const { count = 0, firstLine = line } = this.skippedByKind.get(kind) ?? {}
    this.skippedByKind.set(kind, { kind, count: count + 1, firstLine })
  }
}

/** Whether every cell of a row, besides its label, is a figure or is missing. */
function hasOnlyFigures(cells: readonly string[], label: string): boolean {
  const isBlank = (cell: string): boolean =>
    cell === '' || isMissingWord(cell) || isMissingMarker(cell)
  return cells.every((cell) => cell === label || isBlank(cell) || FIGURE.test(cell))
}

/**
 * Whether a row has no figures, and has a unit, or nothing but dashes, above a column of figures.
 */
function isUnitsRow(cells: readonly string[], laterRows: readonly (readonly string[])[]): boolean {
  if (cells.some((cell) => FIGURE.test(cell) && !isUnitLabel(cell))) return false
  const isAboveFigures = (at: number): boolean =>
    laterRows.filter((row) => FIGURE.test(row[at] ?? '')).length * 2 > laterRows.length
  const hasOnlyDashes = cells.every((cell) => /^[-–—=+]*$/.test(cell))
  const isUnitOrDashes = (cell: string): boolean =>
    hasOnlyDashes ? cell !== '' : isUnitLabel(cell)
  return cells.some((cell, at) => isUnitOrDashes(cell) && isAboveFigures(at))
}
