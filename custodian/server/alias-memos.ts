/**
 * Lets a gateway recover the FHIR resource ids that senders chose for their records.
 *
 * The gateway encrypts each such id, and stores it in the field `aliasMemo` of an entry's
 * descriptor, which is the entry's JSON metadata. This module returns those memos. Nothing else of
 * the descriptors leaves the custodian.
 */
import { followChartLog } from '../../client/charts/log-cache.ts'
import { equalBytes } from '../../primitives/bytes.ts'
import { isInternalOf, tagsOf } from '../../primitives/calls/charts/chart-log.ts'
import {
  findEntries,
  rethrowUnlessDamaged,
  type ReadParts,
} from '../../institution/charts/read-entries.ts'
import {
  MEMOS_PER_PAGE,
  type MemosRequest,
  type MemosAnswer,
} from '../../custodian-api/messages/alias-memos.ts'

/**
 * Finds the memo in a descriptor. A quotation mark inside a JSON string is escaped, so a record's
 * own text cannot match.
 */
const MEMO_PATTERN = /[{,]"aliasMemo":"([\w-]{1,2048})"/

/**
 * Reads one page of memos from the chart's entries that changed above the block `height`, starting
 * at the entry with index `from`. `next` is the `from` of the next page, or null after the last.
 *
 * `unread` counts the entries that did not open although the custodian has their keys. Another
 * attempt may open them.
 */
export async function readAliasMemos(
  parts: Omit<ReadParts, 'signal'>,
  { subject, tag, height, from }: MemosRequest,
): Promise<MemosAnswer> {
  const signal = AbortSignal.timeout(60_000)
  const { entries } = (await followChartLog(parts.client, subject, { signal })).chart
  const pageStart = entries.findIndex(({ changedAt }, at) => at >= from && changedAt > height)
  if (pageStart < 0) return { memos: [], unread: 0, next: null }
  const pageEnd = pageStart + MEMOS_PER_PAGE
  // A memo is in a version that the gateway wrote, and that therefore has its `tag`. If the record
  // had no new version to carry the memo, the memo is in an internal entry of the kind `mark`.
  const entriesToOpen = entries
    .slice(pageStart, pageEnd)
    .filter(({ changedAt, state }) => changedAt > height && state !== 'erased')
    .filter((each) => isInternalOf('mark', each) || tagsOf(each).some((it) => equalBytes(it, tag)))
  const unopened = new Set(entriesToOpen)
  const memos: MemosAnswer['memos'] = []
  for await (const { entry, open } of findEntries({ ...parts, signal }, entriesToOpen)) {
    try {
      const { record, descriptor } = open()
      const memo = MEMO_PATTERN.exec(new TextDecoder().decode(descriptor))?.[1]
      if (memo !== undefined) memos.push({ record, memo })
      unopened.delete(entry)
    } catch (error) {
      // A damaged entry stays in `unopened`. Any other error is thrown again.
      rethrowUnlessDamaged(error)
    }
  }
  let unread = 0
  for (const { pack } of unopened) if (await parts.packs.getIntact(pack.pack)) unread++
  return { memos, unread, next: pageEnd < entries.length ? pageEnd : null }
}
