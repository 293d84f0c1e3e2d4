/**
 * Builds the `deleted` file of a Bulk Data export with `_since`. It lists the records that the
 * caller was served earlier and must now drop.
 */
import type { Caller } from '../../auth/caller.ts'
import type { GatewayContext } from '../../core/context.ts'
import { listNotices, noticeUrl, type Notice } from '../copies/notices.ts'
import { ServedCopies } from '../copies/served-copies.ts'
import type { ExportRequest } from './request.ts'
import type { Line } from './spool.ts'

/** The name of the file. No resource type is in lower case. */
export const DELETED = 'deleted'

/**
 * Lists the notices of removed and restored records that the export covers. `subjects` are the
 * accounts that it reads. `_typeFilter` is ignored, since a removed record has no content to test.
 */
export async function noticesForExport(
  context: GatewayContext,
  caller: Caller,
  { sinceMs, types, patients }: ExportRequest,
  subjects: readonly string[],
): Promise<Notice[]> {
  if (sinceMs === undefined) return []
  const named = patients && new Set([...patients, ...subjects])
  async function hasChart(subject: string): Promise<boolean> {
    if (named === undefined || named.has(subject)) return true
    // The alias of an erased patient no longer leads to her account.
    const held = await context.service(ServedCopies).heldBy(caller, subject)
    return held.some(({ type, id }) => type === 'Patient' && named.has(id))
  }
  return listNotices(context, caller, {
    isRecent: ({ timeMs }) => timeMs >= sinceMs,
    hasType: (type) => (types?.includes(type) ?? true) && caller.scopes.allows(type, 'r'),
    hasChart,
  })
}

export function deletionLine(notice: Notice): Line {
  const entry = [{ request: { method: 'DELETE', url: noticeUrl(notice) } }]
  const text = JSON.stringify({ resourceType: 'Bundle', type: 'transaction', entry })
  return { text, deletedType: notice.type }
}
