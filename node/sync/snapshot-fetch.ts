import { mkdir } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { encode } from '../../primitives/codec.ts'
import { SteleError, errorCode } from '../../primitives/error.ts'
import type { Logger } from '../../primitives/ports.ts'
import type { SyncProtocol } from '../../p2p/sync-protocol.ts'
import { syncDirectory, writeWhole } from '../../host/durable-file.ts'
import { SNAPSHOT_LIMITS, pageCount, partCount, partsPerPage, readPage, totalBytes } from '../../state/snapshot/format.ts'
import type { PagedManifest, ReadManifest } from '../../state/snapshot/format.ts'
import type { SnapshotInstall } from '../../state/snapshot/install.ts'
import { SnapshotParts, checkChunk, pageFile } from '../../state/snapshot/parts.ts'
import type { NumberedEntry } from '../../state/snapshot/parts.ts'
import { SNAPSHOT_METHODS, chunkQuery, pageQuery } from './snapshot-server.ts'

export interface FetchProgress { readonly height: number; readonly parts: number; readonly of: number; readonly bytes: number; readonly bytesOf: number }

export interface FetchPorts {
  readonly sync: Pick<SyncProtocol, 'request'>
  readonly nodes: readonly number[]
  readonly logger: Logger
  readonly signal: AbortSignal
  readonly blame: (node: number, code: string) => void
  readonly onProgress: (progress: FetchProgress) => void
}

/** Requests under way to one member; each brings at most one part. */
const PER_NODE = 2
/** A member that failed so often in a row is left alone until the rest is done. */
const FAILURES_MAX = 3
const CHUNK_TIMEOUT_MS = 30_000
/** A member whose connection broke is usually back in a moment, so that is not its failure until it has been waited for so often in a row, by both requests together. */
const ABSENCE_WAIT_MS = 1_000
const ABSENCE_WAITS_MAX = 30

/** What happened in a row with one member. */
interface Trouble { failures: number; waits: number }

/** A page or a part that is missing. `name` says which, for the log. */
interface Download {
  readonly name: { readonly page: number } | { readonly chunk: number }
  readonly fetch: (node: number, signal: AbortSignal) => Promise<void>
  readonly refusedBy: Set<number>
}

/**
 * Fetches every part that is not installed yet, from all `nodes` at once, keeps it in `directory` and installs it. A part that is not the one the manifest names, or does not prove itself, is refused,
 * counts against its sender and is asked of another. Resolves when all are installed and kept for good. Throws `SNAPSHOT_UNAVAILABLE` when no member is left to ask.
 * It works through one page of parts at a time, so its memory does not depend on the snapshot's size.
 */
export async function fetchParts(directory: string, read: ReadManifest, install: SnapshotInstall, ports: FetchPorts): Promise<void> {
  await mkdir(directory, { recursive: true, mode: 0o700 })
  await new PartsFetch(directory, read, install, ports).run()
  // Their names, and that of the folder: a power cut must not take from a snapshot what this node then stands on alone.
  for (const folder of [directory, dirname(directory)]) await syncDirectory(folder)
}

class PartsFetch {
  readonly #stored: SnapshotParts
  readonly #install: SnapshotInstall
  readonly #ports: FetchPorts
  readonly #totalBytes: number
  readonly #waiting: Download[] = []
  /** Kept from page to page, so that a silent member does not delay each of them. */
  readonly #troubles = new Map<number, Trouble>()
  #parts = 0
  #bytes = 0

  constructor(directory: string, read: ReadManifest, install: SnapshotInstall, ports: FetchPorts) {
    this.#stored = new SnapshotParts(directory, read)
    this.#install = install
    this.#ports = ports
    this.#totalBytes = totalBytes(read.manifest)
  }

  async run(): Promise<void> {
    const { manifest } = this.#stored.read
    if ('pages' in manifest) await this.#fetchPages(manifest)
    const pagesDone = await this.#install.pagesDone()
    // This also checks that the entries make a whole snapshot, before any part is fetched.
    for await (const part of this.#stored.entries()) {
      this.#ports.signal.throwIfAborted()
      if (part.n < pagesDone * partsPerPage(manifest)) this.#count(part)
    }
    for (let page = pagesDone; page < pageCount(manifest); page++) {
      await this.#fetchPartsOfPage(page)
      await this.#install.notePagesDone(page + 1)
    }
  }

  async #fetchPages(manifest: PagedManifest): Promise<void> {
    for (const page of manifest.pages.keys()) {
      this.#ports.signal.throwIfAborted()
      if (await this.#stored.pageBytes(page).catch(noneStored) !== undefined) continue
      this.#waiting.push({ name: { page }, refusedBy: new Set(), fetch: (node, signal) => this.#fetchPage(node, manifest, page, signal) })
      if (this.#waiting.length === SNAPSHOT_LIMITS.partsPerPage) await this.#fetchWaiting()
    }
    await this.#fetchWaiting()
  }

  async #fetchPartsOfPage(page: number): Promise<void> {
    const parts = await this.#stored.page(page)
    for (const part of parts) {
      this.#ports.signal.throwIfAborted()
      if (await this.#takeStored(part)) continue
      this.#waiting.push({ name: { chunk: part.n }, refusedBy: new Set(), fetch: (node, signal) => this.#fetchPart(node, part, signal) })
    }
    this.#tell()
    await this.#fetchWaiting()
    await syncDirectory(dirname(this.#pathOf(parts[0]!)))
  }

  async #fetchWaiting(): Promise<void> {
    while (this.#waiting.length > 0) {
      const before = this.#waiting.length
      const asksAll = this.#troubles.size === 0
      const ended = new AbortController()
      const signal = AbortSignal.any([this.#ports.signal, ended.signal])
      const drains = this.#ports.nodes.flatMap((node) => {
        const trouble = this.#troubles.get(node) ?? { failures: 0, waits: 0 }
        this.#troubles.set(node, trouble)
        return Array.from({ length: PER_NODE }, () => this.#drain(node, trouble, signal))
      })
      // Whoever hears of a failure closes the database and deletes the folder: nobody may write there any more.
      await Promise.all(drains).finally(() => {
        ended.abort()
        return Promise.allSettled(drains)
      })
      this.#ports.signal.throwIfAborted()
      if (this.#waiting.length === before && asksAll) throw this.#unavailable()
      if (this.#waiting.length > 0) this.#troubles.clear()
    }
  }

  #unavailable(): SteleError {
    const { manifest } = this.#stored.read
    return new SteleError({ code: 'SNAPSHOT_UNAVAILABLE', message: 'no member serves the missing parts now', details: { height: Number(manifest.height), missing: partCount(manifest) - this.#parts }, retryable: true })
  }

  /** A part that an earlier run left here. */
  async #takeStored(part: NumberedEntry): Promise<boolean> {
    const { n, entry } = part
    const bytes = await this.#stored.chunk(n, entry).catch(noneStored)
    if (bytes === undefined) return false
    if (!(await this.#install.has(n))) await this.#install.take(n, entry, bytes)
    this.#count(part)
    return true
  }

  async #drain(node: number, trouble: Trouble, signal: AbortSignal): Promise<void> {
    while (trouble.failures < FAILURES_MAX && !signal.aborted) {
      const at = this.#waiting.findIndex(({ refusedBy }) => !refusedBy.has(node))
      if (at === -1) return
      const download = this.#waiting.splice(at, 1)[0]!
      try {
        await download.fetch(node, signal)
        trouble.failures = trouble.waits = 0
      } catch (error) {
        this.#waiting.push(download)
        // What the database here says is no member's doing, and no other member helps.
        if (signal.aborted || !(error instanceof SteleError) || error.code.startsWith('STATE_')) throw error
        if (error.code === 'P2P_UNREACHABLE' && trouble.waits++ < ABSENCE_WAITS_MAX) {
          await delay(ABSENCE_WAIT_MS, undefined, { signal }).catch(() => undefined) // Stopping ends the loop.
          continue
        }
        trouble.failures++
        this.#refuse(node, download, error)
      }
    }
  }

  async #fetchPage(node: number, manifest: PagedManifest, page: number, signal: AbortSignal): Promise<void> {
    const bytes = await this.#ports.sync.request(node, SNAPSHOT_METHODS.page, encode(pageQuery, { height: manifest.height, page }), { signal, timeoutMs: CHUNK_TIMEOUT_MS, maxBytes: SNAPSHOT_LIMITS.pageBytesMax })
    readPage(manifest, page, bytes)
    const path = join(this.#stored.directory, pageFile(page))
    await mkdir(dirname(path), { recursive: true, mode: 0o700 })
    await writeWhole(path, bytes)
    for (const folder of [dirname(path), this.#stored.directory]) await syncDirectory(folder)
  }

  async #fetchPart(node: number, part: NumberedEntry, signal: AbortSignal): Promise<void> {
    const { sync } = this.#ports
    const { manifest } = this.#stored.read
    const { n, entry } = part
    const bytes = await sync.request(node, SNAPSHOT_METHODS.chunk, encode(chunkQuery, { height: manifest.height, chunk: n }), { signal, timeoutMs: CHUNK_TIMEOUT_MS, maxBytes: entry.bytes + 1 })
    checkChunk(entry, bytes, { node, chunk: n })
    await writeWhole(this.#pathOf(part), bytes)
    // Parts that arrive together share one sync of the database.
    await this.#install.take(n, entry, bytes)
    this.#count(part)
    this.#tell()
  }

  #pathOf({ n }: NumberedEntry): string {
    return join(this.#stored.directory, this.#stored.fileOf(n))
  }

  #refuse(node: number, { name, refusedBy }: Download, error: SteleError): void {
    refusedBy.add(node)
    const wrong = error.code === 'SNAPSHOT_CHUNK_CORRUPT' || error.code === 'SNAPSHOT_INVALID'
    this.#ports.logger[wrong ? 'warn' : 'debug']({ node, ...name, code: error.code, details: error.details }, wrong ? 'a member served a part that cannot be taken; another is asked' : 'a member does not serve a part')
    if (wrong) this.#ports.blame(node, error.code)
  }

  #count({ entry }: NumberedEntry): void {
    this.#parts++
    this.#bytes += entry.bytes
  }

  #tell(): void {
    const { manifest } = this.#stored.read
    this.#ports.onProgress({ height: Number(manifest.height), parts: this.#parts, of: partCount(manifest), bytes: this.#bytes, bytesOf: this.#totalBytes })
  }
}

/** A file of an earlier run that is missing or damaged is fetched again. */
function noneStored(error: unknown): undefined {
  if (errorCode(error) !== 'SNAPSHOT_NOT_FOUND' && errorCode(error) !== 'SNAPSHOT_CHUNK_CORRUPT') throw error
  return undefined
}
