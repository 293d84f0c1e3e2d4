import { errorCode } from '../../primitives/error.ts'
import type { OpenFile } from './file-system.ts'

/** What the kernel reads at a time: one bad sector takes no more than this with it. */
const PAGE_BYTES = 4096

export interface Unreadable { readonly offset: number; readonly bytes: number }

/** True when the disk does not give bytes back that it has: they are lost like altered ones, and what knows how to mend those mends these. */
export const isUnreadable = (error: unknown): boolean => errorCode(error) === 'EIO'

/** As `file.read`, with zeros where the disk gives nothing back; `unreadable` says where, ascending. */
export async function readAround(file: OpenFile, offset: number, length: number): Promise<{ readonly bytes: Uint8Array; readonly unreadable: readonly Unreadable[] }> {
  try {
    return { bytes: await file.read(offset, length), unreadable: [] }
  } catch (error) {
    if (!isUnreadable(error)) throw error
  }
  const bytes = new Uint8Array(Math.max(0, Math.min(length, await file.size() - offset)))
  const unreadable: Unreadable[] = []
  for (let at = 0, size = 0; at < bytes.length; at += size) {
    size = Math.min(PAGE_BYTES - ((offset + at) % PAGE_BYTES), bytes.length - at)
    try {
      bytes.set(await file.read(offset + at, size), at)
    } catch (error) {
      if (!isUnreadable(error)) throw error
      unreadable.push({ offset: offset + at, bytes: size })
    }
  }
  return { bytes, unreadable }
}
