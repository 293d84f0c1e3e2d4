import { MISSING_DEFAULT } from '../../contracts/anonymization/kernel/index.ts'
import type { AttributeDefinition, DatasetDefinition } from '../../contracts/anonymization/kernel/index.ts'
import type { ColumnRequest, ReadOptions, TableReading } from '../../interop/table/options.ts'
import { readTable } from '../../interop/table/reader.ts'
import { maybeFromHex, toHex } from '../../primitives/bytes.ts'
import { SteleError } from '../../primitives/error.ts'
import { PersonColumns } from '../anonymize/people/person-columns.ts'
import { fileChunks, namingFile } from '../anonymize/table-file.ts'
import { refuseSecondAccounts } from './second-accounts.ts'
import type { PersonRow } from './selection.ts'

/**
 * Rows of a contributor's table with the account of each person, in file order; only the named columns, spelled as the definition spells them.
 * Throws `TABLE_*`, `CSV_*`, `DEFINITION_INVALID` naming the line, `DATASET_PERSON_TWICE`.
 */
export async function readPeople(path: string, columns: readonly string[], accountColumn: string, definition: Pick<DatasetDefinition, 'attributes' | 'missing'> = { attributes: [] }, options: ReadOptions = {}): Promise<{ readonly people: PersonRow[]; readonly reading: TableReading }> {
  const { markers } = definition.missing ?? MISSING_DEFAULT
  const gap = markers.includes('') ? '' : markers[0] ?? ''
  const requests = [...columns, accountColumn].map((name) => requestOf(name, definition.attributes.find((attribute) => attribute.name === name)))
  const personColumns = new PersonColumns({ missingMarkers: [...markers, ...options.missingMarkers ?? []] })
  return namingFile(path, async () => {
    const { columns: read, lineAt, reading } = await readTable(fileChunks(path), { columns: requests, onHeader: (names) => personColumns.setHeader(names), onRow: (_, cells) => personColumns.addRow(cells) }, { ...options, missingMarkers: [...markers, ...options.missingMarkers ?? []] })
    const account = read.at(-1)!
    const cells = read.slice(0, -1)
    const seen = new Set<string>()
    const people = Array.from({ length: reading.rows }, (_, row): PersonRow => {
      const id = maybeFromHex(account.valueAt(row).toLowerCase())
      if (id?.length !== 32) throw new SteleError({ code: 'DEFINITION_INVALID', message: 'a cell holds no account', details: { line: lineAt(row), column: accountColumn, rule: '32 bytes in hex' } })
      if (seen.size === seen.add(toHex(id)).size) throw new SteleError({ code: 'DATASET_PERSON_TWICE', message: 'an account has two rows', details: { row: row + 1, column: accountColumn } })
      return { account: id, row: cells.map(({ valueAt }) => valueAt(row) || gap) }
    })
    refuseSecondAccounts(personColumns)
    return { people, reading }
  })
}

function requestOf(name: string, attribute: AttributeDefinition | undefined): ColumnRequest {
  if (attribute === undefined || attribute.role === 'identifier') return { name, expect: 'text' }
  const { type, order, hierarchy } = attribute
  const listed = order ?? hierarchy?.leaves ?? []
  if (type !== 'categorical') return { name, expect: type, listed }
  // Top-coded ages and postcodes are categories too.
  return { name, expect: listed.length === 0 ? 'category' : 'generalised', listed }
}
