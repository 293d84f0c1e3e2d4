/** Hands the lead over because the node's operator asks for it, and finds out what came of that. */
import { setTimeout as pause } from 'node:timers/promises'
import { readerOf } from '../../../contracts/index.ts'
import type { StepDownResult } from '../../../rpc/shapes/upkeep.ts'
import { memberOfNode } from '../../membership/roster.ts'
import type { NodeParts } from '../../runtime/node-parts.ts'
import { findLeader } from '../../runtime/leadership-wiring.ts'

type Parts = Pick<NodeParts, 'config' | 'detour' | 'driver' | 'leadership' | 'world'>

/** How long to wait for the successor's election, in election timeouts. */
const ELECTION_TIMEOUTS = 3

export async function stepDown(parts: Parts, signal: AbortSignal): Promise<StepDownResult> {
  const { config, driver, world } = parts
  const outcome = await handOver(parts, signal)
  const { term } = driver.status
  const leader = driver.status.leader || findLeader(parts)
  const named = (node: number): StepDownResult['leader'] => ({
    node,
    name: memberOfNode(readerOf(world.view()), node).name,
  })
  return {
    node: config.node,
    outcome,
    leader: leader === null ? null : named(leader),
    term,
  }
}

async function handOver(parts: Parts, signal: AbortSignal): Promise<StepDownResult['outcome']> {
  const { driver, leadership } = parts
  if (driver.status.role !== 'leader') return 'notLeader'
  const transfer = leadership.handOver('operator')
  // A transfer begins at once if any peer could take over.
  const hasSuccessor = driver.status.transferringTo !== 0
  if (!(await transfer)) return hasSuccessor ? 'notTaken' : 'noSuccessor'
  await awaitLeader(parts, signal)
  return driver.status.role === 'leader' ? 'notTaken' : 'moved'
}

async function awaitLeader({ config, driver }: Parts, signal: AbortSignal): Promise<void> {
  const { tickMs, electionTicks } = config.consensus
  for (let left = ELECTION_TIMEOUTS * electionTicks; left > 0; left--) {
    if (driver.status.leader !== 0 || signal.aborted) return
    await pause(tickMs)
  }
}
