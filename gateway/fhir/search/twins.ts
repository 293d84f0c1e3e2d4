/**
 * Lists a provider once, although several routes have each stored a record of it. All those
 * records stay, because references know each by its sender's id (ADR 0178).
 */
import { textsAt } from '../../../clinical/json.ts'
import { identifiersOf, searchName } from '../../../interop/fhir/search.ts'
import type { Chart } from '../read/chart.ts'
import type { Row } from '../read/listing.ts'
import type { Served } from '../read/served.ts'
import { judgeBodies } from './hits.ts'
import type { Query } from './query.ts'
import { folded } from './values.ts'

const TYPES = ['Location', 'Organization', 'Practitioner']
/** Comparing opens every match, so a longer list keeps its twins. */
const COMPARED_MAX = 2048

interface Provider {
  readonly id: string
  readonly isOrganization: boolean
  readonly identifiers: readonly string[]
  readonly name: string
  readonly writer: string | undefined
  /** A FHIR write stored it, so later ones will update it. */
  readonly isWritten: boolean
  readonly timeMs: number
}

function providerOf({ type, id, json, target, writer, timeMs = 0 }: Served): Provider {
  const paths = type === 'Practitioner' ? ['name.family', 'name.given', 'name.text'] : ['name']
  return {
    id,
    isOrganization: type === 'Organization',
    identifiers: identifiersOf(json['identifier'])
      .filter(({ system }) => system !== '')
      .map((each) => searchName(type, each)),
    name: folded(paths.flatMap((path) => textsAt(json, path)).join(' ')),
    writer,
    isWritten: target.sourceId === id,
    timeMs,
  }
}

/** Those that one writer gave to different names, as to the departments of a hospital. */
function ambiguousIdentifiers(providers: readonly Provider[]): Set<string> {
  const names = new Map<string, string>()
  const ambiguous = new Set<string>()
  for (const { identifiers, name, writer } of providers) {
    for (const identifier of identifiers) {
      const key = JSON.stringify([writer, identifier])
      if (names.has(key) && names.get(key) !== name) ambiguous.add(identifier)
      names.set(key, name)
    }
  }
  return ambiguous
}

const byPrecedence = (a: Provider, b: Provider): number =>
  Number(b.isWritten) - Number(a.isWritten) || b.timeMs - a.timeMs || a.id.localeCompare(b.id)

/** The ids of those for which another one stands. */
function findTwins(providers: readonly Provider[]): Set<string> {
  const ambiguous = ambiguousIdentifiers(providers)
  const listed = new Set<string>()
  const twins = new Set<string>()
  for (const { id, identifiers, name, isOrganization } of providers.toSorted(byPrecedence)) {
    const keys = identifiers.map((each) =>
      isOrganization && !ambiguous.has(each) ? each : `${each} ${name}`,
    )
    if (keys.some((key) => listed.has(key))) twins.add(id)
    else for (const key of keys) listed.add(key)
  }
  return twins
}

const mayHaveTwins = ({ type, filters }: Query, matches: number): boolean =>
  TYPES.includes(type) &&
  matches > 1 &&
  matches <= COMPARED_MAX &&
  !filters.some(({ parameter }) => parameter.name === '_id')

export function withoutTwins(query: Query, matches: readonly Served[]): readonly Served[] {
  if (!mayHaveTwins(query, matches.length)) return matches
  const twins = findTwins(matches.map(providerOf))
  return matches.filter(({ id }) => !twins.has(id))
}

/** The same for all matches in one chart. It opens each body once in a read session. */
export async function withoutTwinRows(
  query: Query,
  chart: Chart,
  rows: readonly Row[],
): Promise<readonly Row[]> {
  if (!mayHaveTwins(query, rows.length)) return rows
  const providers = await chart.memo<Provider>('providers')
  await judgeBodies(chart, rows, providers, async () => providerOf)
  const twins = findTwins(rows.flatMap((row) => providers.get(row) ?? []))
  return rows.filter(({ id }) => !twins.has(id))
}
