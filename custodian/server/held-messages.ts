/** Opens the gateway's held messages, the decisions on them and its marks, and no other record. */
import { followChartLog } from '../../client/charts/log-cache.ts'
import { entryContent } from '../../client/packs/open-entries.ts'
import { equalBytes } from '../../primitives/bytes.ts'
import { historyOf, isInternalOf } from '../../primitives/calls/chart-log.ts'
import {
  findEntries,
  unlessDamaged,
  type ReadParts,
} from '../../institution/charts/read-entries.ts'
import {
  HELD_LIMITS,
  type HeldRequest,
  type HeldAnswer,
} from '../../custodian-api/messages/held-messages.ts'

/**
 * The descriptors of messages and decisions, or the contents of messages. Leaves out what has left
 * the queue, or lacks its key or blob.
 */
export async function readHeld(
  parts: Omit<ReadParts, 'signal'>,
  { records, isContent }: HeldRequest,
): Promise<HeldAnswer> {
  const { client } = parts
  const signal = AbortSignal.timeout(60_000)
  const own = client.signer().id
  const { chart } = await followChartLog(client, own, { signal })
  const entries = [...new Set(records.flatMap((id) => historyOf(chart, id).at(-1) ?? []))].filter(
    (entry) =>
      entry.state === 'live' &&
      (isInternalOf('held', entry) || isInternalOf('mark', entry)
        ? entry.version === 1
        : !isContent && isInternalOf('seen', entry)),
  )
  // The log is the node's word, and could pass a patient's pack off as the queue's.
  const getIntact = async (pack: Uint8Array) => {
    const keys = await parts.packs.getIntact(pack)
    return keys && equalBytes(keys.subject, own) ? keys : undefined
  }
  const found: HeldAnswer = []
  for await (const { open } of findEntries({ ...parts, packs: { getIntact }, signal }, entries)) {
    try {
      const opened = open()
      const content =
        isContent && (await entryContent(client, opened, HELD_LIMITS.bytesMax, { signal }))
      found.push({ record: opened.record, bytes: content || opened.descriptor })
    } catch (error) {
      unlessDamaged(error)
    }
  }
  return found
}
