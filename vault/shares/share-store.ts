/** A node's key shares on disk: one encrypted object for each pack, with the dealings that it holds. */
import { equalBytes, toHex } from '../../primitives/bytes.ts'
import { array, decode, encode, fixedBytes, struct, u64 } from '../../primitives/codec.ts'
import type { Infer } from '../../primitives/codec.ts'
import { shareSet } from '../../privacy/packs/key-shares.ts'
import { EncryptedFiles } from '../disk/encrypted-files.ts'
import { KeyedLock } from '../disk/keyed-lock.ts'

/** The current dealing, the one before it, and attempts that are not on the ledger yet. */
export const SETS_PER_PACK_MAX = 5

const hash32 = fixedBytes(32)
const heldSet = struct({
  set: shareSet,
  roots: struct({ root: hash32, descriptor: hash32, body: hash32 }),
  storedAtMs: u64,
})
export type HeldSet = Infer<typeof heldSet>

const heldPack = struct({
  subject: fixedBytes(32),
  sets: array(heldSet, { max: SETS_PER_PACK_MAX }),
})
export type HeldPack = Infer<typeof heldPack>

export class ShareStore {
  readonly #files: EncryptedFiles
  readonly #locks = new KeyedLock()

  constructor(options: { readonly directory: string }, key: Uint8Array) {
    this.#files = new EncryptedFiles({ ...options, appended: true }, key)
  }

  start(): Promise<void> {
    return this.#files.start()
  }

  async get(pack: Uint8Array): Promise<HeldPack | undefined> {
    const value = await this.#files.get(pack)
    return value === undefined ? undefined : decode(heldPack, value)
  }

  /** The set that the ledger knows by this root. */
  async find(pack: Uint8Array, root: Uint8Array): Promise<HeldSet | undefined> {
    return (await this.get(pack))?.sets.find(({ roots }) => equalBytes(roots.root, root))
  }

  /**
   * Replaces what is held of a pack, on disk when this returns. The old value is overwritten, and a
   * pack with no sets is deleted. If `change` returns its argument, nothing is written.
   */
  update(
    pack: Uint8Array,
    change: (held: HeldPack | undefined) => HeldPack | undefined,
  ): Promise<void> {
    return this.#locks.run(toHex(pack), async () => {
      const before = await this.get(pack)
      const after = change(before)
      if (after === before) return
      if (after === undefined || after.sets.length === 0) await this.#files.delete(pack)
      else await this.#files.put(pack, encode(heldPack, after))
    })
  }

  /** Destroys a pack's shares without opening them. */
  async delete(pack: Uint8Array): Promise<void> {
    await this.#locks.run(toHex(pack), () => this.#files.delete(pack))
  }

  /** Reads every object. */
  async *all(
    onDamaged?: (error: unknown) => void,
  ): AsyncGenerator<HeldPack & { readonly pack: Uint8Array }> {
    for await (const { id, value } of this.#files.entries(onDamaged))
      yield { ...decode(heldPack, value), pack: id }
  }
}
