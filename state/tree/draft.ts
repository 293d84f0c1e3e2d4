import { DIGEST_BYTES, HashInput, PLACEHOLDER } from './digest.ts'
import type { Subtree } from './subtree.ts'
import { hashOffset, kindAt, type Layout, NODE_BYTES_MAX, offsetAt, SLOTS, slotOffset, slotsBelow } from './layout.ts'

/** The bytes of one tree node while they are changed in place: `begin`, any `setSlot`, `finish`. */
export class TreeDraft implements Layout {
  used = 0
  leaves = 0
  hashed = 0
  /** Slots above which the hashes are out of date. */
  #changed = 0
  readonly #bytes = Buffer.alloc(NODE_BYTES_MAX)
  readonly #view = new DataView(this.#bytes.buffer, this.#bytes.byteOffset, NODE_BYTES_MAX)
  readonly #leaf = new HashInput('leaf')
  readonly #pair = new HashInput('pair')

  /** From a whole node as `finish` gave it, or from its row, which has no hashes. */
  begin(from: string | Uint8Array, { used, leaves, hashed }: Layout): void {
    if (typeof from === 'string') this.#bytes.write(from, 0, 'latin1')
    else this.#bytes.set(from)
    this.used = used
    this.leaves = leaves
    this.hashed = hashed
    this.#changed = typeof from === 'string' ? 0 : used
  }

  setSlot(slot: number, subtree: Subtree): void {
    const bit = 1 << slot
    const at = slotOffset(this, slot)
    const digests = subtree === null ? 0 : typeof subtree === 'string' ? 1 : 2
    this.#moveRest(slotOffset(this, slot + 1), at + digests * DIGEST_BYTES)
    this.used = digests > 0 ? this.used | bit : this.used & ~bit
    this.leaves = digests > 1 ? this.leaves | bit : this.leaves & ~bit
    this.#changed |= bit
    if (typeof subtree === 'string') this.#bytes.write(subtree, at, DIGEST_BYTES, 'latin1')
    else if (subtree !== null) {
      this.#bytes.write(subtree.keyHash, at, DIGEST_BYTES, 'latin1')
      this.#bytes.write(subtree.valueHash, at + DIGEST_BYTES, DIGEST_BYTES, 'latin1')
    }
  }

  /** Hashes what lies above changed slots, lowest first, and gives the node's bytes as text. */
  finish(): string {
    for (let position = SLOTS - 1; position > 0; position--) if ((this.#changed & slotsBelow(position)) !== 0) this.#rehash(position)
    this.#view.setUint16(0, this.used)
    this.#view.setUint16(2, this.leaves)
    return this.#bytes.toString('latin1', 0, hashOffset(this, SLOTS))
  }

  #rehash(position: number): void {
    const bit = 1 << position
    const at = hashOffset(this, position)
    const hasHash = kindAt(this, position) === 'hash'
    this.#moveRest((this.hashed & bit) === 0 ? at : at + DIGEST_BYTES, hasHash ? at + DIGEST_BYTES : at)
    this.hashed = hasHash ? this.hashed | bit : this.hashed & ~bit
    if (!hasHash) return
    this.#takeHalf(0, 2 * position)
    this.#takeHalf(1, 2 * position + 1)
    this.#bytes.write(this.#pair.digest(), at, DIGEST_BYTES, 'latin1')
  }

  #takeHalf(half: 0 | 1, position: number): void {
    const kind = kindAt(this, position)
    if (kind === 'nothing') return this.#pair.set(half, PLACEHOLDER)
    const at = offsetAt(this, position)
    if (kind === 'hash') return this.#pair.copy(half, this.#view, at)
    this.#leaf.copy(0, this.#view, at)
    this.#leaf.copy(1, this.#view, at + DIGEST_BYTES)
    this.#pair.set(half, this.#leaf.digest())
  }

  /** Before the layout changes: it says where the node ends. */
  #moveRest(from: number, to: number): void {
    if (from !== to) this.#bytes.copyWithin(to, from, hashOffset(this, SLOTS))
  }
}
