/**
 * Succession under protocol 5. The successor's governance key names a recovery key. That key opens
 * the departed member's charts without a delay, and no others, until the successor ends the succession.
 */
import { chartsCalls, chartsEvents } from '../../primitives/calls/charts/charts.ts'
import { successionKeyBytes } from '../../primitives/calls/planned-change.ts'
import type { Infer } from '../../primitives/codec.ts'
import { planTable } from '../membership/plan-tables.ts'
import { chartKeepers } from '../membership/plan.ts'
import { members, rosterTable } from '../membership/tables.ts'
import { call, pass, type ApplyContext, type Call } from '../runtime/contract.ts'
import type { Reader } from '../runtime/table.ts'
import { refuse } from './codes.ts'
import { byGovernance, isVotingMember, voteSuccessor as firstVoteSuccessor } from './custody.ts'
import { lateDealings, openSuccessions, recoveries, successionKeys, successors } from './tables.ts'

/** A successor must stay, and must not have passed on its own charts, or custody could go in a circle. */
export function canSucceed(reader: Reader, departed: number, successor: number): boolean {
  const plan = reader.get(planTable)
  const isLeaving = plan?.incoming === null && plan.member === successor
  if (isLeaving || successor === departed) return false
  if (!reader.get(rosterTable)!.members.includes(successor)) return false
  return [departed, successor].every((member) => reader.get(successors, member) === undefined)
}

/** Records the caller's key for the charts of `departed`. It opens nothing before custody passes. */
export function putSuccessionKey(context: ApplyContext, departed: number, key: Uint8Array): void {
  const { member } = context.caller
  const number = (context.get(successionKeys, departed, member)?.number ?? 0) + 1
  context.put(successionKeys, [departed, member], {
    transaction: context.transactionId,
    number,
    key,
  })
}

/** Makes `successor` the custodian of all charts that `departed` keeps. */
export function passCustody(context: ApplyContext, departed: number, successor: number): void {
  if (chartKeepers(context).includes(departed))
    context.put(openSuccessions, [departed], context.block.timeMs)
  context.put(successors, [departed], successor)
  // A recovery that is already open was not announced for these patients.
  const open = context.get(recoveries, successor)
  if (open !== undefined) context.put(recoveries, [successor], { ...open, until: 0n })
}

/** The key of the open succession by which the charts of `enroller` came to their custodian. */
export function successionKeyFor(
  reader: Reader,
  enroller: number,
  custodian: number,
): Infer<typeof successionKeys.value> | undefined {
  if (enroller === custodian) return undefined
  const next = reader.get(successors, enroller)!
  if (next !== custodian) return successionKeyFor(reader, next, custodian)
  if (reader.get(openSuccessions, enroller) === undefined) return undefined
  return reader.get(successionKeys, enroller, custodian)
}

const first = firstVoteSuccessor as Call<Infer<typeof chartsCalls.voteSuccessor>, unknown>

/** Names the successor of a member that was removed without one. */
export const voteSuccessor = call({
  ...first,
  check(context, args) {
    const checked = first.check(context, args)
    if ('code' in checked) return checked
    return canSucceed(context, args.departed, args.successor)
      ? checked
      : refuse('SUCCESSION_INVALID')
  },
  apply(context, args, prepared) {
    const keptCharts = chartKeepers(context).includes(args.departed)
    first.apply(context, args, prepared)
    const isDecided = context.get(successors, args.departed) !== undefined
    if (!isDecided || !keptCharts) return
    context.put(openSuccessions, [args.departed], context.block.timeMs)
    // If the successor has confirmed a planned change, that was not about these charts.
    context.put(lateDealings, [args.successor], context.block.height)
  },
})

/** For a successor that `voteSuccessor` names, or one whose custodian has lost the key of its ballot. */
export const nameSuccessionKey = call({
  args: chartsCalls.nameSuccessionKey,
  proofs: (reader, { chainId, member }, args) => [
    byGovernance(reader, member, successionKeyBytes(chainId, args), args.signature),
  ],
  check(context, args) {
    if (!isVotingMember(context)) return refuse('INSTITUTION_ONLY')
    const { member } = context.caller
    const { departed, number, signature } = args
    if (departed === member || context.get(members, departed) === undefined)
      return refuse('SUCCESSION_INVALID')
    if (number !== (context.get(successionKeys, departed, member)?.number ?? 0) + 1)
      return refuse('RECOVERY_NUMBER_WRONG')
    const proof = byGovernance(
      context,
      member,
      successionKeyBytes(context.block.chainId, args),
      signature,
    )
    return context.verified(proof) ? pass(undefined) : refuse('GOVERNANCE_SIGNATURE_INVALID')
  },
  apply(context, { departed, key }) {
    putSuccessionKey(context, departed, key)
    const event = { departed, successor: context.caller.member, key }
    context.emit('successionKeyNamed', chartsEvents.successionKeyNamed, event)
  },
})

/** Ends the succession for good. From then on, only a recovery with its delay opens those charts. */
export const endSuccession = call({
  args: chartsCalls.endSuccession,
  check(context, { departed }) {
    if (!isVotingMember(context)) return refuse('INSTITUTION_ONLY')
    const isSuccessor = context.get(successors, departed) === context.caller.member
    const isOpen = context.get(openSuccessions, departed) !== undefined
    return isSuccessor && isOpen ? pass(undefined) : refuse('SUCCESSION_INVALID')
  },
  apply(context, { departed }) {
    context.delete(openSuccessions, departed)
    const event = { departed, successor: context.caller.member }
    context.emit('successionEnded', chartsEvents.successionEnded, event)
  },
})
