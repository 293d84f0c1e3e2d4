/** Lets the leader hold back the vote of a new node that has caught up (ADR 0137). */
import { planTable } from '../../contracts/membership/plan-tables.ts'
import { awaitedMembers } from '../../contracts/membership/plan.ts'
import { openProposal, readRoster, type PendingStep, type Reader } from '../../contracts/index.ts'
import type { Clock } from '../../primitives/ports.ts'

export const PROMOTION_TIMES = {
  /** An old node that is silent for this long counts as lost, so waiting protects nothing. */
  lostAfterMs: 30_000,
  /** After a longer pause between two looks, the leader cannot tell what it has missed. */
  gapMsMax: 5_000,
}

export interface GateParts {
  /** The newest executed state. */
  readonly tip: () => { readonly reader: Reader; readonly height: number }
  /** The peers that the leader has not heard from lately. */
  readonly silentNodes: () => readonly number[]
  readonly clock: Pick<Clock, 'monotonicMs' | 'nowMs'>
}

export class PromotionGate {
  readonly #parts: GateParts
  #lookedAtMs = -Infinity
  #silentSinceMs = 0

  constructor(parts: GateParts) {
    this.#parts = parts
  }

  /** Call it whenever the leader could take the step, because it also watches the old node. */
  allows({ stage, node }: PendingStep): boolean {
    if (stage !== 'promote' && stage !== 'swap') return true
    const { reader, height } = this.#parts.tip()
    const block = { height: BigInt(height + 1), timeMs: BigInt(this.#parts.clock.nowMs()) }
    // The step would end an urgent proposal, whose voters it changes.
    if (openProposal(reader, block) !== undefined) return false
    const plan = reader.get(planTable)
    if (plan?.incoming?.node !== node) return true

    const voters = readRoster(reader).nodes
    const silent = this.#parts.silentNodes().filter((each) => voters.includes(each))
    const silenceMs = this.#measureSilence(silent.includes(plan.node))
    if (awaitedMembers(reader, plan).length === 0) return true
    // If a second node is away too, some packs may open only with the old node's disk.
    return silenceMs >= PROMOTION_TIMES.lostAfterMs && silent.length === 1
  }

  #measureSilence(isSilent: boolean): number {
    const nowMs = this.#parts.clock.monotonicMs()
    if (!isSilent || nowMs - this.#lookedAtMs > PROMOTION_TIMES.gapMsMax)
      this.#silentSinceMs = nowMs
    this.#lookedAtMs = nowMs
    return nowMs - this.#silentSinceMs
  }
}
