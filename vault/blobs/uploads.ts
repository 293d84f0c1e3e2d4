import { rm, stat } from 'node:fs/promises'
import { join } from 'node:path'
import { equalBytes, toHex, utf8Bytes } from '../../primitives/bytes.ts'
import { SteleError } from '../../primitives/error.ts'
import { sha256 } from '../../primitives/hash.ts'
import type { Clock } from '../../primitives/ports.ts'
import { chunkHash, chunkLength, BLOB_LIMITS } from '../../privacy/blob.ts'
import type { BlobRef } from '../../privacy/blob.ts'
import { asBlobFile, blobFileBytes, hashPosition, indexFits, isKnown, readIndex, unknownHashes, writeIndex } from './blob-file.ts'
import { isMissing, namesIn, readExactly, withFile, writeFully } from '../../storage/disk.ts'
import type { DiskSpace } from '../../storage/disk-space.ts'
import type { ChunkRange } from '../ports.ts'

const STAGE_PREFIX = 'stage-'
/** Name of an upload's file: the blob's id and, so that a restart frees nobody of what is theirs, a hash of who began it. */
const FILE_NAME = /^([0-9a-f]{64})(?:-([0-9a-f]{64}))?$/

/** A blob not yet complete. `pinned`: all its hashes are known and give its id, so every chunk is checked as it comes. */
interface Upload {
  readonly blob: Uint8Array
  readonly size: bigint
  readonly hashes: Uint8Array[]
  readonly present: boolean[]
  readonly pinned: boolean
}

/** The room an upload takes: bytes of its file, how many of them are not written yet, and the hash of who began it; undefined for this node itself. */
interface Room { readonly bytes: bigint; unwritten: bigint; readonly owner: string | undefined }
interface UploadsOptions { readonly directory: string; readonly uploadsMax: number; readonly uploadsPerOwnerMax: number; readonly uploadExpiryMs: number }

/** Bytes that a file takes of the disk are counted in blocks of this many (`stat.blocks`). */
const STAT_BLOCK_BYTES = 512n

/**
 * Blobs in the making, each a sparse file named by its id and owner. What is there is found out by hashing, not from notes, so a crash at any moment
 * costs at most the chunk being written. The caller holds the blob's lock around every call.
 */
export class Uploads {
  readonly #options: UploadsOptions
  readonly #space: DiskSpace
  readonly #clock: Pick<Clock, 'nowMs'>
  readonly #loaded = new Map<string, Upload>()
  /** Every upload, by the id of its blob. */
  readonly #rooms = new Map<string, Room>()
  #stages = 0

  constructor(options: UploadsOptions, collaborators: { readonly space: DiskSpace; readonly clock: Pick<Clock, 'nowMs'> }) {
    this.#options = options
    this.#space = collaborators.space
    this.#clock = collaborators.clock
  }

  /** Counts what an earlier run left; stages cannot be resumed and go. */
  async start(): Promise<void> {
    this.#rooms.clear()
    this.#loaded.clear()
    for (const name of await namesIn(this.#options.directory)) {
      const path = join(this.#options.directory, name)
      const [, blob, owner] = FILE_NAME.exec(name) ?? []
      // A removal that a power failure undid leaves a second file of one blob.
      if (blob === undefined || this.#rooms.has(blob)) {
        await rm(path, { force: true })
        continue
      }
      const { size, blocks } = await stat(path, { bigint: true })
      const unwritten = size > blocks * STAT_BLOCK_BYTES ? size - blocks * STAT_BLOCK_BYTES : 0n
      this.#rooms.set(blob, { bytes: size, unwritten, owner })
      this.#space.count(size, unwritten)
    }
  }

  pathOf(blob: Uint8Array): string { return this.#pathOf(toHex(blob)) }

  #pathOf(name: string): string {
    const owner = this.#rooms.get(name)?.owner
    return join(this.#options.directory, owner === undefined ? name : `${name}-${owner}`)
  }

  /** A name for a stage, unique in this run. */
  stagePath(): string { return join(this.#options.directory, `${STAGE_PREFIX}${++this.#stages}`) }

  get count(): number { return this.#rooms.size }

  /** The upload of `blob`, read and re-hashed from disk the first time; undefined when there is none, or only wreckage (which is removed). */
  async open(blob: Uint8Array): Promise<Upload | undefined> {
    const name = toHex(blob)
    const loaded = this.#loaded.get(name)
    if (loaded !== undefined || !this.#rooms.has(name)) return loaded
    const upload = await this.#load(blob)
    if (upload === undefined) await this.remove(blob)
    else this.#loaded.set(name, upload)
    return upload
  }

  async #load(blob: Uint8Array): Promise<Upload | undefined> {
    return withFile(this.pathOf(blob), 'r', async (file) => {
      const index = await readIndex(asBlobFile(file))
      if (index === undefined) return undefined
      const present: boolean[] = []
      for (const [i, hash] of index.hashes.entries()) {
        const chunk = isKnown(hash) ? await readExactly(file, i * BLOB_LIMITS.chunkBytes, chunkLength(index.size, i)) : undefined
        present.push(chunk !== undefined && equalBytes(chunkHash(chunk), hash))
      }
      return { blob, size: index.size, hashes: [...index.hashes], present, pinned: indexFits(index, blob) }
    })
  }

  /** Starts an upload for `sender`, an account or member. `hashes`, when given, were checked against the id. */
  async create(ref: BlobRef, hashes: readonly Uint8Array[] | undefined, sender: string | undefined): Promise<Upload> {
    const owner = sender === undefined ? undefined : toHex(sha256(utf8Bytes(sender)))
    const { uploadsMax, uploadsPerOwnerMax } = this.#options
    if (this.#rooms.size >= uploadsMax) throw busy('too many uploads in progress', { uploadsMax })
    if (this.#of(owner).length >= uploadsPerOwnerMax) throw busy('one account or member has too many uploads in progress', { owner: sender, uploadsPerOwnerMax })
    const bytes = blobFileBytes(ref.size)
    const name = toHex(ref.blob)
    // Entered before the wait, so that uploads begun side by side count one another.
    this.#rooms.set(name, { bytes, unwritten: bytes, owner })
    try {
      const left = await this.#space.reserve(bytes)
      const held = this.#of(owner).reduce((sum, room) => sum + room.bytes, 0n)
      if (held > left) {
        this.#space.release(bytes, bytes)
        // Nothing that its owner could finish first.
        if (held === bytes) throw new SteleError({ code: 'VAULT_QUOTA', message: 'the upload would hold more room than it leaves to the others', details: { owner: sender, bytes, left }, retryable: true })
        throw busy('the uploads of one account or member would hold more room than they leave', { owner: sender, held, left })
      }
      const list = hashes === undefined ? unknownHashes(ref.size) : [...hashes]
      const upload = { blob: ref.blob, size: ref.size, hashes: list, present: list.map(() => false), pinned: hashes !== undefined }
      try {
        await withFile(this.pathOf(ref.blob), 'w', async (file) => writeIndex(file, ref.size, list))
      } catch (error) {
        await rm(this.pathOf(ref.blob), { force: true })
        this.#space.release(bytes, bytes)
        throw error
      }
      this.#loaded.set(name, upload)
      return upload
    } catch (error) {
      this.#rooms.delete(name)
      throw error
    }
  }

  /** Uploads of one owner; none when nobody owns them. */
  #of(owner: string | undefined): Room[] {
    return owner === undefined ? [] : [...this.#rooms.values()].filter((room) => room.owner === owner)
  }

  /** Writes a chunk whose length and, if pinned, hash are right; otherwise `VAULT_CHUNK_REFUSED`. `VAULT_DISK_FULL` when others took the room meanwhile. */
  async put(upload: Upload, index: number, chunk: Uint8Array): Promise<void> {
    const hash = chunkHash(chunk)
    if (chunk.length !== chunkLength(upload.size, index) || (upload.pinned && !equalBytes(hash, upload.hashes[index]!))) {
      throw new SteleError({ code: 'VAULT_CHUNK_REFUSED', message: 'the chunk is not the one the blob demands here', details: { blob: toHex(upload.blob), index, length: chunk.length } })
    }
    if (upload.present[index] === true && equalBytes(hash, upload.hashes[index]!)) return
    await this.#space.requireFree(BigInt(chunk.length))
    const isNew = upload.present[index] !== true
    upload.present[index] = false
    await withFile(this.pathOf(upload.blob), 'r+', async (file) => {
      await writeFully(file, index * BLOB_LIMITS.chunkBytes, chunk)
      if (!upload.pinned) await writeFully(file, hashPosition(upload.size, index), hash)
    })
    upload.hashes[index] = hash
    upload.present[index] = true
    if (isNew) this.#written(upload.blob, BigInt(chunk.length))
  }

  /** At most what was promised: a chunk whose first writing failed half way is written twice. */
  #written(blob: Uint8Array, bytes: bigint): void {
    const room = this.#rooms.get(toHex(blob))
    if (room === undefined) return
    const written = bytes < room.unwritten ? bytes : room.unwritten
    room.unwritten -= written
    this.#space.written(written)
  }

  /** The file is somewhere else now: only forget it. */
  forget(blob: Uint8Array): void {
    this.#written(blob, this.#rooms.get(toHex(blob))?.unwritten ?? 0n)
    this.#rooms.delete(toHex(blob))
    this.#loaded.delete(toHex(blob))
  }

  async remove(blob: Uint8Array): Promise<boolean> {
    const name = toHex(blob)
    const room = this.#rooms.get(name)
    if (room === undefined) return false
    await rm(this.pathOf(blob), { force: true })
    this.#space.release(room.bytes, room.unwritten)
    this.#rooms.delete(name)
    this.#loaded.delete(name)
    return true
  }

  /** Ids of uploads that got nothing for longer than allowed. */
  async expired(): Promise<string[]> {
    const limit = this.#clock.nowMs() - this.#options.uploadExpiryMs
    const out: string[] = []
    for (const name of this.#rooms.keys()) {
      const found = await stat(this.#pathOf(name)).catch((error: unknown) => { if (isMissing(error)) return undefined; throw error })
      if (found !== undefined && found.mtimeMs < limit) out.push(name)
    }
    return out
  }
}

function busy(message: string, details: Readonly<Record<string, unknown>>): SteleError {
  return new SteleError({ code: 'VAULT_BUSY', message, details, retryable: true })
}

/** Runs of chunks that are not there. */
export function missingRanges(present: readonly boolean[]): ChunkRange[] {
  const out: { first: number; last: number }[] = []
  for (const [i, there] of present.entries()) {
    if (there) continue
    const open = out.at(-1)
    if (open !== undefined && open.last === i - 1) open.last = i
    else out.push({ first: i, last: i })
  }
  return out
}

export type { Upload }
