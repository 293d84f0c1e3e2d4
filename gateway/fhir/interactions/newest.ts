/** A search whose matches are grouped by code and cut to the newest, for `$lastn` and `$docref`. */
import { hash } from 'node:crypto'
import { asObject } from '../../../interop/fhir/json.ts'
import { forEachBounded } from '../../../primitives/bounded.ts'
import { requireScope } from '../../auth/caller.ts'
import { badRequest } from '../../core/refusal.ts'
import type { FhirJson } from '../json.ts'
import type { Row } from '../read/listing.ts'
import { CHARTS_AT_ONCE, type RequestReading } from '../read/reading.ts'
import { entryOf, INCLUDE, MATCH, type PageRequest } from '../search/bundle.ts'
import { decides, type Comparable } from '../search/described.ts'
import { keepMatches, compileDescriptorTest } from '../search/filter.ts'
import { cacheBodyResults, openPage, type RowHit } from '../search/hits.ts'
import { readIncludes } from '../search/includes.ts'
import { sortTimeOf, tokensOf } from '../search/matching.ts'
import { parametersOf, type TypeParameters } from '../search/parameters.ts'
import { planSearch } from '../search/places.ts'
import { preload } from '../search/preload.ts'
import type { Query } from '../search/query.ts'
import { subsetter } from '../search/subset.ts'

const SYSTEMS_OF_UNKNOWN = /\/(?:v3-NullFlavor|data-absent-reason)$/

interface Group<T> {
  readonly name: string
  readonly items: T[]
}

/** What a match is grouped and ordered by. `timeMs` is null if it has no date. */
export interface Facts {
  readonly codes: readonly string[]
  readonly timeMs: number | null
}

/**
 * Extracts the codes and the time by which a match is grouped. Codes that mean "unknown" do not
 * count, and without any other the text stands for the concept.
 */
export function factsOf(concept: unknown, date: unknown): Facts {
  const codes = tokensOf(concept)
    .filter(({ system = '' }) => !SYSTEMS_OF_UNKNOWN.test(system))
    .map(({ system, code }) => `${system}|${code}`)
  const timeMs = sortTimeOf(date)
  return {
    codes: codes.length > 0 ? codes : [JSON.stringify([asObject(concept)?.['text']])],
    timeMs,
  }
}

/**
 * Items that share a code, directly or through others, form a group, which is named after its
 * smallest code. Each keeps its `max` newest, and those that tie with the last of them.
 */
export function newestByCode<T extends Facts>(items: readonly T[], max: number): Group<T>[] {
  // A union-find over the codes.
  const parents = new Map<string, string>()
  function findRoot(code: string): string {
    const path: string[] = []
    let root = code
    while (parents.has(root)) {
      path.push(root)
      root = parents.get(root)!
    }
    for (const each of path) parents.set(each, root)
    return root
  }
  for (const { codes } of items) {
    const [root, ...others] = [...new Set(codes.map(findRoot))].sort()
    for (const each of others) parents.set(each, root!)
  }
  const timeOf = ({ timeMs }: T): number => timeMs ?? Number.MIN_SAFE_INTEGER
  return [...Map.groupBy(items, ({ codes }) => findRoot(codes[0]!))].map(([name, group]) => {
    const newestFirst = group.toSorted((a, b) => timeOf(b) - timeOf(a))
    const last = newestFirst.slice(0, max).at(-1)!
    return { name, items: newestFirst.filter((each) => timeOf(each) >= timeOf(last)) }
  })
}

export interface Selection {
  /** Extracts a match's codes and time, or returns null to leave it out. */
  readonly facts: (json: FhirJson) => Facts | null
  /** The search parameters that cover all that `facts` reads, if a descriptor can state them. */
  readonly reads?: readonly string[]
  /** Groups the matches of one patient, and keeps those to return. */
  readonly groups: <T extends Facts>(items: T[]) => Group<T>[]
}

type Match = Facts & Omit<RowHit, 'key'> & { readonly patient: string }

/** Finds the matches with their facts. It opens only the records whose descriptors do not suffice. */
async function collectMatches(
  reading: RequestReading,
  query: Query,
  parameters: TypeParameters,
  { facts, reads }: Selection,
): Promise<Match[]> {
  const isLocal = false
  const plan = await planSearch(reading, query, parameters, isLocal)
  // A token for one patient need not name her, and is then searched in her charts.
  const charts = plan.charts ?? reading.confined ?? []
  const testDescriptor = await compileDescriptorTest(reading, query, parameters)
  const statesFacts = (outline: Comparable): boolean =>
    reads !== undefined &&
    reads.every((name) => decides(outline, parameters.filters.get(name)!, parameters))
  const matches: Match[] = []
  await forEachBounded(charts, CHARTS_AT_ONCE, async (chart) => {
    const rows = (await chart.listing()).ofTypes([query.type])
    // Each row's facts, or null if it does not match. Descriptors fill it first, and then bodies.
    const factsByRow = new WeakMap<Row, Facts | null>()
    for (const row of rows) {
      // The test gives null for a mismatch, and undefined if only the body can tell. For a match it
      // gives an outline: a resource with just the elements that the descriptor states.
      const outline = testDescriptor(row)
      if (outline === null) factsByRow.set(row, null)
      else if (outline && statesFacts(outline)) factsByRow.set(row, facts(outline.json))
    }
    const needsBodies = query.includes.length > 0 || rows.some((row) => !factsByRow.has(row))
    if (needsBodies) {
      const possibleMatches = rows.filter((row) => factsByRow.get(row) !== null)
      await preload(reading, chart, possibleMatches, query, parameters)
    }
    await cacheBodyResults(chart, rows, factsByRow, async (batch) => {
      const matchingBodies = new Set(await keepMatches(reading, batch, query, parameters))
      return (served) => (matchingBodies.has(served) ? facts(served.json) : null)
    })
    const patient = (await reading.chartsOf(chart.subject))[0]!.hex
    for (const row of rows)
      if (factsByRow.get(row)) matches.push({ ...factsByRow.get(row)!, chart, row, patient })
  })
  return matches
}

/** Runs a search, and returns one page of its groups: by patient, by group, and then newest first. */
export async function groupedSearchset(
  reading: RequestReading,
  request: PageRequest,
  query: Query,
  selection: Selection,
): Promise<FhirJson> {
  requireScope(reading.caller, query.type, 's')
  if (query.patients.length + query.patientIdentifiers.length === 0 && !reading.confined)
    throw badRequest('this operation needs the parameter patient')
  const parameters = await parametersOf(query.type)
  const matches = await collectMatches(reading, query, parameters, selection)
  const hits = [...Map.groupBy(matches, ({ patient }) => patient)].flatMap(
    ([patient, patientMatches]) =>
      selection.groups(patientMatches).flatMap(({ name, items }) =>
        // The name is hashed, because the key travels in a cursor and a name may be long.
        items.map((each) => ({
          ...each,
          key: [patient, hash('sha256', name), each.timeMs, each.row.id],
        })),
      ),
  )
  const isDescending = [false, false, true]
  const opened = await openPage(hits, isDescending, query.count, request.after)
  const page = await keepMatches(reading, opened.page, query, parameters)
  // `link` rewrites ids and references in place, to those that this caller knows.
  await reading.link(page)
  const included = await readIncludes(reading, page, query.includes, parameters)
  const subsetOf = await subsetter(query.summary, query.elements)
  const entries = [
    ...page.map((each) => entryOf(reading, each, MATCH, subsetOf(each.json))),
    ...included.map((each) => entryOf(reading, each, INCLUDE)),
  ]
  return request.bundle('searchset', entries, query.hasTotal ? hits.length : undefined, opened.next)
}
