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
  // Undefined means that the export names no patients, and so covers every chart.
  const requestedPatients = patients && new Set([...patients, ...subjects])
  async function hasChart(subject: string): Promise<boolean> {
    if (requestedPatients === undefined || requestedPatients.has(subject)) return true
    // The alias of an erased patient no longer leads to her account.
    const servedCopies = await context.service(ServedCopies).heldBy(caller, subject)
    return servedCopies.some(({ type, id }) => type === 'Patient' && requestedPatients.has(id))
  }
  return listNotices(context, caller, {
    isRecent: ({ timeMs }) => timeMs >= sinceMs,
    hasType: (type) => (types?.includes(type) ?? true) && caller.scopes.allows(type, 'r'),
    hasChart,
  })
}

/** Makes the line for one removed record: a transaction Bundle that deletes it. */
export function deletionLine(notice: Notice): Line {
  const entry = [{ request: { method: 'DELETE', url: noticeUrl(notice) } }]
  const text = JSON.stringify({ resourceType: 'Bundle', type: 'transaction', entry })
  return { text, deletedType: notice.type }
}
