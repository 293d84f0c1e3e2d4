import { equalBytes } from '../../primitives/bytes.ts'
import { decodeBlock } from '../../primitives/block.ts'
import { decode } from '../../primitives/codec.ts'
import { leafHash, MerkleAccumulator, merkleRoot } from '../../primitives/merkle.ts'
import type { WindowContent } from '../../contracts/index.ts'
import type { Database } from '../../state/db/database.ts'
import { blockWrites, receiptWrites, transactionWrites } from '../../state/db/indexes.ts'
import type { SnapshotFolder } from '../../state/snapshot/folder.ts'
import { SNAPSHOT_LIMITS, blockChunkSchema, invalidSnapshot } from '../../state/snapshot/format.ts'
import type { ReadManifest } from '../../state/snapshot/format.ts'
import { SnapshotInstall } from '../../state/snapshot/install.ts'
import { SnapshotParts } from '../../state/snapshot/parts.ts'
import { openWorldState } from '../../state/world/world-state.ts'
import type { WorldState } from '../../state/world/world-state.ts'
import { isReceiptsOf, readBlock } from '../chain/block-check.ts'
import { historyPeakRows, historyRows } from '../chain/block-index.ts'
import { checkWindow, unpackWindow } from './window.ts'

/** The replay window as it stood after the block of the snapshot at `height`. SNAPSHOT_*. */
export async function snapshotWindow(snapshots: SnapshotFolder, height: number): Promise<WindowContent> {
  return unpackWindow(await snapshots.parts(await snapshots.manifest(height)).lastParts('window'))
}

/** The snapshot's block and its receipts, compared with the certified header and its roots. */
export async function snapshotBlock(folder: string, read: ReadManifest): Promise<{ readonly data: Uint8Array; readonly receipts: readonly Uint8Array[] }> {
  const [bytes] = await new SnapshotParts(folder, read).lastParts('block')
  const part = decode(blockChunkSchema, bytes!, { maxBytes: SNAPSHOT_LIMITS.chunkBytesMax })
  const envelope = decodeBlock(part.data)
  const isWhole = equalBytes(envelope.header, read.manifest.header) && equalBytes(merkleRoot(envelope.transactions), read.header.txRoot)
  if (!isWhole || !isReceiptsOf(part.receipts, { envelope, header: read.header })) throw invalidSnapshot('the block and its receipts are those of the header')
  return part
}

/** Completes a state whose parts are all installed: checks what the state alone does not prove, and adds the rows a node has of its newest block. `parts`: the folder of the snapshot's files. */
export async function finishRestoredState(world: WorldState, parts: string, read: ReadManifest, lifetimeMsMax: number): Promise<void> {
  const { manifest, header, block } = read
  const height = Number(manifest.height)
  checkWindow(unpackWindow(await new SnapshotParts(parts, read).lastParts('window')), world.view(), header.timeMs, lifetimeMsMax)
  const { data, receipts } = await snapshotBlock(parts, read)
  const history = MerkleAccumulator.restore(height, manifest.peaks)
  const rows = [...historyPeakRows(height, manifest.peaks), ...historyRows(history.appendHash(leafHash(block))), ...blockWrites(height, block, Number(manifest.index)), ...receiptWrites(height, receipts)]
  // The lists came with the snapshot; what is left is how the block itself is found.
  rows.push(...transactionWrites(height, readBlock(data, manifest.chain).transactions.map(({ id }) => id)))
  // First: without the rows a start finds the state unfinished and makes it anew, while without the floor it would take receipts for kept that were never here.
  await world.setFloor(height)
  await world.flush([], world.position, rows)
}

/** Builds a state in an empty database from a snapshot in this node's own folder, or goes on where that was interrupted. The world owns the database from then on. SNAPSHOT_*, or `signal`'s reason. */
export async function restoreState(database: Database, snapshots: SnapshotFolder, height: number, lifetimeMsMax: number, signal: AbortSignal | undefined): Promise<WorldState> {
  const read = await snapshots.manifest(height)
  const install = await SnapshotInstall.open(database, read)
  const parts = snapshots.parts(read)
  for await (const { n, entry } of parts.entries()) {
    signal?.throwIfAborted()
    if (!(await install.has(n))) await install.take(n, entry, await parts.chunk(n, entry))
  }
  await install.finish()
  const world = openWorldState(database, { chain: read.manifest.chain })
  await finishRestoredState(world, snapshots.of(height), read, lifetimeMsMax)
  return world
}
