/** Stores the secret keys of the search index, encrypted under the master key. */
import { hkdfSync } from 'node:crypto'
import { join } from 'node:path'
import { utf8Bytes } from '../../primitives/bytes.ts'
import { SEARCH_FIELDS } from '../../primitives/calls/policy.ts'
import { errorCode } from '../../primitives/error.ts'
import type { Random } from '../../primitives/ports.ts'
import { randomScalar } from '../../privacy/search/group.ts'
import { decodeScalars, encodeScalars } from '../../privacy/search/key-messages.ts'
import { EncryptedFiles } from '../../storage/encrypted-files.ts'

const KEYS = utf8Bytes('keys')
const OLD_PROGRESS_FILE = utf8Bytes('progress')

/**
 * Reads a file of the index. Everything in the index's folder can be made again, so a damaged file
 * counts as missing.
 */
export function readIfIntact(
  files: EncryptedFiles,
  id: Uint8Array,
): Promise<Uint8Array | undefined> {
  return files.get(id).catch((error: unknown) => {
    if (errorCode(error) !== 'KEY_STORE_DAMAGED') throw error
    return undefined
  })
}

/**
 * Appends the key for searches by name. It is a hash of the other keys, so their shares tell
 * nothing about it.
 */
function withKeyOfNames(keys: readonly bigint[]): bigint[] {
  const bytes = (length: number): Uint8Array =>
    new Uint8Array(hkdfSync('sha512', encodeScalars(keys), '', 'stele/search-name-key/v1', length))
  return [...keys, randomScalar({ bytes })]
}

export class IndexFiles {
  readonly #files: EncryptedFiles

  constructor(directory: string, masterKey: Uint8Array) {
    const options = { directory: join(directory, 'keys') }
    this.#files = new EncryptedFiles(options, masterKey)
  }

  async start(): Promise<void> {
    await this.#files.start()
    // Release 0.2.0 listed every account in this file. No erasure would reach it, so it is deleted.
    await this.#files.delete(OLD_PROGRESS_FILE)
  }

  /** Reads the keys, one for each of `INDEX_FIELDS`. Undefined if they were never made, or are lost. */
  async keys(): Promise<bigint[] | undefined> {
    const value = await readIfIntact(this.#files, KEYS)
    return value && withKeyOfNames(decodeScalars(value))
  }

  /** Draws new keys, stores them over any old ones, and returns them as `keys` does. */
  async newKeys(random: Pick<Random, 'bytes'>): Promise<bigint[]> {
    const keys = SEARCH_FIELDS.map(() => randomScalar(random))
    await this.#files.put(KEYS, encodeScalars(keys))
    return withKeyOfNames(keys)
  }
}
