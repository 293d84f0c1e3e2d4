/** Unpacks an .xlsx file within limits and prepares its sheets for read-excel-file. */
import { Unzip, UnzipInflate, unzipSync, zipSync } from 'fflate'
import { SteleError } from '../../primitives/error.ts'
import { CSV_LIMITS } from '../csv/limits.ts'

/**
 * A workbook is read whole. `cellsMax` counts the rectangle from A1 to the last value of each
 * sheet.
 */
export const WORKBOOK_LIMITS = {
  bytesMax: 64 * 1024 * 1024,
  unpackedBytesMax: 256 * 1024 * 1024,
  partsMax: 10_000,
  sheetsMax: 1000,
  rowsMax: 1_048_576,
  cellsMax: 20_000_000,
  textLengthMax: 1_000_000_000,
} as const

/** Deflate expands about a thousandfold at most, so one step unpacks at most 16 MiB. */
const STEP_BYTES = 16 * 1024
/** So many empty rows count as one cell against the limit. */
const EMPTY_ROWS_PER_CELL = 4

export function workbookTooLarge(bound: string): SteleError {
  return new SteleError({
    code: 'CSV_TOO_LARGE',
    message: 'the workbook is larger than the limit',
    details: { rule: `a workbook has at most ${bound}; save the sheet as CSV` },
  })
}

/**
 * The same workbook as an uncompressed archive of checked parts. Throws `CSV_TOO_LARGE`,
 * `CSV_NOT_TEXT`.
 */
export function checkedWorkbook(bytes: Uint8Array): Uint8Array {
  const parts = unpack(bytes, listParts(bytes))
  const formats = digitFormats(parts.get('xl/styles.xml')?.toString() ?? '')
  // The library knows only one spelling of the 1904 date system, so the other is rewritten.
  const book = parts.get('xl/workbook.xml')?.toString() ?? ''
  parts.set('xl/workbook.xml', Buffer.from(book.replace('date1904="true"', 'date1904="1"')))
  const { sheetsMax } = WORKBOOK_LIMITS
  const sheetCount = book.split(/[<:]sheet\s/, sheetsMax + 2).length - 1
  if (sheetCount > sheetsMax) throw workbookTooLarge(`${sheetsMax} sheets`)
  let cells = 0
  for (const [name, part] of parts) {
    if (!part.includes('sheetData')) continue
    // Latin-1 maps bytes to characters one to one, so the text of cells is not touched.
    const xml = part.toString('latin1')
    cells += countAllocatedCells(xml)
    if (cells > WORKBOOK_LIMITS.cellsMax)
      throw workbookTooLarge(`${WORKBOOK_LIMITS.cellsMax} cells`)
    parts.set(name, Buffer.from(asDisplayed(xml, formats), 'latin1'))
  }
  return zipSync(Object.fromEntries(parts), { level: 0 })
}

const unpackedTooLarge = (): SteleError =>
  workbookTooLarge(`${WORKBOOK_LIMITS.unpackedBytesMax} bytes when unpacked`)

/** The XML parts, from the archive's directory alone. */
function listParts(bytes: Uint8Array): Set<string> {
  const names = new Set<string>()
  let count = 0
  let size = 0
  // The filter sees each entry of the directory, and declines it, so that nothing is unpacked.
  unzipSync(bytes, {
    filter: ({ name, originalSize }) => {
      count++
      if (count > WORKBOOK_LIMITS.partsMax) throw workbookTooLarge(`${count - 1} parts`)
      if (!/\.(?:xml|rels)$/.test(name)) return false
      names.add(name)
      size += originalSize
      if (size > WORKBOOK_LIMITS.unpackedBytesMax) throw unpackedTooLarge()
      return false
    },
  })
  if (names.has('xl/workbook.xml')) return names
  const kind = names.has('content.xml')
    ? 'an OpenDocument spreadsheet (.ods)'
    : 'a ZIP archive, but no .xlsx workbook'
  throw new SteleError({
    code: 'CSV_NOT_TEXT',
    message: `the file is ${kind}`,
    details: { rule: 'save the table as CSV or .xlsx' },
  })
}

/**
 * Unpacks each named part once. It counts the bytes, because the directory's sizes may be false.
 */
function unpack(bytes: Uint8Array, names: ReadonlySet<string>): Map<string, Buffer> {
  const remaining = new Set(names)
  const parts = new Map<string, Buffer>()
  let size = 0
  const archive = new Unzip((file) => {
    if (!remaining.has(file.name)) return
    remaining.delete(file.name)
    const pieces: Uint8Array[] = []
    file.ondata = (error, piece, isLast) => {
      if (error !== null) throw error
      size += piece.length
      if (size > WORKBOOK_LIMITS.unpackedBytesMax) throw unpackedTooLarge()
      pieces.push(piece)
      if (isLast) parts.set(file.name, Buffer.concat(pieces.splice(0)))
    }
    file.start()
  })
  archive.register(UnzipInflate)
  for (let at = 0; at < bytes.length; at += STEP_BYTES) {
    archive.push(bytes.subarray(at, at + STEP_BYTES), at + STEP_BYTES >= bytes.length)
  }
  return parts
}

const ATTRIBUTE = /\s+([^\s<>="']+)\s*=\s*(?:"([^"<]*)"|'([^'<]*)')/y
const TAG_END = /\s*(\/?)>/y
/** The start of a `row` or `c` (cell) tag, with any namespace prefix. */
const ROW_OR_CELL = /<(?:[^\s<>:/]*:)?(row|c)(?=[\s/>])/g

/**
 * Reads the tag whose name ends at `from`: its address (`r`, such as B7), and whether it is empty.
 */
function addressAt(xml: string, from: number): { address: string; isEmpty: boolean } {
  let address: string | undefined
  ATTRIBUTE.lastIndex = from
  TAG_END.lastIndex = from
  for (let match = ATTRIBUTE.exec(xml); match !== null; match = ATTRIBUTE.exec(xml)) {
    TAG_END.lastIndex = ATTRIBUTE.lastIndex
    const isAddress = match[1] !== 'xmlns:r' && /(?:^|:)r$/.test(match[1]!)
    if (!isAddress) continue
    if (address !== undefined) throw new Error('a row or cell has two addresses')
    address = match[2] ?? match[3]
  }
  const end = TAG_END.exec(xml)
  if (end === null) throw new Error('the tag of a row or cell is malformed')
  return { address: address ?? '', isEmpty: end[1] === '/' }
}

/** The number of a column's letters: 1 for A, 27 for AA. */
function columnNumber(letters: string): number {
  let column = 0
  for (const letter of letters) column = column * 26 + letter.charCodeAt(0) - 64
  return column
}

/**
 * Counts the cells that the library will allocate: the whole rectangle up to the sheet's last
 * value.
 */
function countAllocatedCells(xml: string): number {
  let row = 0
  let lastFilledRow = 0
  let columns = 0
  for (const { 0: start, 1: name, index } of xml.matchAll(ROW_OR_CELL)) {
    const { address, isEmpty } = addressAt(xml, index + start.length)
    const [, letters, digits] = /^([A-Z]*)(\d*)$/.exec(address) ?? []
    if (letters === undefined) throw new Error('an address is malformed')
    row = Math.max(name === 'row' ? row + 1 : row, Number(digits))
    if (row > WORKBOOK_LIMITS.rowsMax) throw workbookTooLarge(`${WORKBOOK_LIMITS.rowsMax} rows`)
    if (isEmpty || name === 'row') continue
    const column = columnNumber(letters)
    if (column > CSV_LIMITS.columnsMax) throw workbookTooLarge(`${CSV_LIMITS.columnsMax} columns`)
    lastFilledRow = row
    columns = Math.max(columns, column)
  }
  // It also makes the empty rows below that, but drops them, so they count for less.
  return Math.max(lastFilledRow * columns, row / EMPTY_ROWS_PER_CELL)
}

/** By style number, the formats that only add zeros, such as `00000` and `0.00`. */
function digitFormats(styles: string): Map<string, string> {
  const attribute = (tag: string, name: string): string =>
    new RegExp(`\\s${name}="([^"]*)"`).exec(tag)?.[1] ?? ''
  // Format 2 is built in, so the file does not define it.
  const codes = new Map([['2', '0.00']])
  for (const [tag] of styles.matchAll(/<(?:\w+:)?numFmt\s[^<>]*>/g)) {
    codes.set(attribute(tag, 'numFmtId'), attribute(tag, 'formatCode'))
  }
  const cellStyles = styles.split('cellXfs')[1] ?? ''
  const formats = new Map<string, string>()
  for (const [at, [tag]] of [...cellStyles.matchAll(/<(?:\w+:)?xf\b[^<>]*>/g)].entries()) {
    const code = codes.get(attribute(tag, 'numFmtId')) ?? ''
    if (/^0{1,15}(?:\.0{1,6})?$/.test(code)) formats.set(String(at), code)
  }
  return formats
}

/**
 * Keeps what the library would drop or change: the zeros that a format adds, errors such as #DIV/0!,
 * and ISO dates, which it would move by the local time zone.
 */
function asDisplayed(xml: string, formats: ReadonlyMap<string, string>): string {
  // Cells of the types `d` (date) and `e` (error) become strings.
  const withErrors = xml.replaceAll(/(<(?:\w+:)?c [^<>]{0,200}?)t="[de]"/g, '$1t="str"')
  if (formats.size === 0) return withErrors
  const numberCells = /(<c [^<>]*>)<v>(\d+)(?:\.(\d+))?<\/v>/g
  return withErrors.replaceAll(numberCells, (cell, tag: string, whole: string, places?: string) => {
    const format = formats.get(/ s="(\d+)"/.exec(tag)?.[1] ?? '')
    if (format === undefined) return cell
    const hasOtherTypeThanNumber = / t="(?!n")/.test(tag)
    if (hasOtherTypeThanNumber) return cell
    const [wholeZeros = '', fractionZeros = ''] = format.split('.')
    const paddedWhole = whole.padStart(wholeZeros.length, '0')
    const fraction = (places ?? '').padEnd(fractionZeros.length, '0')
    const number = fraction === '' ? paddedWhole : `${paddedWhole}.${fraction}`
    return `${tag}<v>${number}</v>`
  })
}
