/** Deletes the blobs of retired segments, and the shares of replaced dealings. */
import { setImmediate } from 'node:timers/promises'
import { readParameters } from '../../contracts/membership/members.ts'
import { indexes } from '../../contracts/search/tables.ts'
import { repeat } from '../../host/repeat.ts'
import type { Clock, Logger } from '../../primitives/ports.ts'
import type { WorldState } from '../../state/world/world-state.ts'
import { isSegmentNeeded, segmentAt } from '../chain/stored-segments.ts'
import type { LedgerState } from '../records/final-state.ts'
import type { PackInventory } from '../records/pack-inventory.ts'
import type { RecordCopies } from '../records/record-copies.ts'
import { tableKeys } from '../records/table-keys.ts'
import type { SearchKeyStore } from './key-store.ts'

const SCHEDULE = { firstMs: 60_000, intervalMs: 600_000, retryMs: 60_000 } as const
const ROWS_AT_ONCE = 256

export interface IndexCleanupParts {
  readonly world: Pick<WorldState, 'read'>
  readonly ledger: LedgerState
  readonly inventory: Pick<PackInventory, 'complete' | 'map'>
  readonly blobs: Pick<RecordCopies, 'removeErased'>
  readonly keys: Pick<SearchKeyStore, 'dropBefore'>
  readonly clock: Pick<Clock, 'nowMs'>
  readonly logger: Logger
}

export class IndexCleanup {
  readonly #parts: IndexCleanupParts
  readonly #stop = new AbortController()
  /** Member → its dealing, and when this node first saw it. The ledger does not keep its time. */
  readonly #seen = new Map<number, { readonly number: number; readonly sinceMs: number }>()
  #running: Promise<void> | undefined

  constructor(parts: IndexCleanupParts) {
    this.#parts = parts
  }

  start(): void {
    const failure = 'retired parts of the search index could not be deleted'
    const options = { signal: this.#stop.signal, logger: this.#parts.logger, failure }
    this.#running ??= repeat(SCHEDULE, options, () => this.pass())
  }

  async stop(): Promise<void> {
    this.#stop.abort()
    await this.#running
  }

  /** The ledger lists every segment there ever was, so this goes by the node's own list. */
  async #removeExpired(nowMs: number): Promise<void> {
    const { inventory, ledger, blobs } = this.#parts
    const { signal } = this.#stop
    await inventory.complete(signal)
    for (let last: Uint8Array | undefined = Uint8Array.of(0); last !== undefined;) {
      const page = inventory.map.uses.segmentsAfter(last, ROWS_AT_ONCE)
      const expired = page
        .map((key) => ({ key, ...segmentAt(ledger.reader(), key) }))
        .filter(({ member, row }) => !isSegmentNeeded(ledger.reader(), member, row, nowMs))
      // This keeps a blob that anything else names: a member can publish any blob as its segment.
      await blobs.removeErased(
        expired.map(({ row }) => row.blob),
        signal,
      )
      for (const { key } of expired) inventory.map.uses.forgetSegment(key)
      last = page.at(-1)
      await setImmediate(undefined, { signal })
    }
  }

  async pass(): Promise<void> {
    const { world, ledger, keys, clock } = this.#parts
    const { signal } = this.#stop
    const nowMs = clock.nowMs()
    await this.#removeExpired(nowMs)
    for await (const key of tableKeys(world, indexes, signal, () => setImmediate())) {
      const member = Buffer.from(key).readUInt32BE()
      const { number } = ledger.reader().get(indexes, member)!.dealing
      const seen = this.#seen.get(member)
      if (seen?.number !== number) this.#seen.set(member, { number, sinceMs: clock.nowMs() })
      else if (nowMs > seen.sinceMs + readParameters(ledger.reader()).permitMsMax) {
        await ledger.whenFinal(signal)
        await keys.dropBefore(member, number)
      }
    }
  }
}
