/** Keeps the map of packs in step with the chain, and builds it again when it does not match. */
import { setImmediate, setTimeout as sleep } from 'node:timers/promises'
import { readerOf } from '../../contracts/index.ts'
import type { Reader } from '../../contracts/index.ts'
import { governanceTable } from '../../contracts/membership/tables.ts'
import type { Changes } from '../../host/changes.ts'
import { GENTLE } from '../../host/gently.ts'
import type { Task } from '../../host/tasks.ts'
import { toHex } from '../../primitives/bytes.ts'
import { decode } from '../../primitives/codec.ts'
import type { Logger } from '../../primitives/ports.ts'
import { receiptSchema } from '../../primitives/receipt.ts'
import { inspectTransaction } from '../../primitives/transaction.ts'
import type { WorldState } from '../../state/world/world-state.ts'
import { KeyedLock } from '../../storage/keyed-lock.ts'
import type { ChainStore } from '../chain/chain-store.ts'
import { WALK_START, walkForBuild } from './stored-walk.ts'
import type { BuildStep } from './stored-walk.ts'
import { PackChanges } from './pack-changes.ts'
import { PackDatabase } from './pack-database.ts'

const SCHEDULE = { firstMs: 0, intervalMs: 500, retryMs: 2_000 } as const
/** Blocks are read until they have this many receipts, and then share the map's transactions. */
const RECEIPTS_AT_ONCE = 256
const STEPS_PER_SLICE_MAX = 32

export interface InventoryParts {
  readonly world: Pick<WorldState, 'position' | 'read' | 'view'>
  readonly store: Pick<ChainStore, 'block' | 'floor' | 'receipts'>
  readonly logger: Logger
  /** Notified when the state changes. Without it, the inventory polls. */
  readonly changes?: Changes
  readonly signal: AbortSignal
}

/** Every member there has ever been. */
export function allMembers(reader: Reader): number[] {
  return Array.from({ length: reader.get(governanceTable)!.nextMember - 1 }, (_, i) => i + 1)
}

export class PackInventory {
  readonly background: readonly Task[]
  readonly db: PackDatabase
  readonly #parts: InventoryParts
  readonly #lock = new KeyedLock()
  #map: PackChanges
  #isOfThisChain = false
  #walk: AsyncGenerator<BuildStep> | undefined

  constructor(path: string, parts: InventoryParts) {
    this.#parts = parts
    this.db = new PackDatabase(path)
    this.#map = this.#newMap()
    const { signal, changes } = parts
    const failure = 'the map of packs could not be updated'
    this.background = [{ schedule: SCHEDULE, failure, pass: () => this.complete(signal), changes }]
  }

  /** The committed state. */
  get reader(): Reader {
    return readerOf(this.#parts.world.view())
  }

  /** Call `catchUp` first. It is another object after the map was emptied. */
  get map(): Pick<
    PackChanges,
    'compactionSteps' | 'grantors' | 'index' | 'queueCheck' | 'small' | 'uses'
  > {
    return this.#map
  }

  get isBuilt(): boolean {
    return this.#isOfThisChain && this.db.cursor('build') === undefined
  }

  /** Whether the map is complete for `reader`, at this very moment. */
  get isCurrent(): boolean {
    return this.isBuilt && this.db.cursor('followed') === this.#parts.world.position.height
  }

  /** Call it once the background task has ended. */
  close(): Promise<void> {
    return this.#lock.run('map', async () => this.db.close())
  }

  /** Resolves when the map is built, and has every block that was committed at the call. */
  async complete(signal: AbortSignal): Promise<void> {
    for (await this.catchUp(); !this.isBuilt; await this.catchUp()) {
      // The rest is under a lock too, so that several callers together stay gentle.
      await this.#lock.run('build', async () => {
        await this.#lock.run('map', () => this.#buildSlice())
        if (!this.isBuilt) await sleep(GENTLE.restMs, undefined, { signal })
      })
    }
  }

  /** Follows the blocks up to the committed state. It does not wait for a build. */
  catchUp(): Promise<void> {
    return this.#lock.run('map', async () => {
      this.#parts.signal.throwIfAborted()
      const isSound = !this.db.sql.isDamaged && (this.#isOfThisChain || this.#matchesChain())
      if (!isSound) this.#startOver()
      this.#isOfThisChain = true
      const { height } = this.#parts.world.position
      while (this.db.cursor('followed')! < height) await this.#followSome(height)
    })
  }

  #newMap(): PackChanges {
    const { world, store } = this.#parts
    const timeMs = (): bigint => store.block(world.position.height)!.header.timeMs
    return new PackChanges(this.db, () => this.reader, timeMs)
  }

  #matchesChain(): boolean {
    const { world, store } = this.#parts
    const { height, blockHash } = world.position
    const seen = this.db.cursor('seen')
    if (seen?.height === height) return seen.hash === toHex(blockHash)
    if (seen === undefined || seen.height > height || seen.height + 1 < store.floor) return false
    return seen.hash === toHex(store.block(seen.height + 1)!.header.parent)
  }

  #startOver(): void {
    const { height } = this.#parts.world.position
    this.#isOfThisChain = false
    // The background task must build the map again, although the state may stay as it is.
    this.#parts.changes?.notify()
    this.#walk = undefined
    this.#map = this.#newMap()
    this.db.empty()
    this.#write(() => {
      this.db.setCursor('followed', height)
      this.db.setCursor('build', WALK_START)
    })
    this.#isOfThisChain = true
    this.#parts.logger.info({ height }, 'the map of packs is being built')
  }

  /** A transaction that also notes the state that it reads, so that a rollback of it is noticed. */
  #write<T>(work: () => T): T {
    const { height, blockHash } = this.#parts.world.position
    return this.db.sql.transaction(() => {
      this.db.setCursor('seen', { height, hash: toHex(blockHash) })
      return work()
    })
  }

  /** Adds the blobs of these steps of a walk. */
  noteUses(steps: readonly BuildStep[]): void {
    const users = steps.flatMap((step) => step.users)
    this.#write(() => users.forEach((user) => this.#map.uses.add(this.reader, user)))
  }

  async #followSome(to: number): Promise<void> {
    const { store } = this.#parts
    const first = this.db.cursor('followed')! + 1
    const blocks: (readonly Uint8Array[])[] = []
    for (let size = 0; size < RECEIPTS_AT_ONCE && first + blocks.length <= to;) {
      blocks.push(await store.receipts(first + blocks.length))
      size += blocks.at(-1)!.length + 1
    }
    // Checked after the reads, because a pruned block looks like an empty one.
    if (first < store.floor) return this.#startOver()
    const steps = this.#follow(first, blocks)
    const slice = (): boolean => {
      const end = performance.now() + GENTLE.workMs
      while (steps.next().done !== true) if (performance.now() > end) return true
      return false
    }
    do await setImmediate(undefined, { signal: this.#parts.signal })
    while (this.#write(slice))
  }

  *#follow(first: number, blocks: readonly (readonly Uint8Array[])[]): Generator<void> {
    const { store } = this.#parts
    for (const [i, receipts] of blocks.entries()) {
      for (const [at, receipt] of receipts.entries()) {
        const body = () =>
          inspectTransaction(store.block(first + i)!.envelope.transactions[at]!).body
        yield* this.#map.follow(decode(receiptSchema, receipt), body)
      }
      this.db.setCursor('followed', first + i)
    }
  }

  async #buildSlice(): Promise<void> {
    const from = this.db.cursor('build')
    if (from === undefined) return
    const walk = this.#walk ?? walkForBuild(this.#parts.world, from, this.#parts.signal)
    // If this slice fails, the next one starts from the cursor.
    this.#walk = undefined
    const end = performance.now() + GENTLE.workMs / 2
    const steps: BuildStep[] = []
    let next: IteratorResult<BuildStep>
    do {
      next = await walk.next()
      if (next.done !== true) steps.push(next.value)
    } while (next.done !== true && steps.length < STEPS_PER_SLICE_MAX && performance.now() < end)
    this.#write(() => {
      this.noteUses(steps)
      this.#map.placePage(steps.flatMap(({ kept }) => kept ?? []))
      for (const { consent } of steps) if (consent !== undefined) this.#map.noteConsent(consent)
      this.db.setCursor('build', next.done === true ? undefined : next.value.place)
    })
    this.#walk = walk
    if (next.done === true)
      this.#parts.logger.info({ count: this.#map.index.size }, 'the map of packs is complete')
  }
}
