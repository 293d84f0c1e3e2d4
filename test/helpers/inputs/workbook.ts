/** Builds small .xlsx workbooks. */
import { strToU8, zipSync } from 'fflate'

/** Styles of `{ value, style }` cells. */
export const STYLE = { date: 1, fiveDigits: 2, twoPlaces: 3 }

export type Cell =
  | string
  | number
  | null
  | { value: string | number; style?: number; type?: string }

const STYLES =
  '<styleSheet><numFmts><numFmt numFmtId="164" formatCode="00000"/></numFmts><cellXfs>' +
  '<xf numFmtId="0"/><xf numFmtId="22"/><xf numFmtId="164"/><xf numFmtId="2"/></cellXfs></styleSheet>'
const RELATION = 'http://schemas.openxmlformats.org/officeDocument/2006/relationships'

function cellXml(cell: Cell, address: string): string {
  if (cell === null) return ''
  if (typeof cell === 'string') {
    const text = cell.replaceAll('&', '&amp;').replaceAll('<', '&lt;')
    return `<c r="${address}" t="inlineStr"><is><t>${text}</t></is></c>`
  }
  const { value, style = 0, type = 'n' } = typeof cell === 'number' ? { value: cell } : cell
  return `<c r="${address}" s="${style}" t="${type}"><v>${value}</v></c>`
}

/** A sheet is its rows, of at most 26 cells, or the XML of its rows. */
export function workbook(sheets: Record<string, Cell[][] | string>, properties = ''): Uint8Array {
  const entries = Object.entries(sheets)
  const rowXml = (cells: Cell[], row: number): string =>
    `<row r="${row + 1}">${cells.map((cell, at) => cellXml(cell, `${String.fromCharCode(65 + at)}${row + 1}`)).join('')}</row>`
  const list = entries.map(
    ([name], at) => `<sheet name="${name}" sheetId="${at + 1}" r:id="s${at}"/>`,
  )
  const relations = entries.map(
    (_, at) =>
      `<Relationship Id="s${at}" Type="${RELATION}/worksheet" Target="worksheets/s${at}.xml"/>`,
  )
  const parts = [
    [
      'xl/workbook.xml',
      `<workbook xmlns:r="${RELATION}"><workbookPr ${properties}/><sheets>${list.join('')}</sheets></workbook>`,
    ],
    ['xl/_rels/workbook.xml.rels', `<Relationships>${relations.join('')}</Relationships>`],
    ['xl/styles.xml', STYLES],
    ...entries.map(([, rows], at) => [
      `xl/worksheets/s${at}.xml`,
      `<worksheet><sheetData>${typeof rows === 'string' ? rows : rows.map(rowXml).join('')}</sheetData></worksheet>`,
    ]),
  ]
  return zipSync(Object.fromEntries(parts.map(([name, xml]) => [name, strToU8(xml!)])))
}
