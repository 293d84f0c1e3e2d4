/** Encrypts key files under a new passphrase. The keys in them stay the same. */
import { realpath } from 'node:fs/promises'
import { mustOwnData } from '../host/files.ts'
import { errorCode, SteleError } from '../primitives/error.ts'
import { parseKeystore } from './format.ts'
import { openKeystoreFile, readKeystore, sealJson, writeKeystore } from './keystore.ts'

export interface KeyFile {
  readonly path: string
  readonly kind: string
  /** The file may have a passphrase of its own. It is then left as it is. */
  readonly mayDiffer?: boolean
}

export interface ChangedFile {
  readonly path: string
  readonly state: 'changed' | 'already changed' | 'has another passphrase'
}

/**
 * Opens every file before it writes any, and replaces each atomically. After a crash each file has
 * the old or the new passphrase, and the same call completes the change. Throws KEYSTORE_*.
 */
export async function changePassphrase(
  files: readonly KeyFile[],
  passphrases: { readonly old: string; readonly next: string },
): Promise<ChangedFile[]> {
  const planned = []
  for (const file of files) planned.push({ path: file.path, ...(await plan(file, passphrases)) })
  for (const { path, text } of planned) {
    // Replacing a symbolic link would leave its target under the old passphrase.
    if (text !== undefined) await writeKeystore(await realpath(path), text, { replace: true })
  }
  return planned.map(({ path, state }) => ({ path, state }))
}

async function plan(
  { path, kind, mayDiffer }: KeyFile,
  { old, next }: { readonly old: string; readonly next: string },
): Promise<{ readonly state: ChangedFile['state']; readonly text?: string }> {
  const open = (passphrase: string) =>
    openKeystoreFile(path, kind, passphrase).catch((error: unknown) => {
      if (errorCode(error) !== 'KEYSTORE_WRONG_PASSPHRASE') throw error
      return undefined
    })
  const opened = old === next ? undefined : await open(old)
  if (opened === undefined) {
    if ((await open(next)) !== undefined) return { state: 'already changed' }
    if (mayDiffer === true) return { state: 'has another passphrase' }
    const message = 'neither the old nor the new passphrase opens the key file; nothing was changed'
    throw new SteleError({ code: 'KEYSTORE_WRONG_PASSPHRASE', message, details: { path } })
  }
  // A file that root wrote would be unreadable for the service.
  mustOwnData(path)
  const { memoryKiB, passes, parallelism } = parseKeystore(await readKeystore(path)).kdf
  const cost = { memoryKiB, passes, parallelism }
  return {
    state: 'changed',
    text: await sealJson(kind, opened.publicData, opened.secret, next, cost),
  }
}
