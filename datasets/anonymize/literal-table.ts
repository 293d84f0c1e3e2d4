/**
 * Reads an original table and its hierarchies as version 0.1.0 did, with every cell as written.
 * A release that it made describes those cells, so it is checked against them.
 */
import { readFile } from 'node:fs/promises'
import { parseHierarchy, TableBuilder } from '../../contracts/anonymization/kernel/index.ts'
import type { Table } from '../../contracts/anonymization/kernel/index.ts'
import { SteleError } from '../../primitives/error.ts'
import type { NamedHierarchy } from './columns.ts'
import { findHierarchies, hierarchyPath, refuseLargeHierarchy } from './hierarchy-files.ts'
import { isLoaded } from './load-table.ts'
import type { ReleaseSource } from './make-release.ts'
import { PersonFinder } from './people/person-finder.ts'
import type { FoundPeople } from './people/person-finder.ts'
import { needsHierarchy, planRelease } from './plan.ts'
import type { Plan } from './plan.ts'
import { namingFile, readCsvFile } from './table-file.ts'

export async function prepareLiterally({
  input,
  bytes,
  spec,
  hierarchies,
  base,
}: ReleaseSource): Promise<{
  readonly table: Table
  readonly plan: Plan
  readonly people: FoundPeople
}> {
  const names = spec.attributes.filter(isLoaded).map(({ name }) => name)
  const builder = new TableBuilder(names)
  const finder = new PersonFinder(spec)
  let positions: number[] = []
  const onRow = (cells: readonly string[]): void => {
    finder.addRow(cells)
    builder.addRow(positions.map((at) => cells[at]!))
  }
  const onHeader = (header: readonly string[]): void => {
    finder.setHeader(header)
    positions = names.map((name) => header.indexOf(name))
    if (!positions.includes(-1)) return
    const details = { column: names[positions.indexOf(-1)] }
    throw new SteleError({ code: 'TABLE_HEADER', message: 'the table lacks a column', details })
  }
  const { columns, delimiter } = spec
  await readCsvFile(
    input,
    { onHeader, onRow },
    {
      bytes,
      ...(columns && { columns }),
      ...(delimiter !== undefined && { dialect: { delimiter } }),
    },
  )
  const built = builder.build()
  const people = finder.find(built)
  const table = { ...built, persons: people.persons }

  const { files } = await findHierarchies(hierarchies, names)
  const exact = [...files].filter(
    ([name, path]) => /\.csv$/i.test(path) && path.slice(0, -4).endsWith(name),
  )
  const given = new Map<string, NamedHierarchy>()
  for (const attribute of spec.attributes.filter((each) => needsHierarchy(each, spec))) {
    const path = hierarchyPath(attribute, new Map(exact), base)
    if (path === undefined) continue
    const hierarchy = await namingFile(path, async () => {
      await refuseLargeHierarchy(path)
      return parseHierarchy(attribute.name, await readFile(path, 'utf8'))
    })
    given.set(attribute.name, { hierarchy, origin: 'file' })
  }
  return { table, people, plan: planRelease(spec, table, given) }
}
