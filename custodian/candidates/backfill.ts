/**
 * Indexes the long charts that nobody writes to, after the index was lost or got a new layout.
 * Otherwise the first reader of each would have to list it.
 */
import type { Client } from '../../client/create-client.ts'
import type { Task } from '../../host/tasks.ts'
import { fromHex } from '../../primitives/bytes.ts'
import { CHARTS_AT_ONCE } from '../search/index-ledger.ts'
import type { CandidateIndex } from './candidate-index.ts'
import type { Backfill, FactStore } from './fact-store.ts'

const SCHEDULE = { firstMs: 5_000, intervalMs: 100, retryMs: 5_000 } as const

export interface BackfillParts {
  readonly client: Pick<Client, 'callSigned'>
  readonly store: Pick<FactStore, 'backfill' | 'putBackfill' | 'checkpoint'>
  readonly index: Pick<CandidateIndex, 'update'>
  readonly signal: AbortSignal
}

/** Returns a task that goes over the institution's charts once. After a restart it goes on from its last page. */
export function backfillTask({ client, store, index, signal }: BackfillParts): Task {
  /** Where the next page of accounts starts. Undefined before the first, and null after the last. */
  let from: Backfill['from'] | undefined
  let pending: Uint8Array[] = []

  async function listLongCharts(subjects: readonly string[]): Promise<Uint8Array[]> {
    const long: Uint8Array[] = []
    for (let at = 0; at < subjects.length; at += CHARTS_AT_ONCE) {
      const params = { subjects: subjects.slice(at, at + CHARTS_AT_ONCE) }
      const { items } = await client.callSigned('index_charts', params, { signal })
      for (const [i, subject] of params.subjects.entries())
        if (items[i]?.isLong === true) long.push(fromHex(subject))
    }
    return long
  }

  let isOver = false
  async function pass(): Promise<void> {
    // A chart that fails is not tried again here. It waits for its next use.
    const subject = pending.pop()
    if (subject !== undefined) return store.checkpoint(subject) ? undefined : index.update(subject)
    if (from === undefined) from = store.backfill()?.from
    else store.putBackfill({ from })
    isOver = from === null
    if (isOver) return
    const page = await client.callSigned('custody_subjects', from ? { from } : {}, { signal })
    pending = await listLongCharts(page.items)
    from = page.next
  }

  return {
    schedule: SCHEDULE,
    failure: 'a long chart could not be indexed',
    pass,
    isDone: () => isOver,
  }
}
