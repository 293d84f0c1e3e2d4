import { encode } from '../../primitives/codec.ts'
import { SteleError, errorCode } from '../../primitives/error.ts'
import type { RowReader } from '../db/database.ts'
import { bytesToText } from '../../primitives/bytes.ts'
import { textToBytes } from '../tree/digest.ts'
import { nodeKey } from '../world/durable-base.ts'
import { SNAPSHOT_INDEXES, rowKey, spaceEnd } from '../db/keyspace.ts'
import { isInSnapshot, readCatalog } from '../db/trail-catalog.ts'
import { SNAPSHOT_LIMITS, blockChunkSchema, packRows, rowBytes, stateChunkSchema, unpackRows } from './format.ts'
import type { ManifestHead, PackedRow } from './format.ts'
import { removeGently } from './files.ts'
import type { SnapshotFolder } from './folder.ts'
import { PartWriter } from './part-writer.ts'
import { LeafSorter, bucketBitsFor } from './sort.ts'
import type { Part } from './sort.ts'
import { renewedParts } from './renew.ts'
import type { Renewal } from './renew.ts'
import { leavesAt, placeSiblings, rootFrom, subtreeOf } from './tree.ts'
import { subtreeDigest } from '../tree/subtree.ts'
import { TreeNode } from '../tree/node.ts'
import { worldError } from '../db/errors.ts'

/** The replay window as it stood after the snapshot's block, packed by the caller, each piece at most a part long. */
export interface SnapshotSource {
  /** The database exactly at `height`; not closed here. */
  readonly view: RowReader
  readonly databaseBytes: number
  readonly stateRoot: Uint8Array
  /** Its `v` chooses the version of the manifest. */
  readonly head: ManifestHead
  readonly window: readonly { readonly rows: number; readonly bytes: Uint8Array }[]
  readonly block: { readonly data: Uint8Array; readonly receipts: readonly Uint8Array[] }
  /** Without it the whole state is read. */
  readonly renews?: Renewal | undefined
}

export interface WriteOptions {
  /** Called between short pieces of work: resolves when the next may be done, rejects to give up. */
  readonly pace: () => Promise<void>
  readonly chunkBytes?: number
  readonly partsPerPage?: number
  readonly bucketBits?: number
  readonly spillBytes?: number
  /** Of the parts that build upon an earlier snapshot, one in so many is compared with the state root. Who installs them compares all. */
  readonly checkEvery?: number
}

const READ_AHEAD_BYTES = 512 * 1024
/** Comparing a part costs more than putting it together; each time it is the turn of others. */
const CHECK_EVERY = 16
const SPILL_BYTES = 32 * 1024 * 1024

/**
 * Writes a snapshot while the database goes on: reads one version of it. Memory: twice `spillBytes` and one page of entries, at any size. Disk: the files of the sort, which shrink as the parts are written.
 * Every part that was read from the database is compared with the state root before it is written. Nothing of it counts until it is finished. `STATE_DAMAGED` when rows and tree disagree.
 */
export async function writeSnapshot(folder: SnapshotFolder, source: SnapshotSource, options: WriteOptions): Promise<Uint8Array> {
  const height = Number(source.head.height)
  const directory = await folder.begin(height)
  const manifest = await writeParts(folder, directory, source, options).catch(async (cause: unknown) => {
    const isFull = errorCode(cause) === 'ENOSPC'
    if (isFull || errorCode(cause) === 'SNAPSHOT_ABANDONED') await removeGently(directory)
    throw isFull ? new SteleError({ code: 'SNAPSHOT_ABANDONED', message: 'the disk became full while a snapshot was written', cause }) : cause
  })
  await folder.finish(height, manifest)
  return manifest
}

async function writeParts(folder: SnapshotFolder, directory: string, source: SnapshotSource, options: WriteOptions): Promise<Uint8Array> {
  const writer = new PartWriter(directory, source.head, options)
  const limits = { chunkBytes: options.chunkBytes ?? SNAPSHOT_LIMITS.chunkBytes, pace: options.pace }
  if (source.renews === undefined) await writeState(writer, source, sortedParts(directory, source, options), 1)
  else await writeState(writer, source, renewedParts(folder, source.renews, source.view, limits), options.checkEvery ?? CHECK_EVERY)
  await writeLists(writer, source.view, limits.chunkBytes)
  for (const { rows, bytes } of source.window) await writer.write('window', rows, bytes)
  await writer.write('block', 1, encode(blockChunkSchema, { data: source.block.data, receipts: [...source.block.receipts] }))
  return writer.finish()
}

async function* sortedParts(directory: string, { view, databaseBytes }: SnapshotSource, options: WriteOptions): AsyncGenerator<Part> {
  const spillBytes = options.spillBytes ?? SPILL_BYTES
  const sorter = new LeafSorter({ directory, bucketBits: options.bucketBits ?? bucketBitsFor(databaseBytes, spillBytes), spillBytes, pace: options.pace })
  for await (const page of view.pages({ from: rowKey('value'), to: spaceEnd('value'), readAheadBytes: READ_AHEAD_BYTES })) {
    for (const { key, value } of page) sorter.add({ key: key.subarray(1), value })
    if (sorter.isFull) await sorter.spill()
    await options.pace()
  }
  yield* sorter.parts(options.chunkBytes ?? SNAPSHOT_LIMITS.chunkBytes)
}

/** `checkEvery`: one part in so many is compared with the state root. */
async function writeState(writer: PartWriter, { view, stateRoot, head }: SnapshotSource, parts: AsyncIterable<Part>, checkEvery: number): Promise<void> {
  const height = Number(head.height)
  const root = bytesToText(stateRoot)
  const nodes = { nodeAt: (path: string): TreeNode | undefined => maybeNode(view, path) }
  for await (const { place, leaves } of parts) {
    const siblings = placeSiblings(nodes, root, place)
    if ((writer.count + height) % checkEvery === 0 && rootFrom(place, subtreeDigest(subtreeOf(leavesAt(place, unpackRows(leaves.bytes)), place.bits)), siblings) !== root) {
      throw worldError('STATE_DAMAGED', { treePath: `${place.bits} bits`, rows: leaves.length })
    }
    await writer.write('state', leaves.length, encode(stateChunkSchema, { siblings: siblings.map(textToBytes), leaves: leaves.bytes }), place)
  }
}

function maybeNode(view: RowReader, path: string): TreeNode | undefined {
  const row = view.get(nodeKey(path))
  return row === undefined ? undefined : TreeNode.decode(row, path)
}

async function writeLists(writer: PartWriter, view: RowReader, chunkBytes: number): Promise<void> {
  let rows: PackedRow[] = []
  let bytes = 0
  const catalog = await readCatalog(view)
  for (const space of SNAPSHOT_INDEXES) {
    for await (const page of view.pages({ from: rowKey(space), to: spaceEnd(space), readAheadBytes: READ_AHEAD_BYTES })) {
      for (const row of page) {
        if (!isInSnapshot(catalog, row)) continue
        if (rows.length > 0 && bytes + rowBytes(row) > chunkBytes) {
          await writer.write('index', rows.length, packRows(rows))
          rows = []
          bytes = 0
        }
        rows.push(row)
        bytes += rowBytes(row)
      }
      await writer.pace()
    }
  }
  if (rows.length > 0) await writer.write('index', rows.length, packRows(rows))
}
