/** Reads the planned change: where dealings must go, and for whom the change still waits. */
import type { Plan } from '../../primitives/calls/planned-change.ts'
import { dealingTarget, type DealingTarget } from '../../primitives/custody/dealing-target.ts'
import { PLANS_PROTOCOL } from '../../primitives/protocol.ts'
import { custodianMember } from '../charts/read.ts'
import { lateDealings, openSuccessions, subjectCounts } from '../charts/tables.ts'
import type { CheckContext } from '../runtime/contract.ts'
import type { Reader } from '../runtime/table.ts'
import { confirmations, planTable } from './plan-tables.ts'
import { governanceTable, rosterTable } from './tables.ts'

/** The nodes to which a new dealing should go. */
export const readDealingTarget = (reader: Reader): DealingTarget =>
  dealingTarget(reader.get(rosterTable)!.nodes, reader.get(planTable))

/**
 * The targets that a new dealing may have. The present voters stay among them while a change waits,
 * for writers that do not know the plan. Earlier protocols must not pay for the second read.
 */
export function validTargets(context: CheckContext): DealingTarget[] {
  const voters = context.get(rosterTable)!.nodes
  const plan = context.block.protocol >= PLANS_PROTOCOL ? context.get(planTable) : undefined
  const planned = dealingTarget(voters, plan)
  return plan === undefined || plan.stage === 'leaving'
    ? [planned]
    : [planned, dealingTarget(voters)]
}

/** The members that keep charts, in ascending order. One that left without a successor counts too. */
export function chartKeepers(reader: Reader): number[] {
  const keepers = new Set<number>()
  const { nextMember } = reader.get(governanceTable)!
  for (let enroller = 1; enroller < nextMember; enroller++) {
    if (reader.get(subjectCounts, enroller) !== undefined)
      keepers.add(custodianMember(reader, enroller))
  }
  return [...keepers].sort((a, b) => a - b)
}

/** Whether no member's custodian has the keys of some departed member's charts yet. */
export function isSuccessionOpen(reader: Reader): boolean {
  const { members } = reader.get(rosterTable)!
  const { nextMember } = reader.get(governanceTable)!
  for (let departed = 1; departed < nextMember; departed++)
    if (reader.get(openSuccessions, departed) !== undefined) return true
  return chartKeepers(reader).some((keeper) => !members.includes(keeper))
}

/** Whether a confirmation about the state at `height` still counts. */
export function isConfirmationCurrent(
  reader: Reader,
  plan: Plan,
  member: number,
  height: bigint,
): boolean {
  const isRecovering =
    member === plan.successor && reader.get(openSuccessions, plan.member) !== undefined
  return !isRecovering && height >= plan.since && height >= (reader.get(lateDealings, member) ?? 0n)
}

/** The members that have yet to confirm. */
export function awaitedMembers(reader: Reader, plan: Plan): number[] {
  // A member with only format 1 records keeps no chart, but has something to hand over.
  const handingOver = plan.stage === 'dealing' && plan.successor !== null ? [plan.member] : []
  return [...new Set([...chartKeepers(reader), ...handingOver])].filter((member) => {
    if (plan.waived.includes(member)) return false
    return !isConfirmationCurrent(reader, plan, member, reader.get(confirmations, member) ?? 0n)
  })
}
