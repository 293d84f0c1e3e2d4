/**
 * Stores a tombstone for each former account: one that was erased, or whose tag key is lost. Its
 * blocks are short hashes by which `tombstones/tombstones.ts` recognizes the person again.
 */
import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import { fromHex, toHex } from '../../primitives/bytes.ts'
import { array, decode, encode, fixedBytes, optional } from '../../primitives/codec.ts'
import { struct, u64, variant, type Infer } from '../../primitives/codec.ts'
import { errorCode, type SteleError } from '../../primitives/error.ts'
import { EncryptedFiles } from '../../storage/encrypted-files.ts'
import { KeyedLock } from '../../storage/keyed-lock.ts'
import type { Block } from '../../custodian-api/patients/tombstone-blocks.ts'

const FILE_BYTES_MAX = 4 * 1024 * 1024
const blockList = array(fixedBytes(16), { max: FILE_BYTES_MAX / 32 })

/** What the ledger has of a tombstone. */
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
  readonly directory: string
  readonly #files: EncryptedFiles
  readonly #locks = new KeyedLock()

  constructor(directory: string, masterKey: Uint8Array) {
    this.directory = join(directory, 'tombstones')
    const options = { directory: this.directory, valueBytesMax: FILE_BYTES_MAX }
    this.#files = new EncryptedFiles(options, masterKey)
  }

  /**
   * Opens the store. Call it once another store has accepted the master key. A file `check` that
   * disagrees is then damaged, and is written again. Each tombstone is authenticated by itself.
   */
  async start(): Promise<void> {
    try {
      await this.#files.start()
    } catch (error) {
      if (errorCode(error) !== 'KEY_STORE_WRONG_KEY') throw error
      await rm(join(this.directory, 'check'))
      await this.#files.start()
    }
  }

  /**
   * Adds blocks to an account's tombstone, durably. It needs no node, and a repetition loses no
   * block.
   */
  async add(account: Uint8Array, blocks: readonly Block[] = []): Promise<void> {
    await this.change(account, async (file) => ({
      blocks: [...new Set([...file.blocks.map(toHex), ...blocks])].map(fromHex),
      ledger: null,
    }))
    this.added.add(toHex(account))
  }

  /**
   * Replaces the account's file by what `next` returns. If that is undefined, it deletes the file.
   * A missing or damaged file counts as empty.
   */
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

  async isDamaged(account: Uint8Array): Promise<boolean> {
    try {
      await this.#files.get(account)
      return false
    } catch (error) {
      if (errorCode(error) !== 'KEY_STORE_DAMAGED') throw error
      return true
    }
  }

  /** Opens every file. Returns the accounts in hex, and the paths of the files that do not open. */
  async list(): Promise<{ accounts: Set<string>; damaged: string[] }> {
    const accounts = new Set<string>()
    const damaged: string[] = []
    const onDamaged = (error: unknown): void => {
      const name = String((error as SteleError).details['file'])
      damaged.push(join(this.directory, 'files', name.slice(0, 2), name))
    }
    for await (const { id } of this.#files.entries(onDamaged)) accounts.add(toHex(id))
    return { accounts, damaged }
  }
}
