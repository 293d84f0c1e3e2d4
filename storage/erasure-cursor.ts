/** Remembers across restarts how far a node or custodian has worked through the list of erasures. */
import { readFile } from 'node:fs/promises'
import { replaceFile } from '../host/durable-file.ts'
import { equalBytes } from '../primitives/bytes.ts'
import { array, decode, encode, fixedBytes, optional, struct, u32 } from '../primitives/codec.ts'
import type { Infer } from '../primitives/codec.ts'
import { errorCode } from '../primitives/error.ts'
import type { Logger } from '../primitives/ports.ts'
import { isMissing } from './disk.ts'
import { KeyedLock } from './keyed-lock.ts'

const id = fixedBytes(32)
const UNCONFIRMED_MAX = 1_000_000

const progress = struct({
  /** How many erasures are carried out. */
  count: u32,
  /** The last of them. If the ledger lists another there, a recovery has replaced those blocks. */
  last: optional(id),
  /** Of a custodian: the erasures whose confirmations it still has to bring to the ledger. */
  unconfirmed: array(id, { max: UNCONFIRMED_MAX }),
})
export type ErasureProgress = Infer<typeof progress>

export class ErasureCursor {
  readonly #path: string
  readonly #logger: Logger
  readonly #lock = new KeyedLock()
  #saved: ErasureProgress = { count: 0, last: null, unconfirmed: [] }

  constructor(path: string, logger: Logger) {
    this.#path = path
    this.#logger = logger
  }

  get saved(): ErasureProgress {
    return this.#saved
  }

  /** Whether `last` is the last erasure carried out. Null stands for none. */
  endsWith(last: Uint8Array | null | undefined): boolean {
    const own = this.#saved.last
    return own === null ? last === null : !!last && equalBytes(own, last)
  }

  /** Without a readable file the work starts from the beginning, because repeating it is harmless. */
  async load(): Promise<void> {
    try {
      const bytes = await readFile(this.#path)
      this.#saved = decode(progress, bytes, { maxBytes: bytes.length })
    } catch (error) {
      if (isMissing(error)) return
      if (errorCode(error)?.startsWith('CODEC_') !== true) throw error
      this.#logger.warn({ error }, 'the erasure cursor is damaged; all erasures are applied again')
    }
  }

  /** On disk when this returns. */
  update(change: (saved: ErasureProgress) => Partial<ErasureProgress>): Promise<void> {
    return this.#lock.run('', async () => {
      const next = { ...this.#saved, ...change(this.#saved) }
      await replaceFile(this.#path, `${this.#path}.new`, encode(progress, next))
      this.#saved = next
    })
  }
}
