import type { WorldState } from '../../state/world/world-state.ts'
import { indexRows } from './block-index.ts'
import type { ExecutedBlock } from './executed-block.ts'
import type { UndoLog } from './undo-log.ts'

/** More committed changes than this waiting for the disk hold back the proposer; about 1 KiB of memory each. */
const WAITING_ENTRIES_MAX = 100_000
/** Flushes start at most this often, in ms: more blocks share a batch and its sync. An idle node flushes at once. */
const INTERVAL_MS = 50
/** So many changes are load; then flushes start this seldom while nobody waits for one: nodes of the tree that many blocks change are written once for several. */
const LOAD_ENTRIES = 500
const LOAD_INTERVAL_MS = 500
/** Likewise after a flush of so many blocks, however small: its sync holds up those of the ledger, for which clients wait. */
const STREAM_BLOCKS = 10
const STREAM_INTERVAL_MS = 200
/** The same while a node catches up: larger batches write shared tree nodes less often, and nobody waits for receipts. */
const PAST_INTERVAL_MS = 300

interface Applied { readonly index: number; readonly block: ExecutedBlock | undefined; readonly boundary: boolean; readonly isPast: boolean }

/** Blocks at which the database is to stand once, exactly: a batch ends with each. */
export interface Boundaries {
  /** Asked once for each block, in order. */
  readonly ends: (block: ExecutedBlock) => boolean
  /** Told of each block before its changes go to the disk. */
  readonly written: (block: ExecutedBlock) => void
  /** The database stands at this block; nothing later is written before this returns. */
  readonly reached: (block: ExecutedBlock) => void
}

/**
 * Makes committed blocks durable in the state database: state, tree, indexes and the applied index in one atomic batch, which may span
 * many blocks. One flush at a time; what is committed meanwhile goes into the next.
 */
export class Applier {
  readonly #world: WorldState
  readonly #onFailure: (error: unknown) => void
  readonly #boundaries: Boundaries | undefined
  readonly #undo: UndoLog | undefined
  #waiting: Applied[] = []
  #waitingEntries = 0
  #lastStartMs = -INTERVAL_MS
  #lastBlocks = 0
  #flushing: Promise<void> | undefined
  /** The batch on its way to the disk. */
  #batch: Promise<void> = Promise.resolve()
  /** Ends the pause before a flush. */
  #hurry: () => void = () => {}
  /** No pauses while `settled` waits: a backlog takes one flush for each snapshot boundary in it. */
  #settling = false
  readonly #waiters = new Set<{ readonly index: number; readonly resolve: () => void }>()
  readonly #listeners = new Set<() => void>()
  #committed: { height: number; hash: Uint8Array }

  constructor(world: WorldState, head: { readonly height: number; readonly hash: Uint8Array }, onFailure: (error: unknown) => void, boundaries?: Boundaries, undo?: UndoLog) {
    this.#world = world
    this.#onFailure = onFailure
    this.#committed = { ...head }
    this.#boundaries = boundaries
    this.#undo = undo
  }

  /** True while so many blocks wait that committing should pause. */
  get isBehind(): boolean { return this.#waitingEntries > WAITING_ENTRIES_MAX }

  /** The batch on its way to the disk, if any. */
  get progress(): unknown { return this.#flushing === undefined ? undefined : this.#batch }

  /** Takes committed entries in order; returns at once. `isPast`: an old block, of a node that catches up. */
  apply(index: number, block: ExecutedBlock | undefined, isPast = false): void {
    this.#waiting.push({ index, block, boundary: block !== undefined && this.#boundaries?.ends(block) === true, isPast })
    this.#waitingEntries += block?.layer.entryCount ?? 0
    this.#flushing ??= this.#flush().finally(() => { this.#flushing = undefined })
  }

  /** Resolves when the committed block at `height`, which was taken before, is durable. */
  async reached(height: number): Promise<void> {
    while (this.#flushing !== undefined && this.#world.height < height) {
      this.#hurry()
      await this.#batch
    }
  }

  /** Resolves when everything up to the entry at `index` is durable, be it committed yet or not; rejects with the signal's reason when that aborts. */
  appliedTo(index: number, signal: AbortSignal): Promise<void> {
    if (this.#world.appliedIndex >= index) return Promise.resolve()
    this.#hurry()
    return new Promise((resolve, reject) => {
      const waiter = { index, resolve }
      this.#waiters.add(waiter)
      signal.addEventListener('abort', () => { if (this.#waiters.delete(waiter)) reject(signal.reason as Error) }, { once: true })
    })
  }

  /** Calls `listener` after each flush, until the returned function is called. It hurries none. */
  onFlushed(listener: () => void): () => void {
    this.#listeners.add(listener)
    return () => { this.#listeners.delete(listener) }
  }

  /** Resolves when nothing waits any more: for whoever has stopped committing, since under a steady load that is never so. */
  async settled(): Promise<void> {
    this.#settling = true
    while (this.#flushing !== undefined) {
      this.#hurry()
      await this.#flushing
    }
    this.#settling = false
  }

  async #flush(): Promise<void> {
    try {
      while (this.#waiting.length > 0) {
        this.#batch = this.#flushWaiting()
        await this.#batch
      }
    } catch (error) {
      this.#onFailure(error)
    }
  }

  async #flushWaiting(): Promise<void> {
    await this.#pause()
    this.#lastStartMs = performance.now()
    const end = this.#waiting.findIndex(({ boundary }) => boundary)
    const batch = end === -1 ? this.#waiting : this.#waiting.slice(0, end + 1)
    this.#waiting = end === -1 ? [] : this.#waiting.slice(end + 1)
    this.#waitingEntries = this.#waiting.reduce((sum, { block }) => sum + (block?.layer.entryCount ?? 0), 0)
    const blocks = batch.flatMap(({ block }) => (block === undefined ? [] : [block]))
    const last = blocks.at(-1)
    this.#lastBlocks = blocks.length
    for (const block of blocks) this.#boundaries?.written(block)
    if (last !== undefined) this.#committed = { height: last.height, hash: last.hash }
    const undoRows = this.#undo?.operationsFor(batch.flatMap(({ block, isPast }) => (block === undefined ? [] : [{ height: block.height, layer: block.layer, isPast }])))
    await this.#world.flush(blocks.map(({ layer }) => layer), { height: this.#committed.height, appliedIndex: batch.at(-1)!.index, blockHash: this.#committed.hash }, blocks.flatMap(indexRows), undoRows)
    for (const { window, header } of blocks) window.flush(header.timeMs)
    if (end !== -1 && last !== undefined) this.#boundaries?.reached(last)
    this.#wake()
  }

  async #pause(): Promise<void> {
    const pauseMs = this.#intervalMs() - (performance.now() - this.#lastStartMs)
    if (pauseMs <= 0 || this.#settling) return new Promise((resolve) => { setImmediate(resolve) })
    let timer: NodeJS.Timeout | undefined
    await new Promise<void>((resolve) => {
      timer = setTimeout(resolve, pauseMs)
      this.#hurry = resolve
    })
    clearTimeout(timer)
    this.#hurry = () => {}
  }

  #intervalMs(): number {
    if (this.#waiters.size > 0) return INTERVAL_MS
    if (this.#waiting.every(({ isPast }) => isPast)) return PAST_INTERVAL_MS
    if (this.#waitingEntries >= LOAD_ENTRIES) return LOAD_INTERVAL_MS
    return this.#lastBlocks >= STREAM_BLOCKS ? STREAM_INTERVAL_MS : INTERVAL_MS
  }

  #wake(): void {
    for (const listener of this.#listeners) listener()
    for (const waiter of this.#waiters) {
      if (waiter.index > this.#world.appliedIndex) continue
      this.#waiters.delete(waiter)
      waiter.resolve()
    }
  }
}
