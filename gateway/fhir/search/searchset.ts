/** Answers a search with one page of its matches, and what they include. */
import { hash } from 'node:crypto'
import { forEachBounded } from '../../../primitives/bounded.ts'
import { groupBy } from '../../../primitives/group-by.ts'
import { requireScope } from '../../auth/caller.ts'
import { badRequest } from '../../core/refusal.ts'
import type { FhirJson } from '../json.ts'
import { listPage, type ListPage } from './list-page.ts'
import { isListPosition } from './list-sources.ts'
import type { Chart } from '../read/chart.ts'
import type { Listing, Row } from '../read/listing.ts'
import { CHARTS_AT_ONCE, type RequestReading } from '../read/reading.ts'
import type { Served } from '../read/served.ts'
import { entryOf, INCLUDE, MATCH, PageRequest } from './bundle.ts'
import { candidatesIn } from './candidates.ts'
import { decides, outlineOf, type Comparable } from './described.ts'
import { keepMatches, rowTest } from './filter.ts'
import { firstHitsByDate, type ChartHits } from './first-by-date.ts'
import { judgeBodies, openPage, type Hit, type Page } from './hits.ts'
import { asIheServes } from './ihe-results.ts'
import { includedBy } from './includes.ts'
import { hitPages, recordsWith } from './indexes.ts'
import { rangeOf, tokensOf, type Token } from './matching.ts'
import { PageReads } from './page-reads.ts'
import { pageOf, type Order, type SortKey } from './paging.ts'
import { parametersOf, type TypeParameters } from './parameters.ts'
import { placesOf, type Places } from './places.ts'
import { preload } from './preload.ts'
import { parseQuery, type Query, type SortRule } from './query.ts'
import { subsetter } from './subset.ts'
import { isUnindexed } from './unindexed.ts'
import { withoutTwinRows } from './twins.ts'
import { boundsOf, folded, stringsOf } from './values.ts'

/** Keeps a cursor short. */
const KEY_CHARACTERS_MAX = 200
/** One request looks at so many pages of the index for a match. */
const INDEX_PAGES_MAX = 10
/** So many bodies of a chart are opened for the sake of `total`, unless the caller asks for it. */
const JUDGED_MAX = 2048

/** Without rules, the newest clinical date comes first. */
export function orderOf(
  rules: readonly SortRule[],
  valuesOf: TypeParameters['valuesOf'],
): Order<Comparable> {
  // JSON has no infinity, and a key travels in a cursor.
  const timesOf = (value: unknown): number[] => {
    const range = rangeOf(value)
    return range === undefined ? [] : [Number.isFinite(range.start) ? range.start : range.end]
  }
  if (rules.length === 0)
    return { keyOf: ({ date, id }) => [timesOf(date)[0] ?? null, id], descending: [true] }
  const partOf = (
    { json }: Comparable,
    { parameter, isDescending }: SortRule,
  ): string | number | null => {
    const keysIn = (value: unknown): (string | number)[] => {
      if (parameter.type === 'date') return timesOf(value)
      if (parameter.type === 'string') return [folded(stringsOf(value).join(' '))].filter(Boolean)
      if (parameter.type === 'quantity' || parameter.type === 'number')
        return boundsOf(value)?.filter(Number.isFinite) ?? []
      return tokensOf(value).map(({ code }) => code!)
    }
    const keys = valuesOf(parameter, json)
      .flatMap(keysIn)
      .map((key) => (typeof key === 'string' ? key.slice(0, KEY_CHARACTERS_MAX) : key))
      .sort((a, b) => Number(a > b) - Number(a < b))
    return keys.at(isDescending ? -1 : 0) ?? null
  }
  return {
    keyOf: (served) => [...rules.map((rule) => partOf(served, rule)), served.id],
    descending: rules.map(({ isDescending }) => isDescending),
  }
}

interface Search {
  readonly reading: RequestReading
  readonly query: Query
  readonly known: TypeParameters
  readonly order: Order<Comparable>
  readonly after: SortKey | undefined
  readonly offset: number
  readonly needsTotal: boolean
}

type Found = Page & { readonly total: number | undefined }

/** The keys of the matches among resources that are open. */
async function keysOf(
  { reading, query, known, order }: Search,
  candidates: readonly Served[],
): Promise<Map<Served, SortKey>> {
  const matches = await keepMatches(reading, candidates, query, known)
  // The order of ids is that of the aliases, which linking sets.
  if (query.sort.some(({ parameter }) => parameter.name === '_id')) await reading.link(matches)
  return new Map(matches.map((each) => [each, order.keyOf(each)]))
}

/**
 * Opens only the bodies whose descriptors do not decide, and those once in a read session. Of very
 * many, it opens only enough for the page, and then has no total.
 */
async function hitsIn(search: Search, chart: Chart, listing: Listing): Promise<ChartHits> {
  const { reading, query, known, order, after } = search
  const rows = listing.ofTypes([query.type])
  const rules = [...query.filters, ...query.sort]
  const name = hash('sha256', JSON.stringify([query.type, rules]))
  // These depend on aliases and on other records, so their verdicts last for one search only.
  const isVolatile = rules.some(
    ({ parameter }) => parameter.name === '_id' || parameter.type === 'reference',
  )
  // The other end of a join may close between two pages, and must then leave the total.
  const keys =
    query.joins.length > 0
      ? new WeakMap<Row, SortKey | null>()
      : await chart.memo<SortKey | null>(name, isVolatile && after === undefined)
  const test = await rowTest(reading, query, known)
  const isOrdered = (outline: Comparable): boolean =>
    query.sort.every(({ parameter }) => decides(outline, parameter, known))
  const keyOf = (row: Row): SortKey | null | undefined => {
    const outline = test(row)
    return outline && (isOrdered(outline) ? order.keyOf(outline) : undefined)
  }
  let last: { readonly row: Row; readonly key: ReturnType<typeof keyOf> } | undefined
  for (const row of rows) {
    if (keys.has(row)) continue
    // Proposed rows that share a descriptor differ only in the id, with which every key ends.
    if (isVolatile || !row.descriptor || last?.row.descriptor !== row.descriptor)
      last = { row, key: keyOf(row) }
    if (last.key !== undefined) keys.set(row, last.key && last.key.with(-1, row.id))
  }
  const judge = (some: readonly Row[]): Promise<void> =>
    judgeBodies(chart, some, keys, async (batch) => {
      const found = await keysOf(search, batch)
      return (served) => found.get(served) ?? null
    })
  const undecided = rows.filter((row) => !keys.has(row))
  if (undecided.length > 0) {
    const decided = rows.filter((row) => keys.get(row))
    const byKey = { ...order, keyOf: (row: Row) => keys.get(row)! }
    const { page } = pageOf(decided, byKey, search.offset + query.count, after)
    await preload(reading, chart, undecided.concat(page), query, known)
  }
  const all = search.needsTotal || undecided.length <= JUDGED_MAX
  if (all) await judge(rows)
  else {
    const placeOf = (row: Row): SortKey | undefined => {
      const outline = outlineOf(row)
      return outline && isOrdered(outline) ? order.keyOf(outline) : undefined
    }
    const open = rows.filter((row) => keys.get(row) !== null)
    const places = new Map(open.map((row) => [row, keys.get(row) ?? placeOf(row)]))
    await judge(open.filter((row) => !places.get(row)))
    const placed = open.filter((row) => places.get(row))
    const byPlace = { ...order, keyOf: (row: Row) => places.get(row)! }
    // One match beyond the page shows that there is a next page.
    for (let size = 2 * (query.count + 1); ; size *= 4) {
      const { page, next } = pageOf(placed, byPlace, size, after)
      await judge(page)
      if (next === undefined || page.filter((row) => keys.get(row)).length > query.count) break
    }
  }
  const matches = rows.filter((row) => keys.get(row))
  const listed = all ? await withoutTwinRows(query, chart, matches) : matches
  const hits = listed.map((row) => ({ key: keys.get(row)!, chart, row }))
  return { hits, total: all ? hits.length : undefined }
}

async function sortedPage(search: Search, places: Places): Promise<Found> {
  const { reading, query, known, order, after } = search
  const indexed = places.codes ? await recordsWith(reading, query.type, places.codes) : []
  const keys = await keysOf(search, indexed.concat(places.served ?? []))
  let hits: Hit[] = [...keys].map(([served, key]) => ({ key, served }))
  let total: number | undefined = hits.length
  const awaitingPermit: Chart[] = []
  const isOnlyPlace = hits.length === 0 && places.charts?.length === 1
  await forEachBounded(places.charts ?? [], CHARTS_AT_ONCE, async (chart) => {
    const judge = (listing: Listing): Promise<ChartHits> => hitsIn(search, chart, listing)
    const found =
      (await firstHitsByDate(search, { chart, isOnlyPlace }, judge)) ??
      (await judge(await candidatesIn(reading, chart, query)))
    if (found.awaitsPermit) awaitingPermit.push(chart)
    hits = found.hits.concat(hits)
    total = total === undefined || found.total === undefined ? undefined : total + found.total
  })
  const byKey = { ...order, keyOf: ({ key }: Hit) => key }
  const start = search.offset > 0 ? pageOf(hits, byKey, search.offset).page.at(-1)?.key : after
  if (query.includes.length > 0) {
    const due = pageOf(hits, byKey, query.count, start).page.filter((hit) => 'row' in hit)
    await forEachBounded([...groupBy(due, ({ chart }) => chart)], CHARTS_AT_ONCE, ([chart, own]) =>
      preload(
        reading,
        chart,
        own.map(({ row }) => row),
        query,
        known,
      ),
    )
  }
  const { page, next } = await openPage(hits, order.descending, query.count, start)
  // Each record on a page has a permit, from this request or from its read session.
  if (page.length === 0 && awaitingPermit.some(({ hasPermit }) => !hasPermit))
    return { page, next: undefined, total: undefined }
  // A record may have been corrected since its descriptor was read.
  return { page: await keepMatches(reading, page, query, known), next, total }
}

/** The pages follow the index. The position is the index's cursor. `first` fills part of the page. */
async function indexPage(
  search: Search,
  codes: readonly Token[],
  first: readonly Served[],
): Promise<Found> {
  const { reading, query, known, order, after } = search
  const place = { limit: query.count - first.length, after: after?.[0] as string | undefined }
  let matches: readonly Served[] = []
  let next: SortKey | undefined
  let taken = 0
  const reads = new PageReads(reading)
  for await (const found of hitPages(reading, query.type, codes, place, reads)) {
    const opened = await reads.open(query.type, found.hits)
    matches = await keepMatches(reading, opened, query, known)
    next = found.next === null ? undefined : [found.next]
    if (matches.length > 0 || ++taken === INDEX_PAGES_MAX) break
  }
  const page = first.concat(pageOf(matches, order, matches.length).page)
  return { page, next, total: (after ?? next) ? undefined : page.length }
}

/** Finds the page in the places that the search names, or else in a list across patients. */
async function findPage(search: Search, request: PageRequest): Promise<ListPage> {
  const { reading, query, known, needsTotal } = search
  const needsEveryHit = query.sort.length > 0 || needsTotal
  const paging = {
    count: request.params.has('_count') ? query.count : undefined,
    after: request.after,
  }
  const places = await placesOf(reading, query, known, false, needsEveryHit ? undefined : paging)
  // The caller may have gained or lost charts since the last page, and the two orders differ.
  if (
    request.after &&
    isUnindexed(query) &&
    isListPosition(request.after) !== (places.isList ?? false)
  )
    throw badRequest('_cursor is too old; repeat the search')
  if (places.isList) return listPage(reading, request, query)
  const first = request.after ? [] : (places.served ?? [])
  // A position of several parts is that of a sorted page, as release 0.2.0 gave for any search.
  return (
    places.named ??
    (places.codes &&
    !needsEveryHit &&
    first.length < query.count &&
    (request.after?.length ?? 1) === 1
      ? await indexPage(search, places.codes, first)
      : await sortedPage(search, places))
  )
}

export async function searchset(
  reading: RequestReading,
  type: string,
  params: URLSearchParams,
  isLenient = false,
): Promise<FhirJson> {
  requireScope(reading.caller, type, 's')
  const request = new PageRequest(reading, type, params)
  const known = await parametersOf(type)
  const query = parseQuery(type, request.params, known, isLenient)
  for (const [name, value] of query.ignored) request.ignore(name, value)
  const order = orderOf(query.sort, known.valuesOf)
  const offset = request.after ? 0 : query.offset
  const needsTotal =
    query.count === 0 || query.offset > 0 || request.params.get('_total') === 'accurate'
  const search = { reading, query, known, order, after: request.after, offset, needsTotal }
  const { page, next, total, watermark } = await findPage(search, request)
  await reading.link(page)
  const included = await includedBy(reading, page, query.includes, known)
  const { summary, elements, hasTotal } = query
  const ofMatch = await subsetter(summary, elements)
  const ofIncluded = await subsetter(summary)
  const entries = [
    ...page.map((each) =>
      entryOf(reading, each, MATCH, ofMatch(asIheServes(reading, query, each.json))),
    ),
    ...included.map((each) => entryOf(reading, each, INCLUDE, ofIncluded(each.json))),
  ]
  return request.bundle('searchset', entries, hasTotal ? total : undefined, next, watermark)
}
