/** Writes a line of CSV in which no spreadsheet finds a formula. */
import { formatCsvRecord } from '../../primitives/csv-writer.ts'

/** In some locales a spreadsheet splits the line at semicolons, which would start a new cell. */
const AFTER_SEMICOLON = /;(?=[\s"]*[=+\-@\uff1d\uff0b\uff0d\uff20])/g

export const spreadsheetLine = (cells: readonly string[]): string =>
  formatCsvRecord(cells.map((cell) => cell.replaceAll(AFTER_SEMICOLON, ";'")))
