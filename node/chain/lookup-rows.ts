/**
 * Deletes the rows by which a node finds the transactions and blocks that it has pruned.
 *
 * No decision reads these rows, no snapshot holds them, and replay protection has its own window.
 * The rows of blocks that an imported archive holds stay, or are written again.
 */
import { gently } from '../../host/gently.ts'
import type { Task } from '../../host/tasks.ts'
import { blockHashOf, decodeBlock } from '../../primitives/block.ts'
import { u64Bytes, utf8Bytes } from '../../primitives/bytes.ts'
import { array, bytes, decode, encode, struct, u64, type Infer } from '../../primitives/codec.ts'
import type { Logger } from '../../primitives/ports.ts'
import { receiptSchema } from '../../primitives/receipt.ts'
import type { Row, WriteOperation } from '../../state/db/database.ts'
import { indexOperation, transactionWrites } from '../../state/db/indexes.ts'
import { KEYSPACE, rowKey, spaceEnd } from '../../state/db/keyspace.ts'
import { keyAfter } from '../../state/db/trail-catalog.ts'
import type { WorldState } from '../../state/world/world-state.ts'
import type { BlockArchive, ChainStore } from './chain-store.ts'

const SCHEDULE = { firstMs: 1_000, intervalMs: 10_000, retryMs: 60_000 }
/** One step reads or writes about this many rows. */
const STEP_ROWS = 2_000

/** The three lookups are neighbours: by transaction id, by height and by block hash. */
const LOOKUPS = { from: rowKey('transaction'), to: spaceEnd('blockHash') }

const PROGRESS_KEY = rowKey('meta', utf8Bytes('lookup-rows'))
/** It is written in the same batch as each step, so a restart goes on from there. */
const progressRow = struct({
  /** Rows below this height are being deleted, or are gone. */
  floor: u64,
  /** The key at which the scan goes on. Empty once it has ended. */
  next: bytes({ max: 64 }),
  /** For each imported archive: its blocks from `from` to below `next` have their rows. */
  archives: array(struct({ from: u64, to: u64, next: u64 }), { max: 65_536 }),
})
type Progress = Infer<typeof progressRow>

interface ImportedArchives extends BlockArchive {
  ranges(): readonly { readonly from: number; readonly to: number }[]
}

export interface LookupRowsPorts {
  readonly world: Pick<WorldState, 'amend' | 'read' | 'rows'>
  readonly store: Pick<ChainStore, 'floor'>
  readonly archives: ImportedArchives
  readonly chain: Uint8Array
  readonly logger: Logger
  readonly signal: AbortSignal
}

/** A row by height has it in the key. The others begin their value with it. */
function heightIn({ key, value }: Row): bigint {
  const holder = key[0] === KEYSPACE.block ? key.subarray(1) : value
  return new DataView(holder.buffer, holder.byteOffset).getBigUint64(0)
}

export class LookupRows {
  readonly background: readonly Task[]
  readonly #prunes: boolean
  readonly #stepRows: number
  readonly #ports: LookupRowsPorts

  constructor(options: { prunes: boolean; stepRows?: number }, ports: LookupRowsPorts) {
    this.#prunes = options.prunes
    this.#stepRows = options.stepRows ?? STEP_ROWS
    this.#ports = ports
    const failure = 'the rows of pruned blocks could not be updated'
    this.background = [{ schedule: SCHEDULE, failure, pass: () => this.run() }]
  }

  /** Does all that is due. With nothing to do, it reads one row. */
  async run(): Promise<void> {
    const { store, logger, signal } = this.#ports
    const pause = gently(signal)
    let progress = this.#readProgress()
    while (progress.archives.some(({ to, next }) => next <= to && next < progress.floor)) {
      await pause()
      progress = await this.#restoreSome(progress)
    }
    if (!this.#prunes) return
    // A scan that was interrupted ends first, or a large one might never end.
    if (progress.next.length === 0) {
      if (store.floor <= progress.floor) return
      // What an archive holds is spared from here on, so it never has to be written again.
      const archives = progress.archives.map((each) => ({ ...each, next: each.to + 1n }))
      progress = { floor: BigInt(store.floor), next: LOOKUPS.from, archives }
    }
    while (progress.next.length > 0) {
      await pause()
      progress = await this.#deleteSome(progress)
    }
    logger.info({ below: Number(progress.floor) }, 'the rows of pruned blocks were deleted')
  }

  /** The stored progress, with the archives that the node has now. */
  #readProgress(): Progress {
    const row = this.#ports.world.rows().get(PROGRESS_KEY)
    const stored = row
      ? decode(progressRow, row)
      : { floor: 1n, next: new Uint8Array(), archives: [] }
    const archives = this.#ports.archives.ranges().map((range) => {
      const from = BigInt(range.from)
      const to = BigInt(range.to)
      const known = stored.archives.find((each) => each.from === from && each.to === to)
      return known ?? { from, to, next: from }
    })
    return { ...stored, archives }
  }

  async #deleteSome(progress: Progress): Promise<Progress> {
    const range = { from: progress.next, to: LOOKUPS.to, limit: this.#stepRows }
    const rows: Row[] = []
    await this.#ports.world.read(async (view) => {
      for await (const page of view.pages(range)) rows.push(...page)
    })
    const isNeedless = (height: bigint): boolean =>
      height < progress.floor &&
      !progress.archives.some(({ from, to }) => from <= height && height <= to)
    const removals = rows
      .filter((row) => isNeedless(heightIn(row)))
      .map(({ key }) => ({ key, value: undefined }))
    const isLast = rows.length < this.#stepRows
    const next = isLast ? new Uint8Array() : keyAfter(rows.at(-1)!.key)
    // Most steps of a later scan delete nothing, and are not worth a sync of the disk.
    if (removals.length === 0 && !isLast) return { ...progress, next }
    return this.#write({ ...progress, next }, removals)
  }

  /** Writes the rows of some blocks of an archive that was imported after they had been deleted. */
  #restoreSome(progress: Progress): Promise<Progress> {
    const { floor, archives } = progress
    const index = archives.findIndex(({ to, next }) => next <= to && next < floor)
    const archive = archives[index]!
    const operations: WriteOperation[] = []
    const end = Math.min(
      Number(archive.to) + 1,
      Number(floor),
      Number(archive.next) + this.#stepRows,
    )
    let height = Number(archive.next)
    while (height < end && operations.length < this.#stepRows) {
      operations.push(...this.#rowsOfArchived(height))
      height++
    }
    const advanced = archives.with(index, { ...archive, next: BigInt(height) })
    return this.#write({ ...progress, archives: advanced }, operations)
  }

  /** No row by height is written: an archive lacks the block's place in the Raft log. */
  #rowsOfArchived(height: number): WriteOperation[] {
    const block = this.#ports.archives.block(height)
    // A recovery has given this block up.
    if (block === undefined) return []
    const hash = blockHashOf(this.#ports.chain, decodeBlock(block.data).header)
    const ids = block.receipts.map((each) => decode(receiptSchema, each).tx)
    return [
      { key: rowKey('blockHash', hash), value: u64Bytes(height) },
      ...transactionWrites(height, ids).map(indexOperation),
    ]
  }

  async #write(progress: Progress, operations: readonly WriteOperation[]): Promise<Progress> {
    const note = { key: PROGRESS_KEY, value: encode(progressRow, progress) }
    await this.#ports.world.amend([...operations, note])
    return progress
  }
}
