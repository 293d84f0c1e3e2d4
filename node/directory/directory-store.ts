/** A node's copies of the members' staff directories, in memory and encrypted on disk. */
import { hkdfSync } from 'node:crypto'
import { rm } from 'node:fs/promises'
import { u32Bytes } from '../../primitives/bytes.ts'
import { errorCode } from '../../primitives/error.ts'
import type { Logger } from '../../primitives/ports.ts'
import { DIRECTORY_LIMITS } from '../../primitives/staff-directory/staff-directory.ts'
import { EncryptedFiles } from '../../storage/encrypted-files.ts'
import { slotOf } from './directory-formats.ts'
import type { DirectoryFormat, SignedDocument } from './directory-formats.ts'

export interface HeldDirectory extends SignedDocument {
  readonly bytes: Uint8Array
}

export interface DirectoryStoreOptions {
  readonly format: DirectoryFormat
  readonly folder: string
  readonly chain: Uint8Array
  /** The node's attestation seed, from which the key of the files is derived. */
  readonly secret: Uint8Array
}

/** Damage, another attestation key, or another chain. */
export const UNREADABLE = ['KEY_STORE_DAMAGED', 'KEY_STORE_WRONG_KEY', 'DIRECTORY_INVALID']

export class DirectoryStore {
  readonly format: DirectoryFormat
  readonly #options: DirectoryStoreOptions
  readonly #logger: Logger
  readonly #files: EncryptedFiles
  readonly #held = new Map<number, HeldDirectory>()

  constructor(options: DirectoryStoreOptions, logger: Logger) {
    this.format = options.format
    this.#options = options
    this.#logger = logger
    const key = hkdfSync('sha256', options.secret, '', 'stele/directory-store/v1', 32)
    this.#files = new EncryptedFiles(
      { directory: options.folder, valueBytesMax: DIRECTORY_LIMITS.bytesMax },
      new Uint8Array(key),
    )
  }

  /** Discards files that do not open, because the other nodes have copies. */
  async start(): Promise<void> {
    try {
      await this.#files.start()
      for await (const { value } of this.#files.entries()) {
        const signed = this.format.open(this.#options.chain, value)
        this.#held.set(slotOf(this.format, signed.directory), { ...signed, bytes: value })
      }
    } catch (error) {
      const code = errorCode(error) ?? ''
      if (!UNREADABLE.includes(code)) throw error
      this.#logger.warn({ code }, 'the stored staff directories do not open; fetching them again')
      this.#held.clear()
      await rm(this.#options.folder, { recursive: true })
      await this.#files.start()
    }
  }

  /** By the number that `slotOf` gives. */
  get(slot: number): HeldDirectory | undefined {
    return this.#held.get(slot)
  }

  all(): HeldDirectory[] {
    return [...this.#held.values()]
  }

  /** On disk when this returns. The earlier copy is overwritten. */
  async put(held: HeldDirectory): Promise<void> {
    const slot = slotOf(this.format, held.directory)
    await this.#files.put(u32Bytes(slot), held.bytes)
    this.#held.set(slot, held)
  }
}
