import { LRUCache } from 'lru-cache'
import { toHex } from '../../primitives/bytes.ts'

/** How long a member that held copies up is asked last, ms. */
const REMEMBERED_MS = 10 * 60_000
/** Blobs on their way whose confirmed chunks are remembered, at most, each counted once for each node. */
const TAKEN_MAX = 1_000
/** Times as long as another member takes for the same, beyond `patienceMs`: lines to members differ, and so does what else is on them. */
const SLOWER = 4

/** The longest that each node took for a request, by its kind, while one record was copied. */
export type Waits = Map<string, Map<number, number>>

/** Nodes that held copies up lately. Only members that were asked for the same at the same time are compared: over a link that is slow for all, none is to blame, and what they have by then is not to be sent to others again. */
export class Laggards {
  readonly #patienceMs: number
  readonly #nodes = new LRUCache<number, true>({ max: 1_000, ttl: REMEMBERED_MS })
  readonly #taken = new LRUCache<string, Set<number>>({ max: TAKEN_MAX, ttl: REMEMBERED_MS, updateAgeOnGet: true })

  constructor({ patienceMs }: { readonly patienceMs: number }) {
    this.#patienceMs = patienceMs
  }

  has(node: number): boolean { return this.#nodes.has(node) }

  add(node: number): void { this.#nodes.set(node, true) }

  /** Chunks of a blob that the node said it has taken, over all attempts; the caller adds to them. */
  taken(node: number, blob: Uint8Array): Set<number> {
    const key = `${node}/${toHex(blob)}`
    const taken = this.#taken.get(key) ?? new Set()
    this.#taken.set(key, taken)
    return taken
  }

  /** Runs `ask` and keeps how long it took, or how long it was in vain. */
  async time<T>(waits: Waits, kind: string, node: number, ask: () => Promise<T>): Promise<T> {
    const startMs = performance.now()
    const note = (): void => {
      const nodes = waits.get(kind) ?? new Map<number, number>()
      waits.set(kind, nodes.set(node, Math.max(nodes.get(node) ?? 0, performance.now() - startMs)))
    }
    try {
      const answer = await ask()
      note()
      return answer
    } catch (error) {
      // Who cannot be reached fails at once, which makes nobody else slow.
      if (performance.now() - startMs > this.#patienceMs) note()
      throw error
    }
  }

  judge(waits: Waits): void {
    for (const nodes of waits.values()) {
      const limitMs = this.#patienceMs + SLOWER * Math.min(...nodes.values())
      for (const [node, ms] of nodes) if (ms > limitMs) this.add(node)
    }
  }
}
