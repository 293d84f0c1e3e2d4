/**
 * Translates the filters of a search across patients into terms of the timeline, which is the
 * custodian's index of versions. It also tells which filters that index covers.
 */
import {
  LONG,
  referenceTerm,
  SHORT_MS,
  termsOfDays,
  valueTerm,
  WORKLISTS,
} from '../../../custodian-api/messages/timeline.ts'
import type { ListField } from '../../../custodian-api/messages/timeline.ts'
import { identifiersOf } from '../../../interop/fhir/search.ts'
import { toHex } from '../../../primitives/bytes.ts'
import { DAY_MS } from '../../../primitives/time.ts'
import { badRequest } from '../../core/refusal.ts'
import { Aliases } from '../aliases.ts'
import { PROVIDER_TYPES, type RequestReading } from '../read/reading.ts'
import { comparesLinks } from './conditions.ts'
import { isTypeAndId, nameOf, typeIn, wantedReferences } from './filter.ts'
import { parseWantedRange, type Range } from './matching.ts'
import { LEDGER_TYPES } from './parameters.ts'
import { SEARCH_LIMITS, type Filter, type Query } from './query.ts'
import { tokensIn } from './values.ts'
import { CATALOGUE_TYPES } from '../unfiled.ts'

export const LAST_UPDATED = '_lastUpdated'
const ANY_TIME: Range = { start: -Infinity, end: Infinity }

/** Whether the resources of this type are records in patients' charts. */
export const isListedType = (type: string): boolean =>
  ![...PROVIDER_TYPES, ...LEDGER_TYPES].includes(type) && !CATALOGUE_TYPES.has(type)

/** The parameters whose values the timeline holds. Of a reference, it holds only a checksum. */
export function countedParametersOf(type: string): string[] {
  const fields = Object.entries(WORKLISTS.get(type) ?? {})
  const exact = fields.filter(([, { searchType }]) => searchType !== 'reference')
  return [...exact.map(([name]) => name), LAST_UPDATED]
}

/** The parameters by which a search across patients can be sorted. */
export const sortParametersOf = (type: string): string[] =>
  WORKLISTS.get(type)?.['date'] ? [LAST_UPDATED, 'date'] : [LAST_UPDATED]

/** A poll is a search that filters or sorts by `_lastUpdated`, to learn what has changed. */
export const isPoll = ({ filters, sort }: Pick<Query, 'filters' | 'sort'>): boolean =>
  [...filters, ...sort].some(({ parameter }) => parameter.name === LAST_UPDATED)

/** Whether the timeline rules out nearly all records that fail the filter. */
export function isIndexed(type: string, filter: Filter): boolean {
  const { parameter, modifier } = filter
  if (parameter.name === LAST_UPDATED) return true
  const field = WORKLISTS.get(type)?.[parameter.name]
  if (field === undefined) return false
  if (modifier === 'text') return field.hasText === true
  if (modifier === 'identifier') return codesIn(filter) !== undefined
  return parameter.type !== 'reference' || comparesLinks(filter)
}

/** Whether the elements that the timeline has of a version give the same result as its body. */
export const isDecidedByIndex = (type: string, filter: Filter): boolean =>
  isIndexed(type, filter) && (filter.parameter.type !== 'reference' || filter.modifier === 'text')

/** A scan is a list that must open records to find its matches. */
export const isScan = ({ type, filters, joins }: Query): boolean =>
  joins.length > 0 || !filters.every((filter) => isIndexed(type, filter))

/** The codes that a token filter asks for. Undefined if one of its values is only a system. */
export function codesIn({ parameter, values }: Filter): string[] | undefined {
  const codes = tokensIn(parameter.name, values).map(({ code }) => code)
  return codes.every((code) => code !== undefined) ? codes : undefined
}

/** Computes when a value that lasts up to `lengthMs` must start to pass a date parameter. */
export function allowedStartRange(filters: readonly Filter[], name: string, lengthMs = 0): Range {
  const rangeFor = (text: string): Range => {
    // A value is a date, after an optional prefix of two letters.
    const [, prefix = 'eq', date] = /^([a-z]{2})?(.*)$/s.exec(text)!
    const { start, end } = parseWantedRange(date!)!
    if (prefix === 'eq') return { start, end }
    if (prefix === 'sa') return { ...ANY_TIME, start: end }
    if (prefix === 'gt') return { ...ANY_TIME, start: end - lengthMs }
    if (prefix === 'ge') return { ...ANY_TIME, start: start - lengthMs }
    if (prefix === 'le') return { ...ANY_TIME, end }
    return prefix === 'lt' || prefix === 'eb' ? { ...ANY_TIME, end: start } : ANY_TIME
  }
  const lists = filters
    .filter(({ parameter, modifier }) => parameter.name === name && !modifier)
    .map(({ values }) => values.map(rangeFor))
  // The values of one filter are alternatives, and every filter must hold.
  const starts = lists.map((list) => Math.min(...list.map(({ start }) => start)))
  const ends = lists.map((list) => Math.max(...list.map(({ end }) => end)))
  return { start: Math.max(...starts), end: Math.min(...ends) }
}

/**
 * Turns the `date` filters into one clause: the days on which a match may start, and `LONG` if a
 * period longer than `SHORT_MS` may match although it started before them.
 */
function dateClauses(filters: readonly Filter[]): string[][] {
  const { start, end } = allowedStartRange(filters, 'date', SHORT_MS)
  if (start === -Infinity && end === Infinity) return []
  const mayBeLong = allowedStartRange(filters, 'date', Infinity).start < start
  // The timeline has the day as it was written, in any time zone, so add a day at each end.
  const days = termsOfDays(start - DAY_MS, end + DAY_MS)
  return mayBeLong ? [[...days, LONG]] : [days]
}

/**
 * Lists every name of the filter's targets. A stored reference may name its target as its source
 * did, or by an alias or an identifier.
 */
async function namesFor(reading: RequestReading, filter: Filter): Promise<string[]> {
  const { context, caller } = reading
  if (filter.values.length > SEARCH_LIMITS.placesMax)
    throw badRequest(`${filter.parameter.name} takes at most ${SEARCH_LIMITS.placesMax} values`)
  const aliases = context.service(Aliases)
  const names = wantedReferences(reading, filter)
  const targets: string[] = []
  for (const name of names.filter(isTypeAndId)) {
    const [type, idOrAlias] = name.split('/') as [string, string]
    const id = await aliases.resolve(caller, type, idOrAlias)
    if (id !== undefined) targets.push(`${type}/${id}`)
  }
  const mayRead = (name: string): boolean =>
    PROVIDER_TYPES.includes(typeIn(name)) || caller.scopes.allows(typeIn(name), 'r')
  for (const served of await reading.named(targets.filter(mayRead))) {
    const { sourceId, fullUrl, identifier } = served.target
    names.push(
      ...[sourceId, fullUrl].filter((each) => each !== undefined),
      ...identifiersOf(identifier).map(({ value }) => value),
      ...((await aliases.ofChart(toHex(served.subject))).get(nameOf(served)) ?? []),
    )
  }
  return [...names, ...targets]
}

/** Returns the terms of which a match must have one, or undefined if any term may match. */
async function termsFor(
  reading: RequestReading,
  field: ListField,
  filter: Filter,
): Promise<string[] | undefined> {
  if (field.searchType === 'reference' && filter.modifier !== 'text') {
    const names = comparesLinks(filter) ? await namesFor(reading, filter) : codesIn(filter)!
    return names.map((name) => referenceTerm(field, name))
  }
  if (field.searchType === 'date' || filter.modifier) return undefined
  return codesIn(filter)?.map((code) => valueTerm(field, code))
}

/** Turns indexed filters into clauses. Every match has a term of each clause. */
export async function toTimelineClauses(
  reading: RequestReading,
  { type, filters }: Query,
): Promise<string[][]> {
  const clauses = dateClauses(filters)
  for (const filter of filters) {
    const field = WORKLISTS.get(type)?.[filter.parameter.name]
    if (field === undefined) continue
    const terms = await termsFor(reading, field, filter)
    if (terms !== undefined) clauses.push([...new Set(terms)])
  }
  return clauses
}
