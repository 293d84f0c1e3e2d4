/**
 * Compares a replay with the stored records, and decides which of them get a new version.
 *
 * An original is a stored message or document, and lists the records that were made from it. A
 * replay converts the originals again, and `made` has the records that they give today. A record is
 * held if it must stay as it is, for one of `LEFT_REASONS`. It is superseded if no original gives
 * it any more.
 */
import { isDeepStrictEqual } from 'node:util'
import { deniedBy } from '../../../clinical/denials.ts'
import { textAt, textsAt, valuesAt } from '../../../clinical/json.ts'
import { asObject } from '../../../interop/fhir/json.ts'
import {
  codeOf,
  idOf,
  numbersOf,
  statusConcept,
  typeOf,
} from '../../../interop/updates/elements.ts'
import { isNeverMerged } from '../../../interop/updates/keys.ts'
import { describeAllergy, isActive } from '../../../interop/updates/lists.ts'
import { ALL_FIELDS, lastWriterStamp } from '../../../interop/updates/merge.ts'
import { stateOf, withState } from '../../../interop/updates/state.ts'
import type { Resource } from '../../../interop/updates/view.ts'
import { listedRecordIds, type Original, type Replay } from './replay.ts'

/** Why a record is left as it is, although its originals now give something else. */
export const LEFT_REASONS = {
  edited: 'it, or a record that came with it, was changed by another route',
  incomplete: 'an original is missing, partial or unreadable',
  closed: 'it goes with data that is erased, withdrawn or not to be collected',
  refused: 'the patient has refused a record that would be joined or divided',
  settings: "its sender's settings are not those with which it was stored",
  client: 'its settings depend on the client that delivered it; see --client',
  unclear: 'it depends on the order of messages with one time, or on a merge',
  protocol: 'records would be superseded, which needs protocol 4; repeat after the switch',
} as const
export type LeftReason = keyof typeof LEFT_REASONS

export interface Correction {
  readonly action: 'add' | 'update' | 'supersede' | 'link'
  readonly resource: Resource
  readonly originals: readonly Original[]
  /** The ids of the records with which it may have exchanged content. */
  readonly relatedIds: readonly string[]
}

const VERIFICATIONS = new Map([
  ['AllergyIntolerance', 'allergyintolerance-verification'],
  ['Condition', 'condition-ver-status'],
])

/** Reads a resource's status from whichever element its type uses for that. */
export const statusOf = (resource: Resource | undefined): string =>
  textAt(
    resource,
    'status',
    'lifecycleStatus',
    'clinicalStatus.coding.code',
    'verificationStatus.coding.code',
  )

/**
 * The elements that differ. The rules' own notes are no difference, nor is the order of any list but
 * a report's results.
 */
export function differences(a: Resource = {}, b: Resource = {}): string[] {
  const bothHaveState = stateOf(a) !== undefined && stateOf(b) !== undefined
  const contentOf = (resource: Resource, name: string): unknown => {
    if (name === 'result') return valuesAt(resource, name)
    if (name !== 'meta') return new Set(valuesAt(resource, name))
    const group = bothHaveState ? stateOf(resource)!.group : undefined
    return { tags: valuesAt(resource, 'meta.tag'), group }
  }
  return Object.keys({ ...a, ...b }).filter(
    (name) => !isDeepStrictEqual(contentOf(a, name), contentOf(b, name)),
  )
}

type StoredById = ReadonlyMap<string, Resource>
/** The records that must stay as they are, by id. */
export type HeldRecords = ReadonlyMap<string, LeftReason>

/**
 * How the records that an original gives today differ from those that it listed when it was stored.
 */
interface ListChange {
  readonly original: Original
  /** The ids on either list. */
  readonly ids: readonly string[]
  readonly added: readonly string[]
  /** The ids on only one of the lists. */
  readonly differing: readonly string[]
}

/** Returns the corrections by record id, and all records that must stay as they are. */
export function findCorrections(
  replayed: Replay,
  stored: StoredById,
  alreadyHeld: HeldRecords,
): { corrections: Map<string, Correction>; held: HeldRecords } {
  const listChanges = [...replayed.lists].map(([original, now]) => compareLists(original, now))
  const unsafeRecords = holdUnsafeRecords(listChanges, replayed, stored, alreadyHeld)
  const heldRecords = holdDependentRecords(listChanges, unsafeRecords)
  const corrections = correctRecords(listChanges, replayed, stored, heldRecords)
  // An original must be hidden whenever one of its records is, so it has to list the new ones too.
  const willExist = (id: string): boolean => stored.has(id) || corrections.has(id)
  for (const { original, added } of listChanges) {
    const idsToLink = added.filter((id) => !heldRecords.has(id) && willExist(id))
    if (idsToLink.length > 0)
      corrections.set(idOf(original.resource), linkOriginal(original, idsToLink))
  }
  return { corrections, held: heldRecords }
}

function compareLists(original: Original, now: readonly string[]): ListChange {
  const before = new Set(listedRecordIds(original.resource))
  const added = [...new Set(now)].filter((id) => !before.has(id))
  const dropped = [...before].filter((id) => !now.includes(id))
  return { original, added, differing: [...added, ...dropped], ids: [...before, ...added] }
}

/**
 * Adds three kinds of record to those that are held: one that was listed but is gone, one that was
 * stored under another `snapshots` setting of its sender, and one that would newly span a merge.
 */
function holdUnsafeRecords(
  listChanges: readonly ListChange[],
  { made }: Replay,
  stored: StoredById,
  alreadyHeld: HeldRecords,
): HeldRecords {
  const heldRecords = new Map(alreadyHeld)
  for (const { original, ids, added } of listChanges) {
    for (const id of ids.filter((each) => !heldRecords.has(each))) {
      const isStored = stored.has(id)
      const isNewlyListed = added.includes(id)
      const spansMerge = original.accounts.length > 1
      if (!isStored && !isNewlyListed) heldRecords.set(id, 'closed')
      else if (differInSnapshotSetting([stored.get(id), made.get(id)?.resource]))
        heldRecords.set(id, 'settings')
      // An unmerge must find each account's records whole.
      else if (spansMerge && isNewlyListed && isStored) heldRecords.set(id, 'unclear')
    }
  }
  return heldRecords
}

/**
 * Whether only some of these versions came from a sender of snapshots. Such a version has a stamp
 * that covers all its fields. Versions without the update rules' state are not compared.
 */
function differInSnapshotSetting(versions: readonly (Resource | undefined)[]): boolean {
  const comparable = versions.filter(stateOf)
  const snapshots = comparable.filter((each) => lastWriterStamp(each!, ALL_FIELDS))
  return snapshots.length > 0 && snapshots.length < comparable.length
}

/**
 * Adds the records that cannot change without a held one. Where a message now gives other records,
 * content passes between them, so all change or none. A refused record is held only in that case.
 */
function holdDependentRecords(
  listChanges: readonly ListChange[],
  unsafeRecords: HeldRecords,
): HeldRecords {
  const reasons = new Map(unsafeRecords)
  const heldIds = new Set(
    [...unsafeRecords.keys()].filter((id) => unsafeRecords.get(id) !== 'refused'),
  )
  // A newly held record may hold others, so this repeats until no more are added.
  let countBefore: number
  do {
    countBefore = heldIds.size
    for (const { ids, original } of listChanges.filter(({ differing }) => differing.length > 0)) {
      const reason = [...ids, idOf(original.resource)].map((id) => reasons.get(id)).find(Boolean)
      if (reason === undefined) continue
      for (const id of ids) {
        heldIds.add(id)
        if (!reasons.has(id)) reasons.set(id, reason)
      }
    }
  } while (heldIds.size > countBefore)
  return new Map([...reasons].filter(([id]) => heldIds.has(id)))
}

/** Adds, updates or supersedes each record that differs from its replay and is not held. */
function correctRecords(
  listChanges: readonly ListChange[],
  { made }: Replay,
  stored: StoredById,
  heldRecords: HeldRecords,
): Map<string, Correction> {
  const listingsById = Map.groupBy(
    listChanges.flatMap((message) => message.ids.map((id) => ({ id, ...message }))),
    ({ id }) => id,
  )
  const codesOf = (id: string): string[] =>
    [stored.get(id), made.get(id)?.resource]
      .filter((each) => each !== undefined)
      .flatMap(typedCodes)
  const corrections = new Map<string, Correction>()
  for (const id of new Set([...made.keys(), ...listingsById.keys()])) {
    if (heldRecords.has(id)) continue
    const storedVersion = stored.get(id)
    const replayed = made.get(id)
    const resource = replayed
      ? withLabelsOf(storedVersion, replayed.resource)
      : superseded(storedVersion!)
    if (isNeverMerged(resource) || differences(storedVersion, resource).length === 0) continue
    if (isOutdatedDenial(resource, storedVersion, stored)) continue
    const listings = listingsById.get(id) ?? []
    const relatedIds = findRelatedIds(id, listings, codesOf)
    // A record that no original lists is ascribed to the first one that gave it in the replay.
    const originals =
      listings.length > 0 ? listings.map(({ original }) => original) : [replayed!.first]
    const action = actionFor(storedVersion, replayed?.resource)
    corrections.set(id, { action, resource, originals, relatedIds })
  }
  return corrections
}

function actionFor(
  stored: Resource | undefined,
  replayed: Resource | undefined,
): Correction['action'] {
  if (replayed === undefined) return 'supersede'
  return stored === undefined ? 'add' : 'update'
}

/**
 * Lists the records with which this one may have exchanged content. A record that joins or leaves a
 * message's list may have done so with any other on it, and one that stays only with those that
 * join or leave. Either way, the two must share a code.
 */
function findRelatedIds(
  id: string,
  listings: readonly ListChange[],
  codesOf: (id: string) => string[],
): string[] {
  const ownCodes = codesOf(id)
  const sharesCode = (other: string): boolean =>
    codesOf(other).some((code) => ownCodes.includes(code))
  const candidates = listings.flatMap(({ ids, differing }) =>
    differing.includes(id) ? ids : differing,
  )
  return [...new Set(candidates)].filter((other) => other !== id && sharesCode(other))
}

function typedCodes(resource: Resource): string[] {
  const codes = [codeOf(resource), ...textsAt(resource, 'component.code.coding.code')]
  // The mentions of one visit share a number, and may have other codes or none.
  if (typeOf(resource) === 'Encounter') codes.push(...numbersOf(resource))
  return codes.map((code) => typeOf(resource) + code)
}

/** Makes an original list further records. */
function linkOriginal(original: Original, ids: readonly string[]): Correction {
  const related = [
    ...valuesAt(original.resource, 'context.related'),
    ...ids.map((id) => ({ reference: `urn:uuid:${id}` })),
  ]
  const resource = {
    ...original.resource,
    context: { ...asObject(original.resource['context']), related },
  }
  return { action: 'link', resource, originals: [original], relatedIds: [] }
}

/**
 * Whether the replay would revive a "no known allergy". The allergy that contradicts it may have
 * come by another route.
 */
function isOutdatedDenial(
  now: Resource,
  before: Resource | undefined,
  stored: ReadonlyMap<string, Resource>,
): boolean {
  const isAllergy = (each: Resource): boolean =>
    typeOf(each) === 'AllergyIntolerance' && isActive(each)
  if (!isAllergy(now) || !deniedBy(describeAllergy(now))) return false
  return before ? !isActive(before) : [...stored.values()].some(isAllergy)
}

/** Adds the stored version's security labels to the new one. */
function withLabelsOf(before: Resource | undefined, now: Resource): Resource {
  const labels = [before, now].flatMap((each) => valuesAt(each, 'meta.security'))
  const security = [...new Map(labels.map((each) => [JSON.stringify(each), each])).values()]
  return security.length > 0 ? { ...now, meta: { ...asObject(now['meta']), security } } : now
}

/**
 * Returns the record as superseded: `entered-in-error`, or `superseded` for a DocumentReference.
 */
function superseded(stored: Resource): Resource {
  if (statusOf(stored) === 'entered-in-error') return stored
  const type = typeOf(stored)
  const { clinicalStatus: _status, ...rest } = withState(stored, {
    ...stateOf(stored),
    isSuperseded: true,
  })
  const status = type === 'DocumentReference' ? 'superseded' : 'entered-in-error'
  const system = VERIFICATIONS.get(type)
  if (system) return { ...rest, verificationStatus: statusConcept(system, status) }
  return { ...rest, [type === 'Goal' ? 'lifecycleStatus' : 'status']: status }
}
