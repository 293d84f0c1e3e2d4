/** Checks that a folder for backups is there, and on another disk than the data that it protects. */
import { stat } from 'node:fs/promises'
import { dirname } from 'node:path'
import { SteleError } from '../../primitives/error.ts'
import type { Config } from '../config/config.ts'
import { isUrl, unless } from './backup-storage.ts'
import type { LastRun } from './status.ts'

const deviceOf = async (path: string): Promise<number | undefined> =>
  (await stat(path).catch(unless('ENOENT')))?.dev

/** The system's disk counts too, because the mount point of an absent share lies on it. */
export async function isOnOwnDisk({ dataDir }: Config, to: string): Promise<boolean> {
  if (isUrl(to)) return false
  const [device, ...own] = await Promise.all([to, dataDir, '/'].map(deviceOf))
  return device !== undefined && own.includes(device)
}

/**
 * Returns where the folder's file system is mounted, which outlasts a restart as a device number
 * does not. Only a folder that has never had a backup may be absent, and only if its parent exists.
 * A bucket reports its own absence. Throws `BACKUP_DESTINATION_MISSING`.
 */
export async function requireDestination(to: string, last: LastRun): Promise<string | undefined> {
  if (isUrl(to)) return undefined
  const missing = (message: string): SteleError =>
    new SteleError({ code: 'BACKUP_DESTINATION_MISSING', message })
  const wasUsed = last.to === to
  let mount = wasUsed || (await deviceOf(to)) !== undefined ? to : dirname(to)
  const device = await deviceOf(mount)
  if (device === undefined) throw missing(`no backup is there: the folder ${mount} is missing`)
  while (mount !== '/' && (await deviceOf(dirname(mount))) === device) mount = dirname(mount)
  if (wasUsed && last.mount !== undefined && mount.length < last.mount.length)
    throw missing(`${last.mount} held the last backup, and is not mounted now`)
  return mount
}
