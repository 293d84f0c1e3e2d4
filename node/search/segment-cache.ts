/** Reads the blobs of search indexes from this node's vault or another's, and keeps recent bytes. */
import { LRUCache } from 'lru-cache'
import { concatBytes, toHex } from '../../primitives/bytes.ts'
import { BLOB_LIMITS, chunkCount } from '../../privacy/blob.ts'
import type { BlobRef } from '../../privacy/blob.ts'
import type { Span } from '../../privacy/search/parts.ts'
import { damaged } from '../../privacy/search/segment.ts'
import type { BlobRepair } from '../records/repair-blobs.ts'

const CACHE_BYTES = 256 * 1024 * 1024

/** Its methods throw VAULT_* and `SEARCH_SEGMENT_DAMAGED`. */
export class SegmentCache {
  readonly #blobs: Pick<BlobRepair, 'chunk'>
  readonly #loaded = new LRUCache<string, Uint8Array, () => Promise<Uint8Array>>({
    maxSize: CACHE_BYTES,
    sizeCalculation: ({ length }) => Math.max(1, length),
    // What is evicted while it loads still serves the searches that wait for it.
    ignoreFetchAbort: true,
    fetchMethod: (_name, _stale, { context: load }) => load(),
  })

  /** `blobs` proves every chunk against the blob id. */
  constructor(blobs: Pick<BlobRepair, 'chunk'>) {
    this.#blobs = blobs
  }

  chunk(blob: Uint8Array, index: number): Promise<Uint8Array> {
    const context = (): Promise<Uint8Array> => this.#blobs.chunk(blob, index)
    return this.#loaded.forceFetch(`${toHex(blob)} ${index}`, { context })
  }

  whole({ blob, size }: BlobRef): Promise<Uint8Array> {
    if (chunkCount(size) === 1) return this.chunk(blob, 0)
    const context = async (): Promise<Uint8Array> => {
      const chunks = [await this.chunk(blob, 0)]
      for (let i = 1; i < chunkCount(size); i++) chunks.push(await this.#blobs.chunk(blob, i))
      return concatBytes(...chunks)
    }
    return this.#loaded.forceFetch(toHex(blob), { context })
  }

  async span({ blob, size }: BlobRef, { at, length }: Span): Promise<Uint8Array> {
    const { chunkBytes } = BLOB_LIMITS
    const end = at + length
    if (end > size) throw damaged()
    const pieces: Uint8Array[] = []
    for (let start = at - (at % chunkBytes); start < end; start += chunkBytes) {
      const chunk = await this.chunk(blob, start / chunkBytes)
      pieces.push(chunk.subarray(Math.max(0, at - start), end - start))
    }
    const bytes = pieces.length === 1 ? pieces[0]! : concatBytes(...pieces)
    if (bytes.length !== length) throw damaged()
    return bytes
  }
}
