/** What a node knows about its institution's backups and its own certificate. */
import type { Static } from 'typebox'
import { described, nullable, oneOf, record, timeMs } from '../schema.ts'

export const backupStatus = record({
  lastMs: nullable(described(timeMs, 'when the last good backup was taken')),
  state: oneOf(
    ['good', 'failed', 'none', 'overdue', 'unchecked', 'onOwnDisk'],
    '`unchecked`: nothing confirms that the backup is still in its destination',
  ),
})
export type BackupStatus = Static<typeof backupStatus>

export const certificateEnd = record({
  endMs: timeMs,
  state: oneOf(['good', 'due', 'expired'], '`due`: it is time to renew it'),
})

export const upkeepStatus = record({
  backup: nullable(backupStatus),
  certificate: nullable(certificateEnd),
})
export type UpkeepStatus = Static<typeof upkeepStatus>
