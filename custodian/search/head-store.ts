/**
 * Keeps the custodian's copies of segment heads, by blob id in hex. A large segment of the search
 * index is stored in parts, and its head lists them, each with a filter of its terms.
 */
import { join } from 'node:path'
import { fromHex, toHex } from '../../primitives/bytes.ts'
import { SEARCH_LIMITS } from '../../primitives/calls/search.ts'
import { Head } from '../../privacy/search/parts.ts'
import type { Part, PartEntry } from '../../privacy/search/parts.ts'
import { EncryptedFiles } from '../../storage/encrypted-files.ts'
import { readIfIntact } from './index-files.ts'

/**
 * Parses a head. It copies what it reads, so that the list of parts does not keep the filters in
 * memory.
 */
const parseHead = (bytes: Uint8Array): Promise<Head> =>
  Head.open(async ({ at, length }) => new Uint8Array(bytes.subarray(at, at + length)))

export class HeadStore {
  readonly #files: EncryptedFiles
  readonly #parts = new Map<string, readonly PartEntry[]>()

  constructor(directory: string, masterKey: Uint8Array) {
    const options = {
      directory: join(directory, 'heads'),
      valueBytesMax: SEARCH_LIMITS.segmentBytesMax,
    }
    this.#files = new EncryptedFiles(options, masterKey)
  }

  /** Opens the store, and loads each head's list of parts. */
  async start(onDamaged: (error: unknown) => void): Promise<void> {
    await this.#files.start()
    for await (const { id, value } of this.#files.entries(onDamaged))
      this.#parts.set(toHex(id), (await parseHead(value)).parts)
  }

  /** Lists a head's parts from memory. Undefined if no head with this blob id is stored. */
  parts(blob: string): readonly PartEntry[] | undefined {
    return this.#parts.get(blob)
  }

  /**
   * Reads a head's parts together with their filters. Undefined if the file is lost, in which case
   * the head is forgotten.
   */
  async withFilters(blob: string): Promise<Part[] | undefined> {
    const bytes = await readIfIntact(this.#files, fromHex(blob))
    if (bytes === undefined) {
      await this.#delete(blob)
      return undefined
    }
    const head = await parseHead(bytes)
    return head.withFilters()
  }

  async add(blob: string, bytes: Uint8Array): Promise<void> {
    await this.#files.put(fromHex(blob), bytes)
    this.#parts.set(blob, (await parseHead(bytes)).parts)
  }

  /** Deletes all heads but these. */
  async keepOnly(blobs: readonly string[]): Promise<void> {
    for (const blob of this.#parts.keys()) if (!blobs.includes(blob)) await this.#delete(blob)
  }

  async #delete(blob: string): Promise<void> {
    await this.#files.delete(fromHex(blob))
    this.#parts.delete(blob)
  }
}
