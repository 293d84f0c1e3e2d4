/** The node watches the backups, because a backup service that is down reports nothing. */
import type { Task } from '../../host/tasks.ts'
import type { Logger, MetricsRegister } from '../../primitives/ports.ts'
import type { BackupStatus } from '../../rpc/shapes/upkeep.ts'
import type { Config } from '../config/config.ts'
import { ageMsMaxOf, failureOf, faultOf, ON_OWN_DISK, readLastRun } from './status.ts'
import type { LastRun, Survey } from './status.ts'
import { surveyForNode, surveyIntervalMs } from './survey.ts'

export const createBackupMetrics = (metrics: MetricsRegister) => ({
  last: metrics.gauge(
    'stele_backup_last_timestamp_seconds',
    'When the last verified backup that is still in its destination was taken; 0 if there is none.',
  ),
  ageMax: metrics.gauge('stele_backup_age_limit_seconds', 'The age at which a backup is overdue.'),
  failed: metrics.gauge(
    'stele_backup_failed',
    '1 if the last backup failed, is gone, lacks files or is dated in the future.',
  ),
  onOwnDisk: metrics.gauge(
    'stele_backup_on_own_disk',
    '1 if the backups are on the disk of the node or of its operating system.',
  ),
})

export interface BackupWatch extends Task {
  /** What the latest pass found, or null before the first has ended. */
  status(): BackupStatus | null
}

/** Names the worst finding. */
function judgeBackups(config: Config, last: LastRun, survey: Survey): BackupStatus['state'] {
  if (failureOf(last, survey) !== undefined) return 'failed'
  if (survey.lastMs === 0) return 'none'
  if (Date.now() - survey.lastMs > ageMsMaxOf(config)) return 'overdue'
  if (survey.isOnOwnDisk) return 'onOwnDisk'
  return survey.access === undefined ? 'good' : 'unchecked'
}

/** A lasting fault is logged every hour. */
export function watchBackupsTask(
  config: Config,
  metrics: MetricsRegister,
  logger: Logger,
): BackupWatch {
  const gauges = createBackupMetrics(metrics)
  let logged = { fault: '', atMs: 0 }
  let latest: { readonly last: LastRun; readonly survey: Survey } | undefined
  const intervalMs = surveyIntervalMs(config)
  async function pass(): Promise<void> {
    const last = await readLastRun(config)
    const survey = await surveyForNode(config, last)
    latest = { last, survey }
    gauges.last.set(survey.lastMs / 1000)
    gauges.ageMax.set(ageMsMaxOf(config) / 1000)
    gauges.failed.set(Number(failureOf(last, survey) !== undefined))
    gauges.onOwnDisk.set(Number(survey.isOnOwnDisk === true))
    const fault = faultOf(config, last, survey) ?? (survey.isOnOwnDisk ? ON_OWN_DISK : undefined)
    if (fault === undefined) return
    if (fault === logged.fault && performance.now() - logged.atMs < 3_600_000) return
    logged = { fault, atMs: performance.now() }
    logger.warn({ fault }, 'the backups need attention; see docs/operators/backup.md')
  }
  function status(): BackupStatus | null {
    if (latest === undefined) return null
    const { last, survey } = latest
    return { lastMs: survey.lastMs || null, state: judgeBackups(config, last, survey) }
  }
  const schedule = { firstMs: 0, intervalMs, retryMs: intervalMs }
  return { schedule, failure: 'the backups could not be checked', pass, status }
}
