import { mkdir } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { encode } from '../../primitives/codec.ts'
import { SteleError, errorCode } from '../../primitives/error.ts'
import type { Logger } from '../../primitives/ports.ts'
import type { SyncProtocol } from '../../p2p/sync-protocol.ts'
import { syncDirectory, writeWhole } from '../../host/durable-file.ts'
import { checkChunk, chunkName, readStored } from '../../state/snapshot/folder.ts'
import type { ReadManifest } from '../../state/snapshot/format.ts'
import type { SnapshotInstall } from '../../state/snapshot/install.ts'
import { SNAPSHOT_METHODS, chunkQuery } from './snapshot-server.ts'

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

/**
 * Fetches every part that is not installed yet, from all `nodes` at once, keeps it in `directory` and installs it. A part that is not the one the manifest names, or does not prove itself, is refused,
 * counts against its sender and is asked of another. Resolves when all are installed and kept for good. Throws `SNAPSHOT_UNAVAILABLE` when no member is left to ask.
 */
export async function fetchParts(directory: string, read: ReadManifest, install: SnapshotInstall, ports: FetchPorts): Promise<void> {
  await mkdir(directory, { recursive: true, mode: 0o700 })
  await new PartsFetch(directory, read, install, ports).run()
  // Their names, and that of the folder: a power cut must not take from a snapshot what this node then stands on alone.
  for (const folder of [directory, dirname(directory)]) await syncDirectory(folder)
}

class PartsFetch {
  readonly #directory: string
  readonly #read: ReadManifest
  readonly #install: SnapshotInstall
  readonly #ports: FetchPorts
  readonly #waiting: number[] = []
  readonly #refusedBy = new Map<number, Set<number>>()
  /** Parts are installed one after the other; fetching goes on meanwhile. */
  #installing: Promise<void> = Promise.resolve()
  #parts = 0
  #bytes = 0

  constructor(directory: string, read: ReadManifest, install: SnapshotInstall, ports: FetchPorts) {
    this.#directory = directory
    this.#read = read
    this.#install = install
    this.#ports = ports
  }

  async run(): Promise<void> {
    const { chunks } = this.#read.manifest
    for (const n of chunks.keys()) {
      if (!(await this.#takeStored(n))) this.#waiting.push(n)
    }
    this.#tell()
    while (this.#parts < chunks.length) {
      const before = this.#parts
      const ended = new AbortController()
      const signal = AbortSignal.any([this.#ports.signal, ended.signal])
      const drains = this.#ports.nodes.flatMap((node) => {
        const trouble: Trouble = { failures: 0, waits: 0 }
        return Array.from({ length: PER_NODE }, () => this.#drain(node, trouble, signal))
      })
      // Whoever hears of a failure closes the database and deletes the folder: nobody may write there any more.
      await Promise.all(drains).finally(() => {
        ended.abort()
        return Promise.allSettled(drains)
      })
      await this.#installing
      this.#ports.signal.throwIfAborted()
      if (this.#parts === before) throw new SteleError({ code: 'SNAPSHOT_UNAVAILABLE', message: 'no member serves the missing parts now', details: { height: Number(this.#read.manifest.height), missing: chunks.length - this.#parts }, retryable: true })
    }
  }

  /** A part that an earlier run left here. */
  async #takeStored(n: number): Promise<boolean> {
    const entry = this.#read.manifest.chunks[n]!
    let bytes
    try {
      bytes = await readStored(join(this.#directory, chunkName(n)))
      checkChunk(entry, bytes, { chunk: n })
    } catch (error) {
      if (errorCode(error) !== 'ENOENT' && errorCode(error) !== 'SNAPSHOT_CHUNK_CORRUPT') throw error
      return false
    }
    if (!this.#install.has(n)) await this.#install.take(n, bytes)
    this.#count(n)
    return true
  }

  async #drain(node: number, trouble: Trouble, signal: AbortSignal): Promise<void> {
    while (trouble.failures < FAILURES_MAX && !signal.aborted) {
      const at = this.#waiting.findIndex((n) => this.#refusedBy.get(n)?.has(node) !== true)
      if (at === -1) return
      const [n] = this.#waiting.splice(at, 1)
      try {
        await this.#fetch(node, n!, signal)
        trouble.failures = trouble.waits = 0
      } catch (error) {
        this.#waiting.push(n!)
        // What the database here says is no member's doing, and no other member helps.
        if (signal.aborted || !(error instanceof SteleError) || error.code.startsWith('STATE_')) throw error
        if (error.code === 'P2P_UNREACHABLE' && trouble.waits++ < ABSENCE_WAITS_MAX) {
          await delay(ABSENCE_WAIT_MS, undefined, { signal }).catch(() => undefined) // Stopping ends the loop.
          continue
        }
        trouble.failures++
        this.#refuse(node, n!, error)
      }
    }
  }

  async #fetch(node: number, n: number, signal: AbortSignal): Promise<void> {
    const { sync } = this.#ports
    const { manifest } = this.#read
    const entry = manifest.chunks[n]!
    const bytes = await sync.request(node, SNAPSHOT_METHODS.chunk, encode(chunkQuery, { height: manifest.height, chunk: n }), { signal, timeoutMs: CHUNK_TIMEOUT_MS, maxBytes: entry.bytes + 1 })
    checkChunk(entry, bytes, { node, chunk: n })
    await writeWhole(join(this.#directory, chunkName(n)), bytes)
    const installed = this.#installing.then(() => this.#install.take(n, bytes))
    this.#installing = installed.catch(() => undefined) // Who brought this part hears of its failure below; the next part has its own turn.
    await installed
    this.#count(n)
    this.#tell()
  }

  #refuse(node: number, n: number, error: SteleError): void {
    const refused = this.#refusedBy.get(n) ?? new Set()
    refused.add(node)
    this.#refusedBy.set(n, refused)
    const wrong = error.code === 'SNAPSHOT_CHUNK_CORRUPT' || error.code === 'SNAPSHOT_INVALID'
    this.#ports.logger[wrong ? 'warn' : 'debug']({ node, chunk: n, code: error.code, details: error.details }, wrong ? 'a member served a part that cannot be taken; another is asked' : 'a member does not serve a part')
    if (wrong) this.#ports.blame(node, error.code)
  }

  #count(n: number): void {
    this.#parts++
    this.#bytes += this.#read.manifest.chunks[n]!.bytes
  }

  #tell(): void {
    const { chunks, height } = this.#read.manifest
    this.#ports.onProgress({ height: Number(height), parts: this.#parts, of: chunks.length, bytes: this.#bytes, bytesOf: chunks.reduce((sum, chunk) => sum + chunk.bytes, 0) })
  }
}
