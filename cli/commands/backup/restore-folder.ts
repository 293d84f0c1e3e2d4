/** The folder of a restore: how it is claimed and filled, and what it says about the progress. */
import { mkdir, readFile, rm } from 'node:fs/promises'
import { join, resolve } from 'node:path'
import { replaceSetting } from '../../../host/durable-file.ts'
import { exists } from '../../../host/files.ts'
import { takeLock } from '../../../host/lock.ts'
import { plainYaml } from '../../../host/yaml-writer.ts'
import { SteleError } from '../../../primitives/error.ts'

const NOTE = 'restore.json'
/** Everything that a restore writes. Other files, such as certificates, may be there already. */
const WRITTEN = [
  ...['config.yaml', 'custodian.yaml', 'gateway.yaml', 'data', 'gateway', 'original', 'files'],
  ...['genesis.json', 'operator.json', 'node.json', 'member.json', 'restore.yaml', NOTE],
]
const UNFINISHED = 'restore.partial'

/** What the later steps must know of the source, which is not opened again. */
export interface RestoreNote {
  /** The ledger's height when the folder was filled. A key recovery below it was an earlier one. */
  readonly height: number
  /** The number of format 1 record versions whose keys the lost custodian had. */
  readonly formatOne: number
  readonly hasVault: boolean
  readonly wasOnS3: boolean
  /** Only without a backup: in hex, the id of the lost operator key, which the vote replaces. */
  readonly formerOperatorKey?: string | undefined
}

export const writeRestoreNote = (folder: string, note: RestoreNote): Promise<void> =>
  replaceSetting(join(folder, NOTE), `${JSON.stringify(note)}\n`)

export const readRestoreNote = async (folder: string): Promise<RestoreNote> =>
  JSON.parse(await readFile(join(folder, NOTE), 'utf8')) as RestoreNote

/** config.yaml is written last. Once it is there, a node may have run here. */
const hasConfig = (folder: string): boolean => exists(join(folder, 'config.yaml'))

/** Whether a restore has filled the folder for a new node. */
export const isFilled = (folder: string): boolean => hasConfig(folder) && exists(join(folder, NOTE))

/** A node takes its lock before it does anything else, and the file stays. */
export function hasNodeStarted(folder: string): boolean {
  // The operator may have moved the data to the folder of another user.
  const moved = hasConfig(folder) ? plainYaml(join(folder, 'config.yaml'))['dataDir'] : undefined
  return exists(resolve(folder, typeof moved === 'string' ? moved : 'data', 'node.lock'))
}

/** Throws `RESTORE_FOLDER_TAKEN`, unless all that is in the way was left by an interrupted restore. */
export function requireFree(folder: string): void {
  const isUnfinished =
    exists(join(folder, UNFINISHED)) && !hasConfig(folder) && !hasNodeStarted(folder)
  const path = WRITTEN.map((name) => join(folder, name)).find(exists)
  if (path === undefined || isUnfinished) return
  const message = 'the folder already holds a file that the restore would write'
  throw new SteleError({ code: 'RESTORE_FOLDER_TAKEN', message, details: { path } })
}

/** Removes what an interrupted restore left, and lets `fill` write the folder under its lock. */
export async function fillFolder<T>(folder: string, fill: () => Promise<T>): Promise<T> {
  requireFree(folder)
  await mkdir(folder, { recursive: true, mode: 0o700 })
  const unlock = await takeLock(join(folder, UNFINISHED))
  try {
    // Another run may have finished since the first look.
    requireFree(folder)
    for (const name of WRITTEN) await rm(join(folder, name), { recursive: true, force: true })
    const result = await fill()
    await markFilled(folder)
    return result
  } finally {
    await unlock()
  }
}

/** Removes the mark that lets a restore clear the folder. */
export async function markFilled(folder: string): Promise<void> {
  for (const name of [UNFINISHED, `${UNFINISHED}.pid`])
    await rm(join(folder, name), { force: true })
}
