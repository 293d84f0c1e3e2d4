/**
 * Streams one table of OHDSI's vocabulary, and holds only one chunk of it at a time.
 *
 * Athena separates cells by tabs and quotes nothing, so a quote in a name is an ordinary character.
 * A database's export has commas or semicolons, and quotes. The first line tells the two apart.
 */
import { createReadStream, statSync } from 'node:fs'
import { basename } from 'node:path'
import { pipeline } from 'node:stream'
import { StringDecoder } from 'node:string_decoder'
import { createGunzip } from 'node:zlib'
import { csvRows } from '../../client/code-set.ts'
import { refuse } from '../../client/concept-set.ts'
import { markedEncoding } from '../../../../host/text.ts'
import { errorCode, SteleError } from '../../../../primitives/error.ts'

const ROW_CHARACTERS_MAX = 100_000
const PROGRESS_ROWS = 5_000_000

export interface Scan {
  /** The headings of the cells that `onRow` gets. Each cell of a `concept_id` must be a number. */
  readonly columns: readonly string[]
  /** These follow the other cells. One that the file lacks is left out. */
  readonly optional?: readonly string[]
  /** The array is reused, and a cell keeps its whole chunk alive, so copy the text that you keep. */
  readonly onRow: (cells: readonly string[]) => void
}

export interface Reporter {
  readonly onProgress?: ((line: string) => void) | undefined
  readonly onWarning: (warning: string) => void
}

/** Gives a function that takes each later line, and returns false if a quote is still open. */
function rowReader(
  header: string,
  { columns: needed, optional = [], onRow }: Scan,
  fail: (cause: string) => never,
): (line: string) => boolean {
  const delimiter = /[\t,;|]/.exec(header)?.[0] ?? '\t'
  const hasQuotes = delimiter !== '\t' || header.includes('"')
  const headings = csvRows(header.trim().toLowerCase(), delimiter)[0] ?? []
  for (const column of needed) if (!headings.includes(column)) fail(`has no heading ${column}`)
  const columns = [...needed, ...optional.filter((column) => headings.includes(column))]
  const slots = headings.map((heading) => columns.indexOf(heading))
  const ids = columns.flatMap((column, at) => (column.includes('concept_id') ? [at] : []))
  const cells = columns.map(() => '')

  return (line) => {
    let count = 0
    if (hasQuotes && line.includes('"')) {
      const [row] = csvRows(line, delimiter)
      if (row === undefined) return false
      for (const [at, column] of columns.entries()) cells[at] = row[headings.indexOf(column)]!
      count = row.length
    } else {
      // Most rows are not wanted, so only the cells that were asked for become strings.
      for (let start = 0; start <= line.length; count++) {
        const next = line.indexOf(delimiter, start)
        const end = next === -1 ? line.length : next
        const slot = slots[count] ?? -1
        if (slot !== -1) cells[slot] = line.slice(start, end).trim()
        start = end + 1
      }
    }
    if (count === headings.length && ids.every((at) => /^\d+$/.test(cells[at]!))) onRow(cells)
    else if (/[^\s,;]/.test(line))
      fail(
        count === headings.length
          ? 'has a concept id that is not a whole number'
          : `has ${count} cells instead of ${headings.length}, so the file is cut off or damaged`,
      )
    return true
  }
}

/** Throws `STUDY_INVALID` with the file's name and line if the file is damaged. */
export async function scanTable(path: string, scan: Scan, reporter: Reporter): Promise<void> {
  const name = basename(path)
  const file = createReadStream(path)
  let lineNumber = 0
  let readRow: ((line: string) => boolean) | undefined
  let openRow = ''
  const fail = (cause: string): never => refuse(`line ${lineNumber} of ${name} ${cause}`)
  const take = (line: string): void => {
    if (++lineNumber % PROGRESS_ROWS === 0) {
      const percent = Math.floor((100 * file.bytesRead) / statSync(path).size)
      reporter.onProgress?.(`reading ${name}: ${percent} %`)
    }
    if (readRow === undefined) readRow = rowReader(line, scan, fail)
    else openRow = readRow(openRow + line) ? '' : `${openRow}${line} `
    if (openRow.length > ROW_CHARACTERS_MAX) fail('lies inside a quote that is not closed')
  }

  reporter.onProgress?.(`reading ${name}`)
  let decoder: StringDecoder | undefined
  let rest = ''
  try {
    // The loop gets the pipeline's errors. With `compose`, that of a cut-off file can go unhandled.
    const chunks = /\.gz$/i.test(name) ? pipeline(file, createGunzip(), () => {}) : file
    for await (const chunk of chunks) {
      decoder ??= new StringDecoder(markedEncoding(chunk) === 'utf-16le' ? 'utf16le' : 'utf8')
      const lines = (rest + decoder.write(chunk)).split('\n')
      rest = lines.pop()!
      for (const line of lines) take(line.endsWith('\r') ? line.slice(0, -1) : line)
      if (rest.length > ROW_CHARACTERS_MAX) fail('is followed by a line that does not end')
    }
  } catch (error) {
    if (error instanceof SteleError) throw error
    refuse(`${name} is cut off or cannot be read (${errorCode(error)})`)
  } finally {
    file.destroy()
  }
  if (rest.includes('\r')) refuse(`${name} has a line that ends without a line feed`)
  if (rest !== '') {
    take(rest)
    reporter.onWarning(`${name} does not end with a line break, so it may be cut off.`)
  }
  if (openRow !== '') fail('lies inside a quote that is not closed')
  if (lineNumber === 0) refuse(`${name} is empty`)
  if (lineNumber === 1) reporter.onWarning(`${name} has no rows.`)
}
