/**
 * Visits every chart once a day, to check its current items. A course of medication or a pregnancy
 * also ends without a new record.
 */
import { forEachBounded } from '../../primitives/bounded.ts'
import { sleep } from '../../primitives/async/retry.ts'
import { DAY_MS } from '../../primitives/time.ts'
import type { LeftoverParts } from './leftovers.ts'
import type { LinkProgress } from './progress.ts'

export const AGEING_SCHEDULE = { firstMs: 10_000, intervalMs: 60_000, retryMs: 60_000 } as const
const AT_ONCE = 4

type Ageing = NonNullable<LinkProgress['ageing']>

/**
 * Continues the visit that `last` describes if it is unfinished, or else begins today's unless that
 * is done. Yields the progress after each page.
 */
export async function* visitDaily(
  { client, signal }: LeftoverParts,
  last: Ageing | undefined,
  visit: (account: string) => Promise<void>,
): AsyncGenerator<Ageing> {
  const today = Math.floor(client.nowMs() / DAY_MS)
  if (last?.day === today && last.next === null) return
  const day = last?.next ? last.day : today
  let next = last?.next ?? null
  do {
    const page = await client.callSigned('custody_subjects', next ? { from: next } : {}, { signal })
    await forEachBounded(page.items, AT_ONCE, async (account) => {
      const startMs = performance.now()
      await visit(account)
      // Resting as long as the work took gives way when the network is busy.
      await sleep(performance.now() - startMs, signal)
    })
    next = page.next
    yield { day, next }
  } while (next !== null)
}
