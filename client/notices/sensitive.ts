/** Finds a patient's notices of break-glass that must say that sensitive records were opened. */
import { equalBytes } from '../../primitives/bytes.ts'
import type { Attempt } from '../audit/attempt.ts'
import type { Client } from '../create-client.ts'
import { oldestFirst, type Notice } from './notice.ts'
import { readersOf, type ReaderOptions } from './sources.ts'

/** Only for the reader's own charts, because her family must not learn that she has such records. */
export async function sensitiveNotices(
  client: Client,
  notices: readonly Notice[],
  options: ReaderOptions,
  attempt: Attempt,
): Promise<Set<Notice>> {
  const found: Notice[] = []
  const steps = notices.filter(
    (each) => each.kind === 'emergency.declared' || each.kind === 'emergency.extended',
  )
  for (const account of steps.length === 0 ? [] : readersOf(client, options)) {
    const own = steps.filter(({ subject }) => equalBytes(subject, account.id)).sort(oldestFirst)
    if (own.length === 0) continue
    const { findSensitiveSteps } = await import('./sensitive-reads.ts')
    const signed = { account, ...(options.signal && { signal: options.signal }) }
    found.push(...((await attempt('records', () => findSensitiveSteps(client, own, signed))) ?? []))
  }
  return new Set(found)
}
