/** Recovery of a lost custodian, and succession to a member that has left. */
import {
  chartsCalls,
  chartsEvents,
  keyRecoveryBytes,
  successionBytes,
} from '../../primitives/calls/charts/charts.ts'
import { certificateQuorum } from '../../primitives/member-set.ts'
import type { SignatureItem } from '../../primitives/signature.ts'
import { BLOCK_DAY_MS } from '../../primitives/time.ts'
import { takesPart } from '../membership/members.ts'
import { members, rosterTable } from '../membership/tables.ts'
import { call, pass } from '../runtime/contract.ts'
import type { CheckContext } from '../runtime/contract.ts'
import type { Reader } from '../runtime/table.ts'
import { refuse } from './codes.ts'
import { recoveries, recoveryDelay, successors, successorVotes } from './tables.ts'

export const RECOVERY_TIMES = {
  /** Time for the institution to notice a recovery that it did not start, and to end it. */
  delayMs: BLOCK_DAY_MS,
  /** The delay on a development network. */
  developmentDelayMs: 3_000n,
  /** How long keys are released after the delay. */
  openMs: 7n * BLOCK_DAY_MS,
} as const

export function byGovernance(
  reader: Reader,
  member: number,
  message: Uint8Array,
  signature: Uint8Array,
): SignatureItem {
  return { publicKey: reader.get(members, member)!.governanceKey, message, signature }
}

export function isVotingMember(context: CheckContext): boolean {
  const { kind, member } = context.caller
  return kind === 'institution' && context.get(rosterTable)!.members.includes(member)
}

/** Announces that, after a delay, the keys of all the caller's charts will be released to `key`. */
export const startRecovery = call({
  args: chartsCalls.startRecovery,
  proofs: (reader, { chainId, member }, { number, key, signature }) => [
    byGovernance(reader, member, keyRecoveryBytes(chainId, member, number, key), signature),
  ],
  check(context, { number, key, signature }) {
    if (!isVotingMember(context)) return refuse('INSTITUTION_ONLY')
    const { member } = context.caller
    if (number !== (context.get(recoveries, member)?.number ?? 0) + 1) {
      return refuse('RECOVERY_NUMBER_WRONG')
    }
    const message = keyRecoveryBytes(context.block.chainId, member, number, key)
    if (!context.verified(byGovernance(context, member, message, signature))) {
      return refuse('GOVERNANCE_SIGNATURE_INVALID')
    }
    return pass(context.block.timeMs + (context.get(recoveryDelay) ?? RECOVERY_TIMES.delayMs))
  },
  apply(context, { number, key }, from) {
    const { member } = context.caller
    const until = from + RECOVERY_TIMES.openMs
    context.put(recoveries, [member], {
      transaction: context.transactionId,
      number,
      key,
      from,
      until,
    })
    context.emit('recoveryStarted', chartsEvents.recoveryStarted, { member, number, key, from })
  },
})

/** Cancels a recovery, or closes one that is complete. The operator key is enough. */
export const endRecovery = call({
  args: chartsCalls.endRecovery,
  check(context, { number }) {
    if (context.caller.kind !== 'institution') return refuse('INSTITUTION_ONLY')
    const found = context.get(recoveries, context.caller.member)
    return found?.number === number ? pass(found) : refuse('RECOVERY_NUMBER_WRONG')
  },
  apply(context, { number }, found) {
    const { member } = context.caller
    context.put(recoveries, [member], { ...found, until: 0n })
    context.emit('recoveryEnded', chartsEvents.recoveryEnded, { member, number })
  },
})

/** Names the member that takes over a departed member's charts, once a quorum has voted for it. */
export const voteSuccessor = call({
  args: chartsCalls.voteSuccessor,
  proofs: (reader, { chainId, member }, { departed, successor, signature }) => [
    byGovernance(reader, member, successionBytes(chainId, departed, successor), signature),
  ],
  check(context, { departed, successor, signature }) {
    if (!isVotingMember(context)) return refuse('INSTITUTION_ONLY')
    const voters = context.get(rosterTable)!.members
    const hasLeft = context.get(members, departed) !== undefined && !takesPart(context, departed)
    const canSucceed = voters.includes(successor) && takesPart(context, successor)
    if (!hasLeft || !canSucceed || context.get(successors, departed) !== undefined) {
      return refuse('SUCCESSION_INVALID')
    }
    const message = successionBytes(context.block.chainId, departed, successor)
    const proof = byGovernance(context, context.caller.member, message, signature)
    return context.verified(proof) ? pass(voters) : refuse('GOVERNANCE_SIGNATURE_INVALID')
  },
  apply(context, { departed, successor }, voters) {
    const { member } = context.caller
    context.put(successorVotes, [departed, member], successor)
    const votes = voters.filter(
      (voter) => context.get(successorVotes, departed, voter) === successor,
    )
    const decided = votes.length >= certificateQuorum(voters.length)
    if (decided) {
      context.put(successors, [departed], successor)
      // A recovery that is already open was not announced for these patients.
      const open = context.get(recoveries, successor)
      if (open !== undefined) context.put(recoveries, [successor], { ...open, until: 0n })
    }
    context.emit('successorVoted', chartsEvents.successorVoted, {
      departed,
      successor,
      member,
      decided,
    })
  },
})
