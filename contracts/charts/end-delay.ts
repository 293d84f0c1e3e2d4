/** Ends the delay of a key recovery, once the members have voted for that with a replacement. */
import { equalBytes } from '../../primitives/bytes.ts'
import { chartsCalls, chartsEvents } from '../../primitives/calls/charts/charts.ts'
import { recoveryApproval } from '../../primitives/calls/recovery-approval.ts'
import { certificateQuorum } from '../../primitives/member-set.ts'
import { ballots, proposals, rosterTable } from '../membership/tables.ts'
import { call, pass } from '../runtime/contract.ts'
import { refuse } from './codes.ts'
import { RECOVERY_TIMES } from './custody.ts'
import { recoveries } from './tables.ts'

export const endRecoveryDelay = call({
  args: chartsCalls.endRecoveryDelay,
  check(context, { proposal: id }) {
    const { kind, member } = context.caller
    if (kind !== 'institution') return refuse('INSTITUTION_ONLY')
    const recovery = context.get(recoveries, member)
    if (recovery === undefined || recovery.until === 0n || context.block.timeMs >= recovery.from)
      return refuse('RECOVERY_NOT_WAITING')
    const { state, change } = context.get(proposals, id) ?? {}
    if (state !== 'passed' || change?.kind !== 'replace' || change.value.member !== member)
      return refuse('RECOVERY_NOT_APPROVED')
    const approval = recoveryApproval(context.block.chainId, member, recovery.number, recovery.key)
    const { members } = context.get(rosterTable)!
    const agreed = members.filter((voter) => {
      const ballot = context.get(ballots, id, voter)
      return ballot?.yes === true && ballot.text !== null && equalBytes(ballot.text, approval)
    })
    // A sole member has nobody to vouch for it.
    const isEnough = agreed.length >= Math.max(2, certificateQuorum(members.length))
    return isEnough && agreed.includes(member) ? pass(recovery) : refuse('RECOVERY_NOT_APPROVED')
  },
  apply(context, { proposal }, recovery) {
    const { member } = context.caller
    const from = context.block.timeMs
    context.put(recoveries, [member], { ...recovery, from, until: from + RECOVERY_TIMES.openMs })
    const event = { member, number: recovery.number, proposal }
    context.emit('recoveryDelayEnded', chartsEvents.recoveryDelayEnded, event)
  },
})
