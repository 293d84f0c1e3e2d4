import { mkdir, open, readFile, readdir, rename, rm, stat } from 'node:fs/promises'
import { join } from 'node:path'
import { syncDirectory, writeWhole } from '../../host/durable-file.ts'
import { equalBytes } from '../../primitives/bytes.ts'
import { errorCode, SteleError } from '../../primitives/error.ts'
import { sha256 } from '../../primitives/hash.ts'
import { invalidSnapshot, readManifest } from './format.ts'
import type { ChunkEntry, ReadManifest } from './format.ts'
import { isUnreadable } from '../fs/unreadable.ts'

const MANIFEST = 'manifest'
const PROOF = 'proof'
const HEIGHT_DIGITS = 16

/** A file of a snapshot. One that the disk does not give back reads as empty: it is lost like an altered one, and whoever checks it finds damage. */
export async function readStored(path: string): Promise<Uint8Array> {
  try {
    const content = await readFile(path)
    return new Uint8Array(content.buffer, content.byteOffset, content.length)
  } catch (error) {
    if (!isUnreadable(error)) throw error
    return new Uint8Array(0)
  }
}

/** Makes the bytes of a file durable that was written by somebody else. */
export async function syncFile(path: string): Promise<void> {
  const file = await open(path, 'r')
  try {
    await file.datasync()
  } finally {
    await file.close()
  }
}

/** Names in a folder; none when there is no such folder. */
export async function namesIn(folder: string): Promise<string[]> {
  try {
    return (await readdir(folder)).sort()
  } catch (error) {
    if (errorCode(error) === 'ENOENT') return []
    throw error
  }
}

function exists(path: string): Promise<boolean> {
  return stat(path).then(() => true, (error: unknown) => {
    if (errorCode(error) === 'ENOENT') return false
    throw error
  })
}

/** Deletes one file at a time. A recursive `rm` queues them all, ahead of the ledger's next write. */
export async function removeGently(folder: string): Promise<void> {
  for (const name of await namesIn(folder)) await rm(join(folder, name), { recursive: true, force: true })
  await rm(folder, { recursive: true, force: true })
}

export const chunkName = (n: number): string => `${String(n).padStart(6, '0')}.part`

/** A folder with one snapshot per subfolder, named by its height. A subfolder without a manifest is unfinished; one without a proof of finality is not served yet. */
export class SnapshotFolder {
  readonly path: string
  readonly #chain: Uint8Array

  constructor(path: string, chain: Uint8Array) {
    this.path = path
    this.#chain = chain
  }

  of(height: number): string { return join(this.path, String(height).padStart(HEIGHT_DIGITS, '0')) }

  /** Heights of finished snapshots, ascending. */
  async heights(): Promise<number[]> {
    const heights: number[] = []
    for (const name of await namesIn(this.path)) {
      if (/^\d{16}$/.test(name) && await exists(join(this.path, name, MANIFEST))) heights.push(Number(name))
    }
    return heights
  }

  /** The manifest at a height, checked. `SNAPSHOT_NOT_FOUND`, or what `readManifest` throws. */
  async manifest(height: number): Promise<ReadManifest> {
    const read = readManifest(this.#chain, await this.#file(height, MANIFEST))
    if (Number(read.manifest.height) !== height) throw invalidSnapshot('a snapshot stands under its height', { height })
    return read
  }

  /** Bytes of the proof that the snapshot's block is final; undefined until there is one, and when the disk has lost it: then it can be made again. */
  async proof(height: number): Promise<Uint8Array | undefined> {
    const proof = await exists(join(this.of(height), PROOF)) ? await this.#file(height, PROOF) : undefined
    return proof?.length === 0 ? undefined : proof
  }

  async writeProof(height: number, proof: Uint8Array): Promise<void> {
    await writeWhole(join(this.of(height), PROOF), proof)
    await syncDirectory(this.of(height))
  }

  /** Part `n`, compared with the manifest's digest. `SNAPSHOT_NOT_FOUND`, `SNAPSHOT_CHUNK_CORRUPT`. */
  async chunk(height: number, n: number, entry: ChunkEntry): Promise<Uint8Array> {
    const bytes = await this.#file(height, chunkName(n))
    checkChunk(entry, bytes, { height, chunk: n })
    return bytes
  }

  /** Begins a snapshot: an empty folder that does not count until `finish`. */
  async begin(height: number): Promise<string> {
    const folder = `${this.of(height)}.new`
    await rm(folder, { recursive: true, force: true })
    await mkdir(folder, { recursive: true, mode: 0o700 })
    return folder
  }

  async finish(height: number, manifest: Uint8Array): Promise<void> {
    const folder = `${this.of(height)}.new`
    await writeWhole(join(folder, MANIFEST), manifest)
    await syncDirectory(folder)
    await rm(this.of(height), { recursive: true, force: true })
    await rename(folder, this.of(height))
    await syncDirectory(this.path)
  }

  async remove(height: number): Promise<void> {
    // Without its manifest it does not count any more, whatever a crash leaves of the rest.
    await rm(join(this.of(height), MANIFEST), { force: true })
    await removeGently(this.of(height))
  }

  /** Deletes what an earlier run left unfinished. */
  async sweep(): Promise<void> {
    const finished = new Set((await this.heights()).map((height) => this.of(height)))
    for (const name of await namesIn(this.path)) if (!finished.has(join(this.path, name))) await rm(join(this.path, name), { recursive: true, force: true })
  }

  async #file(height: number, name: string): Promise<Uint8Array> {
    try {
      return await readStored(join(this.of(height), name))
    } catch (error) {
      if (errorCode(error) !== 'ENOENT') throw error
      throw new SteleError({ code: 'SNAPSHOT_NOT_FOUND', message: 'there is no such snapshot, or a file of it is gone', details: { height, file: name }, cause: error })
    }
  }
}

/** Throws `SNAPSHOT_CHUNK_CORRUPT` unless `bytes` are the part that the manifest names. */
export function checkChunk(entry: ChunkEntry, bytes: Uint8Array, details: Readonly<Record<string, unknown>>): void {
  if (bytes.length === entry.bytes && equalBytes(sha256(bytes), entry.hash)) return
  throw new SteleError({ code: 'SNAPSHOT_CHUNK_CORRUPT', message: 'a part of a snapshot is not the one its manifest names', details: { ...details, bytes: bytes.length, expected: entry.bytes } })
}
