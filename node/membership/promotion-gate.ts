/** Lets the leader hold back the vote of a new node that has caught up (ADR 0137). */
import { planTable } from '../../contracts/membership/plan-tables.ts'
import { awaitedMembers, isSuccessionOpen } from '../../contracts/membership/plan.ts'
import { openProposal, readRoster, type PendingStep, type Reader } from '../../contracts/index.ts'
import { faultyMax } from '../../primitives/member-set.ts'
import { isLost, type PackHolding } from '../../primitives/custody/pack-health.ts'
import type { Clock } from '../../primitives/ports.ts'
import { releaseQuorum } from '../../primitives/signed-head.ts'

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

/** What the gate needs of the node's survey of all packs. */
interface Survey {
  /** Undefined until the packs are counted. */
  readonly height: number | undefined
  readonly checking: readonly number[]
  readonly groups: readonly PackHolding[]
}

export class PromotionGate {
  readonly #parts: GateParts
  #survey: Survey | undefined
  #lookedAtMs = -Infinity
  #silentSinceMs = 0

  constructor(parts: GateParts) {
    this.#parts = parts
  }

  noteSurvey(survey: Survey): void {
    this.#survey = survey
  }

  /** Call it whenever the leader could take the step, because it also watches the old node. */
  allows({ stage, node, due }: PendingStep): boolean {
    if (due) return true
    const { reader, height } = this.#parts.tip()
    const block = { height: BigInt(height + 1), timeMs: BigInt(this.#parts.clock.nowMs()) }
    const voters = readRoster(reader).nodes
    const plan = reader.get(planTable)
    const isPlanned = plan?.incoming?.node === node
    // Any step ends the open proposal. A thief must not keep a node's vote by making one, though.
    const ballotsMin = stage === 'swap' && !isPlanned ? faultyMax(voters.length) + 1 : 0
    const open = openProposal(reader, block)
    if (open !== undefined && open.proposal.yes.length >= ballotsMin) return false
    if (!isPlanned) return true

    const silent = this.#parts.silentNodes().filter((each) => voters.includes(each))
    const silenceMs = this.#measureSilence(silent.includes(plan.node))
    if (awaitedMembers(reader, plan).length === 0) return true
    const isLostAlone = silenceMs >= PROMOTION_TIMES.lostAfterMs && silent.length === 1
    return isLostAlone && this.#losesNoPack(reader, plan.node)
  }

  #losesNoPack(reader: Reader, oldNode: number): boolean {
    const { nodes: voters } = readRoster(reader)
    // In a small network every pack needs every node, so only its custodian can save it.
    if (voters.length === releaseQuorum(voters.length)) return !isSuccessionOpen(reader)
    const survey = this.#survey
    if (survey?.height === undefined || survey.checking.length > 0) return false
    const stays = (node: number): boolean => node !== oldNode && voters.includes(node)
    return survey.groups.every(
      (group) => isLost(group) || group.live.filter(stays).length >= group.threshold,
    )
  }

  #measureSilence(isSilent: boolean): number {
    const nowMs = this.#parts.clock.monotonicMs()
    if (!isSilent || nowMs - this.#lookedAtMs > PROMOTION_TIMES.gapMsMax)
      this.#silentSinceMs = nowMs
    this.#lookedAtMs = nowMs
    return nowMs - this.#silentSinceMs
  }
}
