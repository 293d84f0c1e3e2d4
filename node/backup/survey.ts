/** Looks at the backups in their destination. It reads names and sizes, and needs no passphrase. */
import { errorCode } from '../../primitives/error.ts'
import { sleep } from '../../primitives/async/retry.ts'
import type { Config } from '../config/config.ts'
import { isWhole, listBackups } from './catalogue.ts'
import { isOnOwnDisk, requireDestination } from './destination.ts'
import { isUrl, placeAt } from './backup-storage.ts'
import { readState, type LastRun, type Survey } from './status.ts'

const ANSWER_MS_MAX = 60_000
const DENIED = /^(EACCES|EPERM|S3_DENIED|S3_CREDENTIALS)$/

/** A bucket charges for each request. */
export const surveyIntervalMs = ({ backup }: Config): number =>
  isUrl(backup?.to ?? '') ? 300_000 : 30_000

/** A share that hangs blocks one of the process's few I/O threads, so only one look may wait. */
const waiting = new WeakMap<Config, Promise<Survey>>()

/** Never throws: a destination that cannot be read is a fault in the result. */
export async function surveyBackups(config: Config, last: LastRun): Promise<Survey> {
  const to = config.backup?.to ?? last.to
  // A backup by hand leaves no settings for its bucket, and under release 0.3.0 no place at all.
  if (to === undefined || (isUrl(to) && !config.backup))
    return { lastMs: last.lastMs, access: 'unknown' }
  const looking =
    waiting.get(config) ?? look(config, to, last).finally(() => waiting.delete(config))
  waiting.set(config, looking)
  const answered = new AbortController()
  const silent = { lastMs: 0, fault: `${to} does not answer` }
  try {
    return await Promise.race([looking, sleep(ANSWER_MS_MAX, answered.signal).then(() => silent)])
  } catch (error) {
    const code = errorCode(error) ?? 'unknown'
    if (code === 'BACKUP_DESTINATION_MISSING' || code === 'S3_NO_BUCKET')
      return { lastMs: 0, fault: (error as Error).message, access: 'missing' }
    const fault = `${to} cannot be read: ${code}`
    return { lastMs: 0, fault, ...(DENIED.test(code) && { access: 'denied' }) }
  } finally {
    answered.abort()
  }
}

async function look(config: Config, to: string, last: LastRun): Promise<Survey> {
  await requireDestination(to, last)
  const folder = await placeAt(to, config.backup?.s3)
  const all = await listBackups(folder, { node: config.node, owner: last.owner })
  const complete = all.filter(({ isComplete, node }) => isComplete && node === config.node)
  const isGone = last.to === to && !complete.some(({ name }) => name === last.name)
  let fault = isGone ? `the last backup, ${last.name}, is gone from ${to}` : undefined
  if (complete.length === 0 && last.lastMs > 0) fault = `no backup is in ${to}`
  for (const backup of complete) {
    if (await isWhole(folder, backup, all))
      return { lastMs: backup.timeMs, fault, isOnOwnDisk: await isOnOwnDisk(config, to) }
    fault ??= `files that the backup ${backup.name} needs are missing or damaged`
  }
  return { lastMs: 0, fault }
}

/** What the backup service has seen since the last backup. It is fresh while the service runs. */
export async function serviceSurvey(
  config: Config,
  last: LastRun,
): Promise<(Survey & { readonly isFresh: boolean }) | undefined> {
  // Without a readable report, the caller relies on its own look.
  const report = await readState(config, 'backups-seen').catch(() => undefined)
  if (!report || report.to !== config.backup?.to || report.afterMs !== last.lastMs) return undefined
  const ageMs = Math.abs(Date.now() - report.atMs)
  return { ...report, isFresh: ageMs < surveyIntervalMs(config) + 2 * ANSWER_MS_MAX }
}

/** The node often lacks the rights or the mount to see the backups, so the service looks for it. */
export async function surveyForNode(config: Config, last: LastRun): Promise<Survey> {
  const reported = await serviceSurvey(config, last)
  if (reported?.isFresh) return reported
  const own = await surveyBackups(config, last)
  // A backup by hand may have gone to a folder that only its command could see.
  const isHidden = own.access === 'denied' || (own.access === 'missing' && !config.backup)
  if (!isHidden) return own
  return { lastMs: last.lastMs, ...reported, access: 'unknown' }
}
