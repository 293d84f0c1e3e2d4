/** Finds out whether a decision of the audit trail is a read that was made during an outage. */
import { decode } from '../../primitives/codec.ts'
import { outageMark } from '../../primitives/rows/outage-marks.ts'
import type { AuditEntry } from '../../rpc/shapes/access.ts'
import { rowAt, type IndexReader } from '../../state/db/indexes.ts'

/** Undefined for an ordinary decision. */
export async function findOutageMark(
  rows: IndexReader,
  request: Uint8Array,
  height: number,
): Promise<AuditEntry['outage']> {
  const row = await rowAt(rows, 'outageByRequest', request, height)
  if (row === undefined) return undefined
  const { readAtMs, sinceMs, reportedMs, isFlagged } = decode(outageMark, row)
  return {
    readAtMs: Number(readAtMs),
    sinceMs: Number(sinceMs),
    reportedMs: Number(reportedMs),
    isFlagged,
  }
}
