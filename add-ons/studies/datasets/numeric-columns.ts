/**
 * Restates a table's bands, answers and survival times as numbers, for pandas and R. Each number is a
 * function of one released cell, so it reveals nothing more, and the release's hash does not cover it.
 */
import type { StudyColumn } from '../client/study-types.ts'

export interface NumericColumn {
  readonly name: string
  /** The released column that it restates. */
  readonly from: string
  /** `min`, `max`, `flag`, `time` or `event`. */
  readonly part: string
  /** Whole numbers, one for each row. An unknown or unbounded one is empty. */
  readonly cells: readonly string[]
}

type Parts = Readonly<Record<string, (cell: string) => string>>

const leadingNumber = (cell: string): string => /^-?\d+/.exec(cell)?.[0] ?? ''
const FLAG: Parts = { flag: (cell) => (cell === 'yes' ? '1' : '0') }

const PARTS: Partial<Record<StudyColumn['kind'], Parts>> = {
  age: { min: leadingNumber, max: (cell) => cell.split('..')[1] ?? '' },
  presence: FLAG,
  variant: FLAG,
  days: { time: leadingNumber, event: (cell) => (cell.endsWith('+') ? '0' : '1') },
}

export function numericColumns(
  columns: readonly StudyColumn[],
  header: readonly string[],
  rows: readonly (readonly string[])[],
): NumericColumn[] {
  // SQL engines and SAS ignore the case of a column's name.
  const taken = new Set(header.map((name) => name.toLowerCase()))
  return header.flatMap((from, at) => {
    const { kind } = columns.find(({ name }) => name === from)!
    return Object.entries(PARTS[kind] ?? {}).map(([part, read]) => {
      let name = `${from}_${part}`
      while (taken.has(name.toLowerCase())) name += '_'
      taken.add(name.toLowerCase())
      return { name, from, part, cells: rows.map((row) => (row[at] === '' ? '' : read(row[at]!))) }
    })
  })
}
