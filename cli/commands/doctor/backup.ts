/** Checks that a production node has a recent backup, by looking at the destination. */
import { faultOf, ON_OWN_DISK, readLastRun } from '../../../node/backup/status.ts'
import { serviceSurvey, surveyBackups } from '../../../node/backup/survey.ts'
import { findingsOf, type Finding } from './finding.ts'
import type { Site } from './site.ts'

const NEXT = {
  schedule: 'Schedule backups: see docs/operators/backup.md.',
  service: 'Check that `stele backup run` is running, and read its log.',
  mount: 'Mount or create the destination: see docs/operators/backup.md#the-destination.',
  rights: 'Run `stele doctor` with the rights and the mounts of `stele backup`.',
  again: 'Check the destination. If only the backup service mounts it, run `stele doctor` there.',
  move: 'Keep them on another machine. If they should be on a share, check that it is mounted.',
} as const

export async function checkBackup({ node, genesis }: Site): Promise<Finding[]> {
  if (node === undefined || (genesis?.kind === 'development' && !node.backup)) return []
  const found = findingsOf('backup')
  const last = await readLastRun(node)
  const survey = await surveyBackups(node, last)
  const fault = faultOf(node, last, survey)
  if (fault === undefined) {
    const text = `verified, of ${new Date(survey.lastMs).toJSON()}`
    if (survey.access === 'unknown')
      return [found.warn(`${text}, but nothing checks that it is still there`, NEXT.schedule)]
    return [
      survey.isOnOwnDisk ? found.warn(`${text}, but ${ON_OWN_DISK}`, NEXT.move) : found.ok(text),
    ]
  }
  if (survey.access === 'denied') return [found.warn(fault, NEXT.rights)]
  if (!node.backup) return [found.warn(fault, NEXT.schedule)]
  if (survey.access !== 'missing') return [found.warn(fault, NEXT.service)]
  // The folder may be mounted only in the backup's own container.
  const reported = await serviceSurvey(node, last)
  if (reported?.isFresh && reported.access !== 'missing')
    return [found.warn(`${fault}; the backup service saw it a moment ago`, NEXT.again)]
  return [found.fail(fault, NEXT.mount)]
}
