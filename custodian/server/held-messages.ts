/**
 * Opens the HL7 messages that the gateway holds for review in the institution's own chart, the
 * decisions on them, and the gateway's marks. It opens no other record.
 */
import { followChartLog } from '../../client/charts/log-cache.ts'
import { entryContent } from '../../client/packs/open-entries.ts'
import { equalBytes } from '../../primitives/bytes.ts'
import { historyOf, isInternalOf } from '../../primitives/calls/charts/chart-log.ts'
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
  const newest = new Set(records.flatMap((id) => historyOf(chart, id).at(-1) ?? []))
  const entries = [...newest].filter((entry) => {
    if (entry.state !== 'live') return false
    if (isInternalOf('held', entry) || isInternalOf('mark', entry)) return entry.version === 1
    return !isContent && isInternalOf('seen', entry)
  })
  // The log is the node's word, and could pass a patient's pack off as the queue's.
  const getIntact = async (pack: Uint8Array) => {
    const keys = await parts.packs.getIntact(pack)
    return keys && equalBytes(keys.subject, own) ? keys : undefined
  }
  const found: HeldAnswer = []
  for await (const { open } of findEntries({ ...parts, packs: { getIntact }, signal }, entries)) {
    try {
      const opened = open()
      const bytes = isContent
        ? await entryContent(client, opened, HELD_LIMITS.bytesMax, { signal })
        : opened.descriptor
      found.push({ record: opened.record, bytes })
    } catch (error) {
      unlessDamaged(error)
    }
  }
  return found
}
