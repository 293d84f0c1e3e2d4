/** Reads from memory how this node's work goes, for its probes, its metrics and the other nodes. */
import type { NodeReadings } from '../../../rpc/ports.ts'
import { findLeader } from '../../runtime/leadership-wiring.ts'
import type { NodeParts } from '../../runtime/node-parts.ts'
import type { Work } from './cluster-work.ts'
import { RecentHeights } from './recent-heights.ts'

export type WorkParts =
  | 'applier'
  | 'clock'
  | 'config'
  | 'detour'
  | 'driver'
  | 'leadership'
  | 'ledger'
  | 'network'
  | 'rules'
  | 'store'

type WorkReadings = Pick<
  NodeReadings,
  'stalls' | 'via' | 'votersStalled' | 'isHalted' | 'oldestWaitingMs' | 'followers'
>

/** Disks and lines are no faster for a short election timeout. */
const TIMEOUT_MS_MIN = 1_000
/** Under load, a follower has a block well within this many election timeouts. */
const LAG_TIMEOUTS = 5
/** The members replace a leader that does no work within this many election timeouts. */
const HALT_TIMEOUTS = 10

export class OwnWork {
  readonly #parts: Pick<NodeParts, WorkParts>
  readonly #heights: RecentHeights
  readonly #haltMs: number

  constructor(parts: Pick<NodeParts, WorkParts>) {
    const { applier, clock, config, store } = parts
    const { tickMs, electionTicks } = config.consensus
    const timeoutMs = Math.max(TIMEOUT_MS_MIN, tickMs * electionTicks)
    this.#parts = parts
    this.#haltMs = HALT_TIMEOUTS * timeoutMs
    this.#heights = new RecentHeights(LAG_TIMEOUTS * timeoutMs, store.height)
    applier.onFlushed(() => this.#heights.note(store.height, clock.monotonicMs()))
  }

  get leader(): number | null {
    return findLeader(this.#parts)
  }

  readings(): WorkReadings {
    const { config, detour, driver, leadership, network, rules } = this.#parts
    const { committedIndex, peers } = driver.status
    // A frozen peer keeps its connection until a probe fails, and says nothing of its stall.
    const connected = network.raft.reachable()
    const silent = leadership.unreached.filter((node) => connected.includes(node))
    const stalled = rules.members.voters.filter(
      ({ node }) => silent.includes(node) || leadership.reportOf(node)?.isStalled === true,
    )
    return {
      stalls: leadership.stalls,
      via: detour.via || undefined,
      votersStalled: stalled.length,
      isHalted: this.#haltedMs() > 0,
      oldestWaitingMs: leadership.oldestWaitingMs,
      followers: peers
        .filter(({ id }) => id !== config.node)
        .map(({ id, match }) => ({ node: id, lag: Math.max(0, committedIndex - match) })),
    }
  }

  report(): Work {
    const { clock, config, detour, leadership, rules } = this.#parts
    const others = rules.members.voters
      .map(({ node }) => node)
      .filter((node) => node !== config.node)
    return {
      isStalled: leadership.stalls.length > 0,
      unreached: leadership.unreached,
      heard: others.filter((node) => leadership.reportOf(node) !== undefined),
      vouched: others.filter((node) => this.#seesWorking(node)),
      leader: leadership.directLeader,
      via: detour.via,
      settledHeight: this.#heights.settled(clock.monotonicMs()),
      haltedMs: this.#haltedMs(),
    }
  }

  /** Whether this node reaches a peer, which reports no stall, no lag and a link to the leader. */
  #seesWorking(peer: number): boolean {
    const { clock, leadership, ledger } = this.#parts
    const report = leadership.reportOf(peer)
    if (report === undefined || report.isStalled) return false
    const dueIndex = ledger.indexOfHeight(this.#heights.settled(clock.monotonicMs())) ?? 0
    if (report.committedIndex < dueIndex) return false
    const hasLeader = report.leader === peer || report.reaches.includes(report.leader)
    return hasLeader && !leadership.unreached.includes(peer)
  }

  /** The oldest transaction's wait, if that is long and no block has come lately. Otherwise 0. */
  #haltedMs(): number {
    const { clock, leadership, store } = this.#parts
    const waitedMs = leadership.oldestWaitingMs
    const hasNewBlock = this.#heights.settled(clock.monotonicMs()) < store.height
    return waitedMs < this.#haltMs || hasNewBlock ? 0 : Math.round(waitedMs)
  }
}
