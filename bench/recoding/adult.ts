// ARX's copy of UCI Adult: its table, its hierarchies, and the loss of a release of it.
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import {
  hierarchyFromPaths,
  releaseRows,
  TableBuilder,
} from '../../contracts/anonymization/kernel/index.ts'
import type {
  Algorithm,
  AttributeDefinition,
  DatasetDefinition,
  Release,
  Table,
} from '../../contracts/anonymization/kernel/index.ts'
import { cellLoss } from './cell-loss.ts'

export interface Adult {
  readonly table: Table
  /** The hierarchy lines of the eight quasi-identifiers, which are the table's first columns. */
  readonly paths: readonly (readonly string[])[][]
}

const linesOf = (path: string): string[][] =>
  readFileSync(path, 'utf8')
    .trim()
    .split(/\r?\n/)
    .map((line) => line.split(';'))

export function readArxAdult(folder: string): Adult {
  const [names = [], ...rows] = linesOf(join(folder, 'arx_adult.csv'))
  const builder = new TableBuilder(names)
  for (const row of rows) builder.addRow(row)
  const paths = names
    .slice(0, 8)
    .map((name) => linesOf(join(folder, `arx_adult_hierarchy_${name}.csv`)))
  return { table: builder.build(), paths }
}

export function adultDefinition(
  { table, paths }: Adult,
  algorithm: Algorithm,
  hasLabels: boolean,
): DatasetDefinition {
  const attributes = table.columns.map(({ name }, at): AttributeDefinition => {
    const lines = paths[at]
    if (lines === undefined) return { name, role: 'sensitive', type: 'categorical' }
    return {
      name,
      role: 'quasi-identifier',
      type: name === 'age' ? 'integer' : 'categorical',
      ...(hasLabels && { hierarchy: hierarchyFromPaths(name, lines), ranges: 'bands' }),
    }
  })
  return { attributes, policy: { k: 10 }, algorithm }
}

export function adultLoss({ table, paths }: Adult, release: Release, hasLabels: boolean): number {
  const columns = paths.map((lines, at) => ({
    values: table.columns[at]!.values,
    paths: hasLabels ? lines : undefined,
  }))
  return cellLoss(releaseRows(release), columns, table.rowCount)
}
