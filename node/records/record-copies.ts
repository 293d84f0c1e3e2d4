import { setImmediate } from 'node:timers/promises'
import { fromHex, toHex } from '../../primitives/bytes.ts'
import { errorCode } from '../../primitives/error.ts'
import type { Logger } from '../../primitives/ports.ts'
import { readerOf } from '../../contracts/index.ts'
import type { WorldState } from '../../state/world/world-state.ts'
import type { BlobReader } from '../../vault/replication/blob-reader.ts'
import { fetchBlob, holdersOf } from '../../vault/replication/copies.ts'
import type { StoredVersion } from '../../vault/replication/copies.ts'
import type { BlobStore, VaultNode } from '../../vault/ports.ts'
import { storedPacks } from '../chain/stored-packs.ts'
import type { PackInventory } from './pack-inventory.ts'
import { storedFor } from './blob-uses.ts'
import { isLostEverywhere, isRenewalDue, planHeightOf, voterSetOf } from './copy-renewal.ts'
import { stayingKeepers } from './planned-copies.ts'
import { partWalked, WALK_START, walkStored } from './stored-walk.ts'
import type { WalkStep } from './stored-walk.ts'

/** How long a blob that no version names waits for its registration, which follows its receipts within minutes. */
const UNNAMED_KEPT_MS = 24 * 3_600_000
/** Blobs, or rows that name blobs, looked at between two pauses. The cursor is saved at each pause. */
const SLICE = 64

/** With S3, each look for a blob is a request. */
const LOOKS_AT_ONCE = 8

/** `done` is the part of the pass that is over, from 0 to 1. */
type Pause = (done?: number) => Promise<void>

export interface RecordCopiesPorts {
  readonly world: WorldState
  readonly inventory: PackInventory
  readonly store: BlobStore
  readonly reader: BlobReader
  readonly self: number
  /** The voters of now, this node among them. */
  readonly nodes: () => readonly Pick<VaultNode, 'node' | 'member'>[]
  readonly copies: () => number
  /** Block time of the state: what was registered up to then is in it. */
  readonly timeMs: () => number
  /** The node's clock. Default: `timeMs`. */
  readonly nowMs?: () => number
  /** Resolves when the state as it is now is final. Without it, the state counts as final. */
  readonly whenFinal?: (signal: AbortSignal) => Promise<void>
  /** True for a blob that must stay although no record names it. */
  readonly isKept?: (blob: Uint8Array) => boolean
  readonly logger: Logger
}

/** Keeps as many copies of each record as the chain asks for, whoever leaves: a node that is to have one and lacks it fetches it from the others. */
export class RecordCopies {
  readonly #ports: RecordCopiesPorts

  constructor(ports: RecordCopiesPorts) {
    this.#ports = ports
  }

  /** Looks at every version once, from where an interrupted pass stopped; `pause` is awaited after each page of them and each blob that was fetched. Resolves with how many came, and how many nobody could give. */
  async complete(signal: AbortSignal, pause: Pause): Promise<{ readonly fetched: number; readonly missing: number }> {
    const { inventory, store, reader, self, nodes, copies, logger } = this.#ports
    const count = { fetched: 0, missing: 0 }
    await inventory.catchUp()
    const voters = voterSetOf(inventory)
    const plan = planHeightOf(inventory)
    // With other voters, the part that was done already may have other keepers too.
    if ((inventory.db.cursor('copyingFor') ?? 1) !== voters || inventory.db.cursor('copyingForPlan') !== plan) inventory.db.setCursor('copies', undefined)
    inventory.db.setCursor('copyingFor', voters)
    inventory.db.setCursor('copyingForPlan', plan)
    for await (const steps of this.#slices('copies', signal, pause)) {
      if (voterSetOf(inventory) !== voters || planHeightOf(inventory) !== plan) return count
      const wanted = steps.flatMap((step) => this.#storedIn(step))
        .filter((version) => holdersOf(version, nodes(), copies()).includes(self) || stayingKeepers(inventory.reader, version, nodes()).includes(self))
        .flatMap(({ record, blobs }) => blobs.map((blob) => ({ record, blob })))
      for (const { record, blob } of await this.#lacking(wanted, signal)) {
        // Earlier fetches take time: it may have come, or been erased, since.
        if (await store.has(blob) || !(await this.#isUsed(blob, signal))) continue
        try {
          await fetchBlob(blob, store, reader, signal)
          count.fetched++
        } catch (error) {
          signal.throwIfAborted()
          const code = errorCode(error)
          if (code === 'VAULT_QUOTA' || code === 'VAULT_DISK_FULL') throw error // So would all that follow.
          count.missing++
          // The blob may come later, so this pass no longer counts as the renewal, even after a restart.
          if (isRenewalDue(inventory) && !isLostEverywhere(error)) inventory.db.setCursor('copyingFor', 0)
          logger.debug({ blob: toHex(blob), record: toHex(record), code }, 'a copy that this node is to keep cannot be had now')
        }
        await pause()
      }
    }
    if (inventory.db.cursor('copyingFor') !== voters) return count
    inventory.db.setCursor('copiedFor', voters)
    inventory.db.setCursor('copiedForPlan', inventory.db.cursor('copyingForPlan'))
    return count
  }

  /**
   * Removes blobs that came more than a day ago and that no registered version names: what was uploaded and never registered. Their age counts to the ledger's time, not the clock's, so a node
   * whose state is behind, or empty, does not take records that it has not heard of for abandoned. Resolves with how many went.
   */
  async removeUnnamed(signal: AbortSignal, pause: Pause): Promise<number> {
    const { inventory, store, timeMs, whenFinal } = this.#ports
    // Read first: what is registered while this goes on has younger blobs.
    const sinceMs = timeMs() - UNNAMED_KEPT_MS
    await inventory.complete(signal)
    const from = inventory.db.cursor('orphans')
    // The index has no checksums. A row that it has lost must not cost a record, so the state is read first.
    if (from === undefined) for await (const steps of this.#slices('names', signal, (done) => pause(done! / 2))) inventory.noteUses(steps)
    const isLive = (pack: Uint8Array): boolean => inventory.map.index.has(toHex(pack))
    let [seen, removed] = [0, 0]
    for await (const blob of store.list(from === undefined ? undefined : fromHex(from))) {
      if (seen++ % SLICE === 0) {
        inventory.db.setCursor('orphans', toHex(blob))
        await pause((1 + blob[0]! / 256) / 2)
      }
      if (await this.#isUsed(blob, signal, isLive)) continue
      await whenFinal?.(signal)
      if (await store.deleteOlder(blob, sinceMs)) removed++
    }
    inventory.db.setCursor('orphans', undefined)
    return removed
  }

  /** Removes the blobs of erased records. A blob stays if another record names it too. */
  async removeErased(blobs: readonly Uint8Array[], signal: AbortSignal): Promise<void> {
    const { store, whenFinal } = this.#ports
    const unused: Uint8Array[] = []
    for (const blob of blobs) {
      if ((await store.stat(blob)) !== undefined && !(await this.#isUsed(blob, signal))) unused.push(blob)
      await setImmediate() // Reading a large chart takes milliseconds, and consensus shares this thread.
    }
    if (unused.length > 0) await whenFinal?.(signal)
    for (const blob of unused) await store.delete(blob)
  }

  async #isUsed(blob: Uint8Array, signal: AbortSignal, isLive?: (pack: Uint8Array) => boolean): Promise<boolean> {
    const { inventory } = this.#ports
    for (; ; await inventory.complete(signal)) {
      signal.throwIfAborted()
      if (this.#ports.isKept?.(blob) === true) return true
      if (inventory.isBuilt && inventory.map.uses.isUsed(inventory.reader, blob, this.#nowMs(), isLive)) return true
      // A block that the map has not followed yet may name the blob.
      if (inventory.isCurrent) return false
    }
  }

  /** The ledger's time stands still without transactions, and a retired segment must go all the same. */
  #nowMs(): number {
    return this.#ports.nowMs?.() ?? this.#ports.timeMs()
  }

  async #lacking<T extends { readonly blob: Uint8Array }>(wanted: readonly T[], signal: AbortSignal): Promise<T[]> {
    const held: boolean[] = []
    while (held.length < wanted.length) {
      signal.throwIfAborted()
      held.push(...await Promise.all(wanted.slice(held.length, held.length + LOOKS_AT_ONCE).map(({ blob }) => this.#ports.store.has(blob))))
    }
    return wanted.filter((_, i) => !held[i])
  }

  /** The cursor passes a slice once the caller has dealt with it. */
  async* #slices(cursor: 'copies' | 'names', signal: AbortSignal, pause: Pause): AsyncGenerator<WalkStep[]> {
    const { inventory, world } = this.#ports
    await inventory.catchUp()
    const steps: WalkStep[] = []
    let work = 0
    for await (const step of walkStored(world, inventory.db.cursor(cursor) ?? WALK_START, signal)) {
      signal.throwIfAborted()
      steps.push(step)
      work += step.kept?.reduce((sum, { slots }) => sum + 1 + slots.length / SLICE, 1) ?? 1
      if (work < SLICE) continue
      work = 0
      yield steps.splice(0)
      inventory.db.setCursor(cursor, step.place)
      await pause(partWalked(inventory.reader, step.place))
    }
    yield steps
    inventory.db.setCursor(cursor, undefined)
  }

  #storedIn({ kept, users }: WalkStep): StoredVersion[] {
    const reader = readerOf(this.#ports.world.view())
    return kept ? storedPacks(reader, kept) : users.flatMap((user) => storedFor(reader, user, this.#nowMs()))
  }
}
