/** Tells which originals, files and drugs go with some records (docs/reference/spec/links.md). */
import { followChartLog } from '../charts/log-cache.ts'
import type { Client } from '../create-client.ts'
import { consequencesOf, type Consequences } from './consequences.ts'
import { hasLinks } from './has-links.ts'
import { withMergedLogs, type MergedOptions } from './merged-logs.ts'
import type { SubjectOptions } from '../actions/erasure/erase.ts'

export type { LinkedRecord } from './consequences.ts'

export interface ErasurePreview extends Consequences {
  /** False before protocol 4. Nothing else goes then, so an original keeps what is erased. */
  readonly hasLinks: boolean
  /** Merged accounts whose log could not be read. If there is one, more may go than is listed. */
  readonly unread: readonly Uint8Array[]
}

/**
 * What else an erasure or a withdrawal of these records takes with it. It changes nothing, and
 * makes no access request. The answer is one node's word: erase none of it that a person has not
 * seen. Throws `UPGRADE_VOTE_MISSING`.
 */
export async function previewErasure(
  client: Client,
  records: readonly Uint8Array[],
  { subject, accounts = [], ...signed }: SubjectOptions & MergedOptions = {},
): Promise<ErasurePreview> {
  const own = await followChartLog(client, subject ?? client.signer(signed.account).id, signed)
  if (!(await hasLinks(client, signed.signal)))
    return { hasLinks: false, unread: [], erased: [], closed: [], staying: [] }
  const { logs, unread } = await withMergedLogs(client, own, { ...signed, accounts })
  const charts = logs.map(({ chart }) => chart)
  return { hasLinks: true, unread, ...consequencesOf(charts, records, unread.length === 0) }
}
