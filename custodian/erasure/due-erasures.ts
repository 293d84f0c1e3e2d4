/**
 * Completes announced erasures when their delay has passed. Every custodian does so for every
 * member, so an erasure does not depend on the institution that keeps the chart.
 */
import { sendAndWait } from '../../client/actions/wait-for-receipt.ts'
import type { Client } from '../../client/create-client.ts'
import { resultOf } from '../../client/failed-call.ts'
import { proveQueue, proveQueued } from '../../client/packs/announced-erasures.ts'
import type { Announced } from '../../client/packs/announced-erasures.ts'
import type { Changes } from '../../host/changes.ts'
import type { Task } from '../../host/tasks.ts'
import { forEachBounded } from '../../primitives/bounded.ts'
import { HOUR_MS } from '../../primitives/time.ts'

const SCHEDULE = { firstMs: 2_000, intervalMs: 2_000, retryMs: 10_000 } as const
/** Another member's erasure is left to that member for this long, to save transactions. */
const OTHERS_LATER_MS = 10_000
const BATCH = 32
const AT_ONCE = 4

/**
 * Computes when work on a batch starts: at the earliest deadline of its erasures, from the oldest
 * waiting one on. Returns 0 if none waits.
 *
 * An erasure's deadline is its due time. The routine (`quiet`) erasure of an HL7 message that was
 * held for review gets an hour more, unless it fills the batch. Those messages share one chart, and
 * each round of erasures checks all of its packs, so they are best erased together.
 */
export function batchStartMs(
  batch: readonly Pick<Announced, 'dueMs' | 'quiet' | 'state'>[],
): number {
  const oldest = batch.findIndex(({ state }) => state === 'waiting')
  if (oldest < 0) return 0
  const deadlinesMs = batch.map(({ dueMs, quiet }, at) => {
    const mayWait = quiet && at < BATCH - 1
    return Number(dueMs) + (mayWait ? HOUR_MS : 0)
  })
  return Math.min(...deadlinesMs.slice(oldest))
}

export interface DueErasuresParts {
  readonly client: Client
  /** Some erasure or withdrawal was undone, so records that were hidden may be readable again. */
  readonly onUndone: () => void
  /** Notified when the node may have something new. Without it, the node is polled. */
  readonly changes?: Changes
  readonly signal: AbortSignal
}

/** Returns the task that follows the ledger's queue of announced erasures, and completes them. */
export function dueErasuresTask(own: { readonly member: number }, parts: DueErasuresParts): Task {
  const { client, onUndone, changes, signal } = parts
  const options = { timeoutMs: 10_000, retries: 0, signal }
  /** No erasure before this position of the queue waits. */
  let next = 0
  /** Nothing is to be done before this time, while the queue has `seenCount` erasures. */
  let notBeforeMs = 0
  let seenCount = 0
  let seenUndone = 0

  /**
   * Completes the due erasures in the queue's order, and stops at the first batch in which one
   * waits.
   */
  async function pass(): Promise<void> {
    const { first, count, undone } = await proveQueue(client, options)
    if (undone !== seenUndone) onUndone()
    seenUndone = undone
    if (count !== seenCount) notBeforeMs = 0
    seenCount = count
    // A recovery of the chain may have shortened the queue, and the position then starts over.
    next = next > count ? first : Math.max(next, first)
    while (next < count && client.nowMs() >= notBeforeMs) {
      const end = Math.min(count, next + BATCH)
      const batch = await proveQueued(client, next, end, options)
      const waiting = batch.filter(({ state }) => state === 'waiting')
      const stillWaiting = new Set(waiting)
      const startMs = batchStartMs(batch)
      await forEachBounded(waiting, AT_ONCE, async (erasure) => {
        if (await complete(erasure, startMs)) stillWaiting.delete(erasure)
      })
      const [oldest] = stillWaiting
      if (oldest === undefined) {
        next = end
        continue
      }
      next += batch.indexOf(oldest)
      notBeforeMs = Math.max(Number(oldest.dueMs), startMs)
      return
    }
  }

  /** Completes an erasure if it is due. Returns false if it still waits. */
  async function complete({ id, member, dueMs }: Announced, startMs: number): Promise<boolean> {
    const fromMs = Math.max(Number(dueMs), startMs) + (member === own.member ? 0 : OTHERS_LATER_MS)
    if (client.nowMs() < fromMs) return false
    const call = { contract: 'charts', call: 'completeErasure', args: { erasure: id } } as const
    try {
      await sendAndWait(client, call, { signal })
      return true
    } catch (error) {
      // Block time may be a little behind this clock, and another custodian may have been first.
      if (resultOf(error) === 'ERASURE_NOT_DUE') return false
      if (resultOf(error) === 'ERASURE_NOT_WAITING') return true
      throw error
    }
  }

  const failure = 'erasures that are due could not be completed'
  // An erasure becomes due by the clock, and no event says so. The task polls while one waits.
  return { schedule: SCHEDULE, failure, pass, changes, hasWorkLeft: () => next < seenCount }
}
