/** Applies a search to a descriptor, where that gives the same answer as the body would. */
import { certainTypeOf, type Row } from '../read/listing.ts'
import type { Served } from '../read/served.ts'
import type { SearchParameter, TypeParameters } from './parameters.ts'

/** The parts of a resource that filtering and sorting need. */
export type Comparable = Pick<Served, 'id' | 'date' | 'json'>

/**
 * Builds an outline: a partial resource with only the elements that the descriptor states in full.
 * Returns undefined if the record's type is uncertain.
 */
export function outlineOf(row: Row): Comparable | undefined {
  if (certainTypeOf(row) === undefined) return undefined
  const { codes, date, elements = [] } = row.descriptor
  // `elements` names the elements that the descriptor repeats: `code`, or the one that has its
  // date.
  const stated = elements.map((name) => [name, name === 'code' ? { coding: codes } : date])
  const meta = row.timeMs === undefined ? {} : { lastUpdated: new Date(row.timeMs).toISOString() }
  return { id: row.id, date, json: { ...Object.fromEntries(stated), id: undefined, meta } }
}

/** Whether the outline has all values of a parameter, so that the body need not be opened. */
export function decides(
  { json }: Comparable,
  parameter: SearchParameter,
  { valuesOf }: TypeParameters,
): boolean {
  const { type, paths } = parameter
  const isDateOrCode = type === 'date' || (type === 'token' && paths[0]![0] === 'code')
  // A parameter with several paths may have further values in the body, so it needs the body.
  return isDateOrCode && paths.length === 1 && valuesOf(parameter, json).length > 0
}
