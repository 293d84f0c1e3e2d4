/** Answers a search with one page of its matches, and what they include. */
import { requireScope } from '../../auth/caller.ts'
import type { FhirJson } from '../json.ts'
import type { Reading } from '../read/reading.ts'
import type { Served } from '../read/served.ts'
import { entryOf, INCLUDE, MATCH, PageRequest, subsetOf } from './bundle.ts'
import { findMatches } from './find.ts'
import { rangeOf, tokensOf } from './matching.ts'
import { pageOf, type Order } from './paging.ts'
import { parametersOf, type TypeParameters } from './parameters.ts'
import { parseQuery, type Query, type SortRule } from './query.ts'

/** Keeps a cursor short. */
const KEY_CHARACTERS_MAX = 200

/** Without rules, the newest clinical date comes first. */
export function orderOf(
  rules: readonly SortRule[],
  valuesOf: TypeParameters['valuesOf'],
): Order<Served> {
  // JSON has no infinity, and a key travels in a cursor.
  const timesOf = (value: unknown): number[] => {
    const range = rangeOf(value)
    return range === undefined ? [] : [Number.isFinite(range.start) ? range.start : range.end]
  }
  if (rules.length === 0)
    return { keyOf: ({ date, id }) => [timesOf(date)[0] ?? null, id], descending: [true] }
  const partOf = (
    { json }: Served,
    { parameter, isDescending }: SortRule,
  ): string | number | null => {
    const values = valuesOf(parameter, json)
    const keys: (string | number)[] =
      parameter.type === 'date'
        ? values.flatMap(timesOf).sort((a, b) => a - b)
        : values
            .flatMap(tokensOf)
            .map(({ code }) => code!.slice(0, KEY_CHARACTERS_MAX))
            .sort()
    return keys.at(isDescending ? -1 : 0) ?? null
  }
  return {
    keyOf: (served) => [...rules.map((rule) => partOf(served, rule)), served.id],
    descending: rules.map(({ isDescending }) => isDescending),
  }
}

async function includedBy(
  reading: Reading,
  page: readonly Served[],
  { includes }: Query,
  { valuesOf }: TypeParameters,
): Promise<Served[]> {
  const names = new Set<string>()
  for (const served of page) {
    for (const { parameter, target } of includes) {
      for (const value of valuesOf(parameter, served.json)) {
        const name = reading.linksOf(served).get(value as object)
        const type = name?.split('/')[0] ?? ''
        const isWanted = target
          ? type === target
          : parameter.name !== 'patient' || type === 'Patient'
        if (name !== undefined && isWanted && reading.caller.scopes.allows(type, 'r'))
          names.add(name)
      }
    }
  }
  for (const { type, id } of page) names.delete(`${type}/${id}`)
  const included = await reading.named(names)
  await reading.link(included)
  return included
}

export async function searchset(
  reading: Reading,
  type: string,
  params: URLSearchParams,
): Promise<FhirJson> {
  requireScope(reading.caller, type, 's')
  const request = new PageRequest(reading, type, params)
  const known = await parametersOf(type)
  const query = parseQuery(type, request.params, known)
  const matches = await findMatches(reading, query, known)
  // The order of ids is that of the aliases, which linking sets.
  if (query.sort.some(({ parameter }) => parameter.name === '_id')) await reading.link(matches)
  const order = orderOf(query.sort, known.valuesOf)
  const { page, next } = pageOf(matches, order, query.count, request.after)
  await reading.link(page)
  const included = await includedBy(reading, page, query, known)
  const { elements, hasTotal } = query
  const entries = [
    ...page.map((each) => entryOf(reading, each, MATCH, elements && subsetOf(each.json, elements))),
    ...included.map((each) => entryOf(reading, each, INCLUDE)),
  ]
  return request.bundle('searchset', entries, hasTotal ? matches.length : undefined, next)
}
