/** Opens the gateway's held messages and the decisions on them, and no other record. */
import { followChartLog } from '../client/charts/log-cache.ts'
import { entryContent } from '../client/packs/open-entries.ts'
import { historyOf, isInternalOf } from '../primitives/calls/chart-log.ts'
import { array, boolean, bytes, fixedBytes, struct, type Infer } from '../primitives/codec.ts'
import { findEntries, unlessDamaged, type ReadParts } from './read-entries.ts'

export const HELD_LIMITS = { perRequest: 256, bytesMax: 64 * 1024 * 1024 } as const

const [record, page] = [fixedBytes(32), { max: HELD_LIMITS.perRequest }]
export const heldRequest = struct({ records: array(record, page), isContent: boolean })
export const heldAnswer = array(
  struct({ record, bytes: bytes({ max: HELD_LIMITS.bytesMax }) }),
  page,
)
export type HeldRequest = Infer<typeof heldRequest>
export type HeldAnswer = Infer<typeof heldAnswer>

/** The descriptors or the contents. Leaves out what is closed, or lacks its key or blob. */
export async function readHeld(
  parts: Omit<ReadParts, 'signal'>,
  { records, isContent }: HeldRequest,
): Promise<HeldAnswer> {
  const { client } = parts
  const signal = AbortSignal.timeout(60_000)
  const { chart } = await followChartLog(client, client.signer().id, { signal })
  const entries = records
    .flatMap((id) => historyOf(chart, id).at(-1) ?? [])
    .filter(
      (entry) =>
        entry.state === 'live' && (isInternalOf('held', entry) || isInternalOf('seen', entry)),
    )
  const found: HeldAnswer = []
  for await (const { open } of findEntries({ ...parts, signal }, entries)) {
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
