/**
 * Gives a gateway back the senders' resource ids that it sealed into a chart's descriptors as
 * `aliasMemo`. Nothing else of the descriptors leaves the custodian.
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
const MEMO = /[{,]"aliasMemo":"([\w-]{1,2048})"/

/**
 * Reads one page of memos from the entries that changed above `height`. `unread` counts the entries
 * that did not open although their keys are here.
 */
export async function readAliasMemos(
  parts: Omit<ReadParts, 'signal'>,
  { subject, tag, height, from }: MemosRequest,
): Promise<MemosAnswer> {
  const signal = AbortSignal.timeout(60_000)
  const { entries } = (await followChartLog(parts.client, subject, { signal })).chart
  const first = entries.findIndex(({ changedAt }, at) => at >= from && changedAt > height)
  if (first < 0) return { memos: [], unread: 0, next: null }
  const end = first + MEMOS_PER_PAGE
  // A memo is in an entry that has the gateway's tag, or in an internal `mark` entry of its own.
  const wanted = entries
    .slice(first, end)
    .filter(({ changedAt, state }) => changedAt > height && state !== 'erased')
    .filter((each) => isInternalOf('mark', each) || tagsOf(each).some((it) => equalBytes(it, tag)))
  const unopened = new Set(wanted)
  const memos: MemosAnswer['memos'] = []
  for await (const { entry, open } of findEntries({ ...parts, signal }, wanted)) {
    try {
      const { record, descriptor } = open()
      const memo = MEMO.exec(new TextDecoder().decode(descriptor))?.[1]
      if (memo !== undefined) memos.push({ record, memo })
      unopened.delete(entry)
    } catch (error) {
      // A damaged entry stays in `unopened`. Any other error is thrown again.
      rethrowUnlessDamaged(error)
    }
  }
  let unread = 0
  for (const { pack } of unopened) if (await parts.packs.getIntact(pack.pack)) unread++
  return { memos, unread, next: end < entries.length ? end : null }
}
