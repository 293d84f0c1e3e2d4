/** The node watches the backups, because a backup service that is down reports nothing. */
import { repeat } from '../../host/repeat.ts'
import type { Logger, MetricsRegister } from '../../primitives/ports.ts'
import type { Config } from '../config/config.ts'
import { ageMsMaxOf, faultOf, readStatus } from './status.ts'

const SCHEDULE = { firstMs: 0, intervalMs: 30_000, retryMs: 30_000 }

export const createBackupMetrics = (metrics: MetricsRegister) => ({
  last: metrics.gauge(
    'stele_backup_last_timestamp_seconds',
    'When the last verified backup was taken; 0 if none is known.',
  ),
  ageMax: metrics.gauge('stele_backup_age_limit_seconds', 'The age at which a backup is overdue.'),
  failed: metrics.gauge('stele_backup_failed', '1 if the last run of the backup failed.'),
})

/** Returns how to stop. A lasting fault is logged every hour. */
export function watchBackups(config: Config, metrics: MetricsRegister, logger: Logger): () => void {
  const [gauges, stopping] = [createBackupMetrics(metrics), new AbortController()]
  const context = { signal: stopping.signal, logger, failure: 'the backups could not be checked' }
  let loggedAtMs = -Infinity
  void repeat(SCHEDULE, context, async () => {
    const status = await readStatus(config)
    gauges.last.set(status.lastMs / 1000)
    gauges.ageMax.set(ageMsMaxOf(config) / 1000)
    gauges.failed.set(Number(status.failure !== undefined))
    const fault = faultOf(config, status)
    if (fault === undefined || performance.now() - loggedAtMs < 3_600_000) return
    loggedAtMs = performance.now()
    logger.warn({ fault }, 'the backups need attention; see docs/operators/backup.md')
  })
  return () => stopping.abort()
}
