import { mkdir } from 'node:fs/promises'
import { join } from 'node:path'
import { setTimeout as rest } from 'node:timers/promises'
import { concatBytes, equalBytes, fromHex, toHex } from '../../primitives/bytes.ts'
import { errorCode, SteleError } from '../../primitives/error.ts'
import { noMetrics } from '../../primitives/ports.ts'
import type { Clock, Logger } from '../../primitives/ports.ts'
import { blobIdOfHashes, chunkCount, chunkHash } from '../../privacy/blob.ts'
import type { BlobRef } from '../../privacy/blob.ts'
import { blobFileBytes, indexBytes, indexFits } from './blob-file.ts'
import { blobError, CompleteBlobs, unlessDamaged } from './complete-blobs.ts'
import { DiskDriver } from './disk-driver.ts'
import type { BlobDriver, SparePath } from '../driver.ts'
import { diskError, withFile } from '../../storage/disk.ts'
import { DiskSpace, freeBytesOf } from '../../storage/disk-space.ts'
import { KeyedLock } from '../../storage/keyed-lock.ts'
import { LocalStage } from './local-stage.ts'
import { createVaultMetrics } from '../metrics.ts'
import type { VaultMetrics } from '../metrics.ts'
import type { BlobStoreOptions } from '../options.ts'
import type { BlobStage, BlobStat, BlobStore, Pace } from '../ports.ts'
import { BlobUsage } from './usage.ts'
import { missingRanges, Uploads } from './uploads.ts'
import type { Upload } from './uploads.ts'

export interface LocalBlobStoreCollaborators {
  readonly clock: Pick<Clock, 'nowMs'>
  readonly logger: Logger
  readonly metrics?: VaultMetrics
  /** Keeps the complete blobs; by default the folder `blobs`. Uploads always grow on the local disk. */
  readonly driver?: BlobDriver
  /** Free bytes of the disk; by default the file system is asked. */
  readonly freeBytes?: () => Promise<bigint>
}

/** The count of used bytes is saved, and a slice of it checked, this often. */
const COUNT_MS = 60_000
const QUOTA_WARNING_MS = 3_600_000
/** A count that an outage of the object store has interrupted goes on after this long. */
const COUNT_RETRY_MS = 500
/** A longer blob gets a file of its own, because appended ones are read synchronously. */
const APPENDED_BYTES_MAX = 256 * 1024

/**
 * This node's blobs: `partial/<id>-<owner>` on the local disk while they grow, with the driver once complete; a blob moves there after its bytes are
 * synced, so a complete blob is whole after any crash. Every read is hashed; a damaged chunk is named, never served.
 */
export class LocalBlobStore implements BlobStore {
  readonly #options: BlobStoreOptions
  readonly #clock: Pick<Clock, 'nowMs'>
  readonly #logger: Logger
  readonly #metrics: VaultMetrics
  readonly #space: DiskSpace
  readonly #uploads: Uploads
  readonly #driver: BlobDriver
  readonly #complete: CompleteBlobs
  readonly #locks = new KeyedLock()
  readonly #spare: SparePath = async (bytes) => {
    await this.#space.requireFree(bytes)
    return this.#uploads.stagePath()
  }
  readonly #usage: BlobUsage
  #stopping = new AbortController()
  #counting: Promise<void> | undefined
  #recounter: NodeJS.Timeout | undefined
  #warnedMs = -Infinity
  #counted: Promise<void> = Promise.resolve()
  #sweeper: NodeJS.Timeout | undefined
  #running = false

  constructor(options: BlobStoreOptions, { clock, logger, metrics = createVaultMetrics(noMetrics), freeBytes, driver = new DiskDriver(join(options.directory, 'blobs')) }: LocalBlobStoreCollaborators) {
    this.#options = options
    this.#clock = clock
    this.#logger = logger
    this.#metrics = metrics
    this.#space = new DiskSpace(options, freeBytes ?? (() => freeBytesOf(options.directory)))
    this.#uploads = new Uploads({ ...options, directory: join(options.directory, 'partial') }, { space: this.#space, clock })
    this.#driver = driver
    this.#usage = new BlobUsage(options.directory, { driver, space: this.#space, logger })
    metrics.quotaBytes.set(Number(options.quotaBytes))
    this.#complete = new CompleteBlobs(driver, { logger, metrics })
  }

  /** Bytes of all files, uploads at their full size; after a start less, until `counted`. */
  get usedBytes(): bigint { return this.#space.usedBytes }
  /** False while `usedBytes` still lacks blobs that were there at the start. */
  get isCounted(): boolean { return this.#usage.isWhole }

  /** Resolves when all blobs that were there at the start are counted, or the store has stopped. */
  get counted(): Promise<void> { return this.#counted }

  async start(): Promise<void> {
    if (this.#running) return
    this.#running = true
    try {
      await this.#disk('open the store', async () => {
        await mkdir(join(this.#options.directory, 'partial'), { recursive: true, mode: 0o700 })
        this.#space.reset(0n)
        await this.#usage.load()
        await this.#driver.start()
        await this.#uploads.start()
      })
      await this.expireUploads()
    } catch (error) {
      this.#running = false
      throw error
    }
    this.#stopping = new AbortController()
    if (!this.#usage.isWhole) this.#counted = this.recount()
    this.#recounter = setInterval(() => void this.recount(), COUNT_MS).unref()
    this.#sweeper = setInterval(() => {
      this.expireUploads().catch((error: unknown) => this.#logger.error({ error }, 'expired uploads could not be removed'))
    }, this.#options.sweepIntervalMs).unref()
  }

  async stop(): Promise<void> {
    clearInterval(this.#sweeper)
    clearInterval(this.#recounter)
    const wasRunning = this.#running
    this.#running = false
    this.#stopping.abort()
    await this.#driver.stop()
    await this.#counting
    if (wasRunning) await this.#saveUsage()
  }

  /** Checks a slice of the count, or finishes the first one. Until then the quota refuses too little, and the end of the disk is kept clear all the same. */
  recount(): Promise<void> {
    return (this.#counting ??= this.#count().finally(() => { this.#counting = undefined }))
  }

  async #count(): Promise<void> {
    do {
      try {
        await this.#disk('count the blobs', () => this.#usage.countSlice(this.#stopping.signal))
        await this.#saveUsage()
      } catch (error) {
        if (!this.#running) return
        if (errorCode(error) !== 'VAULT_UNAVAILABLE') return this.#logger.error({ error }, 'the blobs could not be counted; the quota knows only a part of them')
        await rest(COUNT_RETRY_MS)
      }
    } while (!this.#usage.isWhole)
    const [usedBytes, bytesMax] = [Number(this.usedBytes), Number(this.#options.quotaBytes)]
    if (usedBytes <= 0.8 * bytesMax || this.#clock.nowMs() < this.#warnedMs + QUOTA_WARNING_MS) return
    this.#warnedMs = this.#clock.nowMs()
    this.#logger.warn({ usedBytes, bytesMax }, 'the vault is nearly full, and will refuse records; raise vault.bytesMax')
  }

  #saveUsage(): Promise<void> {
    return this.#usage.save().catch((error: unknown) => this.#logger.warn({ error }, 'the count of used bytes could not be saved'))
  }

  async tidy(signal?: AbortSignal): Promise<void> {
    for (let hasMore = true; hasMore; ) hasMore = (await this.#driver.tidy?.(signal)) ?? false
  }

  async begin(ref: BlobRef, chunkHashes?: readonly Uint8Array[], owner?: string): Promise<BlobStat> {
    if (chunkCount(ref.size) === 0 || ref.blob.length !== 32) throw blobError('VAULT_INPUT_INVALID', 'no blob has this id or size', ref.blob, { size: ref.size })
    if (chunkHashes !== undefined) requireFit(ref, chunkHashes)
    return this.#exclusive(ref.blob, 'begin an upload', async () => {
      const complete = await this.#statComplete(ref.blob)
      if (complete !== undefined) return complete
      let upload = await this.#uploads.open(ref.blob)
      // An upload announced without hashes could hold anything; with the right ones at hand it is safer to start over.
      if (upload !== undefined && (upload.size !== ref.size || (chunkHashes !== undefined && !upload.pinned))) {
        await this.#uploads.remove(ref.blob)
        upload = undefined
      }
      upload ??= await this.#uploads.create(ref, chunkHashes, owner)
      return statOf(upload)
    })
  }

  async room(): Promise<bigint> {
    const left = await this.#disk('look for room', () => this.#space.reserve(0n))
    return this.#driver.isLocal ? left : this.#options.quotaBytes - this.#space.usedBytes
  }

  async has(blob: Uint8Array): Promise<boolean> {
    return this.#disk('look for a blob', async () => this.#complete.damagedOf(blob).length === 0 && (await this.#driver.fileBytes(blob)) !== undefined)
  }

  async stat(blob: Uint8Array): Promise<BlobStat | undefined> {
    return this.#exclusive(blob, 'look at a blob', async () => {
      const complete = await this.#statComplete(blob)
      if (complete !== undefined) return complete
      const upload = await this.#uploads.open(blob)
      return upload === undefined ? undefined : statOf(upload)
    })
  }

  async putChunk(blob: Uint8Array, index: number, chunk: Uint8Array): Promise<void> {
    await this.#exclusive(blob, 'write a chunk', async () => {
      // An open upload needs no look at the driver, which may be a request over the network.
      if ((await this.#uploads.open(blob)) === undefined && (await this.#driver.fileBytes(blob)) !== undefined) return
      await this.#uploads.put(await this.#announced(blob), index, chunk)
    })
  }

  async finish(blob: Uint8Array): Promise<BlobRef> {
    return this.#exclusive(blob, 'complete a blob', async () => {
      const complete = await this.#statComplete(blob)
      if (complete !== undefined) {
        await this.#uploads.remove(blob)
        return { blob, size: complete.size }
      }
      const upload = await this.#announced(blob)
      const missing = missingRanges(upload.present)
      if (missing.length > 0) throw blobError('VAULT_INCOMPLETE', 'chunks are missing', blob, { ranges: missing.length, first: missing[0] })
      if (!indexFits(upload, blob)) {
        await this.#uploads.remove(blob)
        throw blobError('VAULT_ROOT_MISMATCH', 'the chunks do not give the id of the blob', blob)
      }
      try {
        await withFile(this.#uploads.pathOf(blob), 'r+', async (file) => file.datasync())
      } catch (error) {
        // After a failed sync nobody knows which pages reached the disk: nothing of this upload counts any more.
        await this.#uploads.remove(blob)
        throw error
      }
      await this.#usage.change(blob, 0n, blobFileBytes(upload.size), () => this.#complete.adopt(this.#uploads.pathOf(blob), blob))
      this.#uploads.forget(blob)
      return { blob, size: upload.size }
    })
  }

  async getChunk(blob: Uint8Array, index: number): Promise<Uint8Array> {
    return this.#disk('read a chunk', () => this.#complete.chunk(blob, index))
  }

  async chunkHashes(blob: Uint8Array): Promise<readonly Uint8Array[]> {
    return this.#disk('read the hashes of a blob', async () => (await this.#complete.index(blob)).hashes)
  }

  async delete(blob: Uint8Array): Promise<boolean> {
    return this.#exclusive(blob, 'delete a blob', async () => {
      // Both exist if the driver took the blob and its reply was lost.
      const wasUploading = await this.#uploads.remove(blob)
      return (await this.#removeComplete(blob)) || wasUploading
    })
  }

  async renew(blob: Uint8Array): Promise<void> {
    await this.#exclusive(blob, 'renew a blob', () => this.#driver.renew(blob, this.#clock.nowMs()))
  }

  async deleteOlder(blob: Uint8Array, sinceMs: number): Promise<boolean> {
    return this.#exclusive(blob, 'delete an old blob', async () => ((await this.#driver.timeMs(blob)) ?? Infinity) < sinceMs && this.#removeComplete(blob))
  }

  async #removeComplete(blob: Uint8Array): Promise<boolean> {
    const bytes = await this.#driver.fileBytes(blob)
    if (bytes === undefined) return false
    await this.#usage.change(blob, bytes, 0n, () => this.#complete.remove(blob))
    this.#space.release(bytes)
    return true
  }

  async *list(from?: Uint8Array): AsyncGenerator<Uint8Array> {
    try {
      yield* this.#complete.list(from)
    } catch (error) {
      throw diskError(error, 'list blobs')
    }
  }

  async append(ref: BlobRef, chunk: Uint8Array): Promise<boolean> {
    const append = this.#driver.append?.bind(this.#driver)
    if (append === undefined || chunk.length > APPENDED_BYTES_MAX) return false
    const [size, hashes] = [BigInt(chunk.length), [chunkHash(chunk)]]
    requireFit({ blob: ref.blob, size }, hashes)
    await this.#exclusive(ref.blob, 'append a blob', async () => {
      if ((await this.#driver.fileBytes(ref.blob)) !== undefined) return
      const bytes = blobFileBytes(size)
      await this.#space.reserve(bytes)
      try {
        await this.#uploads.remove(ref.blob)
        await this.#usage.change(ref.blob, 0n, bytes, () => append(ref.blob, concatBytes(chunk, indexBytes(size, hashes)), this.#clock.nowMs()))
      } catch (error) {
        this.#space.release(bytes, bytes)
        throw error
      }
      this.#space.written(bytes)
    })
    return true
  }

  async stage(): Promise<BlobStage> {
    return this.#disk('begin a stage', async () => LocalStage.create(this.#uploads.stagePath(), {
      space: this.#space,
      adopt: (path, ref, hashes) => this.#exclusive(ref.blob, 'complete a stage', async () => {
        if ((await this.#driver.fileBytes(ref.blob)) !== undefined) return false
        await this.#uploads.remove(ref.blob)
        await this.#usage.change(ref.blob, 0n, blobFileBytes(ref.size), () => this.#complete.adopt(path, ref.blob, { size: ref.size, hashes }))
        return true
      }),
    }))
  }

  async verify(blob: Uint8Array, signal?: AbortSignal, pace?: Pace): Promise<number[]> {
    return this.#disk('verify a blob', () => this.#complete.verify(blob, signal, pace))
  }

  async repairChunk(blob: Uint8Array, index: number, chunk: Uint8Array): Promise<void> {
    await this.#exclusive(blob, 'repair a chunk', () => this.#complete.repairChunk(blob, index, chunk, this.#spare))
  }

  async repairHashes(ref: BlobRef, chunkHashes: readonly Uint8Array[]): Promise<void> {
    requireFit(ref, chunkHashes)
    await this.#exclusive(ref.blob, 'repair the hashes of a blob', async () => {
      const before = await this.#driver.fileBytes(ref.blob)
      if (before === undefined) throw blobError('VAULT_NOT_FOUND', 'this vault has no such blob', ref.blob)
      await this.#usage.change(ref.blob, before, blobFileBytes(ref.size), () => this.#complete.repairIndex(ref, chunkHashes, this.#spare))
      this.#space.release(before)
      this.#space.count(blobFileBytes(ref.size))
    })
  }

  /** Removes uploads that got nothing for longer than allowed; returns how many. */
  async expireUploads(): Promise<number> {
    const names = await this.#disk('look for expired uploads', () => this.#uploads.expired())
    for (const name of names) {
      const blob = fromHex(name)
      await this.#exclusive(blob, 'remove an expired upload', () => this.#uploads.remove(blob))
    }
    if (names.length > 0) this.#logger.info({ count: names.length }, 'expired uploads removed')
    return names.length
  }

  async #announced(blob: Uint8Array): Promise<Upload> {
    const upload = await this.#uploads.open(blob)
    if (upload === undefined) throw blobError('VAULT_NOT_FOUND', 'this blob was not announced', blob)
    return upload
  }

  async #statComplete(blob: Uint8Array): Promise<BlobStat | undefined> {
    if ((await this.#driver.fileBytes(blob)) === undefined) return undefined
    const index = await unlessDamaged(this.#complete.index(blob))
    const { size, hashes } = index ?? { size: 0n, hashes: [] }
    return { blob, size, chunkCount: hashes.length, complete: true, missing: [], damaged: this.#complete.damagedOf(blob) }
  }

  async #exclusive<T>(blob: Uint8Array, operation: string, task: () => Promise<T>): Promise<T> {
    return this.#locks.run(toHex(blob), () => this.#disk(operation, task))
  }

  async #disk<T>(operation: string, task: () => Promise<T>): Promise<T> {
    if (!this.#running) throw new SteleError({ code: 'VAULT_STOPPED', message: 'the vault is not running' })
    try {
      return await task()
    } catch (error) {
      throw diskError(error, operation)
    } finally {
      this.#metrics.usedBytes.set(Number(this.#space.usedBytes))
    }
  }
}

function statOf({ blob, size, present }: Upload): BlobStat {
  return { blob, size, chunkCount: present.length, complete: false, missing: missingRanges(present), damaged: [] }
}

function requireFit(ref: BlobRef, chunkHashes: readonly Uint8Array[]): void {
  if (chunkHashes.length === chunkCount(ref.size) && chunkHashes.every((hash) => hash.length === 32) && equalBytes(blobIdOfHashes(chunkHashes, ref.size), ref.blob)) return
  throw blobError('VAULT_INPUT_INVALID', 'the chunk hashes do not give the id of the blob', ref.blob, { count: chunkHashes.length })
}
