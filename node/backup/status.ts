/** The state of the backups: what the last run did, and what was seen in their destination. */
import { randomUUID } from 'node:crypto'
import { chmod, readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { replaceFile } from '../../host/durable-file.ts'
import { utf8Bytes } from '../../primitives/bytes.ts'
import { errorCode } from '../../primitives/error.ts'
import type { Config } from '../config/config.ts'

/** A clock that is set back by less than this raises no fault. */
export const CLOCK_SLACK_MS = 300_000
export const ON_OWN_DISK = "the backups are on this machine's own disk, and would be lost with it"

/** It says where to look and what to expect there, and is no proof that a backup exists. */
export interface LastRun {
  /** When the last verified backup was taken; 0 if none is known. */
  readonly lastMs: number
  /** The error code of the last run, if it failed. */
  readonly failure?: string | undefined
  /** That backup's destination. Release 0.3.0 recorded none of the fields from here on. */
  readonly to?: string
  readonly mount?: string | undefined
  readonly name?: string
  readonly owner?: string
}

export interface Survey {
  /** The date of the last backup that has all its files; 0 if there is none. */
  readonly lastMs: number
  readonly fault?: string | undefined
  /** Why this process could not look at the destination. */
  readonly access?: 'missing' | 'denied' | 'unknown'
  readonly isOnOwnDisk?: boolean
}

/** The JSON files in the state folder. */
interface StateFiles {
  'last-backup': LastRun
  /** The service's survey of `to` at `atMs`, when the last run's `lastMs` was `afterMs`. */
  'backups-seen': Survey & { readonly to: string; readonly atMs: number; readonly afterMs: number }
}

export const stateDirOf = (config: Config): string => config.backup?.stateDir ?? config.dataDir
const pathOf = (config: Config, name: string): string => join(stateDirOf(config), `${name}.json`)

/** One interval, and six hours for the next backup to finish. */
export const ageMsMaxOf = ({ backup }: Config): number =>
  ((backup?.everyHours ?? 24) + 6) * 3_600_000

export const readState = async <Name extends keyof StateFiles>(config: Config, name: Name) =>
  JSON.parse(await readFile(pathOf(config, name), 'utf8')) as StateFiles[Name]

export async function readLastRun(config: Config): Promise<LastRun> {
  try {
    const last = await readState(config, 'last-backup')
    return { ...last, lastMs: Number(last.lastMs) || 0 }
  } catch (error) {
    const isAbsent = errorCode(error) === 'ENOENT'
    return { lastMs: 0, failure: isAbsent ? undefined : 'last-backup.json is unreadable' }
  }
}

export async function writeState<Name extends keyof StateFiles>(
  config: Config,
  name: Name,
  status: StateFiles[Name],
): Promise<void> {
  const path = pathOf(config, name)
  await replaceFile(path, `${path}.${randomUUID()}`, utf8Bytes(JSON.stringify(status)))
  // The node may run as another user.
  await chmod(path, 0o644)
}

/** A fault that the last backup's age does not show. */
export function failureOf({ failure }: LastRun, { fault, lastMs }: Survey): string | undefined {
  if (failure !== undefined) return `the last backup failed: ${failure}${fault ? `; ${fault}` : ''}`
  if (fault !== undefined || lastMs <= Date.now() + CLOCK_SLACK_MS) return fault
  return `the last backup is dated ${new Date(lastMs).toJSON()}, so the clock is or was wrong`
}

export function faultOf(config: Config, last: LastRun, survey: Survey): string | undefined {
  const failure = failureOf(last, survey)
  if (failure !== undefined) return failure
  if (survey.lastMs === 0) return 'no backup is known'
  const ageMs = Date.now() - survey.lastMs
  if (ageMs <= ageMsMaxOf(config)) return undefined
  return `the last backup is ${Math.floor(ageMs / 3_600_000)} hours old`
}
