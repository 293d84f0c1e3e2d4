import { accessSync, constants, readFileSync, statSync } from 'node:fs'
import { readFile, stat } from 'node:fs/promises'
import { dirname, resolve } from 'node:path'
import { errorCode, SteleError } from '../primitives/error.ts'

/** All bytes of a file that a person names. `INPUT_UNREADABLE` with path and reason, also for an empty one: nobody means to store nothing. */
export async function readWhole(path: string): Promise<Uint8Array> {
  const refuse = (reason: string, cause?: unknown): SteleError => new SteleError({ code: 'INPUT_UNREADABLE', message: 'the file cannot be read', details: { path, reason }, cause })
  const failed = (cause: unknown): never => { throw refuse(errorCode(cause) ?? 'unknown', cause) }
  const found = await stat(path).catch(failed)
  // A device has no end.
  if (!found.isFile() && !found.isFIFO()) throw refuse(found.isDirectory() ? 'EISDIR' : 'not a file')
  const bytes = await readFile(path).catch(failed)
  if (bytes.length === 0) throw refuse('empty')
  return new Uint8Array(bytes)
}

/** Unlike `existsSync`, this fails for a folder that the user may not enter. */
export const exists = (path: string): boolean => statSync(path, { throwIfNoEntry: false }) !== undefined

/** Refuses an output path before anything is asked or done: `OUTPUT_EXISTS` for what is there already (with `replace` only a folder), `OUTPUT_UNWRITABLE` for a folder that is absent or not ours. */
export function mustBeWritable(path: string, { replace = false }: { readonly replace?: boolean } = {}): void {
  const there = statSync(path, { throwIfNoEntry: false })
  if (there !== undefined && (!replace || there.isDirectory())) throw new SteleError({ code: 'OUTPUT_EXISTS', message: 'the output file already exists', details: { path: resolve(path) } })
  const folder = dirname(resolve(path))
  try {
    accessSync(folder, constants.W_OK | constants.X_OK)
  } catch (cause) {
    throw new SteleError({ code: 'OUTPUT_UNWRITABLE', message: 'the output file cannot be written', details: { folder, reason: errorCode(cause) ?? 'unknown' }, cause })
  }
}

/**
 * Refuses to open a stopped node's data folder as another user than its owner: what root writes there the service cannot read, and does not start. A folder that is not there passes.
 * Throws `DATA_NOT_OWNED`.
 */
export function mustOwnData(dataDir: string, user = process.getuid?.()): void {
  const uid = statSync(dataDir, { throwIfNoEntry: false })?.uid
  if (uid === undefined || user === undefined || uid === user) return
  const owner = userName(uid)
  throw new SteleError({ code: 'DATA_NOT_OWNED', message: `the data folder belongs to ${owner}; run the command as its owner: sudo -u '${owner}' stele …`, details: { dataDir: resolve(dataDir), owner } })
}

/** As `sudo -u` takes it: the name, or # and the number for a user that the machine's own list does not have. */
function userName(uid: number): string {
  const users = readFileSync('/etc/passwd', 'utf8').split('\n').map((line) => line.split(':'))
  return users.find(([, , id]) => id === String(uid))?.[0] ?? `#${uid}`
}
