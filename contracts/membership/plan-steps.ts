/** Starts an accepted change under protocol 5, and moves a planned one on or cancels it (ADR 0137). */
import { equalBytes } from '../../primitives/bytes.ts'
import { membershipEvents, type MembershipChange } from '../../primitives/calls/membership.ts'
import type { ChangeTerms, Plan } from '../../primitives/calls/planned-change.ts'
import { AFTER_DECIDING_VOTE } from '../../primitives/protocol.ts'
import { passCustody } from '../charts/succession.ts'
import type { ApplyContext } from '../runtime/contract.ts'
import { close, decide } from './contract.ts'
import { lastRekey, overtaken, planTable } from './plan-tables.ts'
import { awaitedMembers } from './plan.ts'
import { governanceTable, members, nodes, rosterTable, type ChangeUnderWay } from './tables.ts'
import { openProposal } from './validity.ts'

/** Fewer members survive no failure. */
const TOLERANT_MEMBERS_MIN = 4

type NodeChange = Extract<MembershipChange, { kind: 'remove' | 'replace' }>

export const takesNodeAway = (change: MembershipChange): change is NodeChange =>
  change.kind === 'remove' || change.kind === 'replace'

/** Carries out a proposal that has just passed. */
export function startChange(
  context: ApplyContext,
  proposal: Uint8Array,
  change: MembershipChange,
  terms: ChangeTerms,
): void {
  if (takesNodeAway(change)) {
    if (terms.isPlanned) return startPlan(context, proposal, change, terms)
    cancelOutdated(context, change)
    if (terms.successor !== null) passCustody(context, change.value.member, terms.successor)
  }
  if (change.kind === 'rotateNode') {
    const before = context.get(nodes, change.value.node)!.attestationKey
    if (!equalBytes(before, change.value.attestationKey))
      context.put(lastRekey, [], context.block.timeMs)
  }
  const governance = context.get(governanceTable)!
  if (governance.change !== null)
    context.put(overtaken, [], [...(context.get(overtaken) ?? []), governance.change])
  decide(context, governance, proposal, withHeight(change, context.block.height + 1n))
}

/** Gives a height to an activation that follows its deciding vote. */
export function withHeight(change: MembershipChange, height: bigint): MembershipChange {
  if (change.kind !== 'activate' || change.value.height !== AFTER_DECIDING_VOTE) return change
  return { kind: 'activate', value: { ...change.value, height } }
}

function startPlan(
  context: ApplyContext,
  proposal: Uint8Array,
  change: NodeChange,
  { successor }: ChangeTerms,
): void {
  const { member } = change.value
  const node = context.get(members, member)!.nodes[0]!
  const proposed = change.kind === 'replace' ? change.value.node : null
  const incoming = proposed && { node: proposed.node, attestationKey: proposed.attestationKey }
  const plan = { proposal, node, member, incoming, successor, waived: [], cancelling: [] }
  enterStage(context, plan, 'dealing')
  // The new node may catch up meanwhile. The leader holds back the swap.
  if (change.kind === 'replace') decide(context, context.get(governanceTable)!, proposal, change)
  else advancePlan(context)
}

function enterStage(
  context: ApplyContext,
  plan: Omit<Plan, 'stage' | 'since'>,
  stage: Plan['stage'],
): void {
  context.put(planTable, [], { ...plan, stage, since: context.block.height })
  context.emit('planAdvanced', membershipEvents.planAdvanced, { proposal: plan.proposal, stage })
}

/** Moves a departure on, unless it waits for a member, or another vote or change comes first. */
export function advancePlan(context: ApplyContext): void {
  const plan = context.get(planTable)!
  const governance = context.get(governanceTable)!
  const isBusy = governance.change !== null || openProposal(context, context.block) !== undefined
  if (plan.incoming !== null || isBusy || awaitedMembers(context, plan).length > 0) return
  if (plan.stage === 'dealing' && plan.successor !== null) {
    passCustody(context, plan.member, plan.successor)
    enterStage(context, plan, 'succession')
    return advancePlan(context)
  }
  enterStage(context, plan, 'leaving')
  decide(context, governance, plan.proposal, { kind: 'remove', value: { member: plan.member } })
}

/** Ends an accepted change that still waits. Its new node, if it has one, is dropped. */
export function cancelChange(context: ApplyContext, proposal: Uint8Array): void {
  close(context, proposal, 'withdrawn')
  const plan = context.get(planTable)
  if (plan !== undefined && equalBytes(plan.proposal, proposal)) context.delete(planTable)
  const dropping = (each: ChangeUnderWay): ChangeUnderWay =>
    equalBytes(each.proposal, proposal)
      ? { ...each, stage: 'drop', since: context.block.height }
      : each
  const governance = context.get(governanceTable)!
  if (governance.change !== null)
    context.put(governanceTable, [], { ...governance, change: dropping(governance.change) })
  const waiting = context.get(overtaken)
  if (waiting !== undefined) context.put(overtaken, [], waiting.map(dropping))
}

/** Cancels the waiting changes that an urgent one makes impossible, or other than what was voted. */
function cancelOutdated(context: ApplyContext, urgent: NodeChange): void {
  const { member } = urgent.value
  for (const waiting of [context.get(governanceTable)!.change, ...(context.get(overtaken) ?? [])]) {
    if (waiting?.stage !== 'swap' || waiting.change.kind !== 'replace') continue
    if (waiting.change.value.member === member) cancelChange(context, waiting.proposal)
  }
  const plan = context.get(planTable)
  if (plan === undefined || plan.incoming !== null || plan.stage !== 'dealing') return
  const remaining = context.get(rosterTable)!.members.length - 2
  const isUndermined =
    urgent.kind === 'remove' && (member === plan.successor || remaining < TOLERANT_MEMBERS_MIN)
  if (member === plan.member || isUndermined) cancelChange(context, plan.proposal)
}
