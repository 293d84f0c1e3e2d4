/** The search keys, and how far each chart is indexed. Both are encrypted under the master key. */
import { join } from 'node:path'
import { fromHex, toHex, utf8Bytes } from '../../primitives/bytes.ts'
import { SEARCH_FIELDS } from '../../primitives/calls/policy.ts'
import { array, decode, encode, fixedBytes, struct, u32 } from '../../primitives/codec.ts'
import { errorCode } from '../../primitives/error.ts'
import type { Random } from '../../primitives/ports.ts'
import { randomScalar } from '../../privacy/search/group.ts'
import { decodeScalars, encodeScalars } from '../../privacy/search/key-messages.ts'
import { EncryptedFiles } from '../../vault/disk/encrypted-files.ts'

const [KEYS, PROGRESS] = [utf8Bytes('keys'), utf8Bytes('progress')]
const BYTES_MAX = 256 * 1024 * 1024

const progress = array(struct({ subject: fixedBytes(32), revision: u32 }), { max: BYTES_MAX })

export class IndexFiles {
  readonly #files: EncryptedFiles

  constructor(directory: string, masterKey: Uint8Array) {
    const options = { directory: join(directory, 'keys'), valueBytesMax: BYTES_MAX }
    this.#files = new EncryptedFiles(options, masterKey)
  }

  start(): Promise<void> {
    return this.#files.start()
  }

  /** One for each of `SEARCH_FIELDS`. Undefined if they were never made, or are lost. */
  async keys(): Promise<bigint[] | undefined> {
    const value = await this.#intact(KEYS)
    return value && decodeScalars(value)
  }

  async newKeys(random: Pick<Random, 'bytes'>): Promise<bigint[]> {
    const keys = SEARCH_FIELDS.map(() => randomScalar(random))
    await this.#files.put(KEYS, encodeScalars(keys))
    return keys
  }

  /** Account id in hex → a revision at which its whole chart was indexed. It only saves work. */
  async progress(): Promise<Map<string, number>> {
    const value = await this.#intact(PROGRESS)
    const rows = value === undefined ? [] : decode(progress, value, { maxBytes: BYTES_MAX })
    return new Map(rows.map(({ subject, revision }) => [toHex(subject), revision]))
  }

  saveProgress(revisions: ReadonlyMap<string, number>): Promise<void> {
    const rows = [...revisions].map(([name, revision]) => ({ subject: fromHex(name), revision }))
    return this.#files.put(PROGRESS, encode(progress, rows))
  }

  /** Both can be made again, so a damaged file counts as missing. */
  #intact(id: Uint8Array): Promise<Uint8Array | undefined> {
    return this.#files.get(id).catch((error: unknown) => {
      if (errorCode(error) !== 'KEY_STORE_DAMAGED') throw error
      return undefined
    })
  }
}
