/** A search as text, such as `Observation?code=2339-0`, that filters resources already in hand. */
import { badRequest } from '../../core/refusal.ts'
import type { RequestReading } from '../read/reading.ts'
import type { Served } from '../read/served.ts'
import { keepMatches } from './filter.ts'
import { LEDGER_TYPES, parametersOf, SERVED_TYPES } from './parameters.ts'
import { parseQuery, RESULT_PARAMETERS, type Query } from './query.ts'

export const isChartType = (type: string): boolean =>
  SERVED_TYPES.includes(type) && !LEDGER_TYPES.includes(type)

/** Parses a search that may only filter. `name` is the field that held it, for error messages. */
export async function parseCriteria(name: string, text: string): Promise<Query> {
  const [type = '', ...query] = text.replace(/^\//, '').split('?')
  if (!isChartType(type))
    throw badRequest(
      `${name} must start with a type that charts hold, as in Observation?status=final`,
    )
  const params = new URLSearchParams(query.join('?'))
  const shaping = [...params.keys()].find(
    (each) => each === 'hospitals' || RESULT_PARAMETERS.includes(each.replace(/:iterate$/, '')),
  )
  if (shaping !== undefined) throw badRequest(`${name} may not have ${shaping}`)
  const parsed = parseQuery(type, params, await parametersOf(type))
  if (parsed.joins.length > 0) throw badRequest(`${name} may not have a chain or _has`)
  return parsed
}

/** Keeps the candidates that match. It ignores the parameters that name the patient. */
export async function matching(
  reading: RequestReading,
  query: Query,
  candidates: readonly Served[],
): Promise<readonly Served[]> {
  return keepMatches(reading, candidates, query, await parametersOf(query.type))
}
