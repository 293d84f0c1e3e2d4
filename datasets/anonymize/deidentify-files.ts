import { readdir, stat } from 'node:fs/promises'
import { join } from 'node:path'
import { formatCsvRecord } from '../../primitives/csv-writer.ts'
import type { ColumnQuestion } from '../../interop/deidentify/answers.ts'
import type { ColumnReview } from '../../interop/deidentify/column-filter.ts'
import { createDeidentifier } from '../../interop/deidentify/deidentifier.ts'
import type { DeidentifierOptions } from '../../interop/deidentify/deidentifier.ts'
import type { Mapping } from '../../interop/deidentify/mapping.ts'
import { createPseudonyms, findRowOwner, pseudonymColumn } from '../../interop/deidentify/row-owner.ts'
import type { DeidentifyReport } from '../../interop/deidentify/report.ts'
import { createLabeller } from '../../interop/labels/labeller.ts'
import type { ReadOptions, TableReading } from '../../interop/table/options.ts'
import { errorCode, SteleError } from '../../primitives/error.ts'
import { deidentifyFhir } from './deidentify-fhir.ts'
import type { NewFile } from './new-file.ts'
import { readFlatTable } from './flat-table.ts'
import { withHeldRows } from './held-rows.ts'

export interface DeidentifyInput extends DeidentifierOptions {
  /** Files or folders: FHIR JSON or NDJSON, or flat tables (`.csv`, `.tsv`, `.xlsx`) when the mapping's rows are `Row`. */
  readonly sources: readonly string[]
  readonly mapping: Mapping
  readonly reading?: ReadOptions
  /** Told how each flat table was read. */
  readonly onReading?: (file: string, reading: TableReading) => void
  /** Told at the end what a steward must answer. The questions quote cells, so they are not part of the result. */
  readonly onQuestions?: ((questions: ColumnQuestion[]) => void) | undefined
  readonly onWarning?: (text: string) => void
  readonly onProgress?: (phase: string, done: number, total: number | undefined) => void
}

/** Writes the mapped rows to `out` and returns what was removed. Throws `FHIR_*`, `CSV_*`, `DEIDENTIFY_*`, naming the file. */
export async function deidentifyFiles({ sources, mapping, reading = {}, onReading, onProgress, onWarning, onQuestions, labeller = createLabeller(), ...options }: DeidentifyInput, out: NewFile): Promise<DeidentifyReport & { readonly review: ColumnReview[] }> {
  const deidentifier = createDeidentifier(mapping, { ...options, labeller })
  // The header waits for the first rows, so that input which is refused leaves standard output empty.
  let hasHeader = false
  const pseudonymOf = createPseudonyms()
  const write = async (rows: readonly string[][]): Promise<void> => {
    const personColumn = pseudonymColumn(mapping, deidentifier.report())
    if (!hasHeader) await out.write(formatCsvRecord(mapping.columns.map(({ name }) => name).concat(personColumn ?? [])))
    hasHeader = true
    for (const row of rows) {
      const cells = deidentifier.finishRow(row)
      const owner = mapping.rows === 'Row' ? cells.pop() : undefined
      if (owner !== undefined && personColumn !== undefined) cells.push(pseudonymOf(owner))
      await out.write(formatCsvRecord(cells))
    }
  }
  if (mapping.rows !== 'Row') {
    const fileCount = await withHeldRows((hold) => deidentifyFhir({ sources, labeller, onProgress, onWarning }, deidentifier, hold), write)
    onQuestions?.(deidentifier.questions())
    return { ...deidentifier.report(), sources: fileCount, review: deidentifier.reviews() }
  }
  const files = await listFiles(sources, ['.csv', '.tsv', '.xlsx'])
  await withHeldRows(async (hold) => {
    for (const [at, file] of files.entries()) {
      onProgress?.('reading files', at, files.length)
      await hold(await readRows(file, at + 1))
    }
  }, write)
  onQuestions?.(deidentifier.questions())
  return { ...deidentifier.report(), review: deidentifier.reviews() }

  async function readRows(file: string, table: number): Promise<string[][]> {
    const rows: string[][] = []
    const onRow = (record: Record<string, string>, line: number): void => {
      const row = deidentifier.addRow(record, line, table)
      if (row.length > 0) rows.push([...row, findRowOwner(record, line, table)])
    }
    const read = await readFlatTable(file, mapping, reading, onRow, (done, total) => onProgress?.('reading', done, total))
    onReading?.(file, read)
    return rows
  }
}

/** Files as named; of a folder those with the first ending that occurs, by name. */
async function listFiles(sources: readonly string[], endings: readonly string[]): Promise<string[]> {
  const lists = await Promise.all(sources.map(async (source) => inFile(source, async () => {
    if (!(await stat(source)).isDirectory()) return [source]
    const all = (await readdir(source)).filter((name) => !name.startsWith('~$')).sort()
    const names = endings.map((ending) => all.filter((name) => name.toLowerCase().endsWith(ending))).find((list) => list.length > 0) ?? []
    return names.map((name) => join(source, name))
  })))
  const files = lists.flat()
  if (files.length === 0) throw new SteleError({ code: 'TABLE_UNREADABLE', message: 'there is no file to read', details: { sources, rule: `a folder holds at least one ${endings.join(' or ')} file` } })
  return files
}

async function inFile<T>(file: string, run: () => Promise<T>): Promise<T> {
  try {
    return await run()
  } catch (error) {
    if (error instanceof SteleError) throw new SteleError({ code: error.code, message: error.message, details: { file, ...error.details }, cause: error })
    if (errorCode(error) === undefined) throw error
    throw new SteleError({ code: 'TABLE_UNREADABLE', message: 'the file cannot be read', details: { file, reason: errorCode(error) }, cause: error })
  }
}
