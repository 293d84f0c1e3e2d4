/**
 * Carries out the ledger's erasures at this node, and signs receipts for them. Every step can be
 * repeated, and the cursor moves last, so a crash at any point only causes a repeat.
 */
import { join } from 'node:path'
import { setImmediate, setTimeout as sleep } from 'node:timers/promises'
import { isRetired } from '../../contracts/charts/placement.ts'
import { isErasedInFormatOne } from '../../contracts/charts/read.ts'
import { erasureList, erasures, packs } from '../../contracts/charts/tables.ts'
import { CLEANUP_SCHEDULE, repeat } from '../../host/repeat.ts'
import { equalBytes, toHex } from '../../primitives/bytes.ts'
import { erasureReceiptBytes } from '../../primitives/calls/charts.ts'
import { erasesUnregistered } from '../../primitives/calls/erasures.ts'
import type { ErasureScope } from '../../primitives/calls/erasures.ts'
import { errorCode } from '../../primitives/error.ts'
import { groupBy } from '../../primitives/group-by.ts'
import type { Signer } from '../../primitives/signature.ts'
import { eraseShares } from '../../privacy/packs/key-shares.ts'
import { ErasureCursor } from '../../vault/disk/erasure-cursor.ts'
import type { Mailbox } from '../../vault/mailbox/mailbox.ts'
import type { HeldSet } from '../../vault/shares/share-store.ts'
import type { RecordCopies } from '../records/record-copies.ts'
import { erasedBlobs, erasedSections, listEnd, packsErasedAt, scopeAt } from './erasure-state.ts'
import { removeEarlierFolders, removeObsoleteShares } from './share-cleanup.ts'
import type { CleanupParts } from './share-cleanup.ts'

const POLLING = { firstMs: 0, intervalMs: 250, retryMs: 2_000 } as const
/** A request for a receipt waits this long for work in progress. */
const RECEIPT_WAIT_MS = 1_000
/** Erasures that share one pass over the shares and the records. */
const BATCH = 256

export interface ErasureWorkerOptions {
  /** The folder of the share store. The cursor is kept in it, so a copy of one includes the other. */
  readonly directory: string
  readonly node: number
  readonly chain: Uint8Array
}

export interface ErasureWorkerParts extends CleanupParts {
  readonly blobs: Pick<RecordCopies, 'removeErased'>
  readonly mailbox: Pick<Mailbox, 'keyAddresses' | 'delete'>
  /** The format 1 record that a request asked for. */
  readonly recordOf: (request: Uint8Array) => Uint8Array | undefined
  readonly cache: { clear(): void }
  /** Holds the attestation key. */
  readonly signer: Signer
}

export class ErasureWorker {
  readonly #options: ErasureWorkerOptions
  readonly #parts: ErasureWorkerParts
  readonly #cursor: ErasureCursor
  readonly #stop = new AbortController()
  #running: Promise<unknown> | undefined

  constructor(options: ErasureWorkerOptions, parts: ErasureWorkerParts) {
    this.#options = options
    this.#parts = parts
    this.#cursor = new ErasureCursor(join(options.directory, 'erasures'), parts.logger)
  }

  async start(): Promise<void> {
    if (this.#running !== undefined) return
    await this.#cursor.load()
    const as = (failure: string) => ({ ...this.#parts, signal: this.#stop.signal, failure })
    this.#running = Promise.all([
      repeat(POLLING, as('erasures could not be applied'), () => this.applyNew()),
      repeat(CLEANUP_SCHEDULE, as('old shares could not be deleted'), () => this.cleanUp()),
    ])
  }

  async stop(): Promise<void> {
    this.#stop.abort()
    await this.#running
  }

  /** This node's signed statement that it has carried out an erasure. Undefined if it has not. */
  async receipt(erasure: Uint8Array): Promise<Uint8Array | undefined> {
    const deadline = performance.now() + RECEIPT_WAIT_MS
    while (!this.#stop.signal.aborted) {
      if (this.#isDone(erasure)) {
        return this.#parts.signer.sign(erasureReceiptBytes(this.#options.chain, erasure))
      }
      if (performance.now() > deadline) break
      await sleep(20)
    }
    return undefined
  }

  /** Works through the list up to its end. */
  async applyNew(): Promise<void> {
    const { ledger, logger } = this.#parts
    const { signal } = this.#stop
    while (!this.#cursor.endsWith(listEnd(ledger.reader()).last)) {
      // A state that is behind may lack a record that shares a blob with an erased one.
      await ledger.catchUp(signal)
      const [reader, from] = [ledger.reader(), this.#done()]
      const count = Math.min(listEnd(reader).count, from + BATCH)
      const last = count === 0 ? null : reader.get(erasureList, count - 1)!
      await ledger.whenFinal(signal)
      if (count > from) await this.#destroy(from, count)
      await this.#cursor.update(() => ({ count, last }))
      if (count > from) logger.info({ count: count - from }, 'erasures applied')
    }
  }

  async cleanUp(): Promise<void> {
    await this.#removeEarlierFolders()
    const count = await removeObsoleteShares(this.#parts, this.#stop.signal)
    if (count > 0) this.#parts.logger.info({ count }, 'obsolete share sets were deleted')
  }

  /** How many erasures of the list, as the state has it, are carried out. */
  #done(): number {
    const { count } = this.#cursor.saved
    const listed = count === 0 ? null : this.#parts.ledger.reader().get(erasureList, count - 1)
    return this.#cursor.endsWith(listed) ? count : 0
  }

  #isDone(erasure: Uint8Array): boolean {
    const reader = this.#parts.ledger.reader()
    if (reader.get(erasures, erasure) === undefined) return false
    const { count } = listEnd(reader)
    for (let at = this.#done(); at < count; at++) {
      if (equalBytes(reader.get(erasureList, at)!, erasure)) return false
    }
    return true
  }

  /** Keys go first. Without them the ciphertext, which takes longer to find, opens nothing. */
  async #destroy(from: number, to: number): Promise<void> {
    const { blobs, cache, ledger } = this.#parts
    const scopes: ErasureScope[] = []
    const erased: Uint8Array[][] = []
    for (let at = from; at < to; at++) {
      const scope = scopeAt(ledger.reader(), at)
      for (const page of packsErasedAt(() => ledger.reader(), at)) {
        erased.push(page.flatMap((each) => erasedBlobs(ledger.reader(), each)))
        // The page may show later erasures and compactions too.
        await ledger.whenFinal(this.#stop.signal)
        for (const { pack, slots } of page) await this.#keepOnly(pack, new Set(slots))
        await setImmediate()
      }
      erased.push(erasedSections(ledger.reader(), scope))
      scopes.push(scope)
    }
    await this.#removeSealedKeys()
    await this.#removeLeftOver(scopes)
    await this.#removeEarlierFolders()
    await blobs.removeErased(erased.flat(), this.#stop.signal)
    cache.clear()
  }

  async #keepOnly(pack: Uint8Array, kept: ReadonlySet<number>): Promise<void> {
    const { shares, logger } = this.#parts
    this.#stop.signal.throwIfAborted()
    if (kept.size === 0) return shares.delete(pack)
    const isClean = ({ set }: HeldSet): boolean =>
      set.slots.every((slot) => kept.has(slot) || set.erased.includes(slot))
    const clean = (held: HeldSet): HeldSet => ({ ...held, set: eraseShares(held.set, kept) })
    try {
      await shares.update(pack, (held) =>
        held === undefined || held.sets.every(isClean)
          ? held
          : { ...held, sets: held.sets.map(clean) },
      )
    } catch (error) {
      if (errorCode(error) !== 'KEY_STORE_DAMAGED') throw error
      // It serves no reader, but most of it could still be decrypted by hand.
      logger.error({ error }, 'a damaged share file held erased entries and is deleted')
      await shares.delete(pack)
    }
  }

  async #removeSealedKeys(): Promise<void> {
    const { ledger, mailbox, recordOf } = this.#parts
    for await (const address of mailbox.keyAddresses()) {
      const record = recordOf(address.request)
      if (record && isErasedInFormatOne(ledger.reader(), record)) await mailbox.delete(address)
    }
  }

  async #removeLeftOver(scopes: readonly ErasureScope[]): Promise<void> {
    const { ledger, shares, logger } = this.#parts
    const bySubject = groupBy(scopes, ({ subject }) => toHex(subject))
    const onDamaged = (error: unknown): void => logger.error({ error }, 'a share file is damaged')
    for await (const { subject, pack, sets } of shares.all(onDamaged)) {
      this.#stop.signal.throwIfAborted()
      const own = bySubject.get(toHex(subject))
      if (own === undefined) continue
      // Nothing leads from the log to a compaction that was undone, but it has the same keys.
      if (isRetired(ledger.reader(), pack)) {
        await ledger.whenFinal(this.#stop.signal)
        await shares.delete(pack)
      }
      if (ledger.reader().get(packs, pack) !== undefined) continue
      const ends = (scope: ErasureScope): boolean =>
        sets.every(({ storedAtMs }) => erasesUnregistered(scope, storedAtMs))
      if (own.some(ends)) await shares.delete(pack)
    }
  }

  #removeEarlierFolders(): Promise<void> {
    const own = { ...this.#options, key: this.#parts.signer.publicKey }
    return removeEarlierFolders(own, this.#parts, this.#stop.signal)
  }
}
