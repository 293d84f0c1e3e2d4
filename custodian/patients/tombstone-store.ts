/** The custodian's files of former accounts: those that were erased, or whose tag key is lost. */
import { join } from 'node:path'
import { fromHex, toHex } from '../../primitives/bytes.ts'
import { array, decode, encode, fixedBytes, optional } from '../../primitives/codec.ts'
import { struct, u64, variant, type Infer } from '../../primitives/codec.ts'
import { errorCode } from '../../primitives/error.ts'
import { EncryptedFiles } from '../../storage/encrypted-files.ts'
import { KeyedLock } from '../../storage/keyed-lock.ts'
import type { Block } from '../../custodian-api/patients/tombstone-blocks.ts'

const FILE_BYTES_MAX = 4 * 1024 * 1024
const blockList = array(fixedBytes(16), { max: FILE_BYTES_MAX / 32 })

const ledgerPart = struct({
  /** Null for an account that is not erased. */
  erasedMs: optional(u64),
  /** The institutions under whose own tag keys the tags may be sealed. */
  keepers: array(fixedBytes(32), { max: 1_024 }),
  sealed: blockList,
})
export type LedgerPart = Infer<typeof ledgerPart>

const version1 = struct({
  /** Made from the patient file, just before the erasure destroyed it. */
  blocks: blockList,
  /** Null until the ledger has been read. */
  ledger: optional(ledgerPart),
})
export type TombstoneFile = Infer<typeof version1>
const stored = variant({ version1 })

export class TombstoneStore {
  /** The accounts, in hex, that were added and that the index has yet to take up. */
  readonly added = new Set<string>()
  readonly #files: EncryptedFiles
  readonly #locks = new KeyedLock()

  constructor(directory: string, masterKey: Uint8Array) {
    const options = { directory: join(directory, 'tombstones'), valueBytesMax: FILE_BYTES_MAX }
    this.#files = new EncryptedFiles(options, masterKey)
  }

  start(): Promise<void> {
    return this.#files.start()
  }

  /** On disk when this returns. It needs no node, and a repetition loses no block. */
  async add(account: Uint8Array, blocks: readonly Block[] = []): Promise<void> {
    await this.change(account, async (file) => ({
      blocks: [...new Set([...file.blocks.map(toHex), ...blocks])].map(fromHex),
      ledger: null,
    }))
    this.added.add(toHex(account))
  }

  /** Replaces a file by what `next` returns, or deletes it. A damaged file counts as empty. */
  change<Next extends TombstoneFile | undefined>(
    account: Uint8Array,
    next: (file: TombstoneFile) => Promise<Next>,
  ): Promise<Next> {
    return this.#locks.run(toHex(account), async () => {
      const bytes = await this.#files.get(account).catch((error: unknown) => {
        if (errorCode(error) !== 'KEY_STORE_DAMAGED') throw error
      })
      const before = bytes
        ? decode(stored, bytes, { maxBytes: FILE_BYTES_MAX }).value
        : { blocks: [], ledger: null }
      const value = await next(before)
      if (value === undefined) await this.#files.delete(account)
      else if (value !== before)
        await this.#files.put(account, encode(stored, { kind: 'version1', value }))
      return value
    })
  }

  async *accounts(onDamaged: (error: unknown) => void): AsyncGenerator<Uint8Array> {
    for await (const { id } of this.#files.entries(onDamaged)) yield id
  }
}
