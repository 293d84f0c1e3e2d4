/** Deletes the blobs of retired segments, and the shares of replaced dealings. */
import { setImmediate } from 'node:timers/promises'
import { readParameters } from '../../contracts/membership/members.ts'
import { indexes } from '../../contracts/search/tables.ts'
import type { Task } from '../../host/tasks.ts'
import type { Clock } from '../../primitives/ports.ts'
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
  readonly signal: AbortSignal
}

export function indexCleanupTask(parts: IndexCleanupParts): Task {
  const { world, ledger, inventory, blobs, keys, clock, signal } = parts
  /** Member → its dealing, and when this node first saw it. The ledger does not keep its time. */
  const dealings = new Map<number, { readonly number: number; readonly sinceMs: number }>()

  /** The ledger lists every segment there ever was, so this goes by the node's own list. */
  async function removeExpired(nowMs: number): Promise<void> {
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

  async function pass(): Promise<void> {
    const nowMs = clock.nowMs()
    await removeExpired(nowMs)
    for await (const key of tableKeys(world, indexes, signal, () => setImmediate())) {
      const member = Buffer.from(key).readUInt32BE()
      const { number } = ledger.reader().get(indexes, member)!.dealing
      const seen = dealings.get(member)
      if (seen?.number !== number) dealings.set(member, { number, sinceMs: clock.nowMs() })
      else if (nowMs > seen.sinceMs + readParameters(ledger.reader()).permitMsMax) {
        await ledger.whenFinal(signal)
        await keys.dropBefore(member, number)
      }
    }
  }

  const failure = 'retired parts of the search index could not be deleted'
  return { schedule: SCHEDULE, failure, pass }
}
