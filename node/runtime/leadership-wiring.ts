/** Connects `Leadership` to the parts of a node. */
import { Leadership } from '../../consensus/leadership/leadership.ts'
import { processTimers } from '../../consensus/timers.ts'
import { readAccount, readerOf } from '../../contracts/index.ts'
import type { Clock, Logger } from '../../primitives/ports.ts'
import type { Transaction } from '../../primitives/transaction.ts'
import type { Executor } from '../chain/executor.ts'
import type { NodeParts } from './node-parts.ts'

/** Disks and threads are no faster for a short election timeout, so the waits do not shrink with it. */
const TIMEOUT_MS_MIN = 1_000
/** After examining a transaction, the node rests for this multiple of the time that it took. */
const EXAMINING_REST = 20
/** Examining may run ahead of its rest by this much, which is enough for ordinary transactions. */
const EXAMINING_BURST_MS = 250

type LeadershipWiring = Pick<
  NodeParts,
  | 'applier'
  | 'config'
  | 'execution'
  | 'lines'
  | 'mempool'
  | 'presence'
  | 'reports'
  | 'verifier'
  | 'world'
> & {
  readonly driver: () => NodeParts['driver']
  readonly ledgerSteps: () => number
  readonly mayLead: () => boolean
  readonly logger: Logger
} & ExaminerPorts

interface ExaminerPorts {
  readonly clock: Clock
  readonly executor: Pick<Executor, 'attempt'>
  /** Whether a sound leader may keep this valid transaction out for now. */
  readonly isRationed: (transaction: Transaction) => boolean
  readonly failed: (error: unknown) => void
}

/** The unit of the waits for peers and for work: the election timeout, or more. */
export const patienceUnitMs = ({ consensus }: NodeParts['config']): number =>
  Math.max(TIMEOUT_MS_MIN, consensus.tickMs * consensus.electionTicks)

export function createLeadership(wiring: LeadershipWiring): Leadership {
  const { applier, config, execution, lines, mempool, presence, reports, verifier } = wiring
  const options = {
    self: config.node,
    timeoutMs: patienceUnitMs(config),
    prefersNotToLead: config.consensus.preferNotToLead,
  }
  return new Leadership(options, {
    driver: wiring.driver,
    progress: { signatures: () => verifier.progress, state: () => applier.progress },
    ledgerSteps: wiring.ledgerSteps,
    mayLead: wiring.mayLead,
    connected: () => lines.connected(),
    // A peer that has rolled back counts as reached. Otherwise the lead would move to a node that
    // does not know of the rollback, and would count its acknowledgements.
    knowsReports: (node) => presence.refused(node) === undefined && reports.isKnownTo(node),
    sendReport: (node, report) => lines.sendReport(node, report),
    pending: () => mempool.pending(),
    isIncludable: rationedExaminer(wiring),
    blocksHaveRoom: () => execution.room.hasRoom,
    takeServedMembers: () => membersOf(execution.room.takeSample(), wiring),
    timers: processTimers,
    logger: wiring.logger,
  })
}

/** The leader whose blocks reach this node, directly or through a peer. */
export function findLeader(
  parts: Pick<NodeParts, 'detour' | 'driver' | 'leadership'>,
): number | null {
  const { detour, driver, leadership } = parts
  if (detour.isStale) return null
  const leader = detour.via === 0 ? driver.leader : leadership.reportOf(detour.via)?.leader
  return leader || null
}

function membersOf(
  transactions: readonly Transaction[],
  { failed, world }: Pick<LeadershipWiring, 'failed' | 'world'>,
): number[] {
  try {
    const reader = readerOf(world.view())
    return transactions.flatMap(({ body }) => readAccount(reader, body.account)?.member ?? [])
  } catch (error) {
    failed(error)
    return []
  }
}

/** Executes a transaction on trial, but spends at most a twentieth of the time on that. */
export function rationedExaminer({
  clock,
  executor,
  failed,
  isRationed,
}: ExaminerPorts): (transaction: Transaction) => boolean | undefined {
  let restedAtMs = -Infinity
  return (transaction) => {
    const startedMs = clock.monotonicMs()
    if (restedAtMs - startedMs > EXAMINING_BURST_MS) return undefined
    try {
      const fault = executor.attempt(BigInt(clock.nowMs()), transaction)
      return fault === undefined && !isRationed(transaction)
    } catch (error) {
      // This runs in a timer, where damaged state would end the process instead of being repaired.
      failed(error)
      return undefined
    } finally {
      const tookMs = clock.monotonicMs() - startedMs
      restedAtMs = Math.max(restedAtMs, startedMs) + EXAMINING_REST * tookMs
    }
  }
}
