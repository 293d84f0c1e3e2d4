/** Finds all matches of a search, for conditions and operations. */
import { crc32 } from 'node:zlib'
import { forEachBounded } from '../../../primitives/bounded.ts'
import { toHex } from '../../../primitives/bytes.ts'
import type { Chart } from '../read/chart.ts'
import type { Listing, Row } from '../read/listing.ts'
import { CHARTS_AT_ONCE, type RequestReading } from '../read/reading.ts'
import type { Served } from '../read/served.ts'
import { candidatesIn } from './candidates.ts'
import { keepMatches, compileDescriptorTest } from './filter.ts'
import { readRecordsByCode } from './indexes.ts'
import type { ConditionScans } from './list-condition.ts'
import { codesIn } from './list-question.ts'
import { tokensOf, type Token } from './matching.ts'
import type { TypeParameters } from './parameters.ts'
import { nowhereToLook, planSearch } from './places.ts'
import type { Filter, Query } from './query.ts'
import { tokensIn } from './values.ts'

export interface FindOptions {
  /** Looks a patient's identifier up at this institution only. */
  readonly isLocal?: boolean
  /** Asks for no proposal, because many more searches in these charts will follow. */
  readonly listsCharts?: boolean
  /** Looks for an identifier in all of the institution's charts, if the search names none. */
  readonly scans?: ConditionScans | undefined
}

const namesIdentifier = (filter: Filter): boolean =>
  filter.parameter.name === 'identifier' && !filter.modifier && codesIn(filter) !== undefined

/**
 * Opens the rows that may match, in batches. Each conditional write asks for another identifier,
 * which no descriptor states. So the read session keeps checksums of the identifiers in each body,
 * and a body is parsed again only if one of them fits.
 */
async function* openCandidates(
  chart: Chart,
  listing: Listing,
  { type, filters }: Query,
  { valuesOf }: TypeParameters,
  mayMatch: (row: Row) => boolean,
): AsyncGenerator<Served[]> {
  const rows = listing.ofTypes([type])
  const filter = filters.find(
    ({ parameter, modifier }) => parameter.name === 'identifier' && !modifier,
  )
  const tokens = tokensIn('identifier', filter?.values ?? [])
  if (filter === undefined || tokens.some(({ code }) => code === undefined))
    return yield* chart.open(rows.filter(mayMatch))
  const checksum = ({ code }: Token): number => crc32(code!)
  const wanted = new Set(tokens.map(checksum))
  const checksumsByRow = await chart.memo<number[]>('identifiers')
  const mayHaveIdentifier = (row: Row): boolean => {
    const checksums = checksumsByRow.get(row)
    return checksums === undefined || checksums.some((each) => wanted.has(each))
  }
  for await (const batch of chart.open(rows.filter(mayHaveIdentifier).filter(mayMatch))) {
    for (const served of batch) {
      const row = listing.byId.get(toHex(served.record))!
      if (served.type === type && served.version === row.version)
        checksumsByRow.set(
          row,
          valuesOf(filter.parameter, served.json).flatMap(tokensOf).map(checksum),
        )
    }
    yield batch
  }
}

/** Returns every match, in no order. They are linked only if a reference had to be compared. */
export async function findMatches(
  reading: RequestReading,
  query: Query,
  parameters: TypeParameters,
  { isLocal = false, listsCharts = false, scans }: FindOptions = {},
): Promise<readonly Served[]> {
  const {
    charts = [],
    served = [],
    codes,
    isList,
  } = await planSearch(reading, query, parameters, isLocal)
  // The search names no chart. It then needs an identifier, and a caller that allows scans.
  if (isList) {
    const identifier = query.filters.find(namesIdentifier)
    if (!scans || !identifier) throw nowhereToLook(parameters)
    return scans.find(reading, query, parameters, identifier)
  }
  const candidates = served.concat(codes ? await readRecordsByCode(reading, query.type, codes) : [])
  const lists = [await keepMatches(reading, candidates, query, parameters)]
  const test = await compileDescriptorTest(reading, query, parameters)
  // The test gives null only if the row's descriptor rules it out. All other rows must be opened.
  const mayMatch = (row: Row): boolean => test(row) !== null
  await forEachBounded(charts, CHARTS_AT_ONCE, async (chart) => {
    const listing = await (listsCharts ? chart.listing() : candidatesIn(reading, chart, query))
    for await (const batch of openCandidates(chart, listing, query, parameters, mayMatch))
      lists.push(await keepMatches(reading, batch, query, parameters))
  })
  return lists.flat()
}
