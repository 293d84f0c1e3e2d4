/**
 * Applies a patient's originals to an empty chart in memory, and gives the result the stored ids.
 *
 * An original is a stored message or document, and lists the records that were made from it.
 * Replaying them shows which records today's rules would give.
 */
import { valuesAt } from '../../../clinical/json.ts'
import { subjectOf, withSubject } from '../../../institution/updates/plan-resources.ts'
import type { Conversion } from '../../../interop/conversion.ts'
import { parseWithDecimals } from '../../../interop/fhir/decimals.ts'
import { applyUpdate } from '../../../interop/updates/apply.ts'
import { citedIds, codeOf, idOf, numbersOf } from '../../../interop/updates/elements.ts'
import { timeOf, typeOf, valueOf } from '../../../interop/updates/elements.ts'
import { keysOf, isFoundByKey } from '../../../interop/updates/keys.ts'
import { digestOf } from '../../../interop/updates/state.ts'
import type { ChartView, Resource } from '../../../interop/updates/view.ts'

export interface Original {
  readonly resource: Resource
  readonly conversion: Conversion
  /** Its own account first, then the merged ones that it reached when it arrived. */
  readonly accounts: string[]
}

export interface Replay {
  /** The replayed records by id, each with the original that began it. */
  readonly made: Map<string, { readonly resource: Resource; readonly first: Original }>
  /** The ids of the records that each original gives today. */
  readonly lists: Map<Original, string[]>
}

/** Lists the ids of the records that an original was made into. */
export const listedRecordIds = (original: Resource): string[] =>
  ['context.related', 'context.encounter'].flatMap((path) => citedIds(original, path))

/**
 * The keys by which a replayed record is matched with a stored one of its original, strongest
 * first.
 */
const LIKENESSES: readonly ((resource: Resource) => unknown)[] = [
  idOf,
  (each) => [numbersOf(each), codeOf(each), timeOf(each), valueOf(each)],
  (each) => [numbersOf(each), codeOf(each)],
  (each) => numbersOf(each)[0] ?? codeOf(each),
]
/** Finds a UUID, or a `digestOf` one, in a resource's JSON. */
const ID_OR_DIGEST = /[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}|\b\d{16,25}\b/g

/** Applies the originals in order. `stored` has the current records by id. */
export async function replay(
  originals: readonly Original[],
  stored: ReadonlyMap<string, Resource>,
): Promise<Replay> {
  const made: Replay['made'] = new Map()
  const lists: Replay['lists'] = new Map()
  const index = new Map<string, Set<string>>()
  for (const original of originals) {
    const view = createView(made, index, original.accounts)
    const { resources, unchanged } = await applyUpdate(original.conversion, view)
    const bundle: unknown = JSON.parse(Buffer.from(original.conversion.bundle).toString())
    // A conversion's last entry is the original itself.
    const originalId = valuesAt(bundle, 'entry.resource.id').at(-1)
    const replayedOriginal = [...resources, ...unchanged].find(({ id }) => id === originalId)!
    lists.set(original, listedRecordIds(replayedOriginal))
    for (const each of resources.filter(({ id }) => id !== originalId)) {
      const resource = parseWithDecimals(JSON.stringify(each)) as Resource
      const id = idOf(resource)
      const type = typeOf(resource)
      const firstOriginal = made.get(id)?.first ?? original
      made.set(id, { first: firstOriginal, resource })
      for (const term of [type, ...keysOf(resource).map((key) => `${type} ${key}`)]) {
        const ids = index.get(term) ?? new Set<string>()
        // Adding the id anew moves it to the end, where the newest belongs.
        ids.delete(id)
        ids.add(id)
        index.set(term, ids)
      }
    }
  }
  return withStoredIds({ made, lists }, stored)
}

/**
 * Shows the rules the replayed records of some accounts. `index` has their ids by type and by key.
 */
function createView(
  made: Replay['made'],
  index: ReadonlyMap<string, ReadonlySet<string>>,
  accounts: readonly string[],
): ChartView {
  const visibleRecords = (ids: Iterable<string> = []): Resource[] =>
    [...ids]
      .flatMap((id) => made.get(id) ?? [])
      .filter(({ first }) => accounts.includes(first.accounts[0]!))
      .map(({ resource }) => resource)
  return {
    get: async (reference) => visibleRecords(reference.split('/').slice(1))[0],
    all: async (type) => visibleRecords(index.get(type)),
    find: async (type, key, limit = Infinity) =>
      visibleRecords(index.get(`${type} ${key}`))
        .slice(-limit)
        .filter((each) => isFoundByKey(each, key)),
  }
}

/**
 * Maps replayed ids to stored ones. They may differ, since an id can depend on the content, as in
 * C-CDA, or on what else the chart had at the time.
 */
function matchStoredIds(
  { made, lists }: Replay,
  stored: ReadonlyMap<string, Resource>,
): Map<string, string> {
  const ids = new Map<string, string>()
  const matchedStoredIds = new Set<string>()
  for (const likeness of LIKENESSES) {
    const keyOf = (each: Resource): string => JSON.stringify([typeOf(each), likeness(each)])
    for (const [original, list] of lists) {
      const unmatchedStoredIds = [...new Set(listedRecordIds(original.resource))].filter(
        (id) => !matchedStoredIds.has(id),
      )
      const candidates = Map.groupBy(
        unmatchedStoredIds.flatMap<Resource>((id) => stored.get(id) ?? []),
        keyOf,
      )
      for (const id of list) {
        if (ids.has(id)) continue
        const equalCandidates = candidates.get(keyOf(made.get(id)!.resource))
        // Each stored record is matched once, so it is taken off the list.
        const storedMatch = equalCandidates?.shift()
        if (!storedMatch) continue
        ids.set(id, idOf(storedMatch))
        matchedStoredIds.add(idOf(storedMatch))
      }
    }
  }
  // An unmatched record must not take the id of a stored one that an original lists, so it gets
  // another id, derived from its own.
  const replayedIds = new Set([...lists.values()].flat())
  const formerlyListedIds = new Set(
    [...lists.keys()].flatMap(({ resource }) => listedRecordIds(resource)),
  )
  for (const id of replayedIds) {
    const wouldTakeStoredId = !ids.has(id) && formerlyListedIds.has(id) && stored.has(id)
    if (wouldTakeStoredId) ids.set(id, deriveOtherId(id))
  }
  return ids
}

/** Replaces the first group of a UUID, which has 8 digits, by digits of its digest. */
const deriveOtherId = (id: string): string => digestOf(id).slice(-8) + id.slice(8)

/** Rewrites a replay with the stored ids and subjects, and without its Patients. */
function withStoredIds(replayed: Replay, stored: ReadonlyMap<string, Resource>): Replay {
  const newNames = new Map<string, string>()
  for (const [from, to] of matchStoredIds(replayed, stored)) {
    if (from === to) continue
    newNames.set(from, to)
    // A result's state refers to its report and to a rival result by these digests of their ids, so
    // they are renamed too.
    for (const prefix of ['', 'rival '])
      newNames.set(digestOf(prefix + from), digestOf(prefix + to))
  }
  const rename = (name: string): string => newNames.get(name) ?? name
  const made: Replay['made'] = new Map()
  for (const [id, { resource, first }] of replayed.made) {
    if (typeOf(resource) === 'Patient') continue
    const text = JSON.stringify(resource).replaceAll(ID_OR_DIGEST, rename)
    const subject = subjectOf(stored.get(rename(id)) ?? first.resource)
    made.set(rename(id), {
      first,
      resource: withSubject(parseWithDecimals(text) as Resource, subject),
    })
  }
  return { made, lists: new Map([...replayed.lists].map(([each, ids]) => [each, ids.map(rename)])) }
}
