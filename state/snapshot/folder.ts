import { mkdir, open, readdir, rename, rm, stat } from 'node:fs/promises'
import { join } from 'node:path'
import { syncDirectory, writeWhole } from '../../host/durable-file.ts'
import { errorCode } from '../../primitives/error.ts'
import { readStored, removeGently } from './files.ts'
import { invalidSnapshot, readManifest } from './format.ts'
import type { ReadManifest } from './format.ts'
import { SnapshotParts, fileNotFound } from './parts.ts'

const MANIFEST = 'manifest'
const PROOF = 'proof'
const HEIGHT_DIGITS = 16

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

  /** The parts of the snapshot with this manifest. */
  parts(read: ReadManifest): SnapshotParts { return new SnapshotParts(this.of(Number(read.manifest.height)), read) }

  /** Begins a snapshot: an empty folder that does not count until `finish`. */
  async begin(height: number): Promise<string> {
    const folder = `${this.of(height)}.new`
    await removeGently(folder)
    await mkdir(folder, { recursive: true, mode: 0o700 })
    return folder
  }

  async finish(height: number, manifest: Uint8Array): Promise<void> {
    const folder = `${this.of(height)}.new`
    await writeWhole(join(folder, MANIFEST), manifest)
    await syncDirectory(folder)
    await this.remove(height)
    await rename(folder, this.of(height))
    await syncDirectory(this.path)
  }

  /** Makes a snapshot a leftover. Without its manifest it does not count any more, whatever a crash leaves of the rest. */
  async discard(height: number): Promise<void> {
    await rm(join(this.of(height), MANIFEST), { force: true })
  }

  /** If `signal` aborts, the remaining files are a leftover. */
  async remove(height: number, signal?: AbortSignal): Promise<void> {
    await this.discard(height)
    await removeGently(this.of(height), signal)
  }

  /** The paths of everything here that is no finished snapshot. */
  async leftovers(): Promise<string[]> {
    const finished = new Set((await this.heights()).map((height) => this.of(height)))
    return (await namesIn(this.path)).map((name) => join(this.path, name)).filter((path) => !finished.has(path))
  }

  async #file(height: number, name: string): Promise<Uint8Array> {
    try {
      return await readStored(join(this.of(height), name))
    } catch (error) {
      if (errorCode(error) !== 'ENOENT') throw error
      throw fileNotFound(height, name, error)
    }
  }
}
