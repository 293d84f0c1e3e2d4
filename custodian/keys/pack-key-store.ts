/** The custodian's entry keys: one encrypted object for each pack. */
import type { PackKeys } from '../../client/packs/deal-keys.ts'
import { equalBytes, toHex } from '../../primitives/bytes.ts'
import { decode, encode, fixedBytes, struct, u64 } from '../../primitives/codec.ts'
import { errorCode, SteleError } from '../../primitives/error.ts'
import { KeyedLock } from '../../storage/keyed-lock.ts'
import type { Flags, IndexedFiles, StoreLayout } from '../lookup/indexed-files.ts'
import type { Row } from '../lookup/lookup.ts'
import { entryKeys } from '../../custodian-api/messages/pack-keys.ts'

const fileSchema = struct({ subject: fixedBytes(32), keptAtMs: u64, entries: entryKeys })

/**
 * A pack's keys as they are stored. `keptAtMs` tells how long a pack that is not on the ledger has
 * waited for its registration.
 */
export type KeptPackKeys = PackKeys & { readonly keptAtMs: bigint }

/** An add-on starts its notes with a word such as `stele-genomics`, and finds its packs by that. */
const NOTE_KIND = /^stele-[a-z]+/

interface PackNote {
  readonly subject: string
  readonly keptAtMs: number
}

/** Says how the objects are indexed: by subject, and by the kinds of their entries' notes. */
export const PACK_FILES: StoreLayout<PackNote> = {
  name: 'packs',
  appended: true,
  describe(value) {
    const file = decode(fileSchema, value)
    const subject = toHex(file.subject)
    const kinds = file.entries.flatMap(
      (entry) => NOTE_KIND.exec(Buffer.from(entry.note).toString('latin1')) ?? [],
    )
    return { terms: [subject, ...kinds], note: { subject, keptAtMs: Number(file.keptAtMs) } }
  },
}

export class PackKeyStore {
  /** A pack is flagged until it has been seen on the ledger. */
  readonly unconfirmed: Flags<PackNote>
  readonly #files: IndexedFiles<PackNote>
  readonly #locks = new KeyedLock()

  constructor(files: IndexedFiles<PackNote>) {
    this.unconfirmed = files
    this.#files = files
  }

  start(): Promise<void> {
    return this.#files.start()
  }

  /**
   * Stores a pack's keys durably. They never change: other keys for the same pack give
   * `KEY_STORE_CONFLICT`.
   */
  put({ subject, pack, entries: given }: PackKeys, nowMs: number): Promise<void> {
    return this.#locks.run(toHex(pack), async () => {
      const found = await this.get(pack)
      if (found === undefined)
        return this.#write({ subject, pack, entries: given, keptAtMs: BigInt(nowMs) })
      const keys = new Map(given.map(({ slot, key }) => [slot, key]))
      // A stored key conflicts only with another key for the same slot.
      const isSame = ({ slot, key }: PackKeys['entries'][number]): boolean =>
        equalBytes(keys.get(slot) ?? key, key)
      if (equalBytes(found.subject, subject) && found.entries.every(isSame)) return
      throw new SteleError({
        code: 'KEY_STORE_CONFLICT',
        message: 'other keys are kept for this pack',
        details: { pack: toHex(pack) },
      })
    })
  }

  /** Writes recovered keys over whatever is stored, even if it is damaged. */
  restore(keys: PackKeys, nowMs: number): Promise<void> {
    return this.#locks.run(toHex(keys.pack), () =>
      this.#write({ ...keys, keptAtMs: BigInt(nowMs) }),
    )
  }

  /** Reads a pack's keys. Undefined if none are stored. Throws `KEY_STORE_DAMAGED`. */
  async get(pack: Uint8Array): Promise<KeptPackKeys | undefined> {
    const value = await this.#files.get(pack)
    return value === undefined ? undefined : { ...decode(fileSchema, value), pack }
  }

  /** As `get`, but a damaged object counts as missing. A recovery restores both. */
  getIntact(pack: Uint8Array): Promise<KeptPackKeys | undefined> {
    return this.get(pack).catch((error: unknown) => {
      if (errorCode(error) !== 'KEY_STORE_DAMAGED') throw error
      return undefined
    })
  }

  /** Whether the pack's keys are stored. A damaged object counts as present. */
  has(pack: Uint8Array): Promise<boolean> {
    return this.get(pack).then(Boolean, (error: unknown) => {
      if (errorCode(error) !== 'KEY_STORE_DAMAGED') throw error
      return true
    })
  }

  /** Destroys the keys of all slots but `slotsToKeep`. If no key is left, it deletes the object. */
  keepOnly(pack: Uint8Array, slotsToKeep: ReadonlySet<number>): Promise<void> {
    return this.#locks.run(toHex(pack), async () => {
      const found = slotsToKeep.size === 0 ? undefined : await this.get(pack)
      const rest = found?.entries.filter(({ slot }) => slotsToKeep.has(slot)) ?? []
      if (rest.length === 0) await this.#files.delete(pack)
      else if (rest.length < found!.entries.length) await this.#write({ ...found!, entries: rest })
    })
  }

  /** The packs of a subject, given in hex, or those with a kind of note. */
  find(term: string, onDamaged: (error: unknown) => void): AsyncGenerator<Row<PackNote>> {
    return this.#files.find([term], onDamaged)
  }

  /** Reads every object. */
  async *all(onDamaged?: (error: unknown) => void): AsyncGenerator<KeptPackKeys> {
    for await (const { id, value } of this.#files.entries(onDamaged))
      yield { ...decode(fileSchema, value), pack: id }
  }

  #write({ subject, pack, entries: kept, keptAtMs }: KeptPackKeys): Promise<void> {
    return this.#files.put(pack, encode(fileSchema, { subject, keptAtMs, entries: [...kept] }))
  }
}
