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
}

/**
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
  const [columns = [], ...rows] = lines.filter((cells) => cells.length > 0)
  const { findings, notes = [] } = JSON.parse(content('.manifest.json')) as Manifest
  return {
    columns,
    rows,
    notes,
    warnings: findings?.warnings ?? [],
    matches: findings?.matches ?? [],
  }
}
