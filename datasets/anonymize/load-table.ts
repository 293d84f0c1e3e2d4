import { createHash } from 'node:crypto'
import { TABLE_LIMITS, TableBuilder } from '../../contracts/anonymization/kernel/index.ts'
import type { Table } from '../../contracts/anonymization/kernel/index.ts'
import type { Expectation, TableReading } from '../../interop/table/options.ts'
import { readTable } from '../../interop/table/reader.ts'
import { SteleError } from '../../primitives/error.ts'
import type { NamedHierarchy } from './columns.ts'
import { PersonFinder } from './people/person-finder.ts'
import type { FoundPeople } from './people/person-finder.ts'
import { fileChunks, namingFile } from './table-file.ts'
import type { AttributeSpec, ReleaseSpec } from './spec.ts'

export interface TableSource {
  readonly input: string
  /** The content of `input`, if it was read before. */
  readonly bytes?: readonly Uint8Array[]
  readonly spec: ReleaseSpec
  readonly onProgress: (phase: string, done: number, total: number | undefined) => void
}

export interface LoadedTable {
  readonly table: Table
  /** Columns of the file that are not in the table: identifiers, and those without a role. */
  readonly leftOut: readonly string[]
  readonly reading: TableReading
  readonly people: FoundPeople
  /** SHA-256 of the file's bytes, lower-case hex. */
  readonly sha256: string
}

/** Identifiers stay out of the table unless they name the person. */
export const isLoaded = ({ role, person }: AttributeSpec): boolean => role !== 'identifier' || person === true

/**
 * Reads the columns that a specification names, in standard spellings or those of their hierarchy files. A missing cell is empty.
 * Throws what the table reader and the kernel's table throw.
 */
export async function loadTable({ input: path, bytes, spec, onProgress }: TableSource, hierarchies: ReadonlyMap<string, NamedHierarchy>): Promise<LoadedTable> {
  const { attributes, columns, delimiter } = spec
  const requests = attributes.filter(isLoaded).map((attribute) => ({ name: attribute.name, expect: expectationOf(attribute, spec), listed: attribute.order ?? hierarchies.get(attribute.name)?.hierarchy.leaves ?? [] }))
  const required = attributes.filter((attribute) => !isLoaded(attribute)).map(({ name }) => name)
  const finder = new PersonFinder(spec)
  const onRow = (row: number, cells: readonly string[]): void => {
    finder.addRow(cells)
    if (row > TABLE_LIMITS.rows) throw new SteleError({ code: 'ANONYMIZATION_LIMIT', message: 'the table has more rows than the limit', details: { row, rule: `at most ${TABLE_LIMITS.rows} rows` } })
  }
  const digest = createHash('sha256')
  return namingFile(path, async () => {
    const chunks = fileChunks(path, digest, { bytes, onProgress: (done, total) => onProgress('reading', done, total) })
    const read = await readTable(chunks, { columns: requests, required, onHeader: (names) => finder.setHeader(names), onRow }, { ...spec.reading, ...(columns && { columns }), ...(delimiter !== undefined && { delimiter }) })
    const picked = read.columns.toSorted((a, b) => a.position - b.position)
    const builder = new TableBuilder(picked.map(({ name }) => name))
    for (let row = 0; row < read.reading.rows; row++) builder.addRow(picked.map(({ valueAt }) => valueAt(row)))
    const leftOut = read.names.filter((_, at) => !picked.some(({ position }) => position === at))
    const table = builder.build()
    const people = finder.find(table)
    return { table: { ...table, persons: people.persons }, people, leftOut, reading: read.reading, sha256: digest.digest('hex') }
  })
}

function expectationOf({ name, role, type, hierarchy, order }: AttributeSpec, { statistics }: ReleaseSpec): Expectation {
  if (role === 'identifier') return 'text'
  if (hierarchy.kind === 'zip') return 'postcode'
  if (type !== undefined) return type === 'categorical' ? 'category' : type
  if (hierarchy.kind === 'dates') return 'date'
  if (hierarchy.kind === 'intervals') return 'integer'
  if (role === 'quasi-identifier') return hierarchy.kind === 'flat' && order === undefined ? 'published' : 'generalised'
  return statistics?.columns.includes(name) === true ? 'generalised' : 'published'
}
