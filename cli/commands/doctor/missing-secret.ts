/** Judges a passphrase or token file that the doctor cannot see. */
import { existsSync, statfsSync, statSync } from 'node:fs'
import { dirname } from 'node:path'
import { errorCode } from '../../../primitives/error.ts'
import { sitePaths } from '../../setup/site.ts'
import { findingsOf, type Finding } from './finding.ts'
import type { Site } from './site.ts'

const TMPFS_MAGIC = 0x01021994

/** Whether the file's service may see it although this process does not. */
function mayBeHidden(path: string): boolean {
  // systemd and container engines give each service its own credentials here.
  if (/^\/run\/(credentials|secrets)\//.test(path)) return true
  try {
    statSync(path, { throwIfNoEntry: false })
    // Compose mounts an empty folder over the other services' secrets.
    const folder = dirname(path)
    const isMountPoint = statSync(folder).dev !== statSync(dirname(folder)).dev
    return isMountPoint && statfsSync(folder).type === TMPFS_MAGIC
  } catch (error) {
    return errorCode(error) === 'EACCES'
  }
}

export function judgeMissingSecret({ paths }: Site, path: string): Finding {
  const found = findingsOf('permissions')
  if (mayBeHidden(path))
    return found.warn(`cannot find ${path}`, "Run this as the service's user, or in its container.")
  const dir = Object.values(paths)
    .map((config) => dirname(config))
    .find((folder) => path.startsWith(`${folder}/`) && existsSync(sitePaths(folder).site))
  const next =
    dir === undefined
      ? 'Put it back from your own copy, or correct the path. No backup holds it.'
      : `Attach the offline folder, and run: stele setup fetch --dir ${dir} --offline FOLDER`
  return found.fail(`cannot find ${path}, which a service needs to start`, next)
}
