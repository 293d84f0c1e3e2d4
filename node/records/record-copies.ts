import { setImmediate } from 'node:timers/promises'
import { toHex } from '../../primitives/bytes.ts'
import { errorCode } from '../../primitives/error.ts'
import type { Logger } from '../../primitives/ports.ts'
import { readVersion, readerOf } from '../../contracts/index.ts'
import { isErasedInFormatOne } from '../../contracts/charts/read.ts'
import { keptFinder, keptPages } from '../../contracts/charts/kept-packs.ts'
import { heads, packs } from '../../contracts/charts/tables.ts'
import { versions } from '../../contracts/records/tables.ts'
import { segments } from '../../contracts/search/tables.ts'
import { segmentRecord } from '../../primitives/calls/search.ts'
import type { WorldState } from '../../state/world/world-state.ts'
import type { BlobReader } from '../../vault/replication/blob-reader.ts'
import { BlobSieve } from '../../vault/blobs/bloom-filter.ts'
import { fetchBlob, holdersOf } from '../../vault/replication/copies.ts'
import type { StoredVersion } from '../../vault/replication/copies.ts'
import type { BlobStore, VaultNode } from '../../vault/ports.ts'
import { storedPacks } from '../chain/stored-packs.ts'
import { isSegmentNeeded, segmentAt } from '../chain/stored-segments.ts'
import { tableKeys } from './table-keys.ts'

/** How long a blob that no version names waits for its registration, which follows its receipts within minutes. */
const UNNAMED_KEPT_MS = 24 * 3_600_000
/** Blobs looked at between two pauses. */
const BLOBS_AT_ONCE = 1_000

export interface RecordCopiesPorts {
  readonly world: WorldState
  readonly store: BlobStore
  readonly reader: BlobReader
  readonly self: number
  /** The voters of now, this node among them. */
  readonly nodes: () => readonly Pick<VaultNode, 'node' | 'member'>[]
  readonly copies: () => number
  /** Block time of the state: what was registered up to then is in it. */
  readonly timeMs: () => number
  /** The node's clock. Default: `timeMs`. */
  readonly nowMs?: () => number
  /** Resolves when the state as it is now is final. Without it, the state counts as final. */
  readonly whenFinal?: (signal: AbortSignal) => Promise<void>
  readonly logger: Logger
}

/** Keeps as many copies of each record as the chain asks for, whoever leaves: a node that is to have one and lacks it fetches it from the others. */
export class RecordCopies {
  readonly #ports: RecordCopiesPorts

  constructor(ports: RecordCopiesPorts) {
    this.#ports = ports
  }

  /** Looks at every version once; `pause` is awaited after each page of them and each blob that was fetched. Resolves with how many came, and how many nobody could give. */
  async complete(signal: AbortSignal, pause: () => Promise<void>): Promise<{ readonly fetched: number; readonly missing: number }> {
    const { store, reader, self, nodes, copies, logger } = this.#ports
    const count = { fetched: 0, missing: 0 }
    for await (const version of this.#stored(signal, pause)) {
      if (!holdersOf(version, nodes(), copies()).includes(self)) continue
      for (const blob of version.blobs) {
        if (await store.has(blob)) continue
        try {
          await fetchBlob(blob, store, reader, signal)
          count.fetched++
        } catch (error) {
          signal.throwIfAborted()
          const code = errorCode(error)
          if (code === 'VAULT_QUOTA' || code === 'VAULT_DISK_FULL') throw error // So would all that follow.
          count.missing++
          logger.debug({ blob: toHex(blob), record: toHex(version.record), code }, 'a copy that this node is to keep cannot be had now')
        }
        await pause()
      }
    }
    return count
  }

  /**
   * Removes blobs that came more than a day ago and that no registered version names: what was uploaded and never registered. Their age counts to the ledger's time, not the clock's, so a node
   * whose state is behind, or empty, does not take records that it has not heard of for abandoned. Resolves with how many went.
   */
  async removeUnnamed(signal: AbortSignal, pause: () => Promise<void>): Promise<number> {
    const { store, timeMs } = this.#ports
    // Read first: what is registered while this goes on has younger blobs.
    const sinceMs = timeMs() - UNNAMED_KEPT_MS
    const named = new BlobSieve()
    for await (const { blobs } of this.#stored(signal, pause)) for (const blob of blobs) named.add(blob)
    await this.#ports.whenFinal?.(signal)
    let [seen, removed] = [0, 0]
    for await (const blob of store.list()) {
      signal.throwIfAborted()
      if (!named.mayHave(blob) && (await store.deleteOlder(blob, sinceMs))) removed++
      if (++seen % BLOBS_AT_ONCE === 0) await pause()
    }
    return removed
  }

  /** Removes the blobs of erased records. A blob stays if another record names it too, which takes a look at every record. */
  async removeErased(blobs: readonly Uint8Array[], signal: AbortSignal): Promise<void> {
    const { store, whenFinal } = this.#ports
    const unnamed = new Map<string, Uint8Array>()
    for (const blob of blobs) if ((await store.stat(blob)) !== undefined) unnamed.set(toHex(blob), blob)
    if (unnamed.size === 0) return
    for await (const stored of this.#stored(signal, () => setImmediate(), this.#packsNaming(unnamed, signal))) {
      for (const blob of stored.blobs) unnamed.delete(toHex(blob))
      await setImmediate() // Reading a large chart takes milliseconds, and consensus shares this thread.
    }
    await whenFinal?.(signal)
    for (const blob of unnamed.values()) await store.delete(blob)
  }

  async* #allPacks(signal: AbortSignal, pause: () => Promise<void>): AsyncGenerator<StoredVersion> {
    const { world } = this.#ports
    for await (const subject of tableKeys(world, heads, signal, pause)) {
      for (const page of keptPages(() => readerOf(world.view()), subject)) {
        yield* storedPacks(readerOf(world.view()), page)
        await setImmediate(undefined, { signal })
      }
    }
  }

  /** It reads a chart only for the packs that name one of these blobs. */
  async* #packsNaming(blobs: ReadonlyMap<string, unknown>, signal: AbortSignal): AsyncGenerator<StoredVersion> {
    const { world } = this.#ports
    for await (const pack of tableKeys(world, packs, signal, () => setImmediate())) {
      const reader = readerOf(world.view())
      const row = reader.get(packs, pack)
      if (row === undefined || ![row, ...row.files].some(({ blob }) => blobs.has(toHex(blob)))) continue
      if (reader.get(heads, row.subject)!.erased) continue
      yield* storedPacks(reader, [{ pack, slots: keptFinder(reader)(pack) }])
      await setImmediate()
    }
  }

  /** Every version of format 1, then every pack, without what was erased; then the segments of the search index. */
  async* #stored(signal: AbortSignal, pause: () => Promise<void>, packed = this.#allPacks(signal, pause)): AsyncGenerator<StoredVersion> {
    const { world } = this.#ports
    for await (const key of tableKeys(world, versions, signal, pause)) {
      const [record, number] = [key.subarray(0, 32), new DataView(key.buffer, key.byteOffset + 32, 4).getUint32(0)]
      if (isErasedInFormatOne(readerOf(world.view()), record)) continue
      const found = readVersion(readerOf(world.view()), record, number)
      if (found !== undefined) yield { record, nodes: found.nodes, custodians: found.custodians, blobs: found.sections.map(({ blob }) => blob) }
    }
    yield* packed
    for await (const key of tableKeys(world, segments, signal, pause)) {
      const reader = readerOf(world.view())
      const { member, id, row } = segmentAt(reader, key)
      // The ledger's time stands still without transactions, and a retired segment must go all the same.
      const nowMs = this.#ports.nowMs?.() ?? this.#ports.timeMs()
      if (isSegmentNeeded(reader, member, row, nowMs)) yield { record: segmentRecord(member, id), nodes: row.nodes, custodians: [member], blobs: [row.blob] }
    }
  }
}
