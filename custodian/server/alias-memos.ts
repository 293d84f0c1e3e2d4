/** Gives a gateway back the ids that it sealed into a chart's descriptors, and nothing else of them. */
import { followChartLog } from '../../client/charts/log-cache.ts'
import { equalBytes } from '../../primitives/bytes.ts'
import { isInternalOf, tagsOf } from '../../primitives/calls/chart-log.ts'
import {
  array,
  bytes,
  fixedBytes,
  optional,
  struct,
  text,
  u32,
  u64,
} from '../../primitives/codec.ts'
import type { Infer } from '../../primitives/codec.ts'
import { findEntries, unlessDamaged, type ReadParts } from '../keys/read-entries.ts'

const PAGE_ENTRIES = 1024
/** A quotation mark inside a JSON string is escaped, so a record's own text cannot match. */
const MEMO = /[{,]"aliasMemo":"([\w-]{1,2048})"/

/** Selects the entries above `height` that have the gateway's source `tag`, from the index `from`. */
export const memosRequest = struct({
  subject: fixedBytes(32),
  tag: bytes({ max: 32 }),
  height: u64,
  from: u32,
})
export const memosAnswer = struct({
  memos: array(struct({ record: fixedBytes(32), memo: text({ max: 2048 }) }), {
    max: PAGE_ENTRIES,
  }),
  /** How many entries did not open although their keys are here. Another try may open them. */
  unread: u32,
  next: optional(u32),
})
export type MemosRequest = Infer<typeof memosRequest>
export type MemosAnswer = Infer<typeof memosAnswer>

export async function readAliasMemos(
  parts: Omit<ReadParts, 'signal'>,
  { subject, tag, height, from }: MemosRequest,
): Promise<MemosAnswer> {
  const signal = AbortSignal.timeout(60_000)
  const { entries } = (await followChartLog(parts.client, subject, { signal })).chart
  const first = entries.findIndex(({ changedAt }, at) => at >= from && changedAt > height)
  if (first < 0) return { memos: [], unread: 0, next: null }
  const end = first + PAGE_ENTRIES
  const wanted = entries
    .slice(first, end)
    .filter(({ changedAt, state }) => changedAt > height && state !== 'erased')
    .filter((each) => isInternalOf('mark', each) || tagsOf(each).some((it) => equalBytes(it, tag)))
  const left = new Set(wanted)
  const memos: MemosAnswer['memos'] = []
  for await (const { entry, open } of findEntries({ ...parts, signal }, wanted)) {
    try {
      const { record, descriptor } = open()
      const memo = MEMO.exec(new TextDecoder().decode(descriptor))?.[1]
      if (memo !== undefined) memos.push({ record, memo })
      left.delete(entry)
    } catch (error) {
      unlessDamaged(error)
    }
  }
  let unread = 0
  for (const { pack } of left) if (await parts.packs.getIntact(pack.pack)) unread++
  return { memos, unread, next: end < entries.length ? end : null }
}
