/** How the last backup went. Whoever makes one writes this file; the node and the doctor read it. */
import { randomUUID } from 'node:crypto'
import { chmod, readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { replaceFile } from '../../host/durable-file.ts'
import { utf8Bytes } from '../../primitives/bytes.ts'
import { errorCode } from '../../primitives/error.ts'
import type { Config } from '../config/config.ts'

export interface BackupStatus {
  /** When the last verified backup was taken; 0 if none is known. */
  readonly lastMs: number
  /** The error code of the last run, if it failed. */
  readonly failure?: string | undefined
}

export const stateDirOf = (config: Config): string => config.backup?.stateDir ?? config.dataDir
const pathOf = (config: Config): string => join(stateDirOf(config), 'last-backup.json')

/** One interval, and six hours for the next backup to finish. */
export const ageMsMaxOf = ({ backup }: Config): number =>
  ((backup?.everyHours ?? 24) + 6) * 3_600_000

export async function readStatus(config: Config): Promise<BackupStatus> {
  try {
    const { lastMs, failure } = JSON.parse(await readFile(pathOf(config), 'utf8')) as BackupStatus
    return { lastMs: Number(lastMs) || 0, failure }
  } catch (error) {
    const isAbsent = errorCode(error) === 'ENOENT'
    return { lastMs: 0, failure: isAbsent ? undefined : 'last-backup.json is unreadable' }
  }
}

export async function writeStatus(config: Config, status: BackupStatus): Promise<void> {
  const path = pathOf(config)
  await replaceFile(path, `${path}.${randomUUID()}`, utf8Bytes(JSON.stringify(status)))
  // The node may run as another user.
  await chmod(path, 0o644)
}

export function faultOf(config: Config, { lastMs, failure }: BackupStatus): string | undefined {
  if (failure !== undefined) return `the last backup failed: ${failure}`
  if (lastMs === 0) return 'no backup is known'
  const ageMs = Date.now() - lastMs
  if (ageMs <= ageMsMaxOf(config)) return undefined
  return `the last backup is ${Math.floor(ageMs / 3_600_000)} hours old`
}
