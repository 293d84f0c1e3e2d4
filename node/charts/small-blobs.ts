/** Fetches many small blobs from one member in one request, for a page of small packs. */
import { equalBytes, toHex } from '../../primitives/bytes.ts'
import { PAGE_LIMITS } from '../../primitives/calls/charts/chart-requests.ts'
import { array, bytes, decode, encode, fixedBytes, optional } from '../../primitives/codec.ts'
import { SteleError } from '../../primitives/error.ts'
import type { Logger } from '../../primitives/ports.ts'
import { blobId, chunkHash, type BlobRef } from '../../privacy/blob.ts'
import type { BlobStore } from '../../vault/ports.ts'
import type { NodeParts } from '../runtime/node-parts.ts'

const METHOD = 'blobs'
export const SMALL_BYTES_MAX = 64 * 1024
const TIMEOUT_MS = 2_000
/** After a failure, so that not every page waits for a node that hangs or is too old. */
const PAUSE_MS = 30_000

const question = array(fixedBytes(32), { max: PAGE_LIMITS.packsMax })
const answer = array(optional(bytes({ max: SMALL_BYTES_MAX })), { max: PAGE_LIMITS.packsMax })

type Parts = Pick<NodeParts, 'config' | 'network' | 'rules'>
type Store = Pick<BlobStore, 'getChunk' | 'stat'>

export class SmallBlobs {
  readonly #parts: Parts
  readonly #store: Store
  readonly #logger: Logger
  /** By member. */
  readonly #pausedUntilMs = new Map<number, number>()

  constructor(parts: Parts, store: Store, logger: Logger) {
    this.#parts = parts
    this.#store = store
    this.#logger = logger
  }

  start(): void {
    const { network, rules } = this.#parts
    network.sync.handle(METHOD, async (from, body) => {
      if (!rules.members.voters.some(({ node }) => node === from)) {
        const message = 'only voters may ask this vault'
        throw new SteleError({ code: 'VAULT_PEER_REFUSED', message, details: { node: from } })
      }
      const reads = decode(question, body).map(async (blob) => {
        const found = await this.#unlessFailed(this.#store.stat(blob))
        if (!found || found.size > SMALL_BYTES_MAX) return null
        return this.#unlessFailed(this.#store.getChunk(blob, 0))
      })
      return encode(answer, await Promise.all(reads))
    })
  }

  /**
   * The small ones among these blobs that this node lacks and `keeper` has, by their ids in hex.
   * Each is checked against its id. The caller reads the others one by one, and reports their faults.
   */
  async fetch(wanted: readonly BlobRef[], keeper: number): Promise<Map<string, Uint8Array>> {
    const { config, rules } = this.#parts
    const found = new Map<string, Uint8Array>()
    const node = rules.members.voters.find(({ member }) => member === keeper)?.node
    const isPaused = performance.now() < (this.#pausedUntilMs.get(keeper) ?? 0)
    if (node === undefined || node === config.node || isPaused) return found
    const small = wanted.filter(({ size }) => size <= SMALL_BYTES_MAX).map(({ blob }) => blob)
    const local = await Promise.all(small.map((blob) => this.#unlessFailed(this.#store.stat(blob))))
    const lacking = small.filter((_, at) => !local[at])
    if (lacking.length < 2) return found

    const sent = await this.#unlessFailed(this.#ask(node, lacking))
    if (sent === null) this.#pausedUntilMs.set(keeper, performance.now() + PAUSE_MS)
    for (const [at, blob] of lacking.entries()) {
      const content = sent?.[at]
      if (content && equalBytes(blobId(chunkHash(content), BigInt(content.length)), blob))
        found.set(toHex(blob), content)
    }
    return found
  }

  async #ask(node: number, blobs: Uint8Array[]): Promise<readonly (Uint8Array | null)[]> {
    const { sync } = this.#parts.network
    const body = encode(question, blobs)
    return decode(answer, await sync.request(node, METHOD, body, { timeoutMs: TIMEOUT_MS }))
  }

  #unlessFailed<T>(work: Promise<T>): Promise<T | null> {
    return work.catch((error: unknown) => {
      if (!(error instanceof SteleError)) throw error
      this.#logger.debug({ code: error.code }, 'small blobs will be read one by one')
      return null
    })
  }
}
