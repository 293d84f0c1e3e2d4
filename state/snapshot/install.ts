import { bytesToText, equalBytes, u32Bytes, utf8Bytes } from '../../primitives/bytes.ts'
import { array, decode, encode, fixedBytes, oneOf, optional, struct, text, u32 } from '../../primitives/codec.ts'
import { SteleError, errorCode } from '../../primitives/error.ts'
import type { Database, DatabaseView, RowReader, WriteOperation } from '../db/database.ts'
import { textToBytes } from '../tree/digest.ts'
import { nodeKey } from '../world/durable-base.ts'
import { rowKey } from '../db/keyspace.ts'
import { SNAPSHOT_LIMITS, invalidSnapshot, partCount, stateChunkSchema, unpackIndexRows, unpackRows } from './format.ts'
import type { ChunkEntry, ReadManifest } from './format.ts'
import { TopJoiner, buildChunk, leavesAt, rootFrom } from './tree.ts'
import type { BuiltChunk, TopSlot } from './tree.ts'
import { Leaf } from '../tree/subtree.ts'
import type { TreeNode } from '../tree/node.ts'
import { positionOperations } from '../world/world-state.ts'

const ID_KEY = rowKey('meta', utf8Bytes('install'))
/** How many pages, from the first on, are installed and stored with all their parts. */
const PAGES_KEY = rowKey('meta', utf8Bytes('install.pages'))
/** Notes of parts that `finish` reads or deletes at a time. */
const NOTES_AT_ONCE = 4096
const doneKey = (n: number): Uint8Array => rowKey('meta', utf8Bytes('install-'), u32Bytes(n))
const doneSchema = struct({ tops: array(struct({ path: text({ max: 64, pattern: /^[0-9a-f]*$/ }), slot: u32, kind: oneOf('leaf', 'hash'), keyHash: optional(fixedBytes(32)), hash: fixedBytes(32) }), { max: 16 }) })

/** The id of the snapshot whose installation into this database is unfinished, if there is one. */
export const unfinishedInstall = (rows: RowReader): Uint8Array | undefined => rows.get(ID_KEY)

/** Checks one part of the state against the certified root, with nothing but itself. Returns what it is built of. `SNAPSHOT_INVALID`. */
export function checkStateChunk(entry: ChunkEntry, bytes: Uint8Array, stateRoot: Uint8Array): { readonly rows: ReturnType<typeof unpackRows>; readonly built: BuiltChunk } {
  let chunk
  try {
    chunk = decode(stateChunkSchema, bytes, { maxBytes: SNAPSHOT_LIMITS.chunkBytesMax })
  } catch (error) {
    if (errorCode(error)?.startsWith('CODEC_') !== true) throw error
    throw invalidSnapshot('a part of the state is canonical bytes', {}, error)
  }
  const rows = unpackRows(chunk.leaves)
  const built = buildChunk(entry, leavesAt(entry, rows))
  const proved = chunk.siblings.length === entry.bits && rootFrom(entry, built.digest, chunk.siblings.map(bytesToText)) === bytesToText(stateRoot)
  if (!proved || rows.length !== entry.rows) throw invalidSnapshot('a part of the state leads to the certified state root', { bits: entry.bits, rows: rows.length })
  return { rows, built }
}

/**
 * Builds a state database from the parts of a snapshot, in any order. Each part is proved before its rows are written, in one durable batch with the note that it is there;
 * so a killed installation goes on where it was. `finish` puts the tree together. Until then the database holds no position, and nothing takes it for a state.
 */
export class SnapshotInstall {
  readonly #database: Database
  readonly #read: ReadManifest

  private constructor(database: Database, read: ReadManifest) {
    this.#database = database
    this.#read = read
  }

  /** `SNAPSHOT_OTHER_BEGUN` when the database holds parts of another snapshot: delete it first. */
  static async open(database: Database, read: ReadManifest): Promise<SnapshotInstall> {
    const install = new SnapshotInstall(database, read)
    const begun = await install.#reading(unfinishedInstall)
    if (begun === undefined) await database.write([{ key: ID_KEY, value: read.id }], { sync: true })
    else if (!equalBytes(begun, read.id)) throw new SteleError({ code: 'SNAPSHOT_OTHER_BEGUN', message: 'parts of another snapshot were begun here' })
    return install
  }

  /** True when part `n` is in the database. */
  has(n: number): Promise<boolean> { return this.#reading((view) => view.get(doneKey(n)) !== undefined) }

  /** What `notePagesDone` was told last; 0 at first. A download goes on from there, and does not read terabytes again. */
  async pagesDone(): Promise<number> {
    const row = await this.#reading((view) => view.get(PAGES_KEY))
    return row === undefined ? 0 : decode(u32, row)
  }

  async notePagesDone(pages: number): Promise<void> {
    await this.#database.write([{ key: PAGES_KEY, value: encode(u32, pages) }], { sync: true })
  }

  /** Takes part `n`, whose digest the caller has compared with `entry`. `SNAPSHOT_INVALID` when it does not prove itself; then nothing was written. */
  async take(n: number, entry: ChunkEntry, bytes: Uint8Array): Promise<void> {
    const operations: WriteOperation[] = []
    let tops: readonly TopSlot[] = []
    if (entry.kind === 'state') {
      const { rows, built } = checkStateChunk(entry, bytes, this.#read.header.stateRoot)
      for (const { key, value } of rows) operations.push({ key: rowKey('value', key), value })
      operations.push(...nodeOperations(built.nodes))
      tops = built.tops
    } else if (entry.kind === 'index') {
      const rows = unpackIndexRows(bytes)
      if (rows.length !== entry.rows) throw invalidSnapshot('a part holds as many rows as its manifest says', { chunk: n })
      operations.push(...rows)
    }
    operations.push({ key: doneKey(n), value: encode(doneSchema, { tops: tops.flatMap(storedTop) }) })
    await this.#database.write(operations, { sync: true })
  }

  /** Joins the parts, compares the whole root with the header's, and writes where the state stands. `SNAPSHOT_INVALID` when parts are missing or do not fit together. */
  async finish(): Promise<void> {
    const { manifest, header, block } = this.#read
    const joiner = new TopJoiner()
    for (const keys of this.#noteKeys()) {
      const notes = await this.#reading((view) => view.getMany(keys))
      if (notes.includes(undefined)) throw invalidSnapshot('every part is there', { of: partCount(manifest) })
      await this.#database.write(notes.flatMap((note) => nodeOperations(joiner.add(topsIn(note!)))), { sync: true })
    }
    const { root, nodes } = joiner.finish()
    if (root !== bytesToText(header.stateRoot)) throw invalidSnapshot('the parts together give the state root', { height: Number(manifest.height) })
    // After a crash here, the parts whose notes are gone are installed again from their files.
    for (const keys of this.#noteKeys()) await this.#database.write([PAGES_KEY, ...keys].map((key) => ({ key, value: undefined })), { sync: true })
    await this.#database.write([
      ...nodeOperations(nodes), { key: ID_KEY, value: undefined },
      ...positionOperations(manifest.chain, { height: Number(manifest.height), appliedIndex: Number(manifest.index), blockHash: block }, root),
    ], { sync: true })
  }

  /** The keys of all parts' notes, in order and in batches. */
  *#noteKeys(): Generator<Uint8Array[]> {
    const parts = partCount(this.#read.manifest)
    for (let first = 0; first < parts; first += NOTES_AT_ONCE) yield Array.from({ length: Math.min(NOTES_AT_ONCE, parts - first) }, (_, i) => doneKey(first + i))
  }

  async #reading<T>(read: (view: DatabaseView) => T | Promise<T>): Promise<T> {
    const view = this.#database.view()
    try {
      return await read(view)
    } finally {
      await view.close()
    }
  }
}

function topsIn(note: Uint8Array): TopSlot[] {
  return decode(doneSchema, note).tops.map(({ path, slot, kind, keyHash, hash }) => ({ path, slot, subtree: kind === 'hash' ? bytesToText(hash) : new Leaf(bytesToText(keyHash ?? new Uint8Array(32)), bytesToText(hash)) }))
}

function nodeOperations(nodes: ReadonlyMap<string, TreeNode>): WriteOperation[] {
  return Array.from(nodes, ([path, node]) => ({ key: nodeKey(path), value: node.encode() }))
}

function storedTop({ path, slot, subtree }: TopSlot): { path: string; slot: number; kind: 'leaf' | 'hash'; keyHash: Uint8Array | null; hash: Uint8Array }[] {
  if (subtree === null) return []
  if (typeof subtree === 'string') return [{ path, slot, kind: 'hash', keyHash: null, hash: textToBytes(subtree) }]
  return [{ path, slot, kind: 'leaf', keyHash: textToBytes(subtree.keyHash), hash: textToBytes(subtree.valueHash) }]
}
