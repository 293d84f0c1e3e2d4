import { readFile, realpath } from 'node:fs/promises'
import { join } from 'node:path'
import { SteleError, errorCode } from '../../primitives/error.ts'

/** Where Linux lists what is mounted. Free space or a device's number would not tell: two volumes of a container may lie on one disk. */
export const MOUNTS = '/proc/self/mountinfo'

/** Refuses a data folder in which one of `names` is mounted by itself: the system renames no such folder. Throws `DATA_FOLDER_SPLIT`. */
export async function mustBeOneDisk(dataDir: string, names: readonly string[], mounts: string): Promise<void> {
  const points = mountPoints(await readMounts(mounts))
  const folder = await realpath(dataDir)
  const mounted = names.filter((name) => points.has(join(folder, name)))
  if (mounted.length === 0) return
  throw new SteleError({ code: 'DATA_FOLDER_SPLIT', message: 'a folder in the data folder is a disk or volume of its own, which the node cannot rename; mount one disk for the whole data folder', details: { dataDir, mounted } })
}

async function readMounts(path: string): Promise<string> {
  try {
    return await readFile(path, 'utf8')
  } catch (error) {
    if (errorCode(error) === 'ENOENT') return '' // Not Linux: somebody tries things out.
    throw error
  }
}

/** The fifth field of each line (proc_pid_mountinfo(5)); blanks and backslashes stand there as octal numbers. */
function mountPoints(list: string): Set<string> {
  return new Set(list.split('\n').map((line) => (line.split(' ')[4] ?? '').replaceAll(/\\([0-7]{3})/g, (_, octal: string) => String.fromCharCode(Number.parseInt(octal, 8)))))
}
