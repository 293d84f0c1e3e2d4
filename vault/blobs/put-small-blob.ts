import { BLOB_LIMITS, blobId, chunkHash } from '../../privacy/blob.ts'
import type { BlobRef } from '../../privacy/blob.ts'
import { SteleError } from '../../primitives/error.ts'
import type { BlobStore } from '../ports.ts'

/** Id and size of a blob of one chunk. `VAULT_INPUT_INVALID`. */
export function smallBlobRef(chunk: Uint8Array): BlobRef {
  if (chunk.length > BLOB_LIMITS.chunkBytes) throw new SteleError({ code: 'VAULT_INPUT_INVALID', message: 'a blob of one chunk is no longer than a chunk', details: { length: chunk.length } })
  return { blob: blobId(chunkHash(chunk), BigInt(chunk.length)), size: BigInt(chunk.length) }
}

/**
 * Stores a blob of one chunk in one go: one append whose sync concurrent calls share, or else one file.
 * Complete and on disk when this returns; bytes that are there already cost one look.
 */
export async function putSmallBlob(store: Pick<BlobStore, 'append' | 'has' | 'stage'>, chunk: Uint8Array, ref = smallBlobRef(chunk)): Promise<BlobRef> {
  if ((await store.append(ref, chunk)) || (await store.has(ref.blob))) return ref
  const stage = await store.stage()
  try {
    await stage.append(chunk)
    return await stage.finish()
  } finally {
    await stage.abort()
  }
}
