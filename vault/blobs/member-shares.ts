import { concatBytes, u64Bytes } from '../../primitives/bytes.ts'
import { SteleError } from '../../primitives/error.ts'
import { sha256 } from '../../primitives/hash.ts'
import type { Clock } from '../../primitives/ports.ts'
import type { BlobRef } from '../../privacy/blob.ts'
import { blobFileBytes } from './blob-file.ts'
import { BlobSieve } from './bloom-filter.ts'
import type { BlobStore } from '../ports.ts'

const DAY_MS = 24 * 3_600_000

/**
 * Keeps one member from filling this vault with blobs that it never registers: what it has kept here in one day is no more than the room it finds. Such blobs go after a day unless it has receipts
 * signed for them again, and that counts anew. What was registered counts as well until the day is over. A restart begins the day anew, which no member has in its hands.
 */
export class MemberShares {
  readonly #store: Pick<BlobStore, 'room'>
  readonly #clock: Pick<Clock, 'nowMs'>
  #day = 0
  /** Blobs counted today, for whoever came first with them. */
  #counted = new BlobSieve()
  /** Bytes by member. */
  readonly #taken = new Map<number, bigint>()

  constructor({ store, clock }: { readonly store: Pick<BlobStore, 'room'>; readonly clock: Pick<Clock, 'nowMs'> }) {
    this.#store = store
    this.#clock = clock
  }

  /** Counts blobs that a member wants kept; each once a day, however often it asks. `VAULT_BUSY` when they are too much for today, `VAULT_QUOTA` and `VAULT_DISK_FULL` when there is no room at all. */
  async take(member: number, blobs: readonly BlobRef[]): Promise<void> {
    this.#beginDay()
    // With the size, which nobody has checked yet: a false one must not count for the right one.
    const asked = blobs.map(({ blob, size }) => ({ id: sha256(concatBytes(blob, u64Bytes(size))), bytes: blobFileBytes(size) }))
    if (asked.every(({ id }) => this.#counted.mayHave(id))) return
    const left = await this.#store.room()
    const added = asked.filter(({ id }) => !this.#counted.mayHave(id))
    const taken = added.reduce((sum, { bytes }) => sum + bytes, this.#taken.get(member) ?? 0n)
    if (taken > left) throw new SteleError({ code: 'VAULT_BUSY', message: 'what one member has kept here today would be more than the room that is left', details: { member, taken, left }, retryable: true })
    for (const { id } of added) this.#counted.add(id)
    this.#taken.set(member, taken)
  }

  #beginDay(): void {
    const day = Math.floor(this.#clock.nowMs() / DAY_MS)
    if (day === this.#day) return
    this.#day = day
    this.#counted = new BlobSieve()
    this.#taken.clear()
  }
}
