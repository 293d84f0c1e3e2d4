import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { encode } from '../../primitives/codec.ts'
import { SteleError, errorCode } from '../../primitives/error.ts'
import { sha256 } from '../../primitives/hash.ts'
import type { RowReader } from '../db/database.ts'
import { bytesToText } from '../../primitives/bytes.ts'
import { textToBytes } from '../tree/digest.ts'
import { nodeKey } from '../world/durable-base.ts'
import { SNAPSHOT_INDEXES, rowKey, spaceEnd } from '../db/keyspace.ts'
import { isInSnapshot, readCatalog } from '../db/trail-catalog.ts'
import { SNAPSHOT_LIMITS, blockChunkSchema, encodeManifest, packRows, rowBytes, stateChunkSchema, unpackRows } from './format.ts'
import type { ChunkEntry, Manifest, PackedRow } from './format.ts'
import { chunkName, removeGently, syncFile } from './folder.ts'
import type { SnapshotFolder } from './folder.ts'
import { LeafSorter } from './sort.ts'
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
  readonly head: Omit<Manifest, 'chunks'>
  readonly window: readonly { readonly rows: number; readonly bytes: Uint8Array }[]
  readonly block: { readonly data: Uint8Array; readonly receipts: readonly Uint8Array[] }
  /** Without it the whole state is read. */
  readonly renews?: Renewal | undefined
}

export interface WriteOptions {
  /** Called between short pieces of work: resolves when the next may be done, rejects to give up. */
  readonly pace: () => Promise<void>
  readonly chunkBytes?: number
  readonly bucketBits?: number
  readonly spillBytes?: number
  /** Of the parts that build upon an earlier snapshot, one in so many is compared with the state root. Who installs them compares all. */
  readonly checkEvery?: number
}

/** Parts are synced as they go: gigabytes of dirty pages would hold up the ledger's syncs. */
const SYNCS_AT_ONCE = 16
const BUCKET_BYTES = 8 * 1024 * 1024
const READ_AHEAD_BYTES = 512 * 1024
/** Comparing a part costs more than putting it together; each time it is the turn of others. */
const CHECK_EVERY = 16
const SPILL_BYTES = 32 * 1024 * 1024

/**
 * Writes a snapshot while the database goes on: reads one version of it. Memory: `spillBytes` and one bucket; disk: the state once more while it is sorted.
 * Every part that was read from the database is compared with the state root before it is written. Nothing of it counts until it is finished. `STATE_DAMAGED` when rows and tree disagree.
 */
export async function writeSnapshot(folder: SnapshotFolder, source: SnapshotSource, options: WriteOptions): Promise<Uint8Array> {
  const height = Number(source.head.height)
  const directory = await folder.begin(height)
  const chunks = await writeParts(folder, directory, source, options).catch(async (error: unknown) => {
    if (errorCode(error) === 'SNAPSHOT_ABANDONED') await removeGently(directory)
    throw error
  })
  const manifest = encodeManifest({ ...source.head, chunks })
  await folder.finish(height, manifest)
  return manifest
}

async function writeParts(folder: SnapshotFolder, directory: string, source: SnapshotSource, options: WriteOptions): Promise<ChunkEntry[]> {
  const writer = new PartWriter(directory, options.pace)
  const limits = { chunkBytes: options.chunkBytes ?? SNAPSHOT_LIMITS.chunkBytes, pace: options.pace }
  if (source.renews === undefined) await writeState(writer, source, sortedParts(directory, source, options), 1)
  else await writeState(writer, source, renewedParts(folder, source.renews, source.view, limits), options.checkEvery ?? CHECK_EVERY)
  await writeLists(writer, source.view, limits.chunkBytes)
  for (const { rows, bytes } of source.window) await writer.write('window', rows, bytes)
  await writer.write('block', 1, encode(blockChunkSchema, { data: source.block.data, receipts: [...source.block.receipts] }))
  await writer.settle()
  return writer.chunks
}

const NOWHERE = { bits: 0, path: new Uint8Array(0) }

class PartWriter {
  readonly chunks: ChunkEntry[] = []
  readonly #directory: string
  #synced = 0
  readonly pace: () => Promise<void>

  constructor(directory: string, pace: () => Promise<void>) {
    this.#directory = directory
    this.pace = pace
  }

  /** All parts are durable when this resolves. */
  async settle(): Promise<void> {
    await Promise.all(this.chunks.slice(this.#synced).map((_, i) => syncFile(join(this.#directory, chunkName(this.#synced + i)))))
    this.#synced = this.chunks.length
  }

  async write(kind: ChunkEntry['kind'], rows: number, bytes: Uint8Array, place: Pick<ChunkEntry, 'bits' | 'path'> = NOWHERE): Promise<void> {
    if (this.chunks.length === SNAPSHOT_LIMITS.chunksMax) throw new SteleError({ code: 'SNAPSHOT_ABANDONED', message: 'the state is too large for a snapshot' })
    // Into the page cache at once: on a busy event loop each await costs a turn of it. Nothing of it counts before `settle`.
    writeFileSync(join(this.#directory, chunkName(this.chunks.length)), bytes, { mode: 0o600, flag: 'wx' })
    this.chunks.push({ kind, ...place, rows, bytes: bytes.length, hash: sha256(bytes) })
    if (this.chunks.length - this.#synced >= SYNCS_AT_ONCE) await this.settle()
    await this.pace()
  }
}

async function* sortedParts(directory: string, { view, databaseBytes }: SnapshotSource, options: WriteOptions): AsyncGenerator<Part> {
  const bucketBits = options.bucketBits ?? Math.min(12, Math.max(0, Math.ceil(Math.log2(Math.max(1, databaseBytes) / BUCKET_BYTES))))
  const sorter = new LeafSorter({ directory, bucketBits, spillBytes: options.spillBytes ?? SPILL_BYTES, pace: options.pace })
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
    if ((writer.chunks.length + height) % checkEvery === 0 && rootFrom(place, subtreeDigest(subtreeOf(leavesAt(place, unpackRows(leaves.bytes)), place.bits)), siblings) !== root) {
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
