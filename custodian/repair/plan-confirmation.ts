/**
 * Tells the ledger when this member's charts are ready for a planned change of members (ADR 0137).
 *
 * The change, or plan, takes effect only once each member has confirmed that the nodes that stay
 * have shares of its keys, and copies of its data. An obstacle is a phrase that says what is
 * missing.
 */
import { sendAndWait } from '../../client/actions/wait-for-receipt.ts'
import type { Client } from '../../client/create-client.ts'
import { resultOf } from '../../client/failed-call.ts'
import { bytesOf } from '../../client/hex.ts'
import type { Changes } from '../../host/changes.ts'
import type { Task } from '../../host/tasks.ts'
import type { Logger } from '../../primitives/ports.ts'
import type {
  RpcCustodyStatus,
  RpcMembership,
  RpcPlannedChange,
} from '../../primitives/rpc-types.ts'
import type { PackRepair } from './pack-repair.ts'

const SCHEDULE = { firstMs: 0, intervalMs: 1_000, retryMs: 2_000 } as const

/** Returns what the change must still wait for, as a fixed phrase, or undefined if nothing. */
export type PlanCheck = (plan: RpcPlannedChange) => Promise<string | undefined>

export interface ConfirmationParts {
  readonly client: Client
  readonly repair: Pick<PackRepair, 'hasPlan'>
  /** The conditions of the custodian's other services. */
  readonly checks: readonly PlanCheck[]
  /** A condition that is looked at only once all others hold. It must answer at once. */
  readonly lastCheck?: PlanCheck
  /** Says what an open succession waits for. */
  readonly successionStatus?: () => string | undefined
  readonly logger: Logger
  readonly changes?: Changes
  readonly signal: AbortSignal
}

/**
 * Whether the plan waits for this member's call. If a vote came between, a departure that all have
 * confirmed needs one more call to move on.
 */
function isConfirmationDue({ plan, open, underWay }: RpcMembership, member: number): boolean {
  if (plan === undefined) return false
  if (plan.awaited.length > 0) return plan.awaited.includes(member)
  // `open` and `underWay` are null when no other vote or change of members is in progress.
  const isDeparture = plan.incoming === null
  return isDeparture && open === null && underWay === null
}

/** Says why the packs are not ready for the change, or returns undefined if they are. */
function findPackObstacle({
  height,
  undealt,
  silent: silentNodes,
  copying,
}: NonNullable<RpcCustodyStatus['plan']>): string | undefined {
  if (height === null) return 'the node is still listing its packs'
  if (silentNodes.length > 0)
    return 'a node that stays does not answer, or still checks its key shares'
  if (undealt > 0) return 'packs are still being dealt'
  return copying.length > 0 ? 'nodes are still copying data' : undefined
}

export class PlanConfirmation {
  readonly background: readonly Task[]
  /** Why this custodian has not confirmed the change that waits for it. */
  obstacle: string | undefined
  readonly #member: number
  readonly #services: ConfirmationParts

  constructor({ member }: { readonly member: number }, services: ConfirmationParts) {
    this.#member = member
    this.#services = services
    const { changes, repair } = services
    const failure = 'the planned change of members could not be confirmed'
    const hasWorkLeft = (): boolean => repair.hasPlan || this.obstacle !== undefined
    this.background = [
      { schedule: SCHEDULE, failure, pass: () => this.pass(), changes, hasWorkLeft },
    ]
  }

  /** Tries to confirm a waiting plan, and sets `obstacle`. It logs each new obstacle once. */
  async pass(): Promise<void> {
    const { repair, logger } = this.#services
    const obstacle = repair.hasPlan ? await this.#tryToConfirm() : undefined
    if (obstacle !== undefined && obstacle !== this.obstacle)
      logger.info({ obstacle }, 'a planned change of members waits for this custodian')
    this.obstacle = obstacle
  }

  /** Confirms the plan if it is due and all is ready. Returns the obstacle, if there is one. */
  async #tryToConfirm(): Promise<string | undefined> {
    const { client, checks, logger, signal } = this.#services
    const membership = await client.call('cluster_membership', {}, { signal })
    if (!isConfirmationDue(membership, this.#member)) return undefined
    const plan = membership.plan!
    const isInheriting = membership.successions?.some(({ successor }) => successor === this.#member)
    if (isInheriting) {
      const successionStatus = this.#services.successionStatus?.()
      return successionStatus ?? "a departed member's keys are still being recovered"
    }
    for (const check of checks) {
      const obstacle = await check(plan)
      if (obstacle !== undefined) return obstacle
    }
    // The packs come last, so that the confirmation rests on the newest answers of the nodes.
    const { plan: packStatus } = await client.callSigned('custody_status', {}, { signal })
    // This answer is about another plan, so the last obstacle stands until the next pass.
    if (packStatus?.proposal !== plan.proposal || packStatus.since !== plan.since)
      return this.obstacle
    const obstacle = findPackObstacle(packStatus) ?? (await this.#services.lastCheck?.(plan))
    if (obstacle !== undefined) return obstacle

    // The checks may have missed what was written after they began, so the earlier height is
    // confirmed.
    const height = BigInt(Math.min(membership.asOf.height, packStatus.height!))
    const args = { proposal: bytesOf('proposal', plan.proposal, 32), height }
    try {
      const call = { contract: 'membership', call: 'confirmDealt', args } as const
      await sendAndWait(client, call, { signal, until: 'committed' })
    } catch (error) {
      if (resultOf(error) !== 'PLAN_CHANGED') throw error
      return 'the change or a pack was altered during the confirmation'
    }
    logger.info({ stage: plan.stage }, 'the charts are ready for the planned change of members')
    return undefined
  }
}
