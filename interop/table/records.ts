/** Turns the bytes of a CSV file or a workbook into records of clean cells. */
import { parse } from 'csv-parse/sync'
import { SteleError } from '../../primitives/error.ts'
import { CSV_DELIMITERS } from '../csv/dialect.ts'
import { restoreCell } from '../../primitives/csv-formula.ts'
import { CSV_LIMITS } from '../csv/limits.ts'
import { RecordParser } from '../csv/record-parser.ts'
import { TableDecoder } from './encoding.ts'
import { refuseFhir } from './fhir-file.ts'
import { findHeader, HEAD_ROWS } from './header.ts'
import type { FileFormat } from './options.ts'
import { cleanText } from './text.ts'
import type { OnRecord, RecordOptions } from './record-options.ts'

export type Chunks = AsyncIterable<Uint8Array> | Iterable<Uint8Array>
/** The format and the separator are detected from this much of the file. */
const SAMPLE_BYTES = 64 * 1024
/** Excel lets a first line such as `sep=;` declare the separator. */
const SEPARATOR_LINE = /^"?sep=([^\r\n])"?[,;\t ]*(?:\r\n?|\n)/i

const OTHER_FORMATS = [
  {
    start: '\xd0\xcf\x11\xe0',
    name: 'an Excel 97-2003 workbook (.xls), or a workbook with a password',
  },
  { start: '\x1f\x8b', name: 'compressed with gzip' },
  { start: 'PAR1\x15', name: 'a Parquet file' },
  { start: '%PDF-', name: 'a PDF document' },
]

/** Calls `onRecord` for every record, whatever its width. Throws `CSV_*` and `TABLE_*`. */
export async function readRecords(
  chunks: Chunks,
  options: RecordOptions,
  onRecord: OnRecord,
): Promise<FileFormat> {
  const source = withLargeStart(chunks)
  try {
    const start = (await source.next()).value ?? Buffer.alloc(0)
    const signature = Buffer.from(start.subarray(0, 64)).toString('latin1')
    if (signature.startsWith('PK\x03\x04')) {
      const { readWorkbook } = await import('./workbook.ts')
      return await readWorkbook(start, source, options, onRecord)
    }
    refuseFhir(start)
    refuseOtherFormats(signature)
    return await readText(start, source, options, onRecord)
  } finally {
    await source.return(undefined)
  }
}

/** The same bytes, with a first chunk that holds the whole sample. */
async function* withLargeStart(chunks: Chunks): AsyncGenerator<Uint8Array, undefined> {
  let start: Uint8Array[] | undefined = []
  let size = 0
  for await (const chunk of chunks) {
    if (start === undefined) {
      yield chunk
      continue
    }
    start.push(chunk)
    size += chunk.length
    if (size >= SAMPLE_BYTES) {
      yield Buffer.concat(start)
      start = undefined
    }
  }
  if (start !== undefined) yield Buffer.concat(start)
}

function refuseOtherFormats(signature: string): void {
  const isMarkup = /^(?:\xef\xbb\xbf)?\s*<(?:\?xml|!doctype|html|table)/i.test(signature)
  const name = isMarkup
    ? 'HTML or XML, which some programs export as .xls'
    : OTHER_FORMATS.find(({ start }) => signature.startsWith(start))?.name
  if (name === undefined) return
  throw new SteleError({
    code: 'CSV_NOT_TEXT',
    message: `the file is ${name}`,
    details: { rule: 'save the table as CSV, or as .xlsx without a password' },
  })
}

/**
 * Reads a CSV file. Its separator is the user's, else the one that it declares, else a detected
 * one.
 */
async function readText(
  start: Uint8Array,
  rest: AsyncIterable<Uint8Array>,
  options: RecordOptions,
  onRecord: OnRecord,
): Promise<FileFormat> {
  const decoder = new TableDecoder(start, options.encoding)
  const text = decoder.decode(start, { isLast: false })
  const separatorLine = SEPARATOR_LINE.exec(text)
  const sample = separatorLine === null ? text : text.slice(separatorLine[0].length)
  const namedDelimiter = options.delimiter ?? separatorLine?.[1]
  const delimiter = namedDelimiter ?? detectDelimiter(sample, options)
  const parser = new RecordParser(
    (cells, line) => onRecord(cells.map(cleanCell), line),
    { delimiter, trim: true },
    CSV_LIMITS,
  ).allowInnerQuotes()
  if (separatorLine !== null) parser.line++
  parser.feed(sample)
  for await (const chunk of rest) parser.feed(decoder.decode(chunk, { isLast: false }))
  parser.feed(decoder.decode(new Uint8Array(0), { isLast: true }))
  parser.finish()
  return { format: 'csv', encoding: decoder.encoding, separator: delimiter }
}

/** Cleans a cell, and undoes what protects it from spreadsheets: our apostrophe, and `="02134"`. */
function cleanCell(cell: string): string {
  if (cell[0] === "'") return cleanText(restoreCell(cell))
  if (cell[0] !== '=') return cleanText(cell)
  const quoted = /^="([^"]*)"$/.exec(cell)?.[1]
  return cleanText(quoted ?? cell)
}

/**
 * Picks the separator that reveals most of the requested names. In a tie, the usual separator wins
 * if it splits most rows evenly, then the one that splits most rows evenly, then the one with most
 * columns.
 */
function detectDelimiter(text: string, { names, columns, usualDelimiter }: RecordOptions): string {
  const candidates = CSV_DELIMITERS.map((delimiter) => {
    const rows: string[][] = parse(text.slice(0, SAMPLE_BYTES), {
      delimiter,
      record_delimiter: ['\r\n', '\n', '\r'],
      to: HEAD_ROWS,
      ignore_last_delimiters: CSV_LIMITS.columnsMax + 1,
      ltrim: true,
      relax_column_count: true,
      relax_quotes: true,
      skip_empty_lines: true,
      skip_records_with_error: true,
    })
    const { at, matches } = findHeader(rows, columns === undefined ? names : [])
    const header = columns ?? rows[at]
    const width = header === undefined ? 0 : header.length
    const yieldsColumns = width > 1 || matches > 0 || columns !== undefined
    const evenRows = yieldsColumns ? rows.filter((cells) => cells.length === width).length : 0
    const isUsual = delimiter === usualDelimiter && evenRows * 2 > rows.length
    return { delimiter, matches, isUsual, evenRows, width }
  })
  const [best] = candidates.toSorted(
    (a, b) =>
      b.matches - a.matches ||
      Number(b.isUsual) - Number(a.isUsual) ||
      b.evenRows - a.evenRows ||
      b.width - a.width,
  )
  return best!.delimiter
}
