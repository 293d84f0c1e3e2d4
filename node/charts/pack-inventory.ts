/** Keeps the index of packs up to date, and checks that this node has the shares it signed for. */
import { setImmediate, setTimeout as sleep } from 'node:timers/promises'
import { origins } from '../../contracts/charts/compaction-tables.ts'
import { erasedPositions, keptPages, packAt } from '../../contracts/charts/kept-packs.ts'
import { isMovable } from '../../contracts/charts/placement.ts'
import {
  dealings,
  heads,
  packs,
  rows,
  subjectCounts,
  subjects,
} from '../../contracts/charts/tables.ts'
import { readAccount } from '../../contracts/index.ts'
import type { Reader } from '../../contracts/index.ts'
import { governanceTable } from '../../contracts/membership/tables.ts'
import { equalBytes, fromHex, toHex } from '../../primitives/bytes.ts'
import { chartsEvents } from '../../primitives/calls/charts.ts'
import { decode } from '../../primitives/codec.ts'
import type { Infer } from '../../primitives/codec.ts'
import { errorCode } from '../../primitives/error.ts'
import type { Logger } from '../../primitives/ports.ts'
import type { Receipt } from '../../primitives/receipt.ts'
import type { ShareStore } from '../../vault/shares/share-store.ts'
import { PackIndex } from './pack-index.ts'
import type { LostShares } from './pack-index.ts'
import { SmallPacks } from './small-packs.ts'

/** The scan at start-up works and pauses in turns, so that it does not delay blocks; ms. */
const SCAN = { workMs: 5, pauseMs: 20 } as const
/** Each round reads this many old packs again, which finds a disk that fails later. */
const SAMPLES_PER_ROUND = 4
/** One round checks shares for this long at most; ms. */
const CHECK_MS = 1_000

export interface InventoryParts {
  readonly node: number
  /** The committed state, and its height. */
  readonly reader: () => Reader
  readonly height: () => number
  readonly store: Pick<ShareStore, 'find' | 'delete'>
  readonly logger: Logger
}

/** Every member there has ever been. */
export function allMembers(reader: Reader): number[] {
  return Array.from({ length: reader.get(governanceTable)!.nextMember - 1 }, (_, i) => i + 1)
}

export class PackInventory {
  readonly index = new PackIndex()
  readonly small = new SmallPacks()
  /** Enroller → how many steps of compactions it has seen. */
  readonly compactionSteps = new Map<number, number>()
  /** Changes of more than a page of packs, which `check` works off. */
  readonly #unfinished: Iterator<void>[] = []
  readonly #parts: InventoryParts
  readonly #lost = new Map<string, number>()
  readonly #unchecked = new Set<string>()
  /** Events of committed blocks that the state may not show yet. */
  #events: { readonly height: number; readonly event: Receipt['events'][number] }[] = []
  #samples = this.index.packs()
  #isScanned = false
  #changes = 0

  constructor(parts: InventoryParts) {
    this.#parts = parts
  }

  get lost(): LostShares {
    return this.#lost
  }

  /** Grows whenever `lost` changes. */
  get changes(): number {
    return this.#changes
  }

  /** False while `lost` may still miss packs. */
  get isComplete(): boolean {
    return this.#isScanned && this.#unchecked.size === 0
  }

  committed(height: number, receipts: readonly Receipt[]): void {
    for (const { events } of receipts)
      for (const event of events)
        if (event.contract === 'charts') this.#events.push({ height, event })
  }

  /** Reads every chart once. Events keep the index right from then on. */
  async scan(signal: AbortSignal): Promise<void> {
    const { reader } = this.#parts
    let pausedAt = performance.now()
    for (const member of allMembers(reader())) {
      for (let i = 0; !signal.aborted && i < (reader().get(subjectCounts, member) ?? 0); i++) {
        const pages = this.#placePages(reader().get(subjects, member, i)!)
        while (!signal.aborted && pages.next().done !== true) {
          if (performance.now() - pausedAt < SCAN.workMs) continue
          await sleep(SCAN.pauseMs)
          pausedAt = performance.now()
        }
      }
      if (signal.aborted) return
    }
    this.#isScanned = true
  }

  /** Brings the index up to the committed state. */
  catchUp(): void {
    const reached = this.#parts.height()
    const due = this.#events.filter(({ height }) => height <= reached)
    this.#events = this.#events.slice(due.length)
    for (const { event } of due) {
      if (event.name === 'dealt') {
        const { pack } = decode(chartsEvents.dealt, event.data)
        if (this.index.has(toHex(pack))) this.#place(pack)
      } else if (event.name === 'compaction') {
        this.#followCompaction(decode(chartsEvents.compaction, event.data))
      } else if (event.name === 'changed') {
        const { subject, revision, kind } = decode(chartsEvents.changed, event.data)
        if (kind === 'erasure')
          this.#begin(
            this.#placePages(subject, erasedPositions(this.#parts.reader(), subject, revision - 1)),
          )
        else if (kind === 'pack') this.#placeImport(subject, revision)
      }
    }
  }

  /** Looks for this node's shares of new dealings, and of a few old ones. */
  async check(signal: AbortSignal): Promise<void> {
    // First, or the shares of erased packs would count as lost.
    while (this.#unfinished.length > 0 && !signal.aborted) {
      if (this.#unfinished[0]!.next().done === true) this.#unfinished.shift()
      await setImmediate()
    }
    const deadline = performance.now() + CHECK_MS
    for (const pack of this.#unchecked) {
      if (signal.aborted || performance.now() > deadline) return
      this.#unchecked.delete(pack)
      await this.#checkPack(pack)
    }
    for (let i = 0; i < SAMPLES_PER_ROUND && !signal.aborted; i++) {
      const { value: pack } = this.#samples.next()
      if (pack === undefined) {
        this.#samples = this.index.packs()
        return
      }
      const before = this.#lost.size
      await this.#checkPack(pack)
      // A disk rarely loses one file alone.
      if (this.#lost.size > before) for (const each of this.index.packs()) this.#unchecked.add(each)
    }
  }

  #begin(pages: Iterator<void>): void {
    if (pages.next().done !== true) this.#unfinished.push(pages)
  }

  #followCompaction({ pack, state }: Infer<typeof chartsEvents.compaction>): void {
    const reader = this.#parts.reader()
    const { subject } = reader.get(packs, pack)!
    const { member } = readAccount(reader, subject)!
    this.compactionSteps.set(member, (this.compactionSteps.get(member) ?? 0) + 1)
    const positions = [...new Set(reader.get(origins, pack)!.positions)]
    if (state === 'planned') return positions.forEach((at) => this.small.delete(subject, at))
    if (state === 'undone') this.#forget(toHex(pack))
    // The first of its packs leads to the compacted pack.
    const changed = state === 'active' ? positions.slice(0, 1) : positions
    this.#begin(this.#placePages(subject, changed, state === 'undone'))
  }

  /** Reads these packs of a chart, by default all, one page in each step. */
  *#placePages(
    subject: Uint8Array,
    positions?: readonly number[],
    wasUndone = false,
  ): Generator<void> {
    for (const page of keptPages(this.#parts.reader, subject, positions)) {
      const reader = this.#parts.reader()
      const inForce = reader.get(heads, subject)!.revision
      for (const { pack, slots } of page) {
        const { position } = reader.get(packs, pack)!
        if (slots.length === 0) {
          this.#forget(toHex(pack))
          this.small.delete(subject, position)
        } else if (position < inForce && reader.get(dealings, pack) !== undefined) {
          this.#place(pack)
          this.#noteIfSmall(subject, position, wasUndone)
        }
      }
      yield
    }
  }

  #noteIfSmall(subject: Uint8Array, position: number, wasUndone = false): void {
    const reader = this.#parts.reader()
    const pack = packAt(reader, subject, position)!
    if (isMovable(reader, pack)) this.small.add(subject, position, pack.slots.length, wasUndone)
  }

  /** The packs of an import are the rows just below `revision` that have its id. */
  #placeImport(subject: Uint8Array, revision: number): void {
    let id: Uint8Array | undefined
    for (let position = revision - 1; position >= 0; position--) {
      const { change } = this.#parts.reader().get(rows, subject, position)!
      if (change.kind !== 'pack' || !equalBytes((id ??= change.value.import), change.value.import))
        return
      this.#place(change.value.pack)
      this.#noteIfSmall(subject, position)
    }
  }

  #place(pack: Uint8Array): void {
    const reader = this.#parts.reader()
    const { number, threshold, holders } = reader.get(dealings, pack)!.current
    const enroller = readAccount(reader, reader.get(packs, pack)!.subject)!.member
    const name = toHex(pack)
    this.index.set(name, { enroller, number, threshold, holders: holders.map(({ node }) => node) })
    this.#unchecked.add(name)
  }

  #forget(pack: string): void {
    this.index.delete(pack)
    this.#unchecked.delete(pack)
    this.#setLost(pack, undefined)
  }

  async #checkPack(name: string): Promise<void> {
    const { node, reader } = this.#parts
    const pack = fromHex(name)
    const { number, holders } = reader().get(dealings, pack)!.current
    const root = holders.find((holder) => holder.node === node)?.root
    const isHeld = root === undefined || (await this.#holds(pack, root))
    this.#setLost(name, isHeld || !this.index.has(name) ? undefined : number)
  }

  async #holds(pack: Uint8Array, root: Uint8Array): Promise<boolean> {
    const { store, logger } = this.#parts
    try {
      return (await store.find(pack, root)) !== undefined
    } catch (error) {
      if (errorCode(error) === undefined) throw error
      if (!this.#lost.has(toHex(pack))) logger.error({ error }, 'stored key shares cannot be read')
      // A damaged file would make the node refuse the dealing that replaces it.
      if (errorCode(error) === 'KEY_STORE_DAMAGED') await store.delete(pack)
      return false
    }
  }

  #setLost(pack: string, number: number | undefined): void {
    if (this.#lost.get(pack) === number) return
    if (number === undefined) this.#lost.delete(pack)
    else this.#lost.set(pack, number)
    this.#changes++
  }
}
