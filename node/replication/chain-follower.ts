import type { AttestationContent } from '../../primitives/certificate.ts'
import type { Clock, Logger } from '../../primitives/ports.ts'
import type { ExecutedBlock } from '../chain/executed-block.ts'
import type { Finality } from '../../consensus/finality.ts'
import type { WorldState } from '../../state/world/world-state.ts'
import type { ChainRules } from '../chain/chain-rules.ts'
import type { ChainStore } from '../chain/chain-store.ts'
import type { ContractVersions } from '../chain/contract-versions.ts'
import type { RosterKeeper } from '../membership/roster-keeper.ts'
import type { TransactionBook } from '../transactions/tracker.ts'

/** Committed blocks that are looked at again after a start; older ones become final with them. */
const RECALLED_BLOCKS_MAX = 256
/** Blocks that are committed within this time, in ms, count as one in the age of what is not final: however long nothing becomes final, the list stays short. */
const TOGETHER_MS = 1_000

/** The attestation content of a committed block. */
export function contentOf({ header, hash }: Pick<ExecutedBlock, 'header' | 'hash'>): AttestationContent {
  return { v: 1, epoch: header.epoch, height: header.height, term: header.term, block: hash, stateRoot: header.stateRoot, memberSet: header.memberSet }
}

interface FollowedParts {
  readonly versions: ContractVersions
  readonly rules: ChainRules
  readonly keeper: RosterKeeper
  readonly finality: Finality
  readonly book: TransactionBook
  readonly store: ChainStore
  readonly world: WorldState
  readonly maker: { certify(): void }
}

/** What happens in a node when a block is committed, and when it is final; others may listen. */
export class ChainFollower {
  readonly #parts: () => FollowedParts
  readonly #clock: Clock
  readonly #logger: Logger
  readonly #committed = new Set<(block: ExecutedBlock) => void>()
  readonly #final = new Set<(height: number) => void>()
  /** Committed blocks that are not final, the oldest first: up to which height, and since when. */
  readonly #waiting: { height: number; readonly sinceMs: number }[] = []

  constructor(parts: () => FollowedParts, clock: Clock, logger: Logger) {
    this.#parts = parts
    this.#clock = clock
    this.#logger = logger
  }

  /** Age of the oldest committed block that is not final, in ms; 0 when there is none. */
  get finalityLagMs(): number {
    const [oldest] = this.#waiting
    return oldest === undefined ? 0 : this.#clock.monotonicMs() - oldest.sinceMs
  }

  onCommitted(listener: (block: ExecutedBlock) => void): () => void {
    this.#committed.add(listener)
    return () => { this.#committed.delete(listener) }
  }

  onFinal(listener: (height: number) => void): () => void {
    this.#final.add(listener)
    return () => { this.#final.delete(listener) }
  }

  committed(block: ExecutedBlock): void {
    const { versions, rules, keeper, finality } = this.#parts()
    versions.look(block.rules.activations, block.height)
    if (rules.follow(block)) {
      const nodes = keeper.follow(block)
      this.#logger.info({ height: block.height, voters: rules.members.voters.map(({ node }) => node), nodes: nodes.map(({ node }) => node) }, 'the members or parameters of the chain changed')
    }
    finality.committed(contentOf(block))
    this.#awaitFinal(block.height)
    for (const listener of this.#committed) listener(block)
  }

  final(height: number): void {
    const { book, maker } = this.#parts()
    const above = this.#waiting.findIndex((waiting) => waiting.height > height)
    this.#waiting.splice(0, above === -1 ? this.#waiting.length : above)
    book.final(height)
    maker.certify()
    for (const listener of this.#final) listener(height)
  }

  /** What was committed before the start and is not final yet is attested and certified like everything else. Its age counts from now: nothing could become final while the node was away. */
  recall(): void {
    const { store, finality, world, rules } = this.#parts()
    const first = Math.max(finality.finalHeight + 1, world.height - RECALLED_BLOCKS_MAX)
    const changes = rules.changeHeights.filter((height) => height > finality.finalHeight && height < first)
    for (const height of [...changes, ...Array.from({ length: Math.max(0, world.height - first + 1) }, (_, i) => first + i)]) {
      const { header, hash } = store.block(height)!
      finality.committed(contentOf({ header, hash }))
    }
    this.#awaitFinal(world.height)
  }

  /** A block may be final before it is committed here: after a start, or when the others were faster. */
  #awaitFinal(height: number): void {
    if (height <= this.#parts().finality.finalHeight) return
    const sinceMs = this.#clock.monotonicMs()
    const newest = this.#waiting.at(-1)
    if (newest !== undefined && sinceMs - newest.sinceMs < TOGETHER_MS) newest.height = height
    else this.#waiting.push({ height, sinceMs })
  }
}
