/** The table reader: from the bytes of a CSV file or workbook to columns in standard spellings. */
import { SteleError } from '../../primitives/error.ts'
import { readColumn } from './column.ts'
import type { Occurrence } from './column.ts'
import type { FileContext } from './column-type.ts'
import { distinctNames, positionOf, positionsOf } from './header.ts'
import { TableLayout } from './layout.ts'
import type { RowSink } from './layout.ts'
import { isNumber, provenMarks } from './numbers.ts'
import type {
  ColumnRequest,
  DecimalMark,
  FileFormat,
  ReadOptions,
  TableReading,
} from './options.ts'
import { readRecords } from './records.ts'
import type { Chunks } from './records.ts'

export interface TableRequest {
  /** The columns to read. Each must be there. */
  readonly columns: readonly ColumnRequest[]
  /** Names that must be there, but whose cells are not needed. */
  readonly required?: readonly string[]
  /** How to read a further column, if at all. */
  readonly other?: (name: string) => ColumnRequest['expect'] | undefined
  /** Called before the first row, with the names that `ReadTable.names` will have. */
  readonly onHeader?: (names: readonly string[]) => void
  /** Called with the number of each row, from 1, and all its cells. It may throw to stop the reading. */
  readonly onRow?: (row: number, cells: readonly string[]) => void
}

export interface ReadColumn {
  readonly name: string
  /** Position in the file, from 0. */
  readonly position: number
  /** The value of a row, from 0. A missing one is empty. */
  readonly valueAt: (row: number) => string
}

export interface ReadTable {
  /** A distinct name for every column of the file. Requested ones are spelled as requested. */
  readonly names: readonly string[]
  /** The requested columns in the order of the request, then the further ones. */
  readonly columns: readonly ReadColumn[]
  /** The line on which a row, from 0, begins. */
  readonly lineAt: (row: number) => number
  readonly reading: TableReading
}

/** A list of 32-bit integers that grows. */
class IntegerList {
  items = new Int32Array(1024)
  private length = 0

  push(value: number): void {
    if (this.length === this.items.length) {
      const grown = new Int32Array(this.length * 2)
      grown.set(this.items)
      this.items = grown
    }
    this.items[this.length] = value
    this.length++
  }
}

/** A column while the file is scanned. */
interface CollectedColumn extends ColumnRequest {
  /** Whether the user named its type with `--type`. */
  readonly isDeclared: boolean
  readonly position: number
  /** Its distinct cells, by their text. */
  readonly cells: Map<string, Occurrence>
  /** For each row, the `Occurrence.code` of its cell. */
  readonly codes: IntegerList
}

/** Passes the header and each data row to `sink`, with clean but uninterpreted cells. */
export async function scanRows(
  chunks: Chunks,
  { columns, required = [] }: TableRequest,
  options: ReadOptions,
  sink: RowSink,
): Promise<Omit<TableReading, 'columns'>> {
  const withNames = { ...options, names: [...columns.map(({ name }) => name), ...required] }
  const layout = new TableLayout(sink, withNames)
  const format = await readRecords(chunks, withNames, (cells, line) => layout.add(cells, line))
  layout.end()
  return { ...format, rows: layout.rows, skipped: layout.skipped }
}

/**
 * Reads the requested columns in one pass. Memory is their distinct cells plus four bytes a cell,
 * and each distinct cell is interpreted once. Throws `CSV_*` and `TABLE_*`.
 */
export async function readTable(
  chunks: Chunks,
  request: TableRequest,
  options: ReadOptions = {},
): Promise<ReadTable> {
  let names: string[] = []
  let collectedColumns: CollectedColumn[] = []
  const lines = new IntegerList()
  let row = 0
  const fileReading = await scanRows(chunks, request, options, {
    onHeader: (header) => {
      collectedColumns = chooseColumns(header, request, options)
      names = distinctNames(header)
      for (const { name, position } of collectedColumns) names[position] = name
      request.onHeader?.(names)
    },
    onRow: (cells, line) => {
      row++
      request.onRow?.(row, cells)
      lines.push(line)
      for (const column of collectedColumns) {
        const text = cells[column.position]!
        let occurrence = column.cells.get(text)
        if (occurrence === undefined) {
          occurrence = { code: column.cells.size, count: 0, line, row }
          column.cells.set(text, occurrence)
        }
        occurrence.count++
        column.codes.push(occurrence.code)
      }
    },
  })
  const file: FileContext = {
    ...options,
    thisYear: new Date().getUTCFullYear(),
    typed: fileReading.format === 'xlsx',
    assumed: assumedMark(fileReading, collectedColumns),
  }
  const columnValues = collectedColumns.map((column) => readColumn(column, column.cells, file))
  return {
    names,
    columns: collectedColumns.map(({ name, position, codes: { items } }, at) =>
      columnOf(name, position, columnValues[at]!.values, items),
    ),
    lineAt: lookUp(lines.items),
    reading: { ...fileReading, columns: columnValues.map(({ reading }) => reading) },
  }
}

// These closures are made outside `readTable`, so that they do not keep its maps alive.
const lookUp = (items: Int32Array) => (row: number) => items[row]!

function columnOf(
  name: string,
  position: number,
  values: readonly string[],
  codes: Int32Array,
): ReadColumn {
  return { name, position, valueAt: (row) => values[codes[row]!]! }
}

/**
 * Finds the requested columns in the header, and adds the further ones that `other` asks for. A
 * type that the user has declared replaces the expected one.
 */
function chooseColumns(
  header: readonly string[],
  { columns, required = [], other }: TableRequest,
  { type = [] }: ReadOptions,
): CollectedColumn[] {
  const chosenColumns = columns.map((column) => ({
    ...column,
    position: positionOf(header, column.name),
  }))
  refuseSharedColumns([
    ...chosenColumns,
    ...required.map((name) => ({ name, position: positionOf(header, name) })),
  ])
  for (const [position, name] of header.entries()) {
    const isTaken = chosenColumns.some((column) => column.position === position)
    const expect = isTaken || name === '' ? undefined : other?.(name)
    if (expect === undefined) continue
    const isFirstOfItsName = positionsOf(header, name)[0] === position
    if (isFirstOfItsName) chosenColumns.push({ name, expect, position })
  }
  const declaredTypes = new Map(type.map(([name, each]) => [positionOf(header, name), each]))
  return chosenColumns.map((column) => {
    const declaredType = declaredTypes.get(column.position)
    return {
      ...column,
      expect: declaredType ?? column.expect,
      isDeclared: declaredType !== undefined,
      cells: new Map(),
      codes: new IntegerList(),
    }
  })
}

/**
 * Refuses two names for one column. Names match in any letter case, so `mrn` could otherwise
 * publish what `MRN` removes.
 */
function refuseSharedColumns(columns: readonly { name: string; position: number }[]): void {
  const nameAt = new Map<number, string>()
  for (const { name, position } of columns) {
    const first = nameAt.get(position) ?? name
    nameAt.set(position, name)
    if (first === name) continue
    throw new SteleError({
      code: 'TABLE_HEADER',
      message: 'two names refer to one column',
      details: { column: name, other: first, rule: 'spell a column the same way everywhere' },
    })
  }
}

/**
 * The decimal mark for a cell such as 1.234 whose own column does not settle it: the one that the
 * other columns prove, or else the point in a workbook or a comma-separated file.
 */
function assumedMark(
  { format, separator }: FileFormat,
  columns: readonly CollectedColumn[],
): (text: string) => DecimalMark | undefined {
  let fileMarks: Set<DecimalMark> | undefined
  return (text) => {
    if (format === 'xlsx') return text.includes('.') ? 'point' : undefined
    fileMarks ??= new Set(
      columns.flatMap(({ cells, expect }) => {
        const texts = [...cells.keys()]
        const isNumeric = expect !== 'text' && texts.filter(isNumber).length * 2 > texts.length
        return isNumeric ? provenMarks(texts) : []
      }),
    )
    // Here 1.234 is a decimal number by custom, and another column can only put that in doubt.
    if (separator === ',' && text.includes('.')) return fileMarks.has('comma') ? undefined : 'point'
    return fileMarks.size === 1 ? [...fileMarks][0] : undefined
  }
}
