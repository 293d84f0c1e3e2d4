/** Applies a search to a descriptor, where that gives the same answer as the body would. */
import { certainTypeOf, type Row } from '../read/listing.ts'
import type { Served } from '../read/served.ts'
import type { SearchParameter, TypeParameters } from './parameters.ts'

/** What filters and orders look at. */
export type Comparable = Pick<Served, 'id' | 'date' | 'json'>

/** The resource with only the elements that its row states in full. Undefined if its type is uncertain. */
export function outlineOf(row: Row): Comparable | undefined {
  if (certainTypeOf(row) === undefined) return undefined
  const { codes, date, elements = [] } = row.descriptor
  const stated = elements.map((name) => [name, name === 'code' ? { coding: codes } : date])
  const meta = row.timeMs === undefined ? {} : { lastUpdated: new Date(row.timeMs).toISOString() }
  return { id: row.id, date, json: { ...Object.fromEntries(stated), id: undefined, meta } }
}

/** A parameter with several paths may have further values in the body. */
export const decides = (
  { json }: Comparable,
  parameter: SearchParameter,
  { valuesOf }: TypeParameters,
): boolean =>
  (parameter.type === 'date' ||
    (parameter.type === 'token' && parameter.paths[0]![0] === 'code')) &&
  parameter.paths.length === 1 &&
  valuesOf(parameter, json).length > 0
