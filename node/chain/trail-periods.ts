/** Marks the heights at which the periods of the audit trail end. They are the same on every node. */
import { settingsOf } from '../../contracts/features/tables.ts'
import { protocolAt } from '../../contracts/membership/protocol.ts'
import type { Reader } from '../../contracts/runtime/table.ts'
import { LEAN_STATE_PROTOCOL } from '../../primitives/protocol.ts'
import { BLOCK_DAY_MS } from '../../primitives/time.ts'
import type { IndexWrite } from '../../state/db/indexes.ts'
import { PERIOD_MS, periodEnd } from '../../state/db/trail-catalog.ts'
import type { ExecutedBlock } from './executed-block.ts'

/** Before it, snapshots must equal those of releases that know no archives. */
const ARCHIVE_PROTOCOL = 3
/** Rounded up, so that nothing is deleted early. */
const YEAR_MS = 366n * BLOCK_DAY_MS

export const archivesAt = (reader: Reader, height: bigint): boolean =>
  protocolAt(reader, height) >= ARCHIVE_PROTOCOL

/** `reader` shows the state after the block. */
export function periodRows(
  { header: { height, timeMs }, parentTimeMs }: Pick<ExecutedBlock, 'header' | 'parentTimeMs'>,
  reader: Reader,
): IndexWrite[] {
  const endMs = (parentTimeMs / PERIOD_MS + 1n) * PERIOD_MS
  if (timeMs < endMs || height === 1n || !archivesAt(reader, height)) return []
  const deletion = settingsOf(reader, 'trailDeletion')
  const upToMs = deletion === undefined ? 0n : timeMs - BigInt(deletion.years) * YEAR_MS
  const row = { endMs, deleteUpToMs: upToMs > 0n ? upToMs : 0n }
  return [periodEnd(Number(height), row, protocolAt(reader, height) >= LEAN_STATE_PROTOCOL)]
}
