/** Measures a folder of any size, with little memory and without holding up other file work. */
import { lstat, opendir } from 'node:fs/promises'
import { join } from 'node:path'
import { setTimeout as rest } from 'node:timers/promises'
import { isMissing } from '../disk.ts'

/** The walk rests after so many entries, so it reads at most 5,000 a second. */
const SLICE = { entries: 100, restMs: 20 }
const BLOCK_BYTES = 512

export interface Walked {
  /** What the folder takes on its disk. A file with several names is divided among them. */
  bytes: number
  entries: number
}

/** Skips what is deleted meanwhile, and follows no link below `folder`. */
export async function walkFolder(folder: string, signal: AbortSignal): Promise<Walked> {
  const walked = { bytes: 0, entries: 0 }
  const skipMissing = (error: unknown): undefined => {
    if (!isMissing(error)) throw error
  }
  async function visit(directory: string): Promise<void> {
    for await (const { name } of (await opendir(directory).catch(skipMissing)) ?? []) {
      if (++walked.entries % SLICE.entries === 0) await rest(SLICE.restMs, undefined, { signal })
      const path = join(directory, name)
      const found = await lstat(path).catch(skipMissing)
      if (found === undefined) continue
      // Only root may open the `lost+found` at the top of a volume.
      if (found.isDirectory() && name !== 'lost+found') await visit(path)
      else walked.bytes += Math.round((found.blocks * BLOCK_BYTES) / Math.max(1, found.nlink))
    }
  }
  await visit(folder)
  return walked
}
