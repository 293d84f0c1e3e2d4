/** What a user can tell the table reader, and what the reader reports back. */

/** `zip` is a US ZIP code. `verbatim` is text in which NA, NULL and the like are values. */
export const COLUMN_TYPES = [
  'integer',
  'decimal',
  'date',
  'postcode',
  'zip',
  'text',
  'verbatim',
] as const
export type ColumnType = (typeof COLUMN_TYPES)[number]

export const DATE_ORDERS = ['dmy', 'mdy', 'ymd'] as const
export type DateOrder = (typeof DATE_ORDERS)[number]

export const DECIMAL_MARKS = ['point', 'comma'] as const
export type DecimalMark = (typeof DECIMAL_MARKS)[number]

/** Each field has the name of its command-line option. What is absent is detected. */
export interface ReadOptions {
  readonly delimiter?: string
  /** A label of the WHATWG Encoding Standard. */
  readonly encoding?: string
  /** Name of a workbook's sheet, or its position from 1. */
  readonly sheet?: string
  /** Column names of a file without a header. */
  readonly columns?: readonly string[]
  readonly type?: readonly (readonly [column: string, type: ColumnType])[]
  readonly dateOrder?: DateOrder
  /** A two-digit year is the latest year with those digits that is not after this one. */
  readonly latestYear?: number
  readonly decimal?: DecimalMark
  /** Texts that mean "missing", besides the usual ones. */
  readonly missingMarkers?: readonly string[]
  /** What to do with a cell that does not fit its column. */
  readonly invalid?: 'refuse' | 'missing'
}

/**
 * What a command needs of a column, besides the declarable types:
 * - `generalised`: the type is inferred, and a cell that does not fit it is refused.
 * - `published`: the type is inferred, but a mixed column stays text and no detail is dropped.
 * - `category`: text, or postcodes if the name says so.
 * - `age`: ages, age groups, or dates from which ages follow.
 * - `period`: dates, months or years.
 * - `period-or-text`: the same if the column holds any, else text.
 */
export type Expectation =
  | ColumnType
  | 'generalised'
  | 'published'
  | 'category'
  | 'age'
  | 'period'
  | 'period-or-text'

export interface ColumnRequest {
  readonly name: string
  readonly expect: Expectation
  /** The values that a hierarchy or definition lists. Cells take these spellings. */
  readonly listed?: readonly string[]
  /** Cells that stay as they are written, although they do not fit the column's type. */
  readonly keeps?: (cell: string) => boolean
}

export interface ColumnReading {
  readonly name: string
  readonly type: 'integer' | 'decimal' | 'date' | 'postcode' | 'text'
  /** Number of cells that were empty or marked as missing. */
  readonly missing: number
  /** Conventions that were found and changes that were made. They quote no cell. */
  readonly notes: readonly string[]
}

export interface FileFormat {
  readonly format: 'csv' | 'xlsx'
  readonly encoding?: string
  readonly separator?: string
  readonly sheet?: string
}

export interface SkippedRows {
  readonly kind: 'title' | 'units' | 'empty' | 'repeated header' | 'totals' | 'footer'
  readonly count: number
  readonly firstLine: number
}

/** How a table was read. */
export interface TableReading extends FileFormat {
  readonly rows: number
  readonly skipped: readonly SkippedRows[]
  readonly columns: readonly ColumnReading[]
}
