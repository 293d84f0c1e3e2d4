/**
 * Watches what the operator key of the node's own institution does to accounts. It raises an alarm
 * when many unclaimed accounts are claimed, and finds read-back accounts that lack an approval.
 */
import { readBackStanding } from '../../contracts/identity/read-back.ts'
import { readAccount, readerOf } from '../../contracts/index.ts'
import { nodes } from '../../contracts/membership/tables.ts'
import type { Task } from '../../host/tasks.ts'
import { fromHex } from '../../primitives/bytes.ts'
import type { Logger, MetricsRegister } from '../../primitives/ports.ts'
import { DAY_MS, HOUR_MS } from '../../primitives/time.ts'
import type { ClusterStatus } from '../../rpc/shapes/cluster.ts'
import { UNAPPROVED_SHOWN_MAX } from '../../rpc/shapes/read-back.ts'
import type { WorldState } from '../../state/world/world-state.ts'
import type { ExecutedBlock } from '../chain/executed-block.ts'
import { createAccountMetrics } from './metrics.ts'
import { findReadBackAccounts } from './read-back-accounts.ts'

const SCHEDULE = { firstMs: 0, intervalMs: 1_000, retryMs: 1_000 }
/** The events that can add an account to those that `findReadBackAccounts` returns. */
const LISTING_EVENTS: readonly string[] = ['groupSet', 'readBackApproved']

interface WatchedNode {
  readonly parts: {
    readonly world: WorldState
    readonly clock: { nowMs(): number }
    readonly config: { readonly node: number; readonly alarms: { readonly claimsPerDay: number } }
  }
  /** Returns the function that removes the listener. */
  onCommitted(listener: (block: ExecutedBlock) => void): () => void
}

export class AccountMonitor {
  readonly background: readonly Task[]
  /** What an operator must look at, for the node's status. */
  problems: readonly string[] = []
  readonly #node: WatchedNode
  readonly #logger: Logger
  readonly #metrics: ReturnType<typeof createAccountMetrics>
  /** The start of an hour of block time → the claims in it. A restart forgets them. */
  readonly #claims = new Map<number, number>()
  #listChangedAt = 0
  #list: { readonly height: number; readonly accounts: Promise<string[]> } | undefined

  constructor(
    node: WatchedNode,
    { logger, metrics, signal }: { logger: Logger; metrics: MetricsRegister; signal: AbortSignal },
  ) {
    this.#node = node
    this.#logger = logger
    this.#metrics = createAccountMetrics(metrics)
    const unsubscribe = node.onCommitted((block) => this.#observe(block))
    signal.addEventListener('abort', unsubscribe)
    const failure = 'the claims could not be counted'
    this.background = [{ schedule: SCHEDULE, failure, pass: async () => this.#raiseAlarm() }]
  }

  /** Leaves out the accounts that the operator has dealt with, by a withdrawal or a suspension. */
  async unapprovedReadBack(): Promise<NonNullable<ClusterStatus['unapprovedReadBack']>> {
    const { world } = this.#node.parts
    const member = this.#ownMember()
    if (member === undefined) return []
    if (this.#list === undefined || this.#list.height < this.#listChangedAt) {
      const accounts = findReadBackAccounts(world, member).catch((error: unknown) => {
        this.#list = undefined
        throw error
      })
      this.#list = { height: world.height, accounts }
    }
    const accounts = await this.#list.accounts
    const reader = readerOf(world.view())
    const unapproved = accounts.flatMap((account) => {
      const row = readAccount(reader, fromHex(account))!
      const standing = readBackStanding(reader, fromHex(account), row)
      const isSettled = row.suspended || standing === 'approved' || standing === 'withdrawn'
      return isSettled ? [] : [{ account, standing }]
    })
    return unapproved.slice(0, UNAPPROVED_SHOWN_MAX)
  }

  #ownMember(): number | undefined {
    const { world, config } = this.#node.parts
    return readerOf(world.view()).get(nodes, config.node)?.member
  }

  #observe({ header, height, receipts, transactions }: ExecutedBlock): void {
    for (const [position, { events }] of receipts.entries()) {
      for (const { contract, name } of events) {
        if (contract !== 'identity') continue
        if (LISTING_EVENTS.includes(name)) this.#listChangedAt = height
        if (name !== 'claimed') continue
        const reader = readerOf(this.#node.parts.world.view())
        const sender = readAccount(reader, transactions[position]!.body.account)
        if (sender?.member !== this.#ownMember()) continue
        const hour = HOUR_MS * Math.floor(Number(header.timeMs) / HOUR_MS)
        this.#claims.set(hour, (this.#claims.get(hour) ?? 0) + 1)
      }
    }
  }

  #raiseAlarm(): void {
    const { clock, config } = this.#node.parts
    for (const hour of this.#claims.keys())
      if (hour + HOUR_MS <= clock.nowMs() - DAY_MS) this.#claims.delete(hour)
    const claims = [...this.#claims.values()].reduce((sum, count) => sum + count, 0)
    const limit = config.alarms.claimsPerDay
    const isRaised = claims > limit
    this.#metrics.claims.set(claims)
    this.#metrics.claimsAlarm.set(isRaised ? 1 : 0)
    if (isRaised && this.problems.length === 0)
      this.#logger.warn({ claims, limit }, 'many patient accounts were claimed')
    const problem = `${claims} patient accounts were claimed in a day: check them with stele identity history`
    this.problems = isRaised ? [problem] : []
  }
}
