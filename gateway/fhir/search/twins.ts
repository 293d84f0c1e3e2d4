/**
 * Hides duplicate providers ("twins") from search results. Several senders may each have stored a
 * record of one provider. All stay stored, since references use each sender's id (ADR 0178).
 */
import { textsAt } from '../../../clinical/json.ts'
import { identifiersOf, searchName } from '../../../interop/fhir/search.ts'
import type { Chart } from '../read/chart.ts'
import type { Row } from '../read/listing.ts'
import type { Served } from '../read/served.ts'
import { cacheBodyResults } from './hits.ts'
import type { Query } from './query.ts'
import { folded } from './values.ts'

const TYPES_WITH_TWINS = ['Location', 'Organization', 'Practitioner']
/** Comparing opens every match, so a longer list keeps its twins. */
const COMPARED_MAX = 2048

interface Provider {
  readonly id: string
  readonly isOrganization: boolean
  readonly identifiers: readonly string[]
  readonly valuesBySystem: ReadonlyMap<string, ReadonlySet<string>>
  readonly name: string
  readonly writer: string | undefined
  /** A FHIR write stored it, so later ones will update it. */
  readonly isFromFhirWrite: boolean
  readonly timeMs: number
}

function describeProvider({ type, id, json, target, writer, timeMs = 0 }: Served): Provider {
  const paths = type === 'Practitioner' ? ['name.family', 'name.given', 'name.text'] : ['name']
  const identifiers = identifiersOf(json['identifier']).filter(({ system }) => system !== '')
  const valuesBySystem = new Map<string, Set<string>>()
  for (const { system, value } of identifiers)
    valuesBySystem.set(system, (valuesBySystem.get(system) ?? new Set<string>()).add(value))
  return {
    id,
    isOrganization: type === 'Organization',
    identifiers: identifiers.map((each) => searchName(type, each)),
    valuesBySystem,
    name: folded(paths.flatMap((path) => textsAt(json, path)).join(' ')),
    writer,
    isFromFhirWrite: target.sourceId === id,
    timeMs,
  }
}

/** Finds the identifiers that one writer gave to several names, as to a hospital's departments. */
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

/** Puts the provider to list first: one that a FHIR write stored, and then the newest. */
const byPrecedence = (a: Provider, b: Provider): number =>
  Number(b.isFromFhirWrite) - Number(a.isFromFhirWrite) ||
  b.timeMs - a.timeMs ||
  a.id.localeCompare(b.id)

const isSubset = (some: ReadonlySet<string>, all: ReadonlySet<string>): boolean =>
  [...some].every((each) => all.has(each))

/** Whether in some system each has a value that the other lacks, as with two NPIs under one tax id. */
function areInConflict(a: Provider, b: Provider): boolean {
  for (const [system, ours] of a.valuesBySystem) {
    const theirs = b.valuesBySystem.get(system)
    if (theirs && !isSubset(ours, theirs) && !isSubset(theirs, ours)) return true
  }
  return false
}

/**
 * Returns the ids of the duplicates, which are all but the first provider of each group. Providers
 * are one if they share an identifier and a name, and no identifiers conflict. For Organizations
 * the identifier is enough, unless it is ambiguous or `needsEqualNames` is set.
 */
function findTwins(providers: readonly Provider[], { needsEqualNames = false } = {}): Set<string> {
  const ambiguous = ambiguousIdentifiers(providers)
  // A group is a listed provider, followed by its twins.
  const groups = new Map<string, Provider[][]>()
  const twins = new Set<string>()
  for (const provider of providers.toSorted(byPrecedence)) {
    const { id, identifiers, name, isOrganization } = provider
    const sufficesAlone = (identifier: string): boolean =>
      isOrganization && !needsEqualNames && !ambiguous.has(identifier)
    const keys = identifiers.map((each) => (sufficesAlone(each) ? each : `${each} ${name}`))
    const group = keys
      .flatMap((key) => groups.get(key) ?? [])
      .find((members) => !members.some((each) => areInConflict(each, provider)))
    if (group === undefined) {
      const newGroup = [provider]
      for (const key of keys) groups.set(key, [...(groups.get(key) ?? []), newGroup])
    } else {
      group.push(provider)
      twins.add(id)
    }
  }
  return twins
}

const mayHaveTwins = ({ type, filters }: Query, matches: number): boolean =>
  TYPES_WITH_TWINS.includes(type) &&
  matches > 1 &&
  matches <= COMPARED_MAX &&
  !filters.some(({ parameter }) => parameter.name === '_id')

/**
 * Drops duplicates from the matches of a write's condition. The names must agree too, because a
 * wrong match would be stored.
 */
export function withoutTwins(query: Query, matches: readonly Served[]): readonly Served[] {
  if (!mayHaveTwins(query, matches.length)) return matches
  const twins = findTwins(matches.map(describeProvider), { needsEqualNames: true })
  return matches.filter(({ id }) => !twins.has(id))
}

/**
 * Drops duplicates from a search's matches in one chart. Each body is opened once in a read
 * session.
 */
export async function withoutTwinRows(
  query: Query,
  chart: Chart,
  rows: readonly Row[],
): Promise<readonly Row[]> {
  if (!mayHaveTwins(query, rows.length)) return rows
  const providers = await chart.memo<Provider>('providers')
  await cacheBodyResults(chart, rows, providers, async () => describeProvider)
  const twins = findTwins(rows.flatMap((row) => providers.get(row) ?? []))
  return rows.filter(({ id }) => !twins.has(id))
}
