/** The backup service has no listener, so a file's time shows `stele health` that it lives (ADR 0216). */
import { statSync } from 'node:fs'
import { rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import type { Task } from '../../host/tasks.ts'
import type { Config } from '../config/config.ts'
import { stateDirOf } from './status.ts'

const BEAT_MS = 5_000
/** A service that has been silent for longer is frozen, or was killed. */
export const SILENCE_MS_MAX = 30_000

const heartbeatFile = (config: Config): string => join(stateDirOf(config), 'backup.alive')

export const heartbeatTask = (config: Config): Task => ({
  schedule: { firstMs: 0, intervalMs: BEAT_MS, retryMs: BEAT_MS },
  failure: 'the heartbeat file could not be written',
  pass: () => writeFile(heartbeatFile(config), ''),
})

export const removeHeartbeat = (config: Config): Promise<void> =>
  rm(heartbeatFile(config), { force: true })

/** The time since the last heartbeat. Undefined if the service never ran, or has stopped. */
export function heartbeatAgeMs(config: Config): number | undefined {
  const found = statSync(heartbeatFile(config), { throwIfNoEntry: false })
  return found && Date.now() - found.mtimeMs
}
