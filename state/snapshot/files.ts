/** File operations for snapshots, whose folders can hold millions of files. */
import { lstat, readdir, readFile, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { errorCode } from '../../primitives/error.ts'
import { isUnreadable } from '../fs/unreadable.ts'

/** Reads a file. One that the disk does not give back reads as empty, so its check finds damage. */
export async function readStored(path: string): Promise<Uint8Array> {
  try {
    const content = await readFile(path)
    return new Uint8Array(content.buffer, content.byteOffset, content.length)
  } catch (error) {
    if (!isUnreadable(error)) throw error
    return new Uint8Array(0)
  }
}

/**
 * Deletes a file or a folder, one file at a time, and follows no link. A recursive `rm` would queue
 * all files in memory, ahead of the ledger's next write. Returns early when `signal` aborts.
 */
export async function removeGently(path: string, signal?: AbortSignal): Promise<void> {
  for (const name of await namesBelow(path)) {
    if (signal?.aborted) return
    await removeGently(join(path, name), signal)
  }
  if (!signal?.aborted) await rm(path, { recursive: true, force: true })
}

/** Adds up the sizes of all files below a folder, one file at a time. A missing folder has none. */
export async function folderBytes(folder: string): Promise<number> {
  let bytes = 0
  for (const name of await namesBelow(folder)) {
    const path = join(folder, name)
    const found = await lstat(path).catch(ignoreMissing)
    bytes += found?.isDirectory() ? await folderBytes(path) : (found?.size ?? 0)
  }
  return bytes
}

/** The names in a folder. A file, a link and a missing path have none. */
async function namesBelow(path: string): Promise<string[]> {
  const found = await lstat(path).catch(ignoreMissing)
  if (!found?.isDirectory()) return []
  return (await readdir(path).catch(ignoreMissing)) ?? []
}

function ignoreMissing(error: unknown): undefined {
  if (errorCode(error) !== 'ENOENT') throw error
  return undefined
}
