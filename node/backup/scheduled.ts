/** One run of the schedule: checks the last series, adds a backup, and deletes expired ones. */
import { randomBytes } from 'node:crypto'
import { errorCode } from '../../primitives/error.ts'
import type { Logger } from '../../primitives/ports.ts'
import { DAY_MS } from '../../primitives/time.ts'
import type { BackupConfig } from '../config/backup.ts'
import { createBackup, openBase, type BackupPlan, type Made, type Progress } from './backup.ts'
import { isWhole, listBackups, nameOf, nextStamp, ownerOf } from './catalogue.ts'
import type { Listed, Moment } from './catalogue.ts'
import type { BackupStorage } from './backup-storage.ts'
import { expired } from './retention.ts'
import { CLOCK_SLACK_MS } from './status.ts'

/** A new series leaves erased data behind, and bounds what a restore must read. */
const SERIES = { days: 7, backups: 56 } as const
const HOUR_MS = DAY_MS / 24

/** The last time, up to `nowMs`, at which a backup was due. */
export function lastDueMs({ everyHours, atHour }: BackupConfig, nowMs: number): number {
  const start = new Date(nowMs)
  if (start.setHours(atHour, 0, 0, 0) > nowMs) start.setHours(atHour - 24)
  return nowMs - ((nowMs - start.getTime()) % (everyHours * HOUR_MS))
}

/** Whether the node's last scheduled backup is whole, and dated from `dueMs` to `nowMs`. */
export async function hasBackupSince(
  folder: BackupStorage,
  who: Pick<Listed, 'node' | 'owner'>,
  dueMs: number,
  nowMs: number,
): Promise<boolean> {
  const all = await listBackups(folder, who)
  const last = all.find(({ node, owner, isComplete }) => isComplete && owner && node === who.node)
  if (last === undefined || last.timeMs < dueMs || last.timeMs > nowMs + CLOCK_SLACK_MS)
    return false
  return isWhole(folder, last, all)
}

/** Dates rise within a series, so a clock that went back starts a new one. */
export function mayExtend(series: readonly Listed[], nowMs: number, keepDays: number): boolean {
  const spanMs = Math.min(SERIES.days, keepDays) * DAY_MS - HOUR_MS / 2
  const isRecent = ({ timeMs }: Listed): boolean => timeMs < nowMs && nowMs - timeMs <= spanMs
  return series.length < SERIES.backups && series.every(isRecent)
}

/** The caller holds this node's backup lock. */
export async function runScheduled(
  folder: BackupStorage,
  plan: BackupPlan,
  { keepDays, now }: { readonly keepDays: number; readonly now: Moment },
  { logger, progress }: { readonly logger: Logger; readonly progress: Progress },
): Promise<Made & { readonly location: string; readonly isFull: boolean }> {
  const node = plan.config.node
  const owner = ownerOf(plan.chain, plan.setup.member)
  const list = () => listBackups(folder, { node, owner })
  async function discard(backups: readonly Listed[]): Promise<void> {
    for (const { name } of backups) {
      await folder.at(name).discard()
      logger.info({ backup: name }, 'an expired or interrupted backup was deleted')
    }
  }
  const prune = async (good: Pick<Listed, 'owner' | 'series'>) =>
    discard(expired(await list(), good, now, keepDays * DAY_MS))
  // A folder that refuses deletions must still get its backup. The last step reports the fault.
  const carryOn = (error: unknown) => logger.warn({ error }, 'a backup could not be deleted')

  const all = await list()
  const own = all.filter((each) => each.node === node && each.owner === owner)
  const seriesOf = (one?: Listed) =>
    own.filter(({ series, isComplete }) => isComplete && series === one?.series)
  // The parts of a backup that lost its backup.json still serve the later ones.
  const isNeeded = (one: Listed) => seriesOf(one).some(({ timeMs }) => timeMs >= one.timeMs)
  await discard(own.filter((each) => !isNeeded(each))).catch(carryOn)

  const last = own.find(({ isComplete }) => isComplete)
  const base =
    last &&
    (await openBase(folder.at(last.name), plan.passphrase, progress).catch((error: unknown) => {
      if (!/^(BACKUP_|KEYSTORE_|EIO$)/.test(errorCode(error) ?? '')) throw error
      logger.error({ backup: last.name, error }, 'the last backup is unusable; making a full one')
      return undefined
    }))
  try {
    // Also beforehand, or a full disk would stay full.
    if (base) await prune(last).catch(carryOn)
    const isFull = base === undefined || !mayExtend(seriesOf(last), now.timeMs, keepDays)
    const series = isFull ? randomBytes(4).toString('hex') : last!.series
    const backup = { node, owner, series, timeMs: now.timeMs }
    const name = nameOf(backup, isFull)
    const stamped = { ...plan, stamp: nextStamp(all, now) }
    const made = await createBackup(folder.at(name), stamped, progress, isFull ? undefined : base)
    await prune(backup)
    return { ...made, location: folder.at(name).location, isFull }
  } finally {
    base?.index.close()
  }
}
