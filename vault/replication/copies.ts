import { compareBytes, concatBytes, u32Bytes } from '../../primitives/bytes.ts'
import { sha256 } from '../../primitives/hash.ts'
import type { BlobReader } from './blob-reader.ts'
import type { BlobStore, ChunkRange, VaultNode } from '../ports.ts'

/** A record version as the ledger has it: the nodes that signed for a copy, the members whose custodians hold its keys, its blobs. */
export interface StoredVersion { readonly record: Uint8Array; readonly nodes: readonly number[]; readonly custodians: readonly number[]; readonly blobs: readonly Uint8Array[] }

type Place = Pick<VaultNode, 'node' | 'member'>

/** Nodes in the order in which they are asked to keep a record: another one for each, so that load spreads, and the same everywhere. */
export function byPreference<P extends Place>(record: Uint8Array, nodes: readonly P[]): P[] {
  return nodes.map((node) => ({ node, rank: sha256(concatBytes(record, u32Bytes(node.node))) })).sort((a, b) => compareBytes(a.rank, b.rank)).map(({ node }) => node)
}

/**
 * Who keeps a version now: custodians, and the nodes that signed for it. Nodes leave with their members, or are replaced by others that begin with an empty vault; for each that is missing to
 * `copies` the next by preference takes its place. Every member comes to the same list by itself.
 */
export function holdersOf({ record, nodes, custodians }: StoredVersion, present: readonly Place[], copies: number): readonly number[] {
  const [kept, others] = [present.filter((each) => holds(each)), present.filter((each) => !holds(each))]
  return [...kept, ...byPreference(record, others).slice(0, Math.max(0, copies - kept.length))].map(({ node }) => node)
  function holds({ node, member }: Place): boolean { return nodes.includes(node) || custodians.includes(member) }
}

/** Brings a blob that others have into this vault; every chunk is proved by the blob's id. Goes on where an earlier attempt ended. VAULT_*. */
export async function fetchBlob(blob: Uint8Array, store: BlobStore, reader: BlobReader, signal: AbortSignal): Promise<void> {
  const { ref, hashes } = await reader.hashes(blob, signal)
  const { complete, missing } = await store.begin(ref, hashes)
  if (complete) return
  for (const index of missingIndexes(missing, hashes.length)) await store.putChunk(blob, index, await reader.chunk(blob, index, signal))
  await store.finish(blob)
}

/** Indexes in the ranges, each below `count` and once: a peer's answer must not make us work for more than the blob has. */
export function* missingIndexes(ranges: readonly ChunkRange[], count: number): Generator<number> {
  let next = 0
  for (const { first, last } of ranges) {
    for (let index = Math.max(first, next); index <= Math.min(last, count - 1); index++) yield index
    next = Math.max(next, Math.min(last, count - 1) + 1)
  }
}
