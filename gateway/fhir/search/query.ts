/** Checks the parameters of a search before anything is read. */
import { badRequest, Refusal } from '../../core/refusal.ts'
import { DATE_PREFIXES, dateTest, parseToken, splitAt, unescaped, type Token } from './matching.ts'
import { PATIENT_PARAMETERS, type SearchParameter, type TypeParameters } from './parameters.ts'

export const SEARCH_LIMITS = {
  countDefault: 100,
  countMax: 1000,
  /** A link to the next page holds the query, and must fit in a request's head. */
  charactersMax: 8000,
  /** Patients, ids or identifiers that say where to search. Each costs a decision. */
  placesMax: 100,
  /** Of a sorted or counted search across patients, before the other parameters filter. */
  hitsMax: 5000,
} as const

export const RESULT_PARAMETERS = ['_count', '_sort', '_include', '_total', '_summary', '_elements']
/** `_totalMethod` is what fhirpy sends with `_count=0`. */
const IGNORED = ['_format', '_pretty', '_totalMethod']

/** One occurrence of a parameter. Any of its values may match. */
export interface Filter {
  readonly parameter: SearchParameter
  /** With their escapes. */
  readonly values: readonly string[]
}

export interface SortRule {
  readonly parameter: SearchParameter
  readonly isDescending: boolean
}

export interface Query {
  readonly type: string
  /** Every list must name the patient. */
  readonly patients: (readonly string[])[]
  readonly patientIdentifiers: (readonly Token[])[]
  readonly filters: Filter[]
  readonly sort: SortRule[]
  readonly includes: { readonly parameter: SearchParameter; readonly target?: string | undefined }[]
  count: number
  hasTotal: boolean
  elements?: readonly string[]
}

export function checkFormat(params: URLSearchParams): void {
  if (params.getAll('_format').some((each) => !/^(?:application\/(?:fhir[+ ])?)?json\b/.test(each)))
    throw new Refusal(406, 'GATEWAY_BAD_REQUEST', '_format must be json')
}

/** For interactions with a fixed list of parameters. */
export function allowOnly(params: URLSearchParams, names: readonly string[]): void {
  checkFormat(params)
  for (const name of params.keys())
    if (!names.includes(name) && !IGNORED.includes(name)) throw unsupported(name, names)
}

const unsupported = (name: string, names: readonly string[]): Refusal =>
  badRequest(
    `the parameter ${JSON.stringify(name.slice(0, 80))} is not supported here. ` +
      `Supported, without modifiers: ${[...names, '_format'].join(', ')}`,
  )

export function parseCount(text: string, max: number): number {
  if (!/^\d{1,9}$/.test(text)) throw badRequest('_count must be a whole number')
  return Math.min(Number(text), max)
}

export function tokensIn(name: string, values: readonly string[]): Token[] {
  return values.map((value) => {
    const token = parseToken(value)
    if (token === undefined) throw badRequest(`${name} must be code, system|code, |code or system|`)
    return token
  })
}

function oneOf(name: string, value: string, allowed: readonly string[]): string {
  if (!allowed.includes(value)) throw badRequest(`${name} must be one of: ${allowed.join(', ')}`)
  return value
}

function checkedFilter(parameter: SearchParameter, values: readonly string[]): Filter {
  const { name, type } = parameter
  if (type === 'token') tokensIn(name, values)
  if (type === 'date' && !values.every(dateTest)) {
    const prefixes = Object.keys(DATE_PREFIXES).join(', ')
    throw badRequest(`${name} must be a date such as ge2024-03-09. The prefixes are ${prefixes}`)
  }
  return { parameter, values }
}

export function parseQuery(type: string, params: URLSearchParams, known: TypeParameters): Query {
  if (params.toString().length > SEARCH_LIMITS.charactersMax)
    throw badRequest(`a search has at most ${SEARCH_LIMITS.charactersMax} characters`)
  checkFormat(params)
  const { filters, references } = known
  const byPatient = type === 'Patient' ? [] : PATIENT_PARAMETERS
  const lists = { patients: [], patientIdentifiers: [], filters: [], sort: [], includes: [] }
  const query: Query = { type, ...lists, count: SEARCH_LIMITS.countDefault, hasTotal: true }

  for (const [written, text] of params) {
    const name = written.replace(/^(patient|subject):Patient/, '$1')
    const values = splitAt(text, ',')
    const filter = filters.get(name)
    if (IGNORED.includes(name)) continue
    if (byPatient.includes(name)) query.patients.push(values.map(unescaped))
    else if (byPatient.some((each) => name === `${each}.identifier`))
      query.patientIdentifiers.push(tokensIn(name, values))
    else if (filter !== undefined) query.filters.push(checkedFilter(filter, values))
    else if (name === '_count') query.count = parseCount(text, SEARCH_LIMITS.countMax)
    else if (name === '_summary') oneOf(name, text, ['count', 'false'])
    else if (name === '_elements') query.elements = values.map((each) => each.trim())
    else if (name === '_total')
      query.hasTotal = oneOf(name, text, ['accurate', 'estimate', 'none']) !== 'none'
    else if (name === '_sort') {
      const sortable = [...filters.values()].filter((each) => each.type !== 'reference')
      for (const value of values) {
        const key = oneOf(
          name,
          value.replace(/^-/, ''),
          sortable.map((each) => each.name),
        )
        query.sort.push({ parameter: filters.get(key)!, isDescending: value.startsWith('-') })
      }
    } else if (name === '_include') {
      const allowed = [...references.keys()].map((each) => `${type}:${each}`)
      for (const value of values) {
        const [source, key, ...rest] = value.split(':')
        oneOf(name, `${source}:${key}`, allowed)
        const parameter = references.get(key!)!
        const target = rest[0] && oneOf('the target of _include', rest.join(':'), parameter.targets)
        query.includes.push({ parameter, target })
      }
    } else {
      const chained = byPatient.map((each) => `${each}.identifier`)
      throw unsupported(written, [
        ...byPatient,
        ...chained,
        ...filters.keys(),
        ...RESULT_PARAMETERS,
      ])
    }
    // An ignored condition would widen the search, and a conditional update could hit another record.
    if (values.includes('')) throw badRequest(`${name} has an empty value`)
  }
  if (params.get('_summary') === 'count') query.count = 0
  return query
}
