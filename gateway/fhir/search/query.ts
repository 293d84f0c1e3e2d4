/** Checks the parameters of a search before anything is read. */
import { badRequest, Refusal } from '../../core/refusal.ts'
import { BranchBudget, notSupported, parseCondition, parseInclude } from './conditions.ts'
import type { Conditions, Filter, Include } from './conditions.ts'
import { splitAt, unescaped, type Token } from './matching.ts'
import { PATIENT_PARAMETERS, type SearchParameter, type TypeParameters } from './parameters.ts'
import { tokensIn } from './values.ts'

export type { Filter }

export const SEARCH_LIMITS = {
  countDefault: 100,
  countMax: 1000,
  /** A link to the next page holds the query, and must fit in a request's head. */
  charactersMax: 8000,
  /** Patients, ids or identifiers that say where to search. Each costs a decision. */
  placesMax: 100,
  /** The most index hits that a sorted or counted search across patients may open. */
  hitsMax: 5000,
} as const

export const RESULT_PARAMETERS = [
  '_count',
  '_offset',
  '_sort',
  '_include',
  '_revinclude',
  '_total',
  '_summary',
  '_elements',
]
/** `_totalMethod` is what fhirpy sends with `_count=0`. */
const IGNORED = ['_format', '_pretty', '_totalMethod']

export interface SortRule {
  readonly parameter: SearchParameter
  readonly isDescending: boolean
}

export interface Query extends Conditions {
  /** The values of each `patient` or `subject` parameter. A match's patient is in every list. */
  readonly patients: (readonly string[])[]
  readonly patientIdentifiers: (readonly Token[])[]
  readonly sort: SortRule[]
  readonly includes: Include[]
  /** The names and values that lenient handling left out. */
  readonly ignored: [string, string][]
  count: number
  offset: number
  summary?: string
  hasTotal: boolean
  /** `hospitals=own`: a patient's identifier is looked up at this institution only. */
  isOwnHospital?: boolean
  elements?: readonly string[]
}

/** `json`, `application/json` or `application/fhir+json`, whose `+` a URL may turn into a space. */
const JSON_FORMAT = /^(?:application\/(?:fhir[+ ])?)?json\b/

/** Throws a 406 if `_format` asks for anything but JSON. */
export function requireJsonFormat(params: URLSearchParams): void {
  if (params.getAll('_format').some((each) => !JSON_FORMAT.test(each)))
    throw new Refusal(406, 'GATEWAY_BAD_REQUEST', '_format must be json')
}

/** Refuses any parameter that is not among `names`. */
export function refuseOtherParameters(params: URLSearchParams, names: readonly string[]): void {
  requireJsonFormat(params)
  for (const name of params.keys())
    if (!names.includes(name) && !IGNORED.includes(name)) throw unsupported(name, names)
}

const unsupported = (name: string, names: readonly string[]): Refusal =>
  notSupported(
    `the parameter ${JSON.stringify(name.slice(0, 80))} is not supported here. ` +
      `Supported: ${[...names, '_format'].join(', ')}`,
  )

/** Parses a whole number, and lowers it to `max` if it is larger. */
export function parseCount(text: string, max: number, name = '_count'): number {
  if (!/^\d{1,9}$/.test(text)) throw badRequest(`${name} must be a whole number`)
  return Math.min(Number(text), max)
}

/** Returns the value if it is among those allowed, and refuses the parameter otherwise. */
export function oneOf<T extends string>(name: string, value: string, allowed: readonly T[]): T {
  const found = allowed.find((each) => each === value)
  if (found === undefined) throw notSupported(`${name} must be one of: ${allowed.join(', ')}`)
  return found
}

/** Whether the request has `hospitals=own`. Refuses any other value. */
export function asksOwnHospital(params: URLSearchParams): boolean {
  if (params.getAll('hospitals').some((each) => each !== 'own'))
    throw notSupported(
      'hospitals must be own; without it, an identifier is sought at all hospitals',
    )
  return params.has('hospitals')
}

/** The values of a parameter's first occurrence without a modifier. Every match has one of them. */
export const plainValues = ({ filters }: Conditions, name: string): readonly string[] | undefined =>
  filters.find(({ parameter, modifier }) => parameter.name === name && !modifier)?.values

function parseSortRule(value: string, { filters }: TypeParameters): SortRule {
  const sortable = [...filters.keys()].filter((name) => filters.get(name)!.type !== 'reference')
  const parameter = filters.get(oneOf('_sort', value.replace(/^-/, ''), sortable))!
  return { parameter, isDescending: value.startsWith('-') }
}

/**
 * The parameters that name a resource's patient, such as `patient`, `subject:Patient` and
 * `patient._id`. The group is set for those that name her by identifier.
 */
export const BY_PATIENT = /^(?:patient|subject)(?::Patient)?(?:\._id|([.:]identifier))?$/
const INCLUDES_MAX = 1000

/**
 * Parses a search. `isLenient` is for `Prefer: handling=lenient`. A condition of a write is never
 * lenient.
 */
export function parseQuery(
  type: string,
  params: URLSearchParams,
  parameters: TypeParameters,
  isLenient = false,
): Query {
  if (params.toString().length > SEARCH_LIMITS.charactersMax)
    throw badRequest(`a search has at most ${SEARCH_LIMITS.charactersMax} characters`)
  requireJsonFormat(params)
  const conditions = { type, patients: [], patientIdentifiers: [], filters: [], joins: [] }
  const paging = { count: SEARCH_LIMITS.countDefault, offset: 0, hasTotal: true }
  const query: Query = { ...conditions, ...paging, sort: [], includes: [], ignored: [] }
  const budget = new BranchBudget()

  /** Adds one parameter to `query`, or throws if it is unsupported or malformed. */
  function add(name: string, text: string): void {
    const values = splitAt(text, ',')
    const byPatient = type === 'Patient' ? null : BY_PATIENT.exec(name)
    const isByIdentifier = byPatient?.[1] !== undefined
    if (isByIdentifier) query.patientIdentifiers.push(tokensIn(name, values))
    else if (byPatient) query.patients.push(values.map(unescaped))
    else if (name === '_count') query.count = parseCount(text, SEARCH_LIMITS.countMax)
    else if (name === '_offset') query.offset = parseCount(text, Infinity, name)
    else if (name === '_elements') query.elements = values.map((each) => each.trim())
    else if (name === '_summary')
      query.summary = oneOf(name, text, ['true', 'text', 'data', 'count', 'false'])
    else if (name === '_total')
      query.hasTotal = oneOf(name, text, ['accurate', 'estimate', 'none']) !== 'none'
    else if (name === 'hospitals') query.isOwnHospital = asksOwnHospital(params)
    else if (name === '_sort')
      query.sort.push(...values.map((value) => parseSortRule(value, parameters)))
    else if (/^_(?:rev)?include(?::iterate)?$/.test(name)) {
      const added = [...new Set(values)].flatMap((value) => parseInclude(parameters, name, value))
      query.includes.push(...added)
      if (query.includes.length > INCLUDES_MAX)
        throw badRequest(`a search includes by at most ${INCLUDES_MAX} parameters`)
    } else {
      const found = parseCondition(parameters, name, values, budget)
      const patientParameters = type === 'Patient' ? [] : PATIENT_PARAMETERS
      if (found === undefined)
        throw unsupported(name, [
          ...patientParameters,
          ...parameters.filters.keys(),
          ...RESULT_PARAMETERS,
        ])
      query.filters.push(...found.filters)
      query.joins.push(...found.joins)
    }
    // Refuse an empty value. Ignoring it would widen the search, and a conditional update could hit
    // another record.
    if (values.includes('')) throw badRequest(`${name} has an empty value`)
  }

  for (const [name, text] of params) {
    try {
      // Lenient handling drops an empty parameter, but never the patient. Without her, a search by
      // code would reach every chart.
      const isDroppedAsEmpty = isLenient && text === '' && !BY_PATIENT.test(name)
      if (isDroppedAsEmpty) query.ignored.push([name, text])
      else if (!IGNORED.includes(name)) add(name, text)
    } catch (error) {
      const isIgnorable = error instanceof Refusal && error.details['isIgnorable']
      if (!isLenient || !isIgnorable) throw error
      query.ignored.push([name, text])
    }
  }
  // Ids and codes lead to other hospitals without a lookup, so the parameter would not hold there.
  const looksPatientUp =
    type === 'Patient' ? !params.has('_id') : query.patientIdentifiers.length > 0
  if (query.isOwnHospital && !looksPatientUp)
    throw badRequest('hospitals=own needs patient.identifier, or a search for Patient without _id')
  if (query.summary === 'text' && query.includes.length > 0)
    throw badRequest('_summary=text cannot be combined with _include or _revinclude')
  return params.has('_summary', 'count') ? { ...query, count: 0, summary: 'false' } : query
}
