/**
 * A node's shares of the institutions' search keys: one encrypted file for each institution, and one
 * for the boxes of each dealing that a voter missed.
 */
import { concatBytes, equalBytes, u32Bytes } from '../../primitives/bytes.ts'
import { keyDealing } from '../../primitives/calls/search.ts'
import type { KeyDealing } from '../../primitives/calls/search.ts'
import { array, bytes, decode, encode, fixedBytes, struct, u32 } from '../../primitives/codec.ts'
import type { Infer } from '../../primitives/codec.ts'
import { errorCode } from '../../primitives/error.ts'
import { sha256 } from '../../primitives/hash.ts'
import { decodeScalars, encodeScalars, keyBoxes } from '../../privacy/search/key-messages.ts'
import type { KeyBoxes } from '../../privacy/search/key-messages.ts'
import { KeyedLock } from '../../storage/keyed-lock.ts'
import { RekeyedFiles, type EarlierFolder } from '../../storage/rekeyed-files.ts'

/** Dealings that are not on the ledger yet. */
export const ATTEMPTS_MAX = 3

const heldSet = struct({ id: fixedBytes(32), number: u32, shares: bytes({ max: 512 }) })
type HeldSet = Infer<typeof heldSet>
const heldSets = array(heldSet, { max: ATTEMPTS_MAX + 2 })

const idOf = (dealing: KeyDealing): Uint8Array => sha256(encode(keyDealing, dealing))

const boxesId = (member: number, id: Uint8Array): Uint8Array => concatBytes(u32Bytes(member), id)

export class SearchKeyStore {
  readonly files: RekeyedFiles
  readonly #locks = new KeyedLock()

  constructor(options: { readonly directory: string }, key: Uint8Array) {
    this.files = new RekeyedFiles(options, key)
  }

  start(earlier: readonly EarlierFolder[] = []): Promise<void> {
    return this.files.start(earlier)
  }

  /** One share for each of `SEARCH_FIELDS`. Undefined if this node has none of that dealing. */
  async shares(member: number, dealing: KeyDealing): Promise<readonly bigint[] | undefined> {
    const id = idOf(dealing)
    const found = (await this.#read(member)).find((each) => equalBytes(each.id, id))
    return found && decodeScalars(found.shares)
  }

  /** As `shares`, for a permit, which names its dealing by number. */
  async sharesByNumber(member: number, number: number): Promise<readonly bigint[] | undefined> {
    const found = (await this.#read(member)).findLast((each) => each.number === number)
    return found && decodeScalars(found.shares)
  }

  /** On disk when this returns. The ledger's `current` dealing and the one before it stay. */
  put(
    member: number,
    { dealing, shares }: { readonly dealing: KeyDealing; readonly shares: readonly bigint[] },
    current: KeyDealing | undefined,
  ): Promise<void> {
    const added = { id: idOf(dealing), number: dealing.number, shares: encodeScalars(shares) }
    const number = current?.number ?? 0
    const id = current && idOf(current)
    return this.#update(member, (held) => {
      const others = held.filter((each) => !equalBytes(each.id, added.id))
      return [
        ...others.filter((each) => each.number === number - 1).slice(-1),
        ...others.filter((each) => id !== undefined && equalBytes(each.id, id)),
        ...others.filter((each) => each.number > number).slice(1 - ATTEMPTS_MAX),
        added,
      ]
    })
  }

  /** Keeps the first boxes of a dealing for as long as its shares. False if it has no such shares. */
  keep(member: number, dealing: KeyDealing, boxes: KeyBoxes): Promise<boolean> {
    return this.#locks.run(String(member), async () => {
      if ((await this.shares(member, dealing)) === undefined) return false
      if ((await this.boxes(member, dealing)).length === 0)
        await this.files.put(boxesId(member, idOf(dealing)), encode(keyBoxes, boxes))
      return true
    })
  }

  async boxes(member: number, dealing: KeyDealing): Promise<KeyBoxes> {
    const value = await this.files.get(boxesId(member, idOf(dealing)))
    return value === undefined ? [] : decode(keyBoxes, value)
  }

  /** Destroys the shares of dealings before `number`. */
  dropBefore(member: number, number: number): Promise<void> {
    return this.#update(member, (held) =>
      held.some((each) => each.number < number)
        ? held.filter((each) => each.number >= number)
        : held,
    )
  }

  #update(member: number, change: (held: HeldSet[]) => HeldSet[]): Promise<void> {
    return this.#locks.run(String(member), async () => {
      const before = await this.#read(member)
      const after = change(before)
      const dropped = before.filter(({ id }) => !after.some((each) => equalBytes(each.id, id)))
      for (const { id } of dropped) await this.files.delete(boxesId(member, id))
      if (after !== before) await this.files.put(u32Bytes(member), encode(heldSets, after))
    })
  }

  /** A damaged file counts as lost shares. The custodian notices, and its next dealing replaces it. */
  async #read(member: number): Promise<HeldSet[]> {
    try {
      const value = await this.files.get(u32Bytes(member))
      return value === undefined ? [] : decode(heldSets, value)
    } catch (error) {
      if (errorCode(error) !== 'KEY_STORE_DAMAGED') throw error
      return []
    }
  }
}
