/**
 * Carries out the ledger's erasures at this node, and signs receipts for them.
 *
 * Destruction cannot be undone, so the worker first reads what must go, then waits until that state
 * is final, and only then deletes. `applyNew` takes each batch of the ledger's list through these
 * steps:
 *
 * 1. Destroy the key shares, and the sealed keys of format 1. A damaged share file is deleted
 *    whole.
 * 2. Delete what the chart's log does not lead to: the shares of unregistered and retired packs and
 *    of this node's earlier keys, and an erased patient's notes.
 * 3. Remove the ciphertext that no remaining record needs, and clear the pack cache.
 * 4. Move the cursor. Every step can be repeated, so a crash only causes a repeat.
 *
 * `receipt` signs only for an erasure that the cursor has passed. Steps 2 and 3 need complete
 * indexes, so only step 1 runs while one is being built. The cursor lies in the share folder: after
 * a restore of an old copy, the later erasures are carried out again.
 */
import { join } from 'node:path'
import { setImmediate, setTimeout as sleep } from 'node:timers/promises'
import { isRetired } from '../../contracts/charts/placement.ts'
import { isErasedInFormatOne } from '../../contracts/charts/read.ts'
import { erasureList, erasures, packs } from '../../contracts/charts/tables.ts'
import type { Changes } from '../../host/changes.ts'
import { gently } from '../../host/gently.ts'
import { CLEANUP_SCHEDULE, type Task } from '../../host/tasks.ts'
import { equalBytes } from '../../primitives/bytes.ts'
import { erasureReceiptBytes } from '../../primitives/calls/charts/charts.ts'
import { erasesUnregistered } from '../../primitives/calls/erasures.ts'
import type { ErasureScope } from '../../primitives/calls/erasures.ts'
import { errorCode } from '../../primitives/error.ts'
import type { Signer } from '../../primitives/signature.ts'
import { ErasureCursor } from '../../storage/erasure-cursor.ts'
import type { Mailbox } from '../../vault/mailbox/mailbox.ts'
import { keepSlots } from '../../vault/shares/held-pack.ts'
import type { HeldPack, HeldSet } from '../../vault/shares/held-pack.ts'
import type { RecordCopies } from '../records/record-copies.ts'
import { erasedBlobs, erasedSections, listEnd, packsErasedAt, scopeAt } from './erasure-state.ts'
import type { PackInventory } from '../records/pack-inventory.ts'
import { removeEarlierFolders, removeObsoleteShares } from './share-cleanup.ts'
import type { CleanupParts } from './share-cleanup.ts'

const POLLING = { firstMs: 0, intervalMs: 250, retryMs: 2_000 } as const
const INDEXING = { firstMs: 0, intervalMs: 1_000, retryMs: 2_000 } as const
/** A request for a receipt waits this long for work in progress. */
const RECEIPT_WAIT_MS = 1_000
/** Erasures that share one write of the cursor. */
const BATCH = 256

export interface ErasureWorkerOptions {
  /** The folder of the share store. The cursor is kept in it, so a copy of one includes the other. */
  readonly directory: string
  readonly node: number
  readonly chain: Uint8Array
}

export interface ErasureWorkerParts extends CleanupParts {
  readonly blobs: Pick<RecordCopies, 'removeErased'>
  readonly inventory: Pick<PackInventory, 'isBuilt'>
  readonly notes: { removeEnded(account: Uint8Array): Promise<void> }
  readonly mailbox: Pick<Mailbox, 'keyAddresses' | 'delete'>
  /** The format 1 record that a request asked for. */
  readonly recordOf: (request: Uint8Array) => Uint8Array | undefined
  readonly cache: { clear(): void }
  /** Holds the attestation key. */
  readonly signer: Signer
  /** Notified when the state changes. Without it, the worker polls. */
  readonly changes?: Changes
  readonly signal: AbortSignal
}

export class ErasureWorker {
  readonly background: readonly Task[]
  readonly #options: ErasureWorkerOptions
  readonly #parts: ErasureWorkerParts
  readonly #cursor: ErasureCursor
  /** The erasures before this position have lost their registered keys, and wait for an index. */
  #keysDestroyed = 0

  constructor(options: ErasureWorkerOptions, parts: ErasureWorkerParts) {
    this.#options = options
    this.#parts = parts
    this.#cursor = new ErasureCursor(join(options.directory, 'erasures'), parts.logger)
    this.background = [
      {
        schedule: INDEXING,
        failure: 'the key shares could not be listed',
        pass: () => this.indexShares(),
      },
      {
        schedule: POLLING,
        failure: 'erasures could not be applied',
        pass: () => this.applyNew(),
        changes: parts.changes,
        hasWorkLeft: () => this.#isBehind,
      },
      {
        schedule: CLEANUP_SCHEDULE,
        failure: 'old shares could not be deleted',
        pass: () => this.cleanUp(),
      },
    ]
  }

  /** Call it once, before the background tasks run. */
  async open(): Promise<void> {
    await this.#cursor.load()
  }

  /** This node's signed statement that it has carried out an erasure. Undefined if it has not. */
  async receipt(erasure: Uint8Array): Promise<Uint8Array | undefined> {
    const deadline = performance.now() + RECEIPT_WAIT_MS
    while (!this.#parts.signal.aborted) {
      if (this.#isDone(erasure)) {
        return this.#parts.signer.sign(erasureReceiptBytes(this.#options.chain, erasure))
      }
      if (performance.now() > deadline) break
      await sleep(20)
    }
    return undefined
  }

  indexShares(): Promise<void> {
    const { shares, logger } = this.#parts
    const onDamaged = (error: unknown): void => logger.error({ error }, 'a share file is damaged')
    return shares.completeIndex(gently(this.#parts.signal), onDamaged)
  }

  /** Works through the list up to its end. While an index is incomplete, it only destroys keys. */
  async applyNew(): Promise<void> {
    const { ledger, logger, signal } = this.#parts
    while (this.#isBehind) {
      if (!this.#isIndexed) return this.#destroyKeysAhead()
      const { listing } = this.#parts.shares.index
      // A state that is behind may lack a record that shares a blob with an erased one.
      await ledger.catchUp(signal)
      const reader = ledger.reader()
      const from = this.#done()
      const count = Math.min(listEnd(reader).count, from + BATCH)
      const last = count === 0 ? null : reader.get(erasureList, count - 1)!
      await ledger.whenFinal(signal)
      if (count > from) await this.#destroy(from, count)
      if (listing !== this.#parts.shares.index.listing) continue
      await this.#cursor.update(() => ({ count, last }))
      if (count > from) logger.info({ count: count - from }, 'erasures applied')
    }
  }

  async cleanUp(): Promise<void> {
    await this.removeEarlierFolders()
    const count = await removeObsoleteShares(this.#parts, this.#parts.signal)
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

  get #isBehind(): boolean {
    return !this.#cursor.endsWith(listEnd(this.#parts.ledger.reader()).last)
  }

  get #isIndexed(): boolean {
    return this.#parts.inventory.isBuilt && this.#parts.shares.index.nextBucket === undefined
  }

  async #destroyKeysAhead(): Promise<void> {
    const { count } = listEnd(this.#parts.ledger.reader())
    this.#keysDestroyed = Math.max(this.#keysDestroyed, this.#done())
    for (; this.#keysDestroyed < count; this.#keysDestroyed++)
      await this.#destroyKeys(this.#keysDestroyed, this.#keysDestroyed + 1)
  }

  /** Keys go first. Without them the ciphertext opens nothing. */
  async #destroy(from: number, to: number): Promise<void> {
    const { blobs, cache, ledger, notes } = this.#parts
    const erased = await this.#destroyKeys(from, to)
    for (let at = from; at < to; at++) {
      const scope = scopeAt(ledger.reader(), at)
      await this.#removeLeftOver(scope)
      if (scope.all) await notes.removeEnded(scope.subject)
    }
    await this.removeEarlierFolders()
    await blobs.removeErased(erased, this.#parts.signal)
    cache.clear()
  }

  /** Destroys the keys that the ledger leads to. Returns the blobs of what is erased. */
  async #destroyKeys(from: number, to: number): Promise<Uint8Array[]> {
    const { ledger } = this.#parts
    const packed: Uint8Array[][] = []
    const sections: Uint8Array[][] = []
    for (let at = from; at < to; at++) {
      for (const page of packsErasedAt(() => ledger.reader(), at)) {
        packed.push(page.flatMap((each) => erasedBlobs(ledger.reader(), each)))
        // The page may show later erasures and compactions too.
        await ledger.whenFinal(this.#parts.signal)
        for (const { pack, slots } of page) await this.#keepOnly(pack, new Set(slots))
        await setImmediate()
      }
      sections.push(erasedSections(ledger.reader(), scopeAt(ledger.reader(), at)))
    }
    if (sections.some(({ length }) => length > 0)) await this.#removeSealedKeys()
    return [...packed, ...sections].flat()
  }

  async #keepOnly(pack: Uint8Array, kept: ReadonlySet<number>): Promise<void> {
    this.#parts.signal.throwIfAborted()
    if (kept.size === 0) return this.#parts.shares.delete(pack)
    const isClean = ({ set }: HeldSet): boolean =>
      set.slots.every((slot) => kept.has(slot) || set.erased.includes(slot))
    const clean = (held: HeldSet): HeldSet => keepSlots(held, kept)
    await this.#erase(pack, (held) =>
      held.sets.every(isClean) ? held : { ...held, sets: held.sets.map(clean) },
    )
  }

  async #erase(pack: Uint8Array, change: (held: HeldPack) => HeldPack | undefined): Promise<void> {
    const { shares, logger } = this.#parts
    try {
      await shares.update(pack, (held) => held && change(held))
    } catch (error) {
      if (errorCode(error) !== 'KEY_STORE_DAMAGED') throw error
      // It serves no reader, but most of it could still be decrypted by hand.
      logger.error({ error }, 'a damaged share file held erased entries and is deleted')
      await shares.delete(pack)
    }
  }

  /** Only format 1 has sealed keys, and the mailbox keeps each for the minutes of its permit. */
  async #removeSealedKeys(): Promise<void> {
    const { ledger, mailbox, recordOf } = this.#parts
    await ledger.whenFinal(this.#parts.signal)
    for await (const address of mailbox.keyAddresses()) {
      const record = recordOf(address.request)
      if (record && isErasedInFormatOne(ledger.reader(), record)) await mailbox.delete(address)
    }
  }

  async #removeLeftOver(scope: ErasureScope): Promise<void> {
    const { ledger, shares } = this.#parts
    const pause = gently(this.#parts.signal)
    for (const pack of shares.index.packsOf(scope.subject)) {
      await pause()
      // Nothing leads from the log to a compaction that was undone, but it has the same keys.
      if (isRetired(ledger.reader(), pack)) {
        await ledger.whenFinal(this.#parts.signal)
        await shares.delete(pack)
      }
      const isRegistered = (): boolean => ledger.reader().get(packs, pack) !== undefined
      if (isRegistered()) continue
      const ends = ({ subject, sets }: HeldPack): boolean =>
        equalBytes(subject, scope.subject) &&
        sets.every(({ storedAtMs }) => erasesUnregistered(scope, storedAtMs))
      await this.#erase(pack, (held) => (!isRegistered() && ends(held) ? undefined : held))
    }
  }

  /** Deletes the share folders of this node's earlier keys, unless they are still being carried over. */
  async removeEarlierFolders(): Promise<void> {
    if (this.#parts.shares.files.hasEarlier) return
    const own = { ...this.#options, key: this.#parts.signer.publicKey }
    return removeEarlierFolders(own, this.#parts, this.#parts.signal)
  }
}
