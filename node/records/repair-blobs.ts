import type { Changes } from '../../host/changes.ts'
import type { Task } from '../../host/tasks.ts'
import { fromHex, toHex } from '../../primitives/bytes.ts'
import { SteleError, errorCode } from '../../primitives/error.ts'
import type { Clock, Logger } from '../../primitives/ports.ts'
import type { BlobRef } from '../../privacy/blob.ts'
import type { BlobReader } from '../../vault/replication/blob-reader.ts'
import { readProgress, writeProgress } from '../../storage/progress-file.ts'
import { KeyedLock } from '../../storage/keyed-lock.ts'
import type { VaultMetrics } from '../../vault/metrics.ts'
import type { BlobStore, Pace } from '../../vault/ports.ts'
import type { VaultRepair } from '../../vault/replication/repair.ts'
import { restAfter } from './copy-pace.ts'
import type { RecordCopies } from './record-copies.ts'

export interface BlobRepairOptions {
  /** Wait before the first pass after a start, and between passes, in ms; of the scrub, and of the search for missing copies. Too short wears the disk, too long finds rot when the other copies rot too. */
  readonly scrubFirstMs: number
  readonly scrubIntervalMs: number
  /** The scrub stays below both rates. A read is a small blob, or one chunk of a large one. */
  readonly scrubReadsPerSecond: number
  readonly scrubBytesPerSecond: number
  /** After this many reads, the scrub saves its position in the file `scrubPath`. */
  readonly scrubSliceReads: number
  readonly scrubPath?: string
}

/** A pass that failed goes on after this long. */
const RETRY_MS = 10 * 60_000
const RENEWAL = { firstMs: 1_000, intervalMs: 1_000, retryMs: 30_000 }
const TIDY = { firstMs: 30_000, intervalMs: 30_000, retryMs: 30_000 }

export const BLOB_REPAIR_DEFAULTS: BlobRepairOptions = { scrubFirstMs: 5 * 60_000, scrubIntervalMs: 24 * 3_600_000, scrubReadsPerSecond: 100, scrubBytesPerSecond: 16 * 1024 * 1024, scrubSliceReads: 1_000 }

/** `copies`: removes what no record names, then brings in what this node is to keep and lacks. */
export interface BlobRepairPorts { readonly store: BlobStore; readonly reader: BlobReader; readonly repair: VaultRepair; readonly copies?: Pick<RecordCopies, 'complete' | 'removeUnnamed'>; readonly clock: Pick<Clock, 'monotonicMs'>; readonly logger: Logger; readonly metrics?: VaultMetrics; readonly tidy?: (signal: AbortSignal) => Promise<void>; readonly renewal?: { readonly isDue: () => boolean; readonly changes: Changes } }

/** Reads blobs wherever they are: what this node lacks, or has damaged, is read from another member and proved by the blob's id; damage is mended here. */
export class BlobRepair {
  readonly background: readonly Task[]
  readonly #options: BlobRepairOptions
  readonly #store: BlobStore
  readonly #reader: BlobReader
  readonly #repair: VaultRepair
  readonly #copies: BlobRepairPorts['copies']
  readonly #clock: Pick<Clock, 'monotonicMs'>
  readonly #logger: Logger
  readonly #stop = new AbortController()
  /** Blobs being mended, by id. */
  readonly #mending = new Map<string, Promise<void>>()
  readonly #metrics: VaultMetrics | undefined
  readonly #renewal: BlobRepairPorts['renewal']
  readonly #passes = new KeyedLock()
  #running: Promise<unknown> | undefined

  constructor(options: BlobRepairOptions, { store, reader, repair, copies, clock, logger, metrics, tidy, renewal }: BlobRepairPorts) {
    this.#options = options
    this.#store = store
    this.#reader = reader
    this.#repair = repair
    this.#copies = copies
    this.#clock = clock
    this.#logger = logger
    this.#metrics = metrics
    this.#renewal = renewal
    this.background = [
      { schedule: RENEWAL, failure: 'copies could not be renewed', pass: () => this.#renew(), changes: renewal?.changes, hasWorkLeft: () => renewal?.isDue() === true },
      { schedule: TIDY, failure: 'small blobs could not be grouped', pass: async () => tidy?.(this.#stop.signal) },
    ]
  }

  /** Begins scrubbing and completing copies in the background; side by side, since a scrub may take days and a lost copy is not to wait for it. */
  start(): void {
    this.#running ??= Promise.all([
      this.#forEver(() => this.#scrub()),
      this.#forEver(() => this.#removeUnnamed()),
      this.#forEver(() => this.#passes.run('copies', () => this.#complete())),
    ])
  }

  /** Resolves when nothing is read or mended any more. */
  async stop(): Promise<void> {
    this.#stop.abort()
    await this.#running
    await Promise.all(this.#mending.values())
  }

  /** A chunk of a blob; from another member when it is not here, or damaged here. `VAULT_NOT_FOUND`; `VAULT_DAMAGED` when no member has it intact. */
  async chunk(blob: Uint8Array, index: number): Promise<Uint8Array> {
    return this.#pastDamage(blob, () => this.#store.getChunk(blob, index), () => this.#reader.chunk(blob, index, this.#stop.signal))
  }

  /** A blob of one chunk. `keeper` is the member most likely to have it. Codes as `chunk`. */
  async small(blob: Uint8Array, keeper: number): Promise<Uint8Array> {
    return this.#pastDamage(blob, () => this.#store.getChunk(blob, 0), () => this.#reader.smallElsewhere(blob, keeper, this.#stop.signal))
  }

  /** Size and chunk hashes of a blob. Codes as `chunk`. */
  async hashes(blob: Uint8Array): Promise<{ readonly ref: BlobRef; readonly hashes: readonly Uint8Array[] }> {
    return this.#pastDamage(blob, async () => {
      const [hashes, found] = [await this.#store.chunkHashes(blob), await this.#store.stat(blob)]
      return { ref: { blob, size: found?.size ?? 0n }, hashes }
    }, () => this.#reader.hashes(blob, this.#stop.signal))
  }

  async #pastDamage<T>(blob: Uint8Array, here: () => Promise<T>, elsewhere: () => Promise<T>): Promise<T> {
    try {
      return await here()
    } catch (error) {
      // Not every member has a copy, and a node that took another's place begins without any.
      if (errorCode(error) === 'VAULT_NOT_FOUND') return elsewhere()
      // If no member has it either, the caller must hear of the outage, not that the blob is gone.
      if (errorCode(error) === 'VAULT_UNAVAILABLE') return elsewhere().catch((cause: unknown) => { throw cause instanceof SteleError ? error : cause })
      if (errorCode(error) !== 'VAULT_DAMAGED') throw error
      try {
        return await elsewhere()
      } catch (cause) {
        if (!(cause instanceof SteleError)) throw cause
        this.#logger.error({ blob: toHex(blob), code: cause.code }, 'a damaged blob is intact at no member that answers')
        throw error
      } finally {
        this.#mend(blob)
      }
    }
  }

  #mend(blob: Uint8Array): void {
    const name = toHex(blob)
    if (this.#mending.has(name) || this.#stop.signal.aborted) return
    const mending = this.#repair.repair(blob, this.#stop.signal).then(
      () => undefined,
      (error: unknown) => this.#told(error, 'a damaged blob could not be mended'),
    ).finally(() => this.#mending.delete(name))
    this.#mending.set(name, mending)
  }

  /** `pass` never throws, and returns false if it did not reach its end. */
  async #forEver(pass: () => Promise<boolean>): Promise<void> {
    await this.#rest(this.#options.scrubFirstMs)
    while (!this.#stop.signal.aborted) {
      await this.#rest(Math.min(this.#options.scrubIntervalMs, (await pass()) ? Infinity : RETRY_MS))
    }
  }

  async #scrub(): Promise<boolean> {
    const { scrubPath, scrubSliceReads } = this.#options
    const [count, pace] = [{ blobs: 0, repaired: 0, unrepaired: 0 }, this.#scrubPace()]
    try {
      let at = (scrubPath && await readProgress<string>(scrubPath)) ?? ''
      do {
        const { blobs, repaired, unrepaired, next } = await this.#repair.scrub(this.#stop.signal, pace, at === '' ? undefined : fromHex(at), scrubSliceReads)
        count.blobs += blobs
        count.repaired += repaired.length
        count.unrepaired += unrepaired.length
        at = next === undefined ? '' : toHex(next)
        // Ids are hashes, so they are spread evenly.
        this.#metrics?.passProgress.set(at === '' ? 1 : Number.parseInt(at.slice(0, 8), 16) / 2 ** 32, { pass: 'scrub' })
        if (scrubPath) await writeProgress(scrubPath, at).catch((error: unknown) => this.#told(error, 'the position of the scrub could not be saved'))
      } while (at !== '')
      this.#logger.info(count, 'all blobs were read back')
      return true
    } catch (error) {
      this.#told(error, 'the blobs could not be read back')
      return false
    }
  }

  #scrubPace(): Pace {
    const { scrubReadsPerSecond, scrubBytesPerSecond } = this.#options
    let dueMs = -Infinity
    return async (bytes) => {
      const nowMs = this.#clock.monotonicMs()
      // The time that reading took counts, up to a second.
      dueMs = Math.max(dueMs, nowMs - 1000) + 1000 * Math.max(1 / scrubReadsPerSecond, bytes / scrubBytesPerSecond)
      if (dueMs > nowMs) await this.#rest(dueMs - nowMs)
    }
  }

  async #removeUnnamed(): Promise<boolean> {
    try {
      const removed = await this.#copies?.removeUnnamed(this.#stop.signal, this.#pace('unregistered'))
      if (removed !== undefined && removed > 0) this.#logger.info({ count: removed }, 'blobs that were never registered were removed')
      this.#metrics?.passProgress.set(1, { pass: 'unregistered' })
      return true
    } catch (error) {
      this.#told(error, 'blobs that were never registered could not be removed')
      return false
    }
  }

  /** After a change of voters, the copies do not wait for the daily pass. */
  #renew(): Promise<void> {
    return this.#passes.run('copies', async () => {
      if (this.#renewal?.isDue() === true && !(await this.#complete())) await this.#rest(RENEWAL.retryMs)
    })
  }

  async #complete(): Promise<boolean> {
    try {
      const completed = await this.#copies?.complete(this.#stop.signal, this.#pace('copies'))
      if (completed !== undefined && completed.fetched > 0) this.#logger.info({ ...completed }, 'copies of records were completed')
      if (completed !== undefined && completed.missing > 0 && this.#renewal?.isDue() === true) {
        this.#logger.warn({ ...completed }, 'some copies could not be fetched after a change of voters; the node tries again shortly')
        return false
      }
      if (completed !== undefined && completed.missing > 0) this.#logger.warn({ ...completed }, 'blobs that this node is to keep cannot be had now; it looks again tomorrow')
      this.#metrics?.passProgress.set(1, { pass: 'copies' })
      return true
    } catch (error) {
      this.#told(error, 'copies of records could not be completed')
      return false
    }
  }

  /** Rests after each piece of work, in proportion to how long it took. */
  #pace(pass: string): (progress?: number) => Promise<void> {
    let startedMs = this.#clock.monotonicMs()
    this.#metrics?.passProgress.set(0, { pass })
    return async (progress) => {
      if (progress !== undefined) this.#metrics?.passProgress.set(progress, { pass })
      const isRenewal = pass === 'copies' && this.#renewal?.isDue() === true
      await this.#rest(restAfter(this.#clock.monotonicMs() - startedMs, { isRenewal, isFetch: progress === undefined }))
      startedMs = this.#clock.monotonicMs()
    }
  }

  #told(error: unknown, phrase: string): void {
    if (!this.#stop.signal.aborted) this.#logger.error({ error }, phrase)
  }

  /** Ends early when stopped. */
  #rest(ms: number): Promise<void> {
    const { signal } = this.#stop
    return new Promise((resolve) => {
      if (signal.aborted) return resolve()
      const done = (): void => {
        clearTimeout(timer)
        signal.removeEventListener('abort', done)
        resolve()
      }
      const timer = setTimeout(done, ms)
      signal.addEventListener('abort', done)
    })
  }
}
