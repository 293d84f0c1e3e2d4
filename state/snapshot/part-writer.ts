/** Writes the parts of a snapshot to their files, and lists them for its manifest. */
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { syncDirectory, writeWhole } from '../../host/durable-file.ts'
import { SteleError } from '../../primitives/error.ts'
import { sha256 } from '../../primitives/hash.ts'
import { syncFile } from './folder.ts'
import { encodeManifest, encodePage, PAGED_VERSION, SNAPSHOT_LIMITS } from './format.ts'
import type { ChunkEntry, ManifestHead } from './format.ts'
import { chunkName, pageFile, pageFolder } from './parts.ts'
import { WHOLE_TREE, type TreePlace } from './tree.ts'

/** Parts are synced as they go: gigabytes of dirty pages would hold up the ledger's syncs. */
const SYNCS_AT_ONCE = 16

export class PartWriter {
  readonly pace: () => Promise<void>
  readonly #directory: string
  readonly #head: ManifestHead
  readonly #partsPerPage: number
  /** The entries of the unfinished page, or all entries in version 1. */
  #entries: ChunkEntry[] = []
  readonly #pages: Uint8Array[] = []
  #unsynced: string[] = []
  #count = 0
  #bytes = 0

  constructor(
    directory: string,
    head: ManifestHead,
    options: { readonly pace: () => Promise<void>; readonly partsPerPage?: number },
  ) {
    this.#directory = directory
    this.#head = head
    this.#partsPerPage = options.partsPerPage ?? SNAPSHOT_LIMITS.partsPerPage
    this.pace = options.pace
  }

  /** How many parts were written. */
  get count(): number {
    return this.#count
  }

  get #isPaged(): boolean {
    return this.#head.v === PAGED_VERSION
  }

  /** The folder of the next part. */
  get #folder(): string {
    return this.#isPaged ? join(this.#directory, pageFolder(this.#pages.length)) : this.#directory
  }

  /** Throws `SNAPSHOT_ABANDONED` if the manifest cannot list another part. */
  async write(
    kind: ChunkEntry['kind'],
    rows: number,
    bytes: Uint8Array,
    place: TreePlace = WHOLE_TREE,
  ): Promise<void> {
    this.#requireCapacity()
    // These calls only reach the page cache. On a busy event loop, each await would cost a turn.
    if (this.#entries.length === 0) mkdirSync(this.#folder, { recursive: true, mode: 0o700 })
    const path = join(this.#folder, chunkName(this.#count))
    writeFileSync(path, bytes, { mode: 0o600, flag: 'wx' })
    this.#unsynced.push(path)
    this.#entries.push({ kind, ...place, rows, bytes: bytes.length, hash: sha256(bytes) })
    this.#count++
    this.#bytes += bytes.length
    if (this.#unsynced.length >= SYNCS_AT_ONCE) await this.#syncParts()
    if (this.#isPaged && this.#entries.length === this.#partsPerPage) await this.#finishPage()
    await this.pace()
  }

  /** Makes all parts and pages durable, and returns the manifest. */
  async finish(): Promise<Uint8Array> {
    await this.#syncParts()
    if (!this.#isPaged) return encodeManifest({ ...this.#head, chunks: this.#entries })
    if (this.#entries.length > 0) await this.#finishPage()
    return encodeManifest({
      ...this.#head,
      parts: this.#count,
      bytes: BigInt(this.#bytes),
      partsPerPage: this.#partsPerPage,
      pages: this.#pages,
    })
  }

  #requireCapacity(): void {
    const partsMax = this.#isPaged
      ? SNAPSHOT_LIMITS.pagesMax * this.#partsPerPage
      : SNAPSHOT_LIMITS.chunksMax
    if (this.#count < partsMax) return
    const remedy = this.#isPaged ? '' : ' until the members vote for protocol 6'
    throw new SteleError({
      code: 'SNAPSHOT_ABANDONED',
      message: `the state is too large for a snapshot${remedy}`,
      details: { partsMax },
    })
  }

  async #syncParts(): Promise<void> {
    await Promise.all(this.#unsynced.map(syncFile))
    this.#unsynced = []
  }

  async #finishPage(): Promise<void> {
    const bytes = encodePage(this.#entries)
    await writeWhole(join(this.#directory, pageFile(this.#pages.length)), bytes)
    await syncDirectory(this.#folder)
    this.#pages.push(sha256(bytes))
    this.#entries = []
  }
}
