import { parquetMetadata, parquetReadObjects, parquetSchema } from 'hyparquet'
import type { SchemaElement } from 'hyparquet'
import { parquetWriteBuffer } from 'hyparquet-writer'
import { releaseHeader, releaseRows } from '../../contracts/anonymization/kernel/index.ts'
import type { Release, Table } from '../../contracts/anonymization/kernel/index.ts'
import type { Plan } from './plan.ts'
import { mergeSpellings, numberKey } from './spellings.ts'

const SCHEMA_TYPES = { INT64: { type: 'INT64' }, DOUBLE: { type: 'DOUBLE' }, DATE: { type: 'INT32', converted_type: 'DATE' }, STRING: { type: 'BYTE_ARRAY', converted_type: 'UTF8' } } as const

/** Published numbers in one spelling each, so that a Parquet file, which cannot tell `96` from `96.0`, can be checked against its manifest. */
export function withOneTextPerNumber(table: Table, { definition: { attributes }, gapTypes }: Plan): Table {
  const columns = table.columns.map((column) => {
    const { role, type, hierarchy } = attributes.find(({ name }) => name === column.name)!
    return (role === 'sensitive' || role === 'insensitive') && (gapTypes?.get(column.name) ?? type) !== 'categorical' ? mergeSpellings(column, numberKey, hierarchy?.leaves) : column
  })
  return { ...table, columns }
}

/**
 * A release as one Parquet file: generalised and categorical columns as UTF-8, columns of whole numbers as INT64, of decimals as DOUBLE, of dates as DATE, empty cells as
 * null. Held in memory as a whole. Parquet has no formulas, so cells stand as they are. `integers` are further columns after those of the release.
 */
export function writeParquet(release: Release, gapTypes?: Plan['gapTypes'], integers: ReadonlyMap<string, readonly string[]> = new Map()): Uint8Array {
  const names = [...releaseHeader(release), ...integers.keys()]
  const cells = names.map((name) => [...integers.get(name) ?? []])
  for (const row of releaseRows(release)) for (let at = 0; at < row.length; at++) cells[at]!.push(row[at]!)
  const types = names.map((name, at) => (integers.has(name) ? 'integer' : at < release.quasi.length ? 'categorical' : gapTypes?.get(name) ?? release.payload[at - release.quasi.length]!.type))
  const columnData = names.map((name, at) => {
    const column = cells[at]!
    // Cells have at most 15 digits, which a double holds without loss.
    if (types[at] === 'integer') return { name, type: 'INT64' as const, data: column.map((cell) => (cell === '' ? null : BigInt(cell))) }
    if (types[at] === 'decimal') return { name, type: 'DOUBLE' as const, data: column.map((cell) => (cell === '' ? null : Number(cell))) }
    if (types[at] === 'date') return { name, type: 'DATE' as const, data: column.map((cell) => (cell === '' ? null : new Date(cell))) }
    return { name, type: 'STRING' as const, data: column.map((cell) => (cell === '' ? null : cell)) }
  })
  const schema: SchemaElement[] = [{ name: 'root', num_children: names.length }, ...columnData.map(({ name, type }) => ({ name, repetition_type: 'OPTIONAL' as const, ...SCHEMA_TYPES[type] }))]
  return new Uint8Array(parquetWriteBuffer({ columnData: columnData.map(({ name, data }) => ({ name, data })), schema, createdBy: 'stele' }))
}

/** Header and rows of a Parquet file that `writeParquet` made, as text; for reading a release again. */
export async function readParquet(bytes: Uint8Array): Promise<{ readonly header: readonly string[]; readonly rows: readonly (readonly string[])[] }> {
  const file = bytes.buffer.slice(bytes.byteOffset, bytes.byteOffset + bytes.byteLength) as ArrayBuffer
  const objects = await parquetReadObjects({ file })
  // Not from the keys of a row: JavaScript puts names that are numbers, such as 2019, first.
  const header = parquetSchema(parquetMetadata(file)).children.map(({ element }) => element.name)
  return { header, rows: objects.map((object) => header.map((name) => (object[name] instanceof Date ? object[name].toISOString().slice(0, 10) : String(object[name] ?? '')))) }
}
