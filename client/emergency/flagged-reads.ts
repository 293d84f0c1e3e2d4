/** Puts together the notices of an outage's reads that the ledger would have refused. */
import { toHex } from '../../primitives/bytes.ts'
import type { Notice } from '../notices/notice.ts'

/** The flagged reads of one account in one patient's chart, during one outage. */
export interface FlaggedReads {
  readonly requester: Uint8Array
  readonly subject: Uint8Array
  /** The true times of the first and the last read. */
  readonly firstMs: number
  readonly lastMs: number
  /** Their entries in the patient's audit trail, oldest first. */
  readonly requests: readonly Uint8Array[]
}

/** Groups the officer's notices from `sinceMs` on, because a system that polls makes many alike. */
export function groupFlaggedReads(notices: readonly Notice[], sinceMs: number): FlaggedReads[] {
  const reads = notices
    .flatMap(({ kind, event, timeMs, asOfficer }) =>
      kind === 'emergency.outageRead' && asOfficer && timeMs >= sinceMs ? [event] : [],
    )
    .sort((a, b) => Number(a.readAtMs - b.readAtMs))
  const groups = Map.groupBy(reads, (read) =>
    [toHex(read.requester), toHex(read.subject), read.sinceMs].join(' '),
  )
  return [...groups.values()].map((group) => ({
    requester: group[0]!.requester,
    subject: group[0]!.subject,
    firstMs: Number(group[0]!.readAtMs),
    lastMs: Number(group.at(-1)!.readAtMs),
    requests: group.map(({ request }) => request),
  }))
}
