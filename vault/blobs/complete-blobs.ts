import { LRUCache } from 'lru-cache'
import { equalBytes, toHex } from '../../primitives/bytes.ts'
import { SteleError } from '../../primitives/error.ts'
import type { Logger } from '../../primitives/ports.ts'
import { BLOB_LIMITS, chunkHash, chunkLength } from '../../privacy/blob.ts'
import type { BlobRef } from '../../privacy/blob.ts'
import { indexBytes, indexFits, readIndex } from './blob-file.ts'
import type { BlobIndex } from './blob-file.ts'
import { isUnreadable } from '../../storage/disk.ts'
import type { BlobDriver, BlobFile, SparePath } from '../driver.ts'
import type { VaultErrorCode } from '../errors.ts'
import type { VaultMetrics } from '../metrics.ts'
import type { Pace } from '../ports.ts'

/** Hashes of complete blobs held in memory at most, over all blobs (about 64 bytes each). */
const CACHED_HASHES_MAX = 65_536
/** A cached index takes this many hashes' worth of memory besides its own. Most blobs have one hash. */
export const INDEX_OVERHEAD_HASHES = 7

/** Blobs that are whole, wherever the driver keeps them. Every read is hashed. The caller holds the blob's lock around changes. */
export class CompleteBlobs {
  readonly driver: BlobDriver
  readonly #logger: Logger
  readonly #metrics: VaultMetrics
  readonly #indexes = new LRUCache<string, BlobIndex>({ maxSize: CACHED_HASHES_MAX, sizeCalculation: (index) => INDEX_OVERHEAD_HASHES + index.hashes.length })
  readonly #damaged = new Map<string, Set<number>>()

  constructor(driver: BlobDriver, { logger, metrics }: { readonly logger: Logger; readonly metrics: VaultMetrics }) {
    this.driver = driver
    this.#logger = logger
    this.#metrics = metrics
  }

  /** Moves a synced file into place; the blob is complete once this returns, also after a power failure. `index`, where the caller just wrote it, spares reading it back. */
  async adopt(path: string, blob: Uint8Array, index?: BlobIndex): Promise<void> {
    await this.driver.adopt(path, blob)
    if (index !== undefined) this.#indexes.set(toHex(blob), index)
  }

  async remove(blob: Uint8Array): Promise<void> {
    await this.driver.remove(blob)
    this.#indexes.delete(toHex(blob))
    this.#damaged.delete(toHex(blob))
  }

  /** Size and hashes, proved by the id. `VAULT_NOT_FOUND`, `VAULT_DAMAGED` with index -1. */
  async index(blob: Uint8Array): Promise<BlobIndex> {
    const name = toHex(blob)
    const cached = this.#indexes.get(name)
    if (cached !== undefined) return cached
    const index = await this.#read(blob, readIndex)
    if (index === undefined || !indexFits(index, blob)) throw this.#damage(blob, -1)
    this.#indexes.set(name, index)
    return index
  }

  async chunk(blob: Uint8Array, index: number): Promise<Uint8Array> {
    const { size, hashes } = await this.index(blob)
    const length = chunkLength(size, index)
    if (length === 0) throw blobError('VAULT_NOT_FOUND', 'the blob has no such chunk', blob, { index })
    const chunk = await this.#read(blob, (file) => file.read(index * BLOB_LIMITS.chunkBytes, length))
    if (chunk === undefined || !equalBytes(chunkHash(chunk), hashes[index]!)) throw this.#damage(blob, index)
    return chunk
  }

  /** Reads everything anew: indexes of damaged chunks, -1 for the hashes themselves. */
  async verify(blob: Uint8Array, signal: AbortSignal | undefined, pace?: Pace): Promise<number[]> {
    this.#indexes.delete(toHex(blob))
    // The file is opened once, which for a small blob in a bucket is one request.
    const damaged = (await unlessDamaged(this.#read(blob, async (file) => {
      const index = await readIndex(file)
      if (index === undefined || !indexFits(index, blob)) return [-1]
      const found: number[] = []
      for (const [i, hash] of index.hashes.entries()) {
        signal?.throwIfAborted()
        const chunk = await file.read(i * BLOB_LIMITS.chunkBytes, chunkLength(index.size, i))
        if (chunk === undefined || !equalBytes(chunkHash(chunk), hash)) found.push(i)
        await pace?.(chunkLength(index.size, i))
      }
      return found
    }))) ?? [-1]
    for (const index of damaged) this.#damage(blob, index)
    if (damaged.length === 0) this.#damaged.delete(toHex(blob))
    return damaged
  }

  async repairChunk(blob: Uint8Array, index: number, chunk: Uint8Array, spare: SparePath): Promise<void> {
    const { size, hashes } = await this.index(blob)
    const expected = hashes[index]
    if (expected === undefined || chunk.length !== chunkLength(size, index) || !equalBytes(chunkHash(chunk), expected)) {
      throw blobError('VAULT_CHUNK_REFUSED', 'the chunk is not the one the blob demands here', blob, { index })
    }
    await this.driver.patch(blob, { at: index * BLOB_LIMITS.chunkBytes, bytes: chunk, isEnd: false }, spare)
    this.#mended(blob, index)
  }

  /** Writes the hashes anew; they were checked against the id. */
  async repairIndex({ blob, size }: BlobRef, hashes: readonly Uint8Array[], spare: SparePath): Promise<void> {
    await this.driver.patch(blob, { at: Number(size), bytes: indexBytes(size, hashes), isEnd: true }, spare)
    this.#indexes.delete(toHex(blob))
    this.#mended(blob, -1)
  }

  /** Places found damaged and not mended since, ascending. */
  damagedOf(blob: Uint8Array): number[] { return [...(this.#damaged.get(toHex(blob)) ?? [])].sort((a, b) => a - b) }

  /** Ids in byte order, `from` and those behind it. */
  async *list(from?: Uint8Array): AsyncGenerator<Uint8Array> {
    for await (const { blob } of this.driver.list(from)) yield blob
  }

  async #read<T>(blob: Uint8Array, task: (file: BlobFile) => Promise<T>): Promise<T> {
    try {
      return await this.driver.read(blob, task)
    } catch (error) {
      // Not even the file can be opened: all of it is lost here.
      if (isUnreadable(error)) throw this.#damage(blob, -1)
      throw error
    }
  }

  #damage(blob: Uint8Array, index: number): SteleError {
    const name = toHex(blob)
    const known = this.#damaged.get(name) ?? new Set<number>()
    if (!known.has(index)) {
      this.#logger.error({ blob: name, index }, 'a stored blob is damaged')
      this.#metrics.damage.inc({ part: index < 0 ? 'hashes' : 'chunk' })
    }
    this.#damaged.set(name, known.add(index))
    return blobError('VAULT_DAMAGED', 'stored bytes cannot be read, or do not have their hash', blob, { index })
  }

  #mended(blob: Uint8Array, index: number): void {
    const known = this.#damaged.get(toHex(blob))
    known?.delete(index)
    if (known?.size === 0) this.#damaged.delete(toHex(blob))
  }
}

export function blobError(code: VaultErrorCode, message: string, blob: Uint8Array, details: Readonly<Record<string, unknown>> = {}): SteleError {
  return new SteleError({ code, message, details: { blob: toHex(blob), ...details } })
}

/** Undefined in place of `VAULT_DAMAGED`; every other failure goes on. */
export async function unlessDamaged<T>(reading: Promise<T>): Promise<T | undefined> {
  try {
    return await reading
  } catch (error) {
    if (error instanceof SteleError && error.code === 'VAULT_DAMAGED') return undefined
    throw error
  }
}
