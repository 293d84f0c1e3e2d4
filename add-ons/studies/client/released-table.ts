/** Reads the files that `fetchStudy` gives for a table in CSV. */
import { csvRows } from './code-set.ts'
import type { StudyFile } from './study-types.ts'

export interface ReleasedTable {
  readonly columns: readonly string[]
  readonly rows: readonly (readonly string[])[]
  /** What could mislead, in English. */
  readonly warnings: readonly string[]
  /** What patients of several hospitals do to the result, in English. */
  readonly notes: readonly string[]
  /** Consenting patients with each code, with noise. Null if they are few. */
  readonly matches: readonly { readonly code: string; readonly patients: number | null }[]
}

interface Manifest {
  readonly findings?: Pick<ReleasedTable, 'warnings' | 'matches'>
  readonly notes?: readonly string[]
  /** The last columns of the file, which restate others as numbers. */
  readonly derived?: readonly unknown[]
}

/**
 * Gives the study's own columns, without those that restate them as numbers.
 *
 * @example
 * const { columns, rows } = readStudyTable(await fetchStudy(client, at, { study, format: 'csv' }))
 */
export function readStudyTable(files: readonly StudyFile[]): ReleasedTable {
  const content = (ending: string): string => {
    const file = files.find(({ name }) => name.endsWith(ending))
    if (file === undefined) throw new TypeError(`no ${ending} file; fetch a table as CSV`)
    return new TextDecoder().decode(file.bytes)
  }
  const lines = csvRows(content('.csv').replaceAll('\r\n', '\n').trimEnd(), ',')
  const { findings, notes = [], derived = [] } = JSON.parse(content('.manifest.json')) as Manifest
  const [columns = [], ...rows] = lines
    .filter((cells) => cells.length > 0)
    .map((cells) => cells.slice(0, cells.length - derived.length))
  return {
    columns,
    rows,
    notes,
    warnings: findings?.warnings ?? [],
    matches: findings?.matches ?? [],
  }
}
