import { statSync } from 'node:fs'
import { open, readdir } from 'node:fs/promises'
import type { FileHandle } from 'node:fs/promises'
import { errorCode, SteleError } from '../primitives/error.ts'

/** Our error for a failed file operation; ours pass through unchanged. */
export function diskError(error: unknown, operation: string): SteleError {
  if (error instanceof SteleError) return error
  const code = errorCode(error)
  if (code === 'ENOSPC' || code === 'EDQUOT') {
    return new SteleError({ code: 'VAULT_DISK_FULL', message: 'the disk has no room left', details: { operation }, cause: error, retryable: true })
  }
  return new SteleError({ code: 'VAULT_IO', message: 'a file operation failed', details: { operation, code }, cause: error })
}

export const isMissing = (error: unknown): boolean => errorCode(error) === 'ENOENT'

/** Unlike `existsSync`, this throws if the disk cannot tell. */
export const fileExists = (path: string): boolean => statSync(path, { throwIfNoEntry: false }) !== undefined

/** A bad sector, or bytes whose checksum in the file system is wrong. */
export const isUnreadable = (error: unknown): boolean => errorCode(error) === 'EIO'

/** What a system reads and writes at least, and what is copied at once where nothing is wrong. */
const PAGE_BYTES = 4096
const SALVAGE_BYTES = 256 * PAGE_BYTES

/** Runs `task` on an open file and closes it whatever happens. */
export async function withFile<T>(path: string, flags: string, task: (file: FileHandle) => Promise<T>): Promise<T> {
  const file = await open(path, flags, 0o600)
  try {
    return await task(file)
  } finally {
    await file.close()
  }
}

/** Exactly `length` bytes at `position`; undefined when the file ends before, or the disk cannot give them any more: either way they are lost here, and only another copy helps. */
export async function readExactly(file: FileHandle, position: number, length: number): Promise<Uint8Array | undefined> {
  const out = new Uint8Array(length)
  try {
    for (let done = 0; done < length; ) {
      const { bytesRead } = await file.read(out, done, length - done, position + done)
      if (bytesRead === 0) return undefined
      done += bytesRead
    }
  } catch (error) {
    if (isUnreadable(error)) return undefined
    throw error
  }
  return out
}

/** Copies what the disk still gives of a file, and syncs it; the rest are zeros. `to` is new. */
export async function salvageFile(from: string, to: string): Promise<void> {
  await withFile(from, 'r', (source) => withFile(to, 'wx', async (target) => {
    const copy = async (start: number, end: number, step: number): Promise<void> => {
      for (let at = start; at < end; at += step) {
        const length = Math.min(step, end - at)
        const bytes = await readExactly(source, at, length)
        if (bytes !== undefined) await writeFully(target, at, bytes)
        else if (step > PAGE_BYTES) await copy(at, at + length, PAGE_BYTES)
      }
    }
    const { size } = await source.stat()
    await target.truncate(size)
    await copy(0, size, SALVAGE_BYTES)
    await target.sync()
  }))
}

export async function writeFully(file: FileHandle, position: number, bytes: Uint8Array): Promise<void> {
  for (let done = 0; done < bytes.length; ) {
    const { bytesWritten } = await file.write(bytes, done, bytes.length - done, position + done)
    done += bytesWritten
  }
}

/** Names in a directory, in byte order; none when it does not exist. */
export async function namesIn(directory: string): Promise<string[]> {
  try {
    return (await readdir(directory)).sort()
  } catch (error) {
    if (isMissing(error)) return []
    throw error
  }
}
