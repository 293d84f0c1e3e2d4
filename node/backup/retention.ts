/**
 * Decides which scheduled backups have expired, without trusting the clock (ADR 0104).
 *
 * A backup's age is the sum of the steps from each run to the next. A short step is taken from the
 * clock. A long one looks the same as a jump of the clock, so only the machine's uptime counts for
 * it. A jump therefore ages no backup, and a backup with a wrong date still expires in its turn.
 */
import { readFileSync } from 'node:fs'
import { uptime } from 'node:os'
import { exists } from '../../host/files.ts'
import { DAY_MS } from '../../primitives/time.ts'
import { byData, type Listed, type Moment } from './catalogue.ts'

/** The longest interval of a schedule, and six hours for a late run. */
const STEP_MS_MAX = 1.25 * DAY_MS
const BOOT_ID = '/proc/sys/kernel/random/boot_id'

export const presentMoment = (): Moment => ({
  timeMs: Date.now(),
  boot: exists(BOOT_ID) ? readFileSync(BOOT_ID, 'utf8').slice(0, 8) : '',
  uptimeMs: Math.round(1000 * uptime()),
})

/** The time that has surely passed. Uptime misses restarts, and pauses of a virtual machine. */
const confirmedMs = (from: Moment, to: Moment): number =>
  from.boot !== '' && from.boot === to.boot ? Math.max(0, to.uptimeMs - from.uptimeMs) : 0

/**
 * What to delete, given the result of `listBackups` and a backup that was just read without fault.
 * A series goes as a whole, and in this order, so that an interruption leaves no backup without
 * its base.
 */
export function expired(
  all: readonly Listed[],
  good: Pick<Listed, 'owner' | 'series'>,
  now: Moment,
  keepMs: number,
): Listed[] {
  const own = all.filter(({ owner }) => owner === good.owner)
  const complete = own.filter(({ isComplete }) => isComplete)
  const kept = new Set([good.series, complete.toSorted(byData)[0]?.series])
  let later = now
  let ageMs = 0
  // A short step may hide a short jump, so the most doubtful one does not count.
  let doubtMs = 0
  for (const backup of complete) {
    const clockMs = later.timeMs - backup.timeMs
    const sureMs = confirmedMs(backup, later)
    const stepMs = Math.abs(clockMs) <= STEP_MS_MAX ? clockMs : sureMs
    ageMs += stepMs
    doubtMs = Math.max(doubtMs, stepMs - sureMs)
    if (ageMs - doubtMs <= keepMs) kept.add(backup.series)
    later = backup
  }
  // The date must agree, because the order of release 0.3.0's backups is not always known.
  for (const { series, timeMs } of own)
    if (timeMs <= now.timeMs && now.timeMs - timeMs <= keepMs) kept.add(series)
  return own.filter(({ series }) => !kept.has(series)).sort((a, b) => b.timeMs - a.timeMs)
}
