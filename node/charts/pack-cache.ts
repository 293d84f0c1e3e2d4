/** Reads the blobs of packs, from this node or another, and keeps the recent ones ready to serve. */
import { LRUCache } from 'lru-cache'
import { concatBytes, toHex } from '../../primitives/bytes.ts'
import { SteleError } from '../../primitives/error.ts'
import { isPackFault } from '../../primitives/pack-fault.ts'
import { chunkCount } from '../../privacy/blob.ts'
import type { BlobRef } from '../../privacy/blob.ts'
import { loadPack, PACK_BYTES } from '../../privacy/packs/pack-format.ts'
import type { StoredPack } from '../../privacy/packs/pack-format.ts'
import type { BlobRepair } from '../records/repair-blobs.ts'

const CACHE_BYTES = 64 * 1024 * 1024
/** The tree and the entry list of a loaded pack, at most. */
const OVERHEAD_BYTES = 256 * 1024
const AT_ONCE = { packs: 32, bytes: 4n * 1024n * 1024n } as const

export class PackCache {
  readonly #blobs: Pick<BlobRepair, 'chunk' | 'small'>
  readonly #loaded = new LRUCache<string, StoredPack>({ maxSize: CACHE_BYTES })

  constructor(blobs: Pick<BlobRepair, 'chunk' | 'small'>) {
    this.#blobs = blobs
  }

  /**
   * Yields the packs in order, and loads several at once, because each that another member keeps
   * costs a round trip. `keeper` is asked first. Throws VAULT_*, or `PACK_DAMAGED` if the custodian
   * registered something that is not a pack. With `isPartial` it yields undefined instead.
   */
  async *loadAll(
    wanted: readonly (BlobRef & { readonly pack: Uint8Array })[],
    keeper: number,
    isPartial = false,
  ): AsyncGenerator<StoredPack | undefined> {
    const skip = (error: unknown): undefined => {
      if (!isPartial || !isPackFault(error)) throw error
    }
    for (let next = 0; next < wanted.length;) {
      const loading: Promise<StoredPack | undefined>[] = []
      let bytes = 0n
      while (next < wanted.length && loading.length < AT_ONCE.packs && bytes < AT_ONCE.bytes) {
        const each = wanted[next++]!
        bytes += each.size
        loading.push(this.load(each.pack, each, keeper).catch(skip))
      }
      yield* await Promise.all(loading)
    }
  }

  async load(pack: Uint8Array, { blob, size }: BlobRef, keeper: number): Promise<StoredPack> {
    const name = toHex(concatBytes(pack, blob))
    const known = this.#loaded.get(name)
    if (known !== undefined) return known
    if (size > BigInt(PACK_BYTES.blobMax)) {
      throw new SteleError({
        code: 'PACK_DAMAGED',
        message: 'the blob is too large for a pack',
        details: { pack: toHex(pack) },
      })
    }
    const indexes = Array.from({ length: chunkCount(size) }, (_, index) => index)
    const chunks =
      indexes.length === 1
        ? [await this.#blobs.small(blob, keeper)]
        : await Promise.all(indexes.map((index) => this.#blobs.chunk(blob, index)))
    const loaded = loadPack(pack, concatBytes(...chunks))
    this.#loaded.set(name, loaded, { size: Number(size) + OVERHEAD_BYTES })
    return loaded
  }

  clear(): void {
    this.#loaded.clear()
  }
}
