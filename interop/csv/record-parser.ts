/** Cuts text into records with csv-parse, synchronously and within the limits. */
import { bufferOf, CsvError, Parser } from '#csv'
import { SteleError } from '../../primitives/error.ts'
import type { CsvDialect } from './dialect.ts'
import type { CsvLimits } from './limits.ts'

export const LINE_BREAK = /\r\n?|\n/g

/** The most quotes inside the unquoted cells of one record. The library copies the cell for each. */
const INNER_QUOTES_MAX = 1000

const AFTER_QUOTE = {
  message: 'text follows a closing quote',
  rule: 'after a closing quote come the separator or the end of the line',
}

/** Message and rule for each syntax error. The library's own messages quote the cell. */
const SYNTAX_ERRORS: Readonly<Record<string, { message: string; rule: string }>> = {
  CSV_QUOTE_NOT_CLOSED: {
    message: 'a quoted cell has no end',
    rule: 'a quote that opens a cell is closed by another',
  },
  INVALID_OPENING_QUOTE: {
    message: 'a quote stands inside an unquoted cell',
    rule: 'a cell with a quote stands in quotes, and the quote is doubled',
  },
  CSV_INVALID_CLOSING_QUOTE: AFTER_QUOTE,
  CSV_NON_TRIMABLE_CHAR_AFTER_CLOSING_QUOTE: AFTER_QUOTE,
}

/** Drives the library's transform directly, so that records and errors arrive before `feed` returns. */
export class RecordParser extends Parser {
  /** The line on which the next record begins, from 1. */
  line = 1
  private innerQuotes = 0
  declare private readonly state: { expectedRecordLength: number }
  declare private readonly api: { __error: (error: CsvError) => CsvError | undefined }
  private readonly onRecord: (cells: string[], line: number) => void
  private readonly limits: CsvLimits

  constructor(onRecord: RecordParser['onRecord'], dialect: CsvDialect, limits: CsvLimits) {
    super({
      delimiter: dialect.delimiter,
      trim: dialect.trim,
      record_delimiter: ['\r\n', '\n', '\r'],
      relax_column_count: true,
      max_record_size: limits.recordCharsMax,
      // Further separators count as text, so that an endless line of them reaches the size limit.
      ignore_last_delimiters: limits.columnsMax + 1,
    })
    this.onRecord = onRecord
    this.limits = limits
  }

  /**
   * Takes a quote inside an unquoted cell as text, as in `5'4"`. The library's `relax_quotes` would
   * also let a quote that is never closed swallow the rows up to the next one.
   */
  allowInnerQuotes(): this {
    const report = this.api.__error.bind(this.api)
    this.api.__error = (error) => {
      if (error.code !== 'INVALID_OPENING_QUOTE') return report(error)
      this.innerQuotes++
      return this.innerQuotes <= INNER_QUOTES_MAX ? undefined : report(error)
    }
    return this
  }

  feed(text: string): void {
    this._transform(bufferOf(text), 'utf8', (error) => this.rethrow(error))
  }

  finish(): void {
    this._flush((error) => this.rethrow(error))
  }

  override push(cells: string[] | null): boolean {
    if (cells === null) return true
    // The library builds an Error for each record that is not as wide as the first, such as a title.
    this.state.expectedRecordLength = cells.length
    if (cells.length > this.limits.columnsMax) throw this.tooLarge(cells.length)
    let breaks = 1
    for (const [at, cell] of cells.entries()) {
      if (cell.length > this.limits.cellCharsMax) {
        const rule = `a cell has at most ${this.limits.cellCharsMax} characters`
        throw this.refuse('CSV_TOO_LARGE', 'a cell is longer than the limit', at + 1, rule)
      }
      breaks += cell.match(LINE_BREAK)?.length ?? 0
    }
    this.onRecord(cells, this.line)
    this.line += breaks
    this.innerQuotes = 0
    return true
  }

  private rethrow(error: Error | null | undefined): void {
    if (error === null || error === undefined) return
    if (!(error instanceof CsvError)) throw error
    const column = Number(error['index']) + 1
    if (error.code === 'CSV_MAX_RECORD_SIZE') throw this.tooLarge(column)
    const { message = 'the record is not valid', rule = error.code } =
      SYNTAX_ERRORS[error.code] ?? {}
    throw this.refuse('CSV_MALFORMED', message, column, rule)
  }

  private tooLarge(column: number): SteleError {
    const { columnsMax, recordCharsMax } = this.limits
    const { message, bound } =
      column > columnsMax
        ? { message: 'the table has more columns than the limit', bound: `${columnsMax} cells` }
        : { message: 'a record is longer than the limit', bound: `${recordCharsMax} characters` }
    return this.refuse('CSV_TOO_LARGE', message, column, `a record has at most ${bound}`)
  }

  private refuse(
    code: 'CSV_MALFORMED' | 'CSV_TOO_LARGE',
    message: string,
    column: number,
    rule: string,
  ): SteleError {
    return new SteleError({ code, message, details: { line: this.line, column, rule } })
  }
}
