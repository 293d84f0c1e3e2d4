/** Finds a patient's notices about erasures that only destroy what earlier ones left over. */
import { equalBytes } from '../../primitives/bytes.ts'
import type { Attempt } from '../audit/attempt.ts'
import type { Client } from '../create-client.ts'
import type { Notice } from './notice.ts'
import { readersOf, type ReaderOptions } from './sources.ts'

/** Only for the reader's own charts. If a lookup fails, its notices keep their stronger words. */
export async function followUpNotices(
  client: Client,
  notices: readonly Notice[],
  options: ReaderOptions,
  attempt: Attempt,
): Promise<Set<Notice>> {
  const found = new Set<Notice>()
  const about = notices.flatMap((notice) =>
    'erasure' in notice.event ? { notice, id: notice.event.erasure } : [],
  )
  const accounts = about.length === 0 ? [] : readersOf(client, options)
  const cancel = options.signal && { signal: options.signal }
  for (const account of accounts) {
    const own = about.filter(({ notice }) => equalBytes(notice.subject, account.id))
    if (own.length === 0) continue
    // Few readers have such a notice, so the portal's first page does not carry this code.
    const { explainErasures } = await import('../links/follow-ups.ts')
    const erasures = await attempt('records', () =>
      explainErasures(client, { ...cancel, account, accounts }),
    )
    for (const { notice, id } of own)
      if (erasures?.some((each) => each.isFollowUp && equalBytes(each.id, id))) found.add(notice)
  }
  return found
}
