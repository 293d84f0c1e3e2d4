/** The part of an object log's catalog that is on disk. See docs/reference/spec/object-log.md. */
import { closeSync, openSync, readFileSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { crc32 } from 'node:zlib'
import { replaceFile } from '../host/durable-file.ts'
import { errorCode } from '../primitives/error.ts'
import { fileExists } from './disk.ts'
import { IndexDb } from './index-db.ts'
import type { Hint } from './prefix-index.ts'
import type { SegmentDisk } from './segment.ts'

const ROWS = 2 ** 16
const PREFIXES_PER_ROW = 2 ** 48 / ROWS
/** Holds the last indexed segment, and the inode of the file. */
const HEAD_ROW = ROWS
const HINT_BYTES = 10
const NOTE_BYTES = 8
/** Written out at first, so that an erasure needs no free space. */
const NOTES_BYTES = 8192 * NOTE_BYTES
const INDEX = 'index.db'
const NOTES = 'erasing'

/** Every row exists and has a checksum, so damage cannot make an object look absent. */
const LAYOUT = {
  version: 1,
  schema: `CREATE TABLE rows (id INTEGER PRIMARY KEY, crc INTEGER NOT NULL, bytes BLOB NOT NULL);
    WITH RECURSIVE ids (id) AS (SELECT 0 UNION ALL SELECT id + 1 FROM ids WHERE id < ${HEAD_ROW})
    INSERT INTO rows SELECT id, id, x'' FROM ids`,
}

const rowOf = (prefix: number): number => Math.floor(prefix / PREFIXES_PER_ROW)
const checksum = (id: number, bytes: Uint8Array): number => (bytes.length ? crc32(bytes, id) : id)

export class ObjectIndex {
  readonly #db: IndexDb
  readonly #notesPath: string
  readonly #inode: string
  /** The row of each place that is being erased. */
  readonly #noted = new Map<number, number>()
  #notesEnd = 0
  #through = 0

  private constructor(directory: string, db: IndexDb) {
    this.#db = db
    this.#notesPath = join(directory, NOTES)
    this.#inode = String(statSync(join(directory, INDEX), { bigint: true }).ino)
  }

  static async create(directory: string): Promise<ObjectIndex> {
    const notes = join(directory, NOTES)
    IndexDb.remove(join(directory, INDEX))
    await replaceFile(notes, `${notes}.new`, new Uint8Array(NOTES_BYTES))
    return new ObjectIndex(directory, IndexDb.open(join(directory, INDEX), LAYOUT))
  }

  /**
   * Undefined if no index can be used, and the segments must be read instead. A copy of the file is
   * not used, because it may be older or newer than the copies of the segments.
   */
  static open(directory: string, lastSegment: number, isOwner: boolean): ObjectIndex | undefined {
    const path = join(directory, INDEX)
    if (!fileExists(path)) return undefined
    let db: IndexDb | undefined
    try {
      db = isOwner ? IndexDb.open(path, LAYOUT) : IndexDb.read(path, LAYOUT)
      const index = db && new ObjectIndex(directory, db)
      if (index && index.#load() && index.through < lastSegment) return index
    } catch (error) {
      if (!/^(VAULT_IO|VAULT_DISK_FULL|ENOENT)$/.test(errorCode(error) ?? '')) throw error
    }
    db?.close()
    if (isOwner) IndexDb.remove(path)
    return undefined
  }

  /** The segments up to this one are indexed. */
  get through(): number {
    return this.#through
  }

  get isDamaged(): boolean {
    return this.#db.isDamaged
  }

  /** The places whose erasure may be unfinished. */
  get noted(): number[] {
    return [...this.#noted.keys()]
  }

  /** Oldest first. */
  get(prefix: number): number[] {
    const row = this.#read(rowOf(prefix))
    const rest = prefix % PREFIXES_PER_ROW
    const places: number[] = []
    for (let at = 0; at < row.length; at += HINT_BYTES)
      if (row.readUInt32BE(at) === rest) places.push(row.readUIntBE(at + 4, 6))
    return places
  }

  /** The smallest prefix from `from` on that is below `bound`, or else `bound`. */
  next(from: number, bound: number): number {
    for (let id = rowOf(from); id < ROWS && id <= rowOf(bound); id++) {
      const row = this.#read(id)
      for (let at = 0; at < row.length; at += HINT_BYTES) {
        const prefix = id * PREFIXES_PER_ROW + row.readUInt32BE(at)
        if (prefix >= from && prefix < bound) bound = prefix
      }
    }
    return bound
  }

  /** `hints` are all those of the further segments up to `through`. */
  extend(hints: Iterable<Hint>, through: number): void {
    this.#db.transaction(() => {
      for (const [id, added] of Map.groupBy(hints, ({ prefix }) => rowOf(prefix))) {
        const bytes = Buffer.alloc(added.length * HINT_BYTES)
        for (const [i, { prefix, place }] of added.entries()) {
          bytes.writeUInt32BE(prefix % PREFIXES_PER_ROW, i * HINT_BYTES)
          bytes.writeUIntBE(place, i * HINT_BYTES + 4, 6)
        }
        this.#write(id, Buffer.concat([this.#read(id), bytes]))
      }
      this.#write(HEAD_ROW, Buffer.from(`${through} ${this.#inode}`))
    })
    this.#through = through
  }

  /** Call before an erasure: it tells the next start which of the indexed segments to recover. */
  async note(hints: readonly Hint[], disk: SegmentDisk): Promise<void> {
    const added = hints.filter(({ place }) => !this.#noted.has(place))
    if (added.length === 0) return
    const bytes = Buffer.alloc(added.length * NOTE_BYTES)
    for (const [i, { prefix, place }] of added.entries()) {
      bytes.writeUInt16BE(rowOf(prefix), i * NOTE_BYTES)
      bytes.writeUIntBE(place, i * NOTE_BYTES + 2, 6)
    }
    await this.#withNotes((fd) => disk.write(fd, this.#notesEnd, bytes).then(() => disk.sync(fd)))
    this.#notesEnd += bytes.length
    for (const { prefix, place } of added) this.#noted.set(place, rowOf(prefix))
  }

  /** Removes the hints of the noted places that are erased, and then the notes. */
  async settle(isLive: (place: number) => boolean, disk: SegmentDisk): Promise<void> {
    if (this.#noted.size === 0) return
    this.#db.transaction(() => {
      for (const [place, id] of this.#noted) {
        if (isLive(place)) continue
        const row = this.#read(id)
        for (let at = 0; at < row.length; at += HINT_BYTES)
          if (row.readUIntBE(at + 4, 6) === place)
            this.#write(id, Buffer.concat([row.subarray(0, at), row.subarray(at + HINT_BYTES)]))
      }
    })
    this.#db.sync()
    await this.#withNotes((fd) => disk.write(fd, 0, new Uint8Array(this.#notesEnd)))
    this.#noted.clear()
    this.#notesEnd = 0
  }

  close(): void {
    this.#db.close()
  }

  #load(): boolean {
    const [through, inode] = this.#read(HEAD_ROW).toString().split(' ')
    this.#through = Number(through)
    const notes = readFileSync(this.#notesPath)
    for (let at = 0; at + NOTE_BYTES <= notes.length; at += NOTE_BYTES) {
      const place = notes.readUIntBE(at + 2, 6)
      if (place === 0) continue
      this.#noted.set(place, notes.readUInt16BE(at))
      this.#notesEnd = at + NOTE_BYTES
    }
    return inode === this.#inode
  }

  #read(id: number): Buffer {
    const sql = 'SELECT crc, bytes FROM rows WHERE id = ?'
    const { crc, bytes } = this.#db.get<{ crc: unknown; bytes: unknown }>(sql, id) ?? {}
    if (!(bytes instanceof Uint8Array) || crc !== checksum(id, bytes)) throw this.#db.damaged()
    return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length)
  }

  #write(id: number, bytes: Uint8Array): void {
    // The binding may pass an empty array as NULL.
    const sql = "UPDATE rows SET crc = ?, bytes = ifnull(?, x'') WHERE id = ?"
    this.#db.run(sql, checksum(id, bytes), bytes, id)
  }

  #withNotes(task: (fd: number) => Promise<void>): Promise<void> {
    const fd = openSync(this.#notesPath, 'r+')
    return task(fd).finally(() => closeSync(fd))
  }
}
