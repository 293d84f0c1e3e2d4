/** Expands the paths that a user gives (files, folders, `-`) into files that can be streamed. */
import { createReadStream } from 'node:fs'
import { readdir, stat } from 'node:fs/promises'
import { join } from 'node:path'
import { errorCode, SteleError } from '../primitives/error.ts'

export interface ListedFile {
  readonly name: string
  /** Found in a folder, and not named by the user. */
  readonly inFolder: boolean
  /** Unknown for a pipe. */
  readonly size?: number | undefined
  readonly open: () => AsyncIterable<Uint8Array>
}

const FILES_MAX = 200_000
const { compare: naturalOrder } = new Intl.Collator('en', { numeric: true })

/**
 * Folders are read with their subfolders, in natural order of names and without hidden files.
 * A file that is reached twice is listed once. Throws `INPUT_UNREADABLE`.
 */
export async function listInputFiles(paths: readonly string[]): Promise<ListedFile[]> {
  const files: ListedFile[] = []
  const seen = new Set<string>()
  const add = async (path: string, inFolder: boolean): Promise<void> => {
    const failed = (cause: unknown): never => {
      throw unreadable(path, errorCode(cause) ?? 'unknown', cause)
    }
    const found = await stat(path, { bigint: true }).catch(failed)
    const identity = found.ino === 0n ? path : `${found.dev} ${found.ino}`
    if (seen.has(identity)) return
    seen.add(identity)
    if (found.isDirectory()) {
      const names = (await readdir(path).catch(failed)).filter((name) => !name.startsWith('.'))
      if (names.length === 0 && !inFolder) throw unreadable(path, 'the folder is empty')
      for (const name of names.sort(naturalOrder)) await add(join(path, name), true)
      return
    }
    // A device has no end, and nobody may ever write to a pipe that lies in a folder.
    if (!found.isFile() && (inFolder || !found.isFIFO())) throw unreadable(path, 'not a file')
    if (files.length === FILES_MAX) throw unreadable(path, `more than ${FILES_MAX} files`)
    const source = (): AsyncIterable<Uint8Array> =>
      createReadStream(path, { highWaterMark: 256 * 1024 })
    const size = found.isFile() ? Number(found.size) : undefined
    files.push({
      name: path,
      inFolder,
      size,
      open: () => read(source(), path, paths.length, inFolder),
    })
  }
  for (const path of new Set(paths)) {
    if (path !== '-') await add(path, false)
    else {
      const name = 'standard input'
      files.push({ name, inFolder: false, open: () => read(process.stdin, name, 1, false) })
    }
  }
  return files
}

async function* read(
  source: AsyncIterable<Uint8Array>,
  path: string,
  pathCount: number,
  inFolder: boolean,
): AsyncGenerator<Uint8Array> {
  let isEmpty = true
  try {
    for await (const chunk of source) {
      isEmpty = false
      yield chunk
    }
  } catch (cause) {
    throw unreadable(path, errorCode(cause) ?? 'unknown', cause)
  }
  // Among other files an empty one is normal: some servers export one for each resource type.
  if (isEmpty && !inFolder && pathCount === 1) throw unreadable(path, 'empty')
}

function unreadable(path: string, reason: string, cause?: unknown): SteleError {
  const message = 'the file cannot be read'
  return new SteleError({ code: 'INPUT_UNREADABLE', message, details: { path, reason }, cause })
}
