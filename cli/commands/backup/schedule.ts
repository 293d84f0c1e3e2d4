/** `stele backup run`: makes the backups that the node's configuration schedules. */
import { mkdir } from 'node:fs/promises'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { takeLock } from '../../../host/lock.ts'
import { createLogger } from '../../../host/logger.ts'
import { keyPassphrase } from '../../../keystore/key-passphrase.ts'
import type { Progress } from '../../../node/backup/backup.ts'
import { listBackups, ownerOf } from '../../../node/backup/catalogue.ts'
import { lastDueMs, runScheduled } from '../../../node/backup/scheduled.ts'
import { readStatus, stateDirOf, writeStatus } from '../../../node/backup/status.ts'
import { loadConfig } from '../../../node/config/config.ts'
import { errorCode } from '../../../primitives/error.ts'
import { reloadOnHangup, stopOnSignal } from '../../support/lifecycle.ts'
import { print, printJson } from '../../support/output.ts'
import { usage } from '../../support/usage.ts'
import { placeOf } from './options.ts'
import { collectPlan, requireGatewayData } from './gateway-data.ts'

/** The wall clock is read again and again, because a timer does not count a machine's sleep. */
const PAUSE_MS = { least: 5_000, most: 3_600_000 } as const

export async function openSchedule(path: string, progress: Progress) {
  const config = loadConfig(path)
  const { backup } = config
  if (backup === undefined) throw usage(`set backup.to in ${path}: see docs/operators/backup.md`)
  const { endpoint: s3Endpoint, region: s3Region, credentialsFile: s3Credentials } = backup.s3 ?? {}
  const place = () => placeOf(backup.to, { s3Endpoint, s3Region, s3Credentials })
  await place()
  const logger = createLogger(config.log.level, { backupOf: config.node })
  const passphrase = await keyPassphrase('backup', backup)
  await mkdir(stateDirOf(config), { recursive: true, mode: backup.stateDir ? 0o755 : 0o700 })
  const collect = () => collectPlan({ ...backup, config: path })

  const run = async () => {
    const unlock = await takeLock(join(stateDirOf(config), 'backup.lock'))
    try {
      const plan = { ...(await collect()), hasVault: true, passphrase }
      if (plan.gatewayConfig) await requireGatewayData(plan.gatewayConfig)
      const when = { ...backup, nowMs: Date.now() }
      const made = await runScheduled(await place(), plan, when, { logger, progress })
      const failure = made.damagedBlobs.length > 0 ? 'VAULT_DAMAGED' : undefined
      await writeStatus(config, { lastMs: made.manifest.createdMs, failure })
      const { location, bytes } = made
      logger[failure ? 'warn' : 'info']({ location, bytes, failure }, 'a backup was verified')
      return made
    } catch (error) {
      const failure = errorCode(error) ?? 'unknown'
      await writeStatus(config, { ...(await readStatus(config)), failure })
      throw error
    } finally {
      await unlock()
    }
  }

  /** The folder decides, so that a new or emptied one gets its backup at once. */
  const hasBackupSince = async (dueMs: number): Promise<boolean> => {
    const { chain, setup } = await collect()
    return (await listBackups(await place(), ownerOf(chain, setup.member))).some(
      ({ node, isComplete, timeMs }) =>
        node === config.node && isComplete && timeMs >= dueMs && timeMs <= Date.now(),
    )
  }
  return { config, backup, logger, run, hasBackupSince }
}

export async function serve(path: string, isJson: boolean): Promise<never> {
  const { config, backup, logger, run, hasBackupSince } = await openSchedule(path, () => undefined)
  reloadOnHangup(logger)
  // An interrupted backup is harmless, and the next run removes it.
  stopOnSignal({ stop: async () => undefined }, logger)
  if (isJson) printJson({ to: backup.to, pid: process.pid })
  else print(`backing up to ${backup.to} every ${backup.everyHours} hours`)
  for (let doneMs = 0, failures = 0; ;) {
    const dueMs = lastDueMs(backup, Date.now())
    try {
      if (dueMs !== doneMs) {
        // If the folder cannot be listed, the run meets the same fault and records it.
        const isThere = await hasBackupSince(dueMs).catch(() => false)
        const { lastMs, failure } = await readStatus(config)
        const isRecorded = lastMs >= dueMs || failure !== undefined
        if (!isThere || !isRecorded) await run()
      }
      ;[doneMs, failures] = [dueMs, 0]
    } catch (error) {
      logger.error({ error, failures: ++failures }, 'the backup failed, and will be tried again')
    }
    await sleep(Math.min(PAUSE_MS.least * 2 ** failures, PAUSE_MS.most))
  }
}
