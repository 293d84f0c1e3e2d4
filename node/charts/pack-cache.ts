/** Reads the blobs of packs, from this node or another, and keeps the recent ones ready to serve. */
import { LRUCache } from 'lru-cache'
import { concatBytes, toHex } from '../../primitives/bytes.ts'
import { PAGE_LIMITS } from '../../primitives/calls/charts/chart-requests.ts'
import { SteleError } from '../../primitives/error.ts'
import { isPackFault } from '../../primitives/custody/pack-fault.ts'
import { chunkCount } from '../../privacy/blob.ts'
import type { BlobRef } from '../../privacy/blob.ts'
import { loadPack, PACK_BYTES } from '../../privacy/packs/pack-format.ts'
import type { StoredPack } from '../../privacy/packs/pack-format.ts'
import type { BlobRepair } from '../records/repair-blobs.ts'
import { SMALL_BYTES_MAX, type SmallBlobs } from './small-blobs.ts'

const CACHE_BYTES = 64 * 1024 * 1024
/** The tree and the entry list of a loaded pack, at most. */
const OVERHEAD_BYTES = 256 * 1024
const AT_ONCE = { packs: PAGE_LIMITS.packsMax, bytes: 4n * 1024n * 1024n } as const

type PackRef = BlobRef & { readonly pack: Uint8Array }

const nameOf = (pack: Uint8Array, blob: Uint8Array): string => toHex(concatBytes(pack, blob))

export class PackCache {
  readonly #blobs: Pick<BlobRepair, 'chunk' | 'small'>
  readonly #small: Pick<SmallBlobs, 'fetch'>
  readonly #loaded = new LRUCache<string, StoredPack>({ maxSize: CACHE_BYTES })

  constructor(blobs: Pick<BlobRepair, 'chunk' | 'small'>, small: Pick<SmallBlobs, 'fetch'>) {
    this.#small = small
    this.#blobs = blobs
  }

  /**
   * Yields the packs in order, and loads several at once, because each that another member keeps
   * costs a round trip. `keeper` is asked first. Throws VAULT_*, or `PACK_DAMAGED` if the custodian
   * registered something that is not a pack. With `isPartial` it yields undefined instead.
   */
  async *loadAll(
    wanted: readonly PackRef[],
    keeper: number,
    isPartial = false,
  ): AsyncGenerator<StoredPack | undefined> {
    const skip = (error: unknown): undefined => {
      if (!isPartial || !isPackFault(error)) throw error
    }
    for (let next = 0; next < wanted.length;) {
      const batch: PackRef[] = []
      let bytes = 0n
      while (next < wanted.length && batch.length < AT_ONCE.packs && bytes < AT_ONCE.bytes) {
        const each = wanted[next++]!
        bytes += each.size
        batch.push(each)
      }
      const unloaded = batch.filter(({ pack, blob }) => !this.#loaded.has(nameOf(pack, blob)))
      const fetching = this.#small.fetch(unloaded, keeper)
      const loading = batch.map((each) => this.load(each.pack, each, keeper, fetching).catch(skip))
      const [packs] = await Promise.all([Promise.all(loading), fetching])
      yield* packs
    }
  }

  /** `fetching` may bring the blob if it is small. A larger one does not wait for it. */
  async load(
    pack: Uint8Array,
    { blob, size }: BlobRef,
    keeper: number,
    fetching?: ReturnType<SmallBlobs['fetch']>,
  ): Promise<StoredPack> {
    const name = nameOf(pack, blob)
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
    const fetched = size <= SMALL_BYTES_MAX ? (await fetching)?.get(toHex(blob)) : undefined
    const chunks =
      indexes.length === 1
        ? [fetched ?? (await this.#blobs.small(blob, keeper))]
        : await Promise.all(indexes.map((index) => this.#blobs.chunk(blob, index)))
    const loaded = loadPack(pack, concatBytes(...chunks))
    this.#loaded.set(name, loaded, { size: Number(size) + OVERHEAD_BYTES })
    return loaded
  }

  clear(): void {
    this.#loaded.clear()
  }
}
