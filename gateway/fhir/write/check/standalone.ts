/**
 * Handles the writes that go to no chart: entries of the hospital's catalogue, and uploaded files
 * that no record cites yet. `Unfiled` keeps both. A chart takes its own copy of each that it cites.
 *
 * A write's place is its stored entry, or the id and version 0 for a new one.
 */
import { randomUUID } from 'node:crypto'
import { asObject, asText, type JsonObject } from '../../../../interop/fhir/json.ts'
import type { Caller } from '../../../auth/caller.ts'
import type { GatewayContext } from '../../../core/context.ts'
import { Refusal } from '../../../core/refusal.ts'
import { isLedgerId } from '../../ids.ts'
import { mayBeInCatalogue, Unfiled, type UnfiledEntry, type UnfiledPlace } from '../../unfiled.ts'
import type { AdmittedRequest } from '../rules/admit.ts'
import { LITERAL_REFERENCE, normalizeCondition } from '../shared/bundle-references.ts'
import {
  catchRefusal,
  checkEach,
  refuseAll,
  RefusedStep,
  type RefusalsByWrite,
} from '../shared/outcome.ts'
import { requireNoneMatch } from '../shared/preconditions.ts'
import { staleVersion, writtenTwice } from '../shared/refusals.ts'
import { rewrite } from '../shared/rewrite.ts'
import type { WriteTargets, UnfiledPlaces } from '../shared/targets.ts'
import { linksIn, uuidOf, type Write } from '../shared/write.ts'
import type { Written } from '../shared/written.ts'
import { resolveInRequest, type ReferenceParts } from './references.ts'

export interface PlacedStandalone {
  readonly writes: readonly Write[]
  /** For each write that repeats a condition, the first write with that condition. */
  readonly repeats: ReadonlyMap<Write, Write>
  /** The places that were known before, and those of `writes`. */
  readonly unfiledPlaces: UnfiledPlaces
  readonly refusals: RefusalsByWrite
}

interface DraftedStandalone {
  /** The new versions to store. */
  readonly entries: readonly UnfiledEntry[]
  readonly results: ReadonlyMap<Write, Written>
}

/** Finds the entry that each write creates or updates, and checks its preconditions. */
export async function placeStandalone(
  request: AdmittedRequest,
  writes: readonly Write[],
  earlierPlaces: UnfiledPlaces,
): Promise<PlacedStandalone> {
  const unfiledPlaces = new Map(earlierPlaces)
  const repeats = findRepeats(writes)
  const distinct = writes.filter((write) => !repeats.has(write))
  const checked = await checkEach(distinct, async (write) => {
    const currentEntry = await findOrNameEntry(request, write)
    unfiledPlaces.set(write, currentEntry)
    if (write.ifMatch !== undefined && write.ifMatch !== currentEntry.version) throw staleVersion()
    if (currentEntry.text !== undefined) requireNoneMatch(write.ifNoneMatch, currentEntry.version)
  })
  const refusals = new Map(checked.refusals)
  for (const [write, first] of repeats) {
    if (write.isUpdate) refusals.set(write, writtenTwice())
    else unfiledPlaces.set(write, unfiledPlaces.get(first))
  }
  return { writes, repeats, unfiledPlaces, refusals }
}

/** Drafts the placed writes, unless one was refused or the store has no capacity for them. */
export async function draftStandalone(
  { context, caller, bundle, lookups }: AdmittedRequest,
  { writes, repeats, unfiledPlaces, refusals }: PlacedStandalone,
  targets: WriteTargets,
): Promise<DraftedStandalone | RefusedStep> {
  if (refusals.size > 0) return new RefusedStep(refusals)
  const parts = { bundle, lookups, targets, unfiledPlaces }
  const distinct = writes.filter((write) => !repeats.has(write))
  const drafts = await Promise.all(
    distinct.map((write) => draftEntry(context, caller, write, parts)),
  )
  const results = new Map(distinct.map((write, at) => [write, drafts[at]!.written]))
  for (const [write, first] of repeats)
    results.set(write, { ...results.get(first)!, status: 200, isChanged: false })
  const entries = drafts.flatMap(({ entry }) => entry ?? [])
  if (entries.length > 0) {
    const capacity = await catchRefusal(() => context.service(Unfiled).requireRoom(entries))
    if (capacity instanceof Refusal) return new RefusedStep(refuseAll(writes, capacity))
  }
  return { entries, results }
}

/** Finds a write's entry by its condition or its id. A new entry has version 0. */
async function findOrNameEntry(
  { context, caller, lookups }: AdmittedRequest,
  write: Write,
): Promise<UnfiledPlace> {
  const unfiled = context.service(Unfiled)
  const { type, id: alias, condition } = write
  const candidates = condition === undefined ? undefined : await unfiled.list(caller, type)
  const match = candidates?.length
    ? await lookups.match(type, condition!, { among: candidates })
    : undefined
  // The entry is named by the condition's match, or else by the caller's id or the bundle's UUID.
  const name = match ?? alias ?? uuidOf(write) ?? randomUUID()
  const id = unfiled.idFor(caller, type, name)
  return (await unfiled.find(caller, type, name)) ?? { type, id, alias, version: 0 }
}

/** Maps each write that repeats a condition to the first write with that condition. */
function findRepeats(writes: readonly Write[]): Map<Write, Write> {
  const repeats = new Map<Write, Write>()
  for (const [condition, [first, ...later]] of Map.groupBy(writes, normalizeCondition)) {
    if (condition === undefined) continue
    for (const write of later) repeats.set(write, first!)
  }
  return repeats
}

/** Drafts the next version of an entry, unless the stored one stays, and what the caller is told. */
async function draftEntry(
  context: GatewayContext,
  caller: Caller,
  write: Write,
  parts: Omit<ReferenceParts, 'institutionChart'>,
): Promise<{ readonly entry: UnfiledEntry | undefined; readonly written: Written }> {
  const unfiled = context.service(Unfiled)
  const storedEntry = parts.unfiledPlaces.get(write)!
  const { type } = write
  // References within the request are rewritten now. One by a chosen id stays, and `references`
  // notes the server's id for it, for readers in another id space.
  const replaced = new Map<JsonObject, JsonObject>()
  const references: Record<string, string> = {}
  for (const { target } of linksIn(write)) {
    const given = parts.bundle.relative(asText(target['reference']) ?? '')
    const [, citedType = '', name] = LITERAL_REFERENCE.exec(given) ?? []
    const sibling = resolveInRequest(given, parts)
    if (sibling !== undefined) replaced.set(target, { reference: sibling })
    if (sibling !== undefined || name === undefined || isLedgerId(name)) continue
    const id = mayBeInCatalogue(citedType)
      ? (await unfiled.find(caller, citedType, name))?.id
      : await parts.lookups.alias(citedType, name)
    references[String(target['reference'])] =
      `${citedType}/${id ?? unfiled.idFor(caller, citedType, name)}`
  }
  const id = unfiled.shownId(caller, storedEntry)
  const timeMs = Date.now()
  const serverFields = { id: storedEntry.id, lastUpdated: new Date(timeMs).toISOString() }
  const replacements = { references: replaced, url: () => undefined }
  const { resource: draft, digest } = rewrite(write.resource, serverFields, replacements)
  const isNew = storedEntry.text === undefined
  const isChanged = isNew || (write.isUpdate && digest !== storedEntry.digest)
  const version = isChanged ? storedEntry.version + 1 : storedEntry.version
  const resource = { ...draft, id, meta: { ...asObject(draft['meta']), versionId: `${version}` } }
  const text = JSON.stringify(resource)
  const content = { version, timeMs, references, digest, text, size: Buffer.byteLength(text) }
  const owner = type === 'Binary' ? caller.grant.profile.id : undefined
  return {
    entry: isChanged
      ? { ...storedEntry, ...content, owner, space: unfiled.spaceOf(caller) }
      : undefined,
    written: {
      status: isNew ? 201 : 200,
      isChanged,
      type,
      id,
      version,
      lastUpdated: new Date(isChanged ? timeMs : storedEntry.timeMs!).toISOString(),
      resource: isChanged ? resource : undefined,
      warnings: owner ? ['it is dropped after a day, unless a record of a patient cites it'] : [],
    },
  }
}
