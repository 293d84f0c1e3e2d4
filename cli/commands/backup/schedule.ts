/** `stele backup run`: makes the backups that the node's configuration schedules. */
import { mkdir } from 'node:fs/promises'
import { basename, join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { takeLock } from '../../../host/lock.ts'
import { createLogger } from '../../../host/logger.ts'
import { Tasks } from '../../../host/tasks.ts'
import { keyPassphrase } from '../../../keystore/key-passphrase.ts'
import type { Progress } from '../../../node/backup/backup.ts'
import { ownerOf } from '../../../node/backup/catalogue.ts'
import { isOnOwnDisk, requireDestination } from '../../../node/backup/destination.ts'
import { heartbeatTask, removeHeartbeat } from '../../../node/backup/heartbeat.ts'
import { placeAt } from '../../../node/backup/backup-storage.ts'
import { presentMoment } from '../../../node/backup/retention.ts'
import { hasBackupSince, lastDueMs, runScheduled } from '../../../node/backup/scheduled.ts'
import { ON_OWN_DISK, readLastRun, stateDirOf, writeState } from '../../../node/backup/status.ts'
import { surveyBackups, surveyIntervalMs } from '../../../node/backup/survey.ts'
import { loadConfig } from '../../../node/config/config.ts'
import { errorCode } from '../../../primitives/error.ts'
import { reloadOnHangup, startSystemdWatchdog, stopOnSignal } from '../../support/lifecycle.ts'
import { print, printJson } from '../../support/output.ts'
import { usage } from '../../support/usage.ts'
import { collectPlan, requireGatewayData } from './gateway-data.ts'

/** The wall clock is read again and again, because a timer does not count a machine's sleep. */
const PAUSE_MS = { least: 5_000, most: 3_600_000 } as const
const AWAY = /^(BACKUP_DESTINATION_MISSING|S3_UNAVAILABLE|S3_NO_BUCKET|ESTALE|EHOSTDOWN)$/

export async function openSchedule(path: string, progress: Progress) {
  const config = loadConfig(path)
  const { backup } = config
  if (backup === undefined) throw usage(`set backup.to in ${path}: see docs/operators/backup.md`)
  const { to } = backup
  const place = () => placeAt(to, backup.s3)
  await place()
  const logger = createLogger(config.log.level, { backupOf: config.node })
  const passphrase = await keyPassphrase('backup', backup)
  await mkdir(stateDirOf(config), { recursive: true, mode: backup.stateDir ? 0o755 : 0o700 })
  const collect = () => collectPlan({ ...backup, config: path })

  const run = async () => {
    const unlock = await takeLock(join(stateDirOf(config), 'backup.lock'))
    try {
      const mount = await requireDestination(to, await readLastRun(config))
      const plan = { ...(await collect()), hasVault: true, passphrase }
      if (plan.gatewayConfig) await requireGatewayData(plan.gatewayConfig)
      const when = { ...backup, now: presentMoment() }
      const made = await runScheduled(await place(), plan, when, { logger, progress })
      const failure = made.damagedBlobs.length > 0 ? 'VAULT_DAMAGED' : undefined
      const { location, bytes, manifest } = made
      const where = {
        to,
        mount,
        name: basename(location),
        owner: ownerOf(plan.chain, manifest.member),
      }
      await writeState(config, 'last-backup', { lastMs: manifest.createdMs, failure, ...where })
      logger[failure ? 'warn' : 'info']({ location, bytes, failure }, 'a backup was verified')
      if (await isOnOwnDisk(config, to)) logger.warn({ to }, ON_OWN_DISK)
      return made
    } catch (error) {
      const failure = errorCode(error) ?? 'unknown'
      await writeState(config, 'last-backup', { ...(await readLastRun(config)), failure })
      throw error
    } finally {
      await unlock()
    }
  }

  /** The folder decides, so that a new or emptied one gets its backup at once. */
  const isDone = async (dueMs: number): Promise<boolean> => {
    const { chain, setup } = await collect()
    const who = { node: config.node, owner: ownerOf(chain, setup.member) }
    return hasBackupSince(await place(), who, dueMs, Date.now())
  }

  /** Tells the node what is in the destination. */
  const report = async (): Promise<void> => {
    const last = await readLastRun(config)
    const seen = await surveyBackups(config, last)
    await writeState(config, 'backups-seen', {
      ...seen,
      to,
      atMs: Date.now(),
      afterMs: last.lastMs,
    })
  }
  return { config, backup, logger, run, isDone, report }
}

export async function serve(path: string, isJson: boolean): Promise<never> {
  const { config, backup, logger, run, isDone, report } = await openSchedule(path, () => undefined)
  reloadOnHangup(logger)
  const tasks = new Tasks(logger)
  const heartbeat = new Tasks(logger)
  // An interrupted backup is harmless, and the next run removes it.
  async function stop(): Promise<void> {
    void tasks.stop()
    await heartbeat.stop()
    await removeHeartbeat(config)
  }
  stopOnSignal({ stop }, logger)
  heartbeat.repeat(heartbeatTask(config))
  startSystemdWatchdog(logger)
  const intervalMs = surveyIntervalMs(config)
  const schedule = { firstMs: 0, intervalMs, retryMs: intervalMs }
  tasks.repeat({ schedule, failure: 'the backups could not be checked', pass: report })
  if (isJson) printJson({ to: backup.to, pid: process.pid })
  else print(`backing up to ${backup.to} every ${backup.everyHours} hours`)
  let done = { dueMs: 0, atMs: 0 }
  for (let failures = 0; ;) {
    const dueMs = lastDueMs(backup, Date.now())
    try {
      // Also every hour, to replace a backup that has been lost since.
      if (dueMs !== done.dueMs || Math.abs(Date.now() - done.atMs) > PAUSE_MS.most) {
        // If the folder cannot be listed, the run meets the same fault and records it.
        const isThere = await isDone(dueMs).catch(() => false)
        const { lastMs, failure } = await readLastRun(config)
        // Only a run clears the record of a destination that was away.
        const isRecorded = failure === undefined ? lastMs >= dueMs : !AWAY.test(failure)
        if (!isThere || !isRecorded) await run().then(report)
        done = { dueMs, atMs: Date.now() }
      }
      failures = 0
    } catch (error) {
      logger.error({ error, failures: ++failures }, 'the backup failed, and will be tried again')
    }
    await sleep(Math.min(PAUSE_MS.least * 2 ** failures, PAUSE_MS.most))
  }
}
