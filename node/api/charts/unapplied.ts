/** Tells a chart's reader that its keeper has acknowledged messages that are in no chart yet. */
import { custodianMember } from '../../../contracts/charts/read.ts'
import { readAccount, readMember, type Reader } from '../../../contracts/index.ts'
import type { UnappliedMessages } from '../../../rpc/shapes/chart-reader.ts'
import type { QueueBacklogs } from '../../records/queue-backlogs.ts'

export type Backlogs = Pick<QueueBacklogs, 'overdueSinceMs'>

/** It names the chart's keeper, so it is only for a reader who may open the chart. */
export function unappliedField(
  backlogs: Backlogs,
  reader: Reader,
  subject: Uint8Array,
): { readonly unapplied?: UnappliedMessages } {
  const account = readAccount(reader, subject)
  if (account?.kind !== 'patient') return {}
  const member = custodianMember(reader, account.member)
  const sinceMs = backlogs.overdueSinceMs(member)
  if (sinceMs === undefined) return {}
  return { unapplied: { member, name: readMember(reader, member)!.name, sinceMs } }
}
