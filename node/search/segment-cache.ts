/** Reads index segments from this node's vault or another's, and keeps the recent ones parsed. */
import { LRUCache } from 'lru-cache'
import { concatBytes, toHex } from '../../primitives/bytes.ts'
import { chunkCount } from '../../privacy/blob.ts'
import type { BlobRef } from '../../privacy/blob.ts'
import { Segment } from '../../privacy/search/segment.ts'
import type { BlobRepair } from '../records/repair-blobs.ts'

const CACHE_BYTES = 256 * 1024 * 1024

export class SegmentCache {
  readonly #loaded: LRUCache<string, Segment, BlobRef>

  /** `blobs` proves every chunk against the blob id. */
  constructor(blobs: Pick<BlobRepair, 'chunk'>) {
    this.#loaded = new LRUCache<string, Segment, BlobRef>({
      maxSize: CACHE_BYTES,
      // A segment that is evicted while it loads still serves the searches that wait for it.
      ignoreFetchAbort: true,
      async fetchMethod(_name, _stale, { context: { blob, size }, options }) {
        const chunks: Uint8Array[] = []
        for (let i = 0; i < chunkCount(size); i++) chunks.push(await blobs.chunk(blob, i))
        const data = concatBytes(...chunks)
        options.size = Math.max(1, data.length)
        return new Segment(data)
      },
    })
  }

  /** Throws VAULT_*, CODEC_* and `SEARCH_SEGMENT_DAMAGED`. */
  load(ref: BlobRef): Promise<Segment> {
    return this.#loaded.forceFetch(toHex(ref.blob), { context: ref })
  }
}
