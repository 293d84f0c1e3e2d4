/** Checks that a production node has a recent backup. */
import { faultOf, readStatus } from '../../../node/backup/status.ts'
import { findingsOf, type Finding } from './finding.ts'
import type { Site } from './site.ts'

export async function checkBackup({ node, genesis }: Site): Promise<Finding[]> {
  if (node === undefined || (genesis?.kind === 'development' && !node.backup)) return []
  const [found, status] = [findingsOf('backup'), await readStatus(node)]
  const fault = faultOf(node, status)
  if (fault === undefined) return [found.ok(`verified, of ${new Date(status.lastMs).toJSON()}`)]
  const next = node.backup
    ? 'Check that `stele backup run` is running, and read its log.'
    : 'Schedule backups: see docs/operators/backup.md.'
  return [found.warn(fault, next)]
}
