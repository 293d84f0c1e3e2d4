/** Derives the record id of an imported resource from its name, and finds the record. */
import type { Client } from '../../client/create-client.ts'
import { collectPages } from '../../client/pages.ts'
import { toHex } from '../../primitives/bytes.ts'
import { firstHalf } from '../../primitives/calls/charts/pack-labels.ts'
import { errorCode } from '../../primitives/error.ts'
import { sha256, sha256Hex } from '../../primitives/hash.ts'
import type { RpcRecordVersion } from '../../primitives/rpc-types.ts'
import type { TagDictionary, TagMeaning } from '../../privacy/tags.ts'
import { retry } from '../core/retry.ts'

/** The source of `stele record put`. `--source` replaces its value. */
export const IMPORTER = { system: 'urn:stele:importer', value: 'stele record put' } as const

/** The records that one source system has in one account. */
export interface RecordScope {
  readonly subject: Uint8Array
  readonly tags: TagDictionary
  readonly source: { readonly system: string; readonly value: string }
}

/** Caches ids for as long as a write's scope lasts, because each of its steps looks a name up again. */
const derivedIds = new WeakMap<RecordScope, Map<string, Uint8Array>>()
const DERIVED_IDS_MAX = 1024

/**
 * Derives a format 1 record id from a resource's name. A resource takes the first of its ids,
 * counted by `attempt`, that nobody else has registered.
 */
export function recordIdOf(scope: RecordScope, name: string, attempt: number): Uint8Array {
  if (attempt > 0) return deriveRecordId(scope, name, attempt)
  let ids = derivedIds.get(scope)
  if (ids === undefined || ids.size >= DERIVED_IDS_MAX) {
    ids = new Map()
    derivedIds.set(scope, ids)
  }
  if (!ids.has(name)) ids.set(name, deriveRecordId(scope, name, 0))
  return ids.get(name)!
}

function deriveRecordId({ tags, source }: RecordScope, name: string, attempt: number): Uint8Array {
  return sha256(tags.tagOf(secretOf('resource', [attempt, source.system, source.value, name])))
}

/** The key of a resource in a chart: the first half of the id that format 1 gives it. */
export function entryKeyOf(scope: RecordScope, name: string): Uint8Array {
  return firstHalf(recordIdOf(scope, name, 0))
}

/** What the source tag of a version says about its content. */
export function contentOf(record: string, version: number, digest: string): TagMeaning {
  return secretOf('content', [record, version, digest])
}

/** Whether the version was stored from content with this digest. */
export function hasContent(tags: TagDictionary, stored: RpcRecordVersion, digest: string): boolean {
  return (
    stored.provenance.source === toHex(tags.tagOf(contentOf(stored.record, stored.version, digest)))
  )
}

/** Whether this institution registered the version, for this subject. */
export function isOwn(client: Client, subject: Uint8Array, stored: RpcRecordVersion): boolean {
  return stored.subject === toHex(subject) && stored.registrar === toHex(client.signer().id)
}

/** The newest version that this institution stored under a name, if there is one. */
export async function findRecord(
  client: Client,
  scope: RecordScope,
  name: string,
): Promise<RpcRecordVersion | undefined> {
  for (let attempt = 0; ; attempt++) {
    const versions = await versionsOf(client, recordIdOf(scope, name, attempt))
    if (versions.length === 0) return undefined
    if (isOwn(client, scope.subject, versions[0]!)) {
      return versions.findLast((stored) => isOwn(client, scope.subject, stored))
    }
  }
}

/**
 * Reads a record's versions, oldest first. It finds none of a patient whom another institution
 * enrolled. No proof is asked of the institution's own node: proofs need a certificate, and writes
 * go on without one.
 */
export async function versionsOf(client: Client, record: Uint8Array): Promise<RpcRecordVersion[]> {
  const asked = { record: toHex(record), order: 'oldest', consistency: 'linearizable' } as const
  try {
    return await retry(client, () =>
      collectPages((page) => client.callSigned('record_history', { ...asked, ...page })),
    )
  } catch (error) {
    if (errorCode(error) === 'RPC_NOT_FOUND') return []
    throw error
  }
}

/** Whether the node lists any record of this subject. */
export async function hasRecords(client: Client, subject: Uint8Array): Promise<boolean> {
  const asked = { subject: toHex(subject), limit: 1, consistency: 'linearizable' } as const
  const { items } = await retry(client, () => client.callSigned('record_list', asked))
  return items.length > 0
}

/**
 * Builds a tag meaning from any values. Its tag is the same each time, and reveals nothing to a
 * party without the tag key.
 */
export function secretOf(
  kind: 'resource' | 'content' | 'import' | 'link' | 'stay',
  parts: readonly (string | number)[],
): TagMeaning {
  const value = sha256Hex(Buffer.from(JSON.stringify(parts)))
  return { kind: 'source', system: `urn:stele:${kind}`, value }
}
