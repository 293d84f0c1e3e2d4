/**
 * Brings the waiting changes up to date after the voters have changed. Before protocol 5 nothing
 * waits, so these functions write nothing.
 */
import { openSuccessions, successors } from '../charts/tables.ts'
import type { Writer } from '../runtime/table.ts'
import { overtaken, planTable, riskVotes } from './plan-tables.ts'
import { governanceTable, proposals, rosterTable } from './tables.ts'

/** Runs at the end of each activation block. */
export function afterActivation(writer: Writer, height: bigint, hasNewVoters: boolean): void {
  expireOpenProposal(writer)
  resumeOvertaken(writer, height)
  const plan = writer.get(planTable)
  if (plan === undefined) return
  if (!writer.get(rosterTable)!.nodes.includes(plan.node)) return writer.delete(planTable)
  // Confirmations and accepted risks from before this block may be about other voters.
  writer.put(planTable, [], { ...plan, since: height, waived: hasNewVoters ? [] : plan.waived })
  if (hasNewVoters) deleteRiskVotes(writer, plan.proposal)
}

function deleteRiskVotes(writer: Writer, proposal: Uint8Array): void {
  const { nextMember } = writer.get(governanceTable)!
  for (let member = 1; member < nextMember; member++) writer.delete(riskVotes, proposal, member)
}

/** A proposal was checked against the members as they were, and counts their ballots. */
function expireOpenProposal(writer: Writer): void {
  const governance = writer.get(governanceTable)!
  const { open } = governance
  if (open === null) return
  writer.put(proposals, [open], { ...writer.get(proposals, open)!, state: 'expired' })
  writer.put(governanceTable, [], { ...governance, open: null })
}

function resumeOvertaken(writer: Writer, height: bigint): void {
  const governance = writer.get(governanceTable)!
  const waiting = writer.get(overtaken) ?? []
  const next = waiting.at(-1)
  if (governance.change !== null || next === undefined) return
  writer.put(governanceTable, [], { ...governance, change: { ...next, since: height } })
  writer.put(overtaken, [], waiting.slice(0, -1))
}

/** The recovery of a network voids all that waited. A leaving member that continues keeps its charts. */
export function afterRecovery(writer: Writer): void {
  if (writer.get(overtaken) !== undefined) writer.delete(overtaken)
  const plan = writer.get(planTable)
  if (plan === undefined) return
  writer.delete(planTable)
  if (!writer.get(rosterTable)!.members.includes(plan.member)) return
  writer.delete(successors, plan.member)
  writer.delete(openSuccessions, plan.member)
}
