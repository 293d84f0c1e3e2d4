/**
 * Answers a search with one page of its matches, and what they include.
 *
 * Opening a record's body is costly, so a search first tests its row in the chart's listing. A row
 * has the record's descriptor, from which an outline is built: a resource with only the elements
 * that the descriptor states. A hit is a match with its sort key.
 */
import { hash } from 'node:crypto'
import { forEachBounded } from '../../../primitives/bounded.ts'
import { requireScope } from '../../auth/caller.ts'
import { badRequest } from '../../core/refusal.ts'
import type { FhirJson } from '../json.ts'
import { listPage, type ListPage } from './list-page.ts'
import { isListPosition } from './list-sources.ts'
import type { Chart } from '../read/chart.ts'
import type { Listing, Row } from '../read/listing.ts'
import { requirePatientFound } from '../read/outage-answers.ts'
import { CHARTS_AT_ONCE, type RequestReading } from '../read/reading.ts'
import type { Served } from '../read/served.ts'
import { entryOf, INCLUDE, MATCH, PageRequest } from './bundle.ts'
import { candidatesIn } from './candidates.ts'
import { decides, outlineOf, type Comparable } from './described.ts'
import { keepMatches, compileDescriptorTest } from './filter.ts'
import { firstHitsByDate, type ChartHits } from './first-by-date.ts'
import { cacheBodyResults, openPage, type Hit, type Page } from './hits.ts'
import { adaptToIhe } from './ihe-results.ts'
import { readIncludes } from './includes.ts'
import { searchIndexByCode, readRecordsByCode } from './indexes.ts'
import { rangeOf, tokensOf, type Token } from './matching.ts'
import { PageReads } from './page-reads.ts'
import { selectPage, type Order, type SortKey } from './paging.ts'
import { parametersOf, type TypeParameters } from './parameters.ts'
import { planSearch, type SearchPlan } from './places.ts'
import { preload } from './preload.ts'
import { parseQuery, type Query, type SortRule } from './query.ts'
import { subsetter } from './subset.ts'
import { isUnindexed } from './unindexed.ts'
import { withoutTwinRows } from './twins.ts'
import { boundsOf, folded, stringsOf } from './values.ts'

/** A text in a sort key is cut to this length, to keep the cursor short. */
const KEY_CHARACTERS_MAX = 200
/** One request looks at so many pages of the index for a match. */
const INDEX_PAGES_MAX = 10
/** So many bodies of a chart are opened for the sake of `total`, unless the caller asks for it. */
const BODIES_FOR_TOTAL_MAX = 2048

/**
 * The time by which a date sorts, if the value is one. A key travels in a cursor, and JSON has no
 * infinity, so a period without a start sorts by its end.
 */
function timesOf(value: unknown): number[] {
  const range = rangeOf(value)
  if (range === undefined) return []
  return [Number.isFinite(range.start) ? range.start : range.end]
}

/** The texts or numbers by which one value of a parameter can be sorted. */
function sortValuesOf({ type }: SortRule['parameter'], value: unknown): (string | number)[] {
  if (type === 'date') return timesOf(value)
  if (type === 'string') return [folded(stringsOf(value).join(' '))].filter(Boolean)
  if (type === 'quantity' || type === 'number') {
    const bounds = boundsOf(value)
    return bounds ? [bounds.low, bounds.high].filter(Number.isFinite) : []
  }
  return tokensOf(value).map(({ code }) => code!)
}

/** Turns the `_sort` rules into an order. Without rules, the newest clinical date comes first. */
export function orderOf(
  rules: readonly SortRule[],
  valuesOf: TypeParameters['valuesOf'],
): Order<Comparable> {
  if (rules.length === 0)
    return { keyOf: ({ date, id }) => [timesOf(date)[0] ?? null, id], descending: [true] }
  const keyPartOf = (
    { json }: Comparable,
    { parameter, isDescending }: SortRule,
  ): string | number | null => {
    const keys = valuesOf(parameter, json)
      .flatMap((value) => sortValuesOf(parameter, value))
      .map((key) => (typeof key === 'string' ? key.slice(0, KEY_CHARACTERS_MAX) : key))
      .sort((a, b) => Number(a > b) - Number(a < b))
    // Of several values, the one that comes first in the rule's direction counts.
    return keys.at(isDescending ? -1 : 0) ?? null
  }
  return {
    keyOf: (served) => [...rules.map((rule) => keyPartOf(served, rule)), served.id],
    descending: rules.map(({ isDescending }) => isDescending),
  }
}

interface Search {
  readonly reading: RequestReading
  readonly query: Query
  readonly parameters: TypeParameters
  readonly order: Order<Comparable>
  readonly after: SortKey | undefined
  readonly offset: number
  readonly needsTotal: boolean
}

type CountedPage = Page & { readonly total: number | undefined }

/** The keys of the matches among resources that are open. */
async function matchAndKey(
  { reading, query, parameters, order }: Search,
  candidates: readonly Served[],
): Promise<Map<Served, SortKey>> {
  const matches = await keepMatches(reading, candidates, query, parameters)
  // Ids are sorted as the caller sees them, so link first, which sets the aliases.
  if (query.sort.some(({ parameter }) => parameter.name === '_id')) await reading.link(matches)
  return new Map(matches.map((each) => [each, order.keyOf(each)]))
}

/** The sort key of each row that matches, and null for one that does not. Untested rows are absent. */
type RowKeys = WeakMap<Row, SortKey | null>

/** Returns the sort key of an outline, or undefined if the order needs the body. */
function keyFromOutline(
  { query, parameters, order }: Search,
  outline: Comparable,
): SortKey | undefined {
  const isOrdered = query.sort.every(({ parameter }) => decides(outline, parameter, parameters))
  return isOrdered ? order.keyOf(outline) : undefined
}

/** Adds all that descriptors decide to the read session's cache for this search, and returns it. */
async function testDescriptors(
  search: Search,
  chart: Chart,
  rows: readonly Row[],
): Promise<RowKeys> {
  const { reading, query, parameters, after } = search
  const rules = [...query.filters, ...query.sort]
  const name = hash('sha256', JSON.stringify([query.type, rules]))
  // These depend on aliases and on other records, so a first page starts with an empty cache.
  const isVolatile = rules.some(
    ({ parameter }) => parameter.name === '_id' || parameter.type === 'reference',
  )
  const startsEmpty = isVolatile && after === undefined
  // The other end of a join may be withheld between two pages, and must then leave the total. So a
  // search with joins caches nothing.
  const keys =
    query.joins.length > 0
      ? new WeakMap<Row, SortKey | null>()
      : await chart.memo<SortKey | null>(name, startsEmpty)
  const test = await compileDescriptorTest(reading, query, parameters)
  /** Gives null if the row does not match, and undefined if its body is needed. */
  const keyOf = (row: Row): SortKey | null | undefined => {
    const outline = test(row)
    return outline && keyFromOutline(search, outline)
  }
  let previous: { readonly row: Row; readonly key: ReturnType<typeof keyOf> } | undefined
  for (const row of rows) {
    if (keys.has(row)) continue
    // Proposed rows that share a descriptor differ only in the id, with which every key ends. So
    // the previous row's key is used again, with this row's id.
    const repeatsDescriptor = row.descriptor && previous?.row.descriptor === row.descriptor
    if (isVolatile || !repeatsDescriptor) previous = { row, key: keyOf(row) }
    const { key } = previous!
    if (key === null) keys.set(row, null)
    else if (key !== undefined) keys.set(row, key.with(key.length - 1, row.id))
  }
  return keys
}

/**
 * Finds the matches in a listing. It opens only the bodies whose descriptors do not decide, and those
 * once in a read session. Of very many, it opens only enough for the page, and then has no total.
 */
async function hitsIn(search: Search, chart: Chart, listing: Listing): Promise<ChartHits> {
  const { reading, query, parameters, order, after } = search
  const rows = listing.ofTypes([query.type])
  const keys = await testDescriptors(search, chart, rows)
  const testBodies = (some: readonly Row[]): Promise<void> =>
    cacheBodyResults(chart, some, keys, async (batch) => {
      const found = await matchAndKey(search, batch)
      return (served) => found.get(served) ?? null
    })
  const undecided = rows.filter((row) => !keys.has(row))
  if (undecided.length > 0) {
    // Bodies must be opened anyway, so fetch those of the likely page in the same decisions.
    const knownMatches = rows.filter((row) => keys.get(row))
    const byKey = { ...order, keyOf: (row: Row) => keys.get(row)! }
    const { page } = selectPage(knownMatches, byKey, search.offset + query.count, after)
    await preload(reading, chart, undecided.concat(page), query, parameters)
  }
  const testsAll = search.needsTotal || undecided.length <= BODIES_FOR_TOTAL_MAX
  if (testsAll) await testBodies(rows)
  else await testUntilPageIsFull(search, rows, keys, testBodies)
  const matches = rows.filter((row) => keys.get(row))
  const distinctMatches = testsAll ? await withoutTwinRows(query, chart, matches) : matches
  const hits = distinctMatches.map((row) => ({ key: keys.get(row)!, chart, row }))
  return { hits, total: testsAll ? hits.length : undefined }
}

/** Runs `testBodies`, which caches its results in `keys`, on more and more rows in the search's order. */
async function testUntilPageIsFull(
  search: Search,
  rows: readonly Row[],
  keys: RowKeys,
  testBodies: (rows: readonly Row[]) => Promise<void>,
): Promise<void> {
  const { query, order, after } = search
  const predictKey = (row: Row): SortKey | undefined => {
    const outline = outlineOf(row)
    return outline && keyFromOutline(search, outline)
  }
  const candidates = rows.filter((row) => keys.get(row) !== null)
  const predicted = new Map(candidates.map((row) => [row, keys.get(row) ?? predictKey(row)]))
  await testBodies(candidates.filter((row) => !predicted.get(row)))
  const sortable = candidates.filter((row) => predicted.get(row))
  const byPrediction = { ...order, keyOf: (row: Row) => predicted.get(row)! }
  // One match beyond the page shows that there is a next page.
  for (let size = 2 * (query.count + 1); ; size *= 4) {
    const { page, next } = selectPage(sortable, byPrediction, size, after)
    await testBodies(page)
    if (next === undefined || page.filter((row) => keys.get(row)).length > query.count) break
  }
}

/** Adds two counts. If either is unknown, so is the sum. */
const sumIfKnown = (a: number | undefined, b: number | undefined): number | undefined =>
  a === undefined || b === undefined ? undefined : a + b

/** Gathers the hits from everywhere that the plan names, and opens the requested page of them. */
async function sortedPage(search: Search, plan: SearchPlan): Promise<CountedPage> {
  const { reading, query, parameters, order, after } = search
  const indexed = plan.codes ? await readRecordsByCode(reading, query.type, plan.codes) : []
  const keys = await matchAndKey(search, indexed.concat(plan.served ?? []))
  let hits: Hit[] = [...keys].map(([served, key]) => ({ key, served }))
  let total: number | undefined = hits.length
  const awaitingPermit: Chart[] = []
  const isOnlyPlace = hits.length === 0 && plan.charts?.length === 1
  await forEachBounded(plan.charts ?? [], CHARTS_AT_ONCE, async (chart) => {
    const findHits = (listing: Listing): Promise<ChartHits> => hitsIn(search, chart, listing)
    const found =
      (await firstHitsByDate(search, { chart, isOnlyPlace }, findHits)) ??
      (await findHits(await candidatesIn(reading, chart, query)))
    if (found.awaitsPermit) awaitingPermit.push(chart)
    hits = found.hits.concat(hits)
    total = sumIfKnown(total, found.total)
  })
  const byKey = { ...order, keyOf: ({ key }: Hit) => key }
  // With `_offset`, the page starts after the last skipped hit, and otherwise after the cursor.
  const start = search.offset > 0 ? selectPage(hits, byKey, search.offset).page.at(-1)?.key : after
  if (query.includes.length > 0) {
    const pageHits = selectPage(hits, byKey, query.count, start).page.filter((hit) => 'row' in hit)
    await forEachBounded(
      [...Map.groupBy(pageHits, ({ chart }) => chart)],
      CHARTS_AT_ONCE,
      ([chart, chartHits]) =>
        preload(
          reading,
          chart,
          chartHits.map(({ row }) => row),
          query,
          parameters,
        ),
    )
  }
  const { page, next } = await openPage(hits, order.descending, query.count, start)
  // A proposal's total may be told only after a permit. A record on the page proves one, from this
  // request or its read session. An empty page does not, so it then tells nothing.
  if (page.length === 0 && awaitingPermit.some(({ hasPermit }) => !hasPermit))
    return { page, next: undefined, total: undefined }
  // A record may have been corrected since its descriptor was read, so test the page again.
  return { page: await keepMatches(reading, page, query, parameters), next, total }
}

/**
 * Reads a page in the order of the encrypted index, by its cursor. It starts with `openedMatches`.
 */
async function indexPage(
  search: Search,
  codes: readonly Token[],
  openedMatches: readonly Served[],
): Promise<CountedPage> {
  const { reading, query, parameters, order, after } = search
  const indexPosition = {
    limit: query.count - openedMatches.length,
    after: after?.[0] as string | undefined,
  }
  let matches: readonly Served[] = []
  let next: SortKey | undefined
  let indexPagesRead = 0
  const reads = new PageReads(reading)
  for await (const found of searchIndexByCode(reading, query.type, codes, indexPosition, reads)) {
    const opened = await reads.open(query.type, found.hits)
    matches = await keepMatches(reading, opened, query, parameters)
    next = found.next === null ? undefined : [found.next]
    indexPagesRead += 1
    if (matches.length > 0 || indexPagesRead === INDEX_PAGES_MAX) break
  }
  const page = openedMatches.concat(selectPage(matches, order, matches.length).page)
  const isOnlyPage = after === undefined && next === undefined
  return { page, next, total: isOnlyPage ? page.length : undefined }
}

/** Plans where to look, and finds the page there or else in a list across patients. */
async function findPage(search: Search, request: PageRequest): Promise<ListPage> {
  const { reading, query, parameters, needsTotal } = search
  const needsEveryHit = query.sort.length > 0 || needsTotal
  const paging = {
    count: request.params.has('_count') ? query.count : undefined,
    after: request.after,
  }
  const isLocal = false
  const namePaging = needsEveryHit ? undefined : paging
  const plan = await planSearch(reading, query, parameters, isLocal, namePaging)
  // If the caller has gained or lost charts since the last page, the search may have switched
  // between a list and single charts. Their orders differ, so the cursor is refused.
  if (request.after && isUnindexed(query)) {
    const hasSwitched = isListPosition(request.after) !== (plan.isList === true)
    if (hasSwitched) throw badRequest('_cursor is too old; repeat the search')
  }
  if (plan.isList) return listPage(reading, request, query)
  if (plan.named) return plan.named
  const openedMatches = request.after ? [] : (plan.served ?? [])
  // A position of several parts is that of a sorted page, as release 0.2.0 gave for any search.
  const hasSortedCursor = request.after !== undefined && request.after.length !== 1
  const followsIndex = !needsEveryHit && openedMatches.length < query.count && !hasSortedCursor
  if (plan.codes && followsIndex) return indexPage(search, plan.codes, openedMatches)
  return sortedPage(search, plan)
}

/** Runs a search, and returns the Bundle of one page. `isLenient` ignores unknown parameters. */
export async function searchset(
  reading: RequestReading,
  type: string,
  params: URLSearchParams,
  isLenient = false,
): Promise<FhirJson> {
  requireScope(reading.caller, type, 's')
  const request = new PageRequest(reading, type, params)
  const parameters = await parametersOf(type)
  const query = parseQuery(type, request.params, parameters, isLenient)
  for (const [name, value] of query.ignored) request.ignore(name, value)
  const order = orderOf(query.sort, parameters.valuesOf)
  const offset = request.after ? 0 : query.offset
  const needsTotal =
    query.count === 0 || query.offset > 0 || request.params.get('_total') === 'accurate'
  const search = { reading, query, parameters, order, after: request.after, offset, needsTotal }
  const { page, next, total, watermark } = await findPage(search, request)
  if (type === 'Patient' && !request.after) requirePatientFound(reading, total ?? page.length)
  // `link` rewrites ids and references in place, to those that this caller knows.
  await reading.link(page)
  const included = await readIncludes(reading, page, query.includes, parameters)
  const { summary, elements, hasTotal } = query
  const ofMatch = await subsetter(summary, elements)
  const ofIncluded = await subsetter(summary)
  const entries = [
    ...page.map((each) =>
      entryOf(reading, each, MATCH, ofMatch(adaptToIhe(reading, query, each.json))),
    ),
    ...included.map((each) => entryOf(reading, each, INCLUDE, ofIncluded(each.json))),
  ]
  return request.bundle('searchset', entries, hasTotal ? total : undefined, next, watermark)
}
