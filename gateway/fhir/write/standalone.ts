/** Writes that go to no chart, and the copies that a chart takes of what it cites among them. */
import { randomUUID } from 'node:crypto'
import { collectionRule } from '../../../institution/writes/collection.ts'
import { asObject, asText } from '../../../interop/fhir/json.ts'
import { fromHex } from '../../../primitives/bytes.ts'
import type { Caller } from '../../auth/caller.ts'
import type { GatewayContext } from '../../core/context.ts'
import { baseUrlOf } from '../http.ts'
import { isLedgerId } from '../ids.ts'
import { mayBeInCatalogue, Unfiled, type UnfiledEntry } from '../unfiled.ts'
import type { Homed } from './homes.ts'
import type { Lookups } from './lookups.ts'
import { requireNoneMatch } from './preconditions.ts'
import { inRequest, LITERAL, type ReferenceParts } from './references.ts'
import { staleVersion } from './refusals.ts'
import type { Written } from './results.ts'
import { rewrite } from './rewrite.ts'
import { conditionNameOf, Siblings } from './siblings.ts'
import { linksIn, uuidOf, type Write } from './write.ts'

/** Adds a copy of each upload or catalogue entry that is cited, as if the request had held it. */
export async function withCopies(
  context: GatewayContext,
  caller: Caller,
  writes: readonly Write[],
  onlyType?: string,
): Promise<Write[]> {
  const unfiled = context.service(Unfiled)
  const siblings = new Siblings(writes, baseUrlOf(context))
  const all = [...writes]
  const seen = new Set<string>()
  for (const write of all) {
    if (write.refusal !== undefined) continue
    if (write.id !== undefined) write.unfiled = await unfiled.find(caller, write.type, write.id)
    for (const { target } of linksIn(write)) {
      const [, type = '', id] =
        LITERAL.exec(siblings.relative(asText(target['reference']) ?? '')) ?? []
      const name = `${type}/${id}`
      if (id === undefined || seen.has(name) || siblings.find(name)) continue
      if (onlyType !== undefined && type !== onlyType) continue
      seen.add(name)
      const entry = await unfiled.find(caller, type, id)
      const served = entry && (await unfiled.serve(caller, entry))
      if (served) all.push({ resource: served.json, type, id, isUpdate: true, isCopy: true })
    }
  }
  return all
}

/**
 * Only the record that cites a file tells whether it may be collected. So if its patient has
 * forbidden anything, a file that comes alone loses its home, and waits for that record.
 */
export async function deferUpload(
  { institution }: GatewayContext,
  placed: readonly Homed[],
  mayStandAlone: (write: Write) => boolean,
): Promise<void> {
  for (const { write, homes } of placed) {
    const [account] = homes
    if (write.type !== 'Binary' || account === undefined || !mayStandAlone(write)) continue
    if ((await collectionRule(institution, fromHex(account))).length > 0) homes.clear()
  }
}

/** Gives a write its `unfiled`. A new one has version 0. */
export async function placeAlone(
  context: GatewayContext,
  caller: Caller,
  lookups: Lookups,
  write: Write,
): Promise<void> {
  const unfiled = context.service(Unfiled)
  const { type, id: alias, condition, ifMatch } = write
  const among = condition === undefined ? undefined : await unfiled.list(caller, type)
  const match = among?.length ? await lookups.match(type, condition!, { among }) : undefined
  const name = match ?? alias ?? uuidOf(write) ?? randomUUID()
  const id = unfiled.idFor(caller, type, name)
  write.unfiled = (await unfiled.find(caller, type, name)) ?? { type, id, alias, version: 0 }
  if (ifMatch !== undefined && ifMatch !== write.unfiled.version) throw staleVersion()
  if (write.unfiled.text !== undefined) requireNoneMatch(write.ifNoneMatch, write.unfiled.version)
}

/** For each write that repeats a condition, the first write with that condition. */
export function findRepeats(writes: readonly Write[]): Map<Write, Write> {
  const repeats = new Map<Write, Write>()
  for (const [condition, [first, ...later]] of Map.groupBy(writes, conditionNameOf)) {
    if (condition === undefined) continue
    for (const write of later) repeats.set(write, first!)
  }
  return repeats
}

/** The next version of a placed write, unless the stored one stays, and what the caller is told. */
export async function draftAlone(
  context: GatewayContext,
  caller: Caller,
  write: Write,
  parts: Pick<ReferenceParts, 'siblings' | 'lookups' | 'targets'>,
): Promise<{ readonly entry: UnfiledEntry | undefined; readonly written: Written }> {
  const unfiled = context.service(Unfiled)
  const before = write.unfiled!
  const { type } = write
  const replaced = new Map()
  const references = {} as Record<string, string>
  for (const { target } of linksIn(write)) {
    const given = parts.siblings.relative(asText(target['reference']) ?? '')
    const [, to = '', name] = LITERAL.exec(given) ?? []
    const sibling = inRequest(given, parts)
    if (sibling !== undefined) replaced.set(target, { reference: sibling })
    if (sibling !== undefined || name === undefined || isLedgerId(name)) continue
    const id = mayBeInCatalogue(to)
      ? (await unfiled.find(caller, to, name))?.id
      : await parts.lookups.alias(to, name)
    references[String(target['reference'])] = `${to}/${id ?? unfiled.idFor(caller, to, name)}`
  }
  const id = unfiled.shownId(caller, before)
  const timeMs = Date.now()
  const stamp = { id: before.id, lastUpdated: new Date(timeMs).toISOString() }
  const replacements = { references: replaced, url: () => undefined }
  const { resource: draft, digest } = rewrite(write.resource, stamp, replacements)
  const isNew = before.text === undefined
  const isChanged = isNew || (write.isUpdate && digest !== before.digest)
  const version = before.version + Number(isChanged)
  const resource = { ...draft, id, meta: { ...asObject(draft['meta']), versionId: `${version}` } }
  const text = JSON.stringify(resource)
  const content = { version, timeMs, references, digest, text, size: Buffer.byteLength(text) }
  const owner = type === 'Binary' ? caller.grant.profile.id : undefined
  return {
    entry: isChanged ? { ...before, ...content, owner, space: unfiled.spaceOf(caller) } : undefined,
    written: {
      status: isNew ? 201 : 200,
      isChanged,
      type,
      id,
      version,
      lastUpdated: new Date(isChanged ? timeMs : before.timeMs!).toISOString(),
      resource: isChanged ? resource : undefined,
      warnings: owner ? ['it is dropped after a day, unless a record of a patient cites it'] : [],
    },
  }
}
