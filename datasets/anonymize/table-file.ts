import { createHash } from 'node:crypto'
import type { Hash } from 'node:crypto'
import { createReadStream } from 'node:fs'
import { stat } from 'node:fs/promises'
import { restoreCell } from '../../primitives/csv-formula.ts'
import { createCsvReader } from '../../interop/csv/reader.ts'
import type { CsvDialect } from '../../interop/csv/dialect.ts'
import { errorCode, SteleError } from '../../primitives/error.ts'

export interface CsvFileOptions {
  readonly dialect?: Partial<CsvDialect>
  /** Names of the columns of a file without a header; else the first record names them. */
  readonly columns?: readonly string[]
  /** The content of the file, if it was read before. */
  readonly bytes?: readonly Uint8Array[] | undefined
  /** Bytes read of how many; the total is undefined for standard input. */
  readonly onProgress?: ((bytes: number, total: number | undefined) => void) | undefined
}

export interface CsvSink {
  /** Called once, before the first row. */
  readonly onHeader: (names: readonly string[]) => void
  /** One data row; `line` is its line of the file. */
  readonly onRow: (cells: string[], line: number) => void
}

/** Bytes of one read: large enough for speed, small against any table. */
const CHUNK_BYTES = 256 * 1024

/** The bytes of a file, or of standard input for `-`. They are added to `digest` as they are read. */
export async function* fileChunks(path: string, digest?: Hash, { bytes, onProgress }: CsvFileOptions = {}): AsyncGenerator<Uint8Array> {
  const total = path === '-' ? undefined : (await stat(path)).size
  let done = 0
  for await (const chunk of bytes ?? (path === '-' ? process.stdin : createReadStream(path, { highWaterMark: CHUNK_BYTES })) as AsyncIterable<Buffer>) {
    digest?.update(chunk)
    yield chunk
    onProgress?.((done += chunk.length), total)
  }
}

/** The whole content of a pipe, which can be read only once. Undefined for a regular file. */
export async function bytesOfPipe(path: string): Promise<Uint8Array[] | undefined> {
  if (path !== '-' && (await stat(path)).isFile()) return undefined
  const chunks: Uint8Array[] = []
  for await (const chunk of fileChunks(path)) chunks.push(chunk)
  return chunks
}

/** Adds the file to the errors of `read`, and turns those of the file system into `TABLE_UNREADABLE`. */
export async function namingFile<T>(path: string, read: () => Promise<T>): Promise<T> {
  try {
    return await read()
  } catch (error) {
    if (error instanceof SteleError) throw new SteleError({ code: error.code, message: error.message, details: { file: path, ...error.details }, cause: error })
    if (errorCode(error) === undefined) throw error
    if (errorCode(error) === 'EISDIR') throw new SteleError({ code: 'TABLE_UNREADABLE', message: 'the path is a folder, not a table; make a table from a folder of FHIR files with `stele deidentify`', details: { file: path, reason: 'EISDIR' }, cause: error })
    throw new SteleError({ code: 'TABLE_UNREADABLE', message: 'the table cannot be read', details: { file: path, reason: errorCode(error) }, cause: error })
  }
}

/**
 * Reads a CSV file literally, as a release must be read; users' tables go through interop/table. Row by row in bounded memory. Cells are as they were before our writer neutralised formulas, so that a
 * table goes through several commands and still has the values that definitions and hierarchies name. Returns the dialect it found and the SHA-256 of the bytes, in hex.
 * Throws `CSV_*` naming line and column, `TABLE_EMPTY`, `TABLE_HEADER`, `TABLE_UNREADABLE`; all name the file.
 */
export async function readCsvFile(path: string, { onHeader, onRow }: CsvSink, { dialect, columns, ...source }: CsvFileOptions = {}): Promise<{ readonly dialect: CsvDialect | undefined; readonly sha256: string }> {
  let header: readonly string[] | undefined
  const open = (names: readonly string[], width: number): void => {
    checkHeader(names, width)
    header = names
    onHeader(names)
  }
  const reader = createCsvReader((written, line) => {
    const cells = written.map(restoreCell)
    if (header !== undefined) return onRow(cells, line)
    open(columns ?? cells, cells.length)
    if (columns !== undefined) onRow(cells, line)
  }, dialect === undefined ? {} : { dialect })
  const digest = createHash('sha256')
  await namingFile(path, async () => {
    for await (const chunk of fileChunks(path, digest, source)) reader.push(chunk)
    reader.end()
  })
  if (header === undefined) throw new SteleError({ code: 'TABLE_EMPTY', message: 'the file is empty', details: { file: path, rule: 'a table has a header and at least one row' } })
  return { dialect: reader.dialect, sha256: digest.digest('hex') }
}

function checkHeader(names: readonly string[], width: number): void {
  if (names.length !== width) throw new SteleError({ code: 'TABLE_HEADER', message: 'there are more or fewer names than columns', details: { names: names.length, columns: width, rule: 'one name for each column' } })
  const seen = new Set<string>()
  for (const [at, name] of names.entries()) {
    if (name.trim() === '') throw new SteleError({ code: 'TABLE_HEADER', message: 'a column has no name', details: { column: at + 1, rule: 'every column has a name; a file without a header takes --columns' } })
    if (seen.has(name)) throw new SteleError({ code: 'TABLE_HEADER', message: 'two columns have one name', details: { column: at + 1, name: name.slice(0, 64), rule: 'names of columns are unique' } })
    seen.add(name)
  }
}
