/** Writes small files so that a crash or power failure never leaves half of one. */
import { randomUUID } from 'node:crypto'
import { statSync } from 'node:fs'
import { chmod, chown, link, open, rename, rm } from 'node:fs/promises'
import { dirname } from 'node:path'
import { errorCode } from '../primitives/error.ts'

/** Makes renames, creations and removals in `directory` survive a power failure. */
export async function syncDirectory(directory: string): Promise<void> {
  const handle = await open(directory, 'r')
  try {
    await handle.sync()
  } finally {
    await handle.close()
  }
}

/**
 * Writes `temporary`, syncs it and renames it to `path`. Both must be on one file system.
 *
 * The new name is not durable until the caller runs `syncDirectory`, which it can do once for
 * many files.
 */
export async function writeWhole(
  path: string,
  content: Uint8Array,
  temporary = `${path}.new`,
): Promise<void> {
  try {
    await writeSynced(temporary, 'w', content)
    await rename(temporary, path)
  } catch (error) {
    await rm(temporary, { force: true })
    throw error
  }
}

/** Replaces a file. After a crash it holds either the old or the new content. */
export async function replaceFile(
  path: string,
  temporary: string,
  content: Uint8Array,
): Promise<void> {
  await writeWhole(path, content, temporary)
  await syncDirectory(dirname(path))
}

/** When root replaces `path` with `next`, the service that could read it still can. */
export async function keepAccess(path: string, next: string): Promise<void> {
  const old = statSync(path, { throwIfNoEntry: false })
  if (old === undefined || process.getuid?.() !== 0 || (old.uid === 0 && old.gid === 0)) return
  await chown(next, old.uid, old.gid)
  await chmod(next, old.mode & 0o640)
}

/** Creates or replaces a private file that a service reads, perhaps as another user. */
export async function replaceSetting(path: string, text: string): Promise<void> {
  const next = `${path}.next`
  await writeWhole(next, Buffer.from(text))
  await keepAccess(path, next)
  await rename(next, path)
  await syncDirectory(dirname(path))
}

/** Creates a file durably. Returns false, and changes nothing, if the file exists. */
export async function writeDurably(path: string, text: string): Promise<boolean> {
  const temporary = `${path}.new-${randomUUID()}`
  try {
    await writeSynced(temporary, 'wx', text)
    // Unlike a rename, a link fails when the target exists.
    await link(temporary, path)
    await syncDirectory(dirname(path))
    return true
  } catch (error) {
    if (errorCode(error) !== 'EEXIST') throw error
    return false
  } finally {
    await rm(temporary, { force: true })
  }
}

async function writeSynced(
  path: string,
  flags: 'w' | 'wx',
  content: Uint8Array | string,
): Promise<void> {
  const file = await open(path, flags, 0o600)
  try {
    await file.writeFile(content)
    await file.datasync()
  } finally {
    await file.close()
  }
}
