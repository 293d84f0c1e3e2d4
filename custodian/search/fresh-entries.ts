/** Holds the entries that came with a pack's keys until they are indexed, so that none is fetched. */
import { LRUCache } from 'lru-cache'
import { parseDescriptor } from '../../client/packs/descriptor.ts'
import type { OpenPack, Plaintext } from '../../custodian-api/messages/pack-keys.ts'
import { FULL_SPEED, gently } from '../../host/gently.ts'
import { toHex } from '../../primitives/bytes.ts'
import type { ChartEntry } from '../../primitives/calls/charts/chart-log.ts'
import {
  readEntries,
  type ReadEntry,
  type ReadParts,
} from '../../institution/charts/read-entries.ts'

const BYTES = { all: 32 * 1024 * 1024, overhead: 512 } as const
/** The entries of a pack that is never registered stay in memory this long. */
const KEPT_MS = 60_000

export class FreshEntries {
  /** The plaintexts, by pack and slot. */
  readonly #packs = new LRUCache<string, Map<number, Plaintext>>({
    maxSize: BYTES.all,
    ttl: KEPT_MS,
    ttlAutopurge: true,
  })
  /** Counts the calls of `clear`, so that a running read notices an erasure. */
  #clearings = 0

  /**
   * Holds a pack's plaintexts. Call it once the key store has accepted the keys, so that only their
   * holder can give terms.
   */
  add({ pack, entries }: OpenPack): void {
    const slots = new Map<number, Plaintext>()
    let size = 0
    for (const { slot, plain } of entries) {
      if (plain === null) continue
      slots.set(slot, plain)
      size += BYTES.overhead + plain.descriptor.length + plain.content.length
    }
    if (size > 0) this.#packs.set(toHex(pack), slots, { size })
  }

  /** As `readEntries`, but it fetches only the entries that are not here. */
  async *read(parts: ReadParts, entries: readonly ChartEntry[]): AsyncGenerator<ReadEntry> {
    const pause = gently(parts.signal, FULL_SPEED)
    // All are looked up now, because another reader may take them during a pause.
    const cachedPlaintexts = entries.map(({ pack, slot }) =>
      this.#packs.get(toHex(pack.pack))?.get(slot),
    )
    const clearings = this.#clearings
    for (const [at, plain] of cachedPlaintexts.entries()) {
      // After an erasure, the remaining plaintexts are dropped. Their entries are then fetched
      // below, which succeeds only if their keys still exist.
      if (clearings !== this.#clearings) cachedPlaintexts[at] = undefined
      if (plain === undefined || cachedPlaintexts[at] === undefined) continue
      yield {
        entry: entries[at]!,
        descriptor: parseDescriptor(plain.descriptor),
        bytes: plain.content,
      }
      await pause()
    }
    const others = entries.filter((_, at) => cachedPlaintexts[at] === undefined)
    yield* readEntries(parts, others)
  }

  /** Removes an entry, and returns it if it was here. */
  take({ pack, slot }: ChartEntry): Plaintext | undefined {
    const name = toHex(pack.pack)
    const slots = this.#packs.get(name)
    const plain = slots?.get(slot)
    slots?.delete(slot)
    if (slots?.size === 0) this.#packs.delete(name)
    return plain
  }

  /** Forgets all plaintexts, including those that a running `read` has yet to yield. */
  clear(): void {
    this.#clearings++
    this.#packs.clear()
  }
}
