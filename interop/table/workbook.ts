/** Reads one sheet of an .xlsx workbook as records of text. */
import readSheets from 'read-excel-file/universal'
import { SteleError } from '../../primitives/error.ts'
import { CSV_LIMITS } from '../csv/limits.ts'
import { findHeader, HEAD_ROWS } from './header.ts'
import type { FileFormat } from './options.ts'
import type { OnRecord, RecordOptions } from './record-options.ts'
import { cleanText, foldText } from './text.ts'
import { checkedWorkbook, WORKBOOK_LIMITS, workbookTooLarge } from './workbook-archive.ts'

const SHOWN_DIGITS = 15
/** The most sheets that an error lists. */
const SHEETS_NAMED_MAX = 20

interface Sheet {
  readonly sheet: string
  readonly data: readonly (readonly unknown[])[]
}

/** Calls `onRecord` for every row; its line is the row number that a spreadsheet shows. */
export async function readWorkbook(
  start: Uint8Array,
  rest: AsyncIterable<Uint8Array>,
  options: RecordOptions,
  onRecord: OnRecord,
): Promise<FileFormat> {
  const chunks = [start]
  let size = start.length
  for await (const chunk of rest) {
    chunks.push(chunk)
    size += chunk.length
    if (size > WORKBOOK_LIMITS.bytesMax) throw workbookTooLarge(`${WORKBOOK_LIMITS.bytesMax} bytes`)
  }
  const { sheet, data } = chooseSheet(await parseSheets(Buffer.concat(chunks), options), options)
  for (const [at, row] of data.entries()) {
    const cells = row.map(cellText)
    const hasLongCell = cells.some((cell) => cell.length > CSV_LIMITS.cellCharsMax)
    if (hasLongCell) throw workbookTooLarge(`${CSV_LIMITS.cellCharsMax} characters in a cell`)
    onRecord(cells, at + 1)
  }
  return { format: 'xlsx', sheet }
}

async function parseSheets(bytes: Uint8Array, { decimal }: RecordOptions): Promise<Sheet[]> {
  const parseNumber = (stored: string): string => {
    // Excel stores 17 digits and shows 15, so a longer fraction is rounded to what it shows.
    const isExact = /^-?\d+$/.test(stored) || (stored.length <= SHOWN_DIGITS && !/e/i.test(stored))
    const text = isExact ? stored : String(Number(Number(stored).toPrecision(SHOWN_DIGITS)))
    return decimal === 'comma' ? text.replace('.', ',') : text
  }
  try {
    const blob = new Blob([checkedWorkbook(bytes) as Uint8Array<ArrayBuffer>])
    return checkedSheets(await readSheets(blob, { parseNumber }))
  } catch (cause) {
    if (cause instanceof SteleError) throw cause
    throw new SteleError({
      code: 'CSV_MALFORMED',
      message: 'the workbook is damaged or incomplete',
      details: { rule: 'open it in a spreadsheet and save it again, as .xlsx or CSV' },
      cause,
    })
  }
}

/**
 * Checks the size of the parsed sheets. Sheets can share their data and cells their text, which the
 * size of the file does not show.
 */
function checkedSheets(parsedSheets: readonly (Partial<Sheet> & Pick<Sheet, 'sheet'>)[]): Sheet[] {
  // A sheet that is only a chart has no data.
  const sheets = parsedSheets.map(({ sheet, data = [] }) => ({ sheet, data }))
  if (new Set(sheets.map(({ data }) => data)).size < sheets.length) {
    throw new Error('two sheets have the same part')
  }
  let length = 0
  for (const { data } of sheets) {
    for (const row of data)
      for (const cell of row) if (typeof cell === 'string') length += cell.length
  }
  const { textLengthMax } = WORKBOOK_LIMITS
  if (length > textLengthMax) throw workbookTooLarge(`${textLengthMax} characters`)
  return sheets
}

/**
 * The sheet with the given name or number, or else the only one with the most requested columns.
 */
function chooseSheet(sheets: readonly Sheet[], { sheet: name, names }: RecordOptions): Sheet {
  const refuse = (message: string, among: readonly Sheet[]): SteleError =>
    new SteleError({
      code: 'TABLE_SHEET',
      message,
      details: {
        sheets: among.slice(0, SHEETS_NAMED_MAX).map(({ sheet }) => sheet),
        rule: 'name one with --sheet',
      },
    })
  if (name !== undefined) {
    const namedSheet =
      sheets.find(({ sheet }) => foldText(sheet) === foldText(name)) ?? sheets[Number(name) - 1]
    if (namedSheet === undefined) throw refuse('the workbook has no such sheet', sheets)
    return namedSheet
  }
  const filledSheets = sheets.filter(({ data }) => data.length > 0)
  const matches = filledSheets.map(({ data }) => {
    const head = data.slice(0, HEAD_ROWS).map((row) => row.map(cellText))
    return findHeader(head, names).matches
  })
  const mostMatches = Math.max(...matches)
  const bestSheets = filledSheets.filter((_, at) => matches[at] === mostMatches)
  if (bestSheets.length > 1)
    throw refuse('several sheets of the workbook could be the table', bestSheets)
  return bestSheets[0] ?? { sheet: '', data: [] }
}

/** Writes a cell as text, with a date as `YYYY-MM-DD` and a time as `hh:mm:ss`. */
function cellText(value: unknown): string {
  if (value === null || value === undefined) return ''
  if (typeof value === 'boolean') return value ? 'TRUE' : 'FALSE'
  if (!(value instanceof Date)) return cleanText(String(value))
  // The library gives the clock time of the sheet as UTC.
  const moment = new Date(Math.round(value.getTime() / 1000) * 1000)
  if (Number.isNaN(moment.getTime())) return '#NUM!'
  const [day = '', time = ''] = moment.toISOString().slice(0, -5).split('T')
  // A time without a date falls on day 0 of Excel's calendar.
  if (day === '1899-12-30') return time
  return time === '00:00:00' ? day : `${day} ${time}`
}
