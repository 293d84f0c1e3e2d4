import { forEachBounded } from '../../primitives/bounded.ts'
import { toHex } from '../../primitives/bytes.ts'
import { errorCode, SteleError } from '../../primitives/error.ts'
import type { Logger } from '../../primitives/ports.ts'
import { reasonOf } from './peer-client.ts'
import type { VaultPeerClient } from './peer-client.ts'
import type { BlobStore, Pace } from '../ports.ts'

/** Blobs read side by side, which hides the latency of an object store. */
const AT_ONCE = 8

/** One place where stored bytes were wrong; index -1 is the blob's list of hashes. */
export interface Damage { readonly blob: Uint8Array; readonly index: number }

/** What a scrub found. `unrepaired` is what no other member could give. */
export interface ScrubReport {
  readonly blobs: number
  /** Where the next slice begins. Absent after the last blob. */
  readonly next?: Uint8Array
  readonly repaired: readonly Damage[]
  readonly unrepaired: readonly (Damage & { readonly reason: string })[]
}

/** Finds damaged blobs by re-hashing them, and fetches what is damaged from other members. */
export class VaultRepair {
  readonly #store: BlobStore
  readonly #client: VaultPeerClient
  readonly #logger: Logger

  constructor({ store, client, logger }: { readonly store: BlobStore; readonly client: VaultPeerClient; readonly logger: Logger }) {
    this.#store = store
    this.#client = client
    this.#logger = logger
  }

  /** Reads and re-hashes the blobs from the id `from` on, repairing on the way. It begins no more of them after `readsMax` chunks. An outage of the store is thrown. */
  async scrub(signal?: AbortSignal, pace?: Pace, from?: Uint8Array, readsMax = Infinity): Promise<ScrubReport> {
    let [blobs, reads] = [0, 0]
    const repaired: Damage[] = []
    const unrepaired: (Damage & { readonly reason: string })[] = []
    const examine = async (blob: Uint8Array): Promise<void> => {
      signal?.throwIfAborted()
      blobs++
      const result = await this.repair(blob, signal, async (bytes) => { reads++; await pace?.(bytes) }).catch(async (error: unknown) => {
        signal?.throwIfAborted()
        // This look tells an outage from one object that the store cannot read.
        if (errorCode(error) === 'VAULT_UNAVAILABLE') await this.#store.has(new Uint8Array(32))
        // The blobs behind it are to be read back all the same.
        this.#logger.error({ blob: toHex(blob), error }, 'a blob could not be examined')
        return { repaired: [], unrepaired: [{ blob, index: -1, reason: reasonOf(error) }] }
      })
      repaired.push(...result.repaired)
      unrepaired.push(...result.unrepaired)
    }
    const batch: Uint8Array[] = []
    for await (const blob of this.#store.list(from)) {
      if (Math.max(blobs, reads) >= readsMax) return { blobs, repaired, unrepaired, next: blob }
      if (batch.push(blob) === AT_ONCE) await forEachBounded(batch.splice(0), AT_ONCE, examine)
    }
    await forEachBounded(batch, AT_ONCE, examine)
    return { blobs, repaired, unrepaired }
  }

  /** Verifies one blob and repairs it. A blob deleted meanwhile is no damage. */
  async repair(blob: Uint8Array, signal?: AbortSignal, pace?: Pace): Promise<Omit<ScrubReport, 'blobs'>> {
    const repaired: Damage[] = []
    const unrepaired: (Damage & { readonly reason: string })[] = []
    const attempt = async (index: number, mend: () => Promise<void>): Promise<void> => {
      try {
        await mend()
        repaired.push({ blob, index })
        this.#logger.warn({ blob: toHex(blob), index }, 'a damaged blob was repaired from another member')
      } catch (error) {
        signal?.throwIfAborted()
        unrepaired.push({ blob, index, reason: reasonOf(error) })
        this.#logger.error({ blob: toHex(blob), index, reason: reasonOf(error) }, 'a damaged blob could not be repaired')
      }
    }
    let damaged = await this.#verify(blob, signal, pace)
    if (damaged.includes(-1)) {
      await attempt(-1, () => this.#mendHashes(blob, signal))
      if (unrepaired.length > 0) return { repaired, unrepaired }
      damaged = await this.#verify(blob, signal)
    }
    for (const index of damaged) await attempt(index, () => this.#mendChunk(blob, index, signal))
    return { repaired, unrepaired }
  }

  async #verify(blob: Uint8Array, signal: AbortSignal | undefined, pace?: Pace): Promise<number[]> {
    try {
      return await this.#store.verify(blob, signal, pace)
    } catch (error) {
      if (error instanceof SteleError && error.code === 'VAULT_NOT_FOUND') return []
      throw error
    }
  }

  async #mendHashes(blob: Uint8Array, signal: AbortSignal | undefined): Promise<void> {
    const { ref, hashes } = await this.#client.anyNode('VAULT_UNREPAIRED', blob, (node, limits) => this.#client.hashes(node, blob, limits), signal)
    await this.#store.repairHashes(ref, hashes)
  }

  async #mendChunk(blob: Uint8Array, index: number, signal: AbortSignal | undefined): Promise<void> {
    const hash = (await this.#store.chunkHashes(blob))[index]
    if (hash === undefined) throw new SteleError({ code: 'VAULT_UNREPAIRED', message: 'the blob has no such chunk', details: { blob: toHex(blob), index } })
    const chunk = await this.#client.anyNode('VAULT_UNREPAIRED', blob, (node, limits) => this.#client.read(node, blob, index, hash, limits), signal)
    await this.#store.repairChunk(blob, index, chunk)
  }
}
