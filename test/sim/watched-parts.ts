import type { Input, StepRefusal } from '../../consensus/core/effects.ts'
import { Raft } from '../../consensus/core/raft.ts'
import type { LogBatch } from '../../consensus/ports.ts'
import { LedgerLogStore } from '../../node/chain/log-store.ts'
import type { Ledger } from '../../state/ledger/ledger.ts'
import type { Invariants } from './invariants.ts'
import type { Life } from './scheduler.ts'

/** Says when there is something new to look at. */
export class CountedRaft extends Raft {
  /** Steps of this life. */
  steps = 0

  override step(input: Input): StepRefusal | undefined {
    this.steps++
    return super.step(input)
  }
}

/** The ledger in consensus' words, with the invariants looking over its shoulder. */
export class WatchedLogStore extends LedgerLogStore {
  readonly #node: number
  readonly #invariants: Invariants
  readonly #life: Life

  constructor(ledger: Ledger, describe: ConstructorParameters<typeof LedgerLogStore>[1], node: number, invariants: Invariants, life: Life, newestSnapshot: () => number) {
    super(ledger, describe, newestSnapshot)
    this.#node = node
    this.#invariants = invariants
    this.#life = life
  }

  override append(batch: LogBatch): Promise<void> {
    this.#invariants.appended(this.#node, batch)
    return super.append(batch).then(() => { if (this.#life.alive) this.#invariants.stored(this.#node, batch) })
  }
}
