/** Reads the parts of one snapshot and their entries, with one page of entries in memory at a time. */
import { join } from 'node:path'
import { equalBytes } from '../../primitives/bytes.ts'
import { errorCode, SteleError } from '../../primitives/error.ts'
import { sha256 } from '../../primitives/hash.ts'
import { readStored } from './files.ts'
import { invalidSnapshot, pageCount, PartOrder, partsPerPage, readPage } from './format.ts'
import type { ChunkEntry, ReadManifest } from './format.ts'

export interface NumberedEntry {
  readonly n: number
  readonly entry: ChunkEntry
}

const padded = (number: number): string => String(number).padStart(6, '0')

export const chunkName = (n: number): string => `${padded(n)}.part`

/** The subfolder that holds a page and its parts, in a snapshot of version 2. */
export const pageFolder = padded

export const pageFile = (page: number): string => `${pageFolder(page)}/entries`

export class SnapshotParts {
  readonly directory: string
  readonly read: ReadManifest

  constructor(directory: string, read: ReadManifest) {
    this.directory = directory
    this.read = read
  }

  /** The file of part `n`, relative to the snapshot's folder. */
  fileOf(n: number): string {
    const { manifest } = this.read
    if ('chunks' in manifest) return chunkName(n)
    return `${pageFolder(Math.floor(n / manifest.partsPerPage))}/${chunkName(n)}`
  }

  /** Part `n`, compared with its entry. Throws `SNAPSHOT_NOT_FOUND` or `SNAPSHOT_CHUNK_CORRUPT`. */
  async chunk(n: number, entry: ChunkEntry): Promise<Uint8Array> {
    const bytes = await this.#file(this.fileOf(n))
    checkChunk(entry, bytes, { height: Number(this.read.manifest.height), chunk: n })
    return bytes
  }

  /** The entries of one page, compared with the manifest. A manifest of version 1 is cut into pages. */
  async page(page: number): Promise<NumberedEntry[]> {
    const { manifest } = this.read
    const first = page * partsPerPage(manifest)
    const entries =
      'chunks' in manifest
        ? manifest.chunks.slice(first, first + partsPerPage(manifest))
        : readPage(manifest, page, await this.#file(pageFile(page)))
    return entries.map((entry, i) => ({ n: first + i, entry }))
  }

  /** The stored bytes of one page, compared with the manifest. Only version 2 stores pages. */
  async pageBytes(page: number): Promise<Uint8Array> {
    const { manifest } = this.read
    if ('chunks' in manifest) throw this.#notFound(pageFile(page))
    const bytes = await this.#file(pageFile(page))
    readPage(manifest, page, bytes)
    return bytes
  }

  /**
   * All entries in order. Throws `SNAPSHOT_INVALID` at the first entry that does not follow the one
   * before, and after the last if they do not make a whole snapshot.
   */
  async *entries(): AsyncGenerator<NumberedEntry> {
    const { manifest } = this.read
    const order = new PartOrder()
    let bytes = 0
    for (let page = 0; page < pageCount(manifest); page++) {
      for (const numbered of await this.page(page)) {
        order.add(numbered.entry)
        bytes += numbered.entry.bytes
        yield numbered
      }
    }
    order.end()
    if ('pages' in manifest && BigInt(bytes) !== manifest.bytes) {
      throw invalidSnapshot('the parts are as large as the manifest says', { bytes })
    }
  }

  /** The parts of the replay window or the block. They stand last, so no earlier page is read. */
  async lastParts(kind: 'window' | 'block'): Promise<Uint8Array[]> {
    const found: NumberedEntry[] = []
    for (let page = pageCount(this.read.manifest) - 1; page >= 0; page--) {
      const entries = await this.page(page)
      found.unshift(...entries.filter(({ entry }) => entry.kind === kind))
      if (entries.some(({ entry }) => entry.kind === 'state' || entry.kind === 'index')) break
    }
    const parts: Uint8Array[] = []
    for (const { n, entry } of found) parts.push(await this.chunk(n, entry))
    return parts
  }

  async #file(name: string): Promise<Uint8Array> {
    try {
      return await readStored(join(this.directory, name))
    } catch (error) {
      if (errorCode(error) !== 'ENOENT') throw error
      throw this.#notFound(name, error)
    }
  }

  #notFound(file: string, cause?: unknown): SteleError {
    return fileNotFound(Number(this.read.manifest.height), file, cause)
  }
}

export function fileNotFound(height: number, file: string, cause?: unknown): SteleError {
  return new SteleError({
    code: 'SNAPSHOT_NOT_FOUND',
    message: 'there is no such snapshot, or a file of it is gone',
    details: { height, file },
    cause,
  })
}

/** Throws `SNAPSHOT_CHUNK_CORRUPT` unless `bytes` are the part that the manifest names. */
export function checkChunk(
  entry: ChunkEntry,
  bytes: Uint8Array,
  details: Readonly<Record<string, unknown>>,
): void {
  if (bytes.length === entry.bytes && equalBytes(sha256(bytes), entry.hash)) return
  throw new SteleError({
    code: 'SNAPSHOT_CHUNK_CORRUPT',
    message: 'a part of a snapshot is not the one its manifest names',
    details: { ...details, bytes: bytes.length, expected: entry.bytes },
  })
}
