/** Checks the parameters of a request that starts an export. */
import { asList, asObject, asText } from '../../../interop/fhir/json.ts'
import { requireScope, type Caller } from '../../auth/caller.ts'
import { badRequest, forbidden, Refusal } from '../../core/refusal.ts'
import { isChartType, parseCriteria } from '../search/criteria.ts'
import { isFhirId } from '../ids.ts'
import { parseFhirJson } from '../json.ts'
import { parseWantedRange } from '../search/matching.ts'
import { SERVED_TYPES } from '../search/parameters.ts'
import type { Query } from '../search/query.ts'

const SUPPORTED = ['_type', '_typeFilter', '_since', '_outputFormat', 'patient']
/** A client that does not escape the `+` sends a space. */
const NDJSON = /^(?:application\/(?:fhir[+ ])?)?ndjson$/
/** A comma before `Type?`. Other commas separate the values of one search parameter. */
const FILTER_SEPARATOR = /,(?=[A-Z][A-Za-z]+\?)/
const PATIENTS_MAX = 10_000
const FILTERS_MAX = 100

export interface ExportRequest {
  readonly types: readonly string[] | undefined
  /** The `_typeFilter` queries. If a type has any, its resources must match one of them. */
  readonly filters: readonly Query[]
  readonly sinceMs: number | undefined
  /** Ids or aliases. */
  readonly patients: readonly string[] | undefined
  /** What `handling=lenient` left out. */
  readonly ignored: readonly string[]
}

/** The parameters in the body of a POST. */
export function postedParameters(bytes: Uint8Array | undefined): [string, string][] {
  if (bytes === undefined || bytes.length === 0) return []
  const body = parseFhirJson(bytes)
  if (body['resourceType'] !== 'Parameters') throw badRequest('the body must be a Parameters')
  return asList(body['parameter']).map((each) => {
    const parameter = asObject(each) ?? {}
    const [, value] = Object.entries(parameter).find(([key]) => key.startsWith('value')) ?? []
    const name = asText(parameter['name'])
    const text = asObject(value)?.['reference'] ?? value
    if (name === undefined || text === undefined || typeof text === 'object')
      throw badRequest('each parameter needs a name, and a primitive value or a reference')
    return [name, String(text)]
  })
}

/** Parses the kick-off parameters, and checks them against the token's scopes. */
export async function parseExportRequest(
  caller: Caller,
  params: URLSearchParams,
  { isLenient, baseUrl }: { readonly isLenient: boolean; readonly baseUrl: string },
): Promise<ExportRequest> {
  const ignored = new Set<string>()
  const refuseOrIgnore = (message: string): void => {
    if (!isLenient) throw badRequest(`${message}; Prefer: handling=lenient would ignore it`)
    if (ignored.size < FILTERS_MAX) ignored.add(message)
  }
  const quoted = (text: string): string => JSON.stringify(text.slice(0, 80))
  const listOf = (name: string, separator: RegExp = /,/): string[] | undefined =>
    params.has(name)
      ? params.getAll(name).flatMap((list) => list.split(separator).map((each) => each.trim()))
      : undefined

  for (const name of params.keys())
    if (!SUPPORTED.includes(name)) refuseOrIgnore(`the parameter ${quoted(name)} is not supported`)
  if (!params.getAll('_outputFormat').every((format) => NDJSON.test(format)))
    throw badRequest('_outputFormat must be application/fhir+ndjson')

  const [since, ...moreSince] = params.getAll('_since')
  const sinceMs = since === undefined ? undefined : parseWantedRange(since)?.start
  const isOneInstant = sinceMs !== undefined && moreSince.length === 0
  if (since !== undefined && !isOneInstant)
    throw badRequest('_since must be one instant, such as 2024-03-09T08:00:00Z')

  const askedTypes = listOf('_type')
  for (const type of askedTypes ?? [])
    if (!isChartType(type)) refuseOrIgnore(`the _type ${quoted(type)} is not exported`)
  const types = askedTypes?.filter(isChartType)
  for (const type of types ?? []) requireScope(caller, type, 'r')
  if (!SERVED_TYPES.some((type) => caller.scopes.allows(type, 'r')))
    throw forbidden('the token has no scope to read')

  const patients = listOf('patient')?.map((each) =>
    each.replace(`${baseUrl}/`, '').replace(/^Patient\//, ''),
  )
  if (patients !== undefined && (patients.length > PATIENTS_MAX || !patients.every(isFhirId)))
    throw badRequest(`patient must be Patient/ID, at most ${PATIENTS_MAX} times`)

  const texts = listOf('_typeFilter', FILTER_SEPARATOR) ?? []
  const filters = await parseTypeFilters(texts, refuseOrIgnore)
  return { types, filters, sinceMs, patients, ignored: [...ignored] }
}

/** Parses the `_typeFilter` queries. A type with an ignored filter loses all its filters. */
async function parseTypeFilters(
  texts: readonly string[],
  refuseOrIgnore: (message: string) => void,
): Promise<Query[]> {
  if (texts.length > FILTERS_MAX)
    throw badRequest(`there may be at most ${FILTERS_MAX} _typeFilter`)
  const filters: Query[] = []
  const unfiltered = new Set<string>()
  for (const text of texts) {
    try {
      const query = await parseCriteria('_typeFilter', text)
      if (query.patients.length + query.patientIdentifiers.length > 0)
        throw badRequest('_typeFilter may not name the patient, which the parameter patient does')
      filters.push(query)
    } catch (error) {
      if (!(error instanceof Refusal)) throw error
      refuseOrIgnore(error.message)
      // Filters are alternatives, so keeping the others would drop what this one asks for.
      unfiltered.add(text.split('?', 1)[0]!)
    }
  }
  return filters.filter(({ type }) => !unfiltered.has(type))
}
