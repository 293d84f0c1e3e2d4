import { randomUUID } from 'node:crypto'
import { existsSync } from 'node:fs'
import { mkdir, readFile, rename } from 'node:fs/promises'
import { join } from 'node:path'
import { SteleError, errorCode } from '../../primitives/error.ts'
import { syncDirectory, writeWhole } from '../../host/durable-file.ts'
import { folderBytes, removeGently } from '../../state/snapshot/files.ts'
import { SnapshotFolder } from '../../state/snapshot/folder.ts'
import { hasRoom } from '../chain/disk-usage.ts'
import { MOUNTS, mustBeOneDisk } from '../chain/one-disk.ts'

const JOIN = 'join'
/** Where a node keeps what it takes from a snapshot until all of it is there: nothing in it counts before `commitJoin`. */
export const joinFolder = (dataDir: string): string => join(dataDir, JOIN)
export const snapshotsFolder = (dataDir: string): string => join(dataDir, 'snapshots')
/** Snapshots that an operator made. The node neither serves nor deletes them, and does not take their heights for those that the chain fixes. */
export const keptFolder = (dataDir: string): string => join(dataDir, 'kept-snapshots')
/** Where the folders go that a snapshot takes the place of. */
export const replacedFolder = (dataDir: string, height: number): string => join(dataDir, `replaced-${height}`)

/** Parts of the staging folder, each in place of the one of the same name in the data folder. */
export const STAGED = { snapshots: 'snapshots', state: 'state', ledger: 'ledger' } as const
const COMMIT = 'commit'

/** The parts of a snapshot and the state that is built of them: measured, up to three times its bytes, and LevelDB rewrites some of it meanwhile. */
const TIMES_BYTES = 4

/** Whether the disk takes what is still missing of a join by a snapshot of `bytes`. */
export async function hasRoomToJoin(dataDir: string, bytes: number): Promise<boolean> {
  return hasRoom(dataDir, Math.max(0, TIMES_BYTES * bytes - await folderBytes(joinFolder(dataDir))))
}

/**
 * Deletes an unfinished join. Its manifest goes first, in one step: a start that found the manifest
 * would go on with the join, and would count the pages that are already deleted as done.
 */
export async function discardJoin(dataDir: string): Promise<void> {
  const folder = joinFolder(dataDir)
  const staged = join(folder, STAGED.snapshots)
  if (existsSync(staged)) {
    await rename(staged, join(folder, `discarded-${randomUUID()}`))
    await syncDirectory(folder)
  }
  await removeGently(folder)
}

/** Deletes what was begun of snapshots that this node has come past by itself: nobody goes on with them, and each takes several times its bytes. */
export async function dropPassedJoin(dataDir: string, chain: Uint8Array, height: number): Promise<void> {
  const begun = await new SnapshotFolder(join(joinFolder(dataDir), STAGED.snapshots), chain).heights()
  if (begun.every((each) => each <= height)) await discardJoin(dataDir)
}

/** From here on the installation counts: everything staged is durable and checked, and `completeJoin` goes on after any crash. `keeps`: what is replaced stays, for the operator. */
export async function commitJoin(dataDir: string, height: number, keeps: boolean): Promise<void> {
  await writeWhole(join(joinFolder(dataDir), COMMIT), new TextEncoder().encode(keeps ? `${height} keep` : String(height)))
  await syncDirectory(joinFolder(dataDir))
}

/**
 * Puts a committed installation in place of what the node had; does nothing when there is none. Each step may be repeated, so a crash anywhere is followed by the next start.
 * Throws `DATA_FOLDER_SPLIT` where the folders could not all be renamed. Every start comes by here, so that is told before anything is fetched, and not when the node depends on it.
 */
export async function completeJoin(dataDir: string, mounts = MOUNTS): Promise<number | undefined> {
  await mustBeOneDisk(dataDir, [...Object.values(STAGED), JOIN], mounts)
  const folder = joinFolder(dataDir)
  const committed = await readCommit(folder)
  if (committed === undefined) return undefined
  const { height, keeps } = committed
  const replaced = replacedFolder(dataDir, height)
  await mkdir(replaced, { recursive: true, mode: 0o700 })
  for (const name of Object.values(STAGED)) await replace(join(folder, name), join(dataDir, name), join(replaced, name))
  await syncDirectory(replaced)
  await syncDirectory(dataDir)
  if (!keeps) await removeGently(replaced)
  // Last of all: as long as the note is there, the next start comes by here.
  await removeGently(folder)
  await syncDirectory(dataDir)
  return height
}

async function readCommit(folder: string): Promise<{ readonly height: number; readonly keeps: boolean } | undefined> {
  try {
    const found = /^([1-9]\d{0,14})( keep)?$/.exec(await readFile(join(folder, COMMIT), 'utf8'))
    if (found !== null) return { height: Number(found[1]), keeps: found[2] !== undefined }
    throw new SteleError({ code: 'SNAPSHOT_INVALID', message: 'the note of a finished installation cannot be read', details: { folder } })
  } catch (error) {
    if (errorCode(error) === 'ENOENT') return undefined
    throw error
  }
}

async function replace(from: string, to: string, aside: string): Promise<void> {
  if (!existsSync(from)) return // Done before a crash.
  if (existsSync(to)) await rename(to, aside)
  await rename(from, to)
}
