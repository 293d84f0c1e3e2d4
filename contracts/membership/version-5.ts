/** The calls of `membership` under protocol 5: planned changes, successors, and urgent changes. */
import { equalBytes } from '../../primitives/bytes.ts'
import {
  membershipCalls,
  membershipEvents,
  type MembershipChange,
} from '../../primitives/calls/membership.ts'
import {
  riskAcceptanceBytes,
  type ChangeTerms,
  type Plan,
} from '../../primitives/calls/planned-change.ts'
import type { Infer } from '../../primitives/codec.ts'
import { certificateQuorum } from '../../primitives/member-set.ts'
import { AFTER_DECIDING_VOTE, PROTOCOL_CONTRACT } from '../../primitives/protocol.ts'
import { byGovernance } from '../charts/custody.ts'
import { canSucceed, putSuccessionKey } from '../charts/succession.ts'
import {
  call,
  pass,
  refuserOf,
  type Call,
  type CheckContext,
  type Checked,
} from '../runtime/contract.ts'
import type { Reader } from '../runtime/table.ts'
import { MEMBERSHIP_CODES, MEMBERSHIP_V5_CODES } from './codes.ts'
import {
  castBallot,
  CATCH_UP_MS,
  close,
  isActiveMember,
  membership,
  PROPOSAL_MS_MAX,
} from './contract.ts'
import { readActivations } from './members.ts'
import { mustWait } from './pause.ts'
import { advancePlan, cancelChange, startChange, takesNodeAway, withHeight } from './plan-steps.ts'
import {
  confirmations,
  overtaken,
  OVERTAKEN_MAX,
  planTable,
  proposalTerms,
  riskVotes,
} from './plan-tables.ts'
import { isConfirmationCurrent } from './plan.ts'
import {
  governanceTable,
  members,
  proposals,
  rosterTable,
  type Governance,
  type Proposal,
} from './tables.ts'
import { ACTIVATION_NOTICE_BLOCKS, changeFault, openProposal } from './validity.ts'

type Args<Name extends keyof typeof membershipCalls> = Infer<(typeof membershipCalls)[Name]>

const first = membership.calls as {
  propose: Call<Args<'propose'>, Governance>
  vote: Call<Args<'vote'>, { governance: Governance; proposal: Proposal }>
  withdraw: Call<Args<'withdraw'>, unknown>
}

const refuse = refuserOf({ ...MEMBERSHIP_CODES, ...MEMBERSHIP_V5_CODES })

const NO_TERMS: ChangeTerms = { isPlanned: false, successor: null }
/** These answer a lost node, a hostile member or a stolen key, so they cannot wait for another change. */
const URGENT_KINDS: readonly string[] = ['remove', 'replace', 'rotateNode', 'rotateMember']

/** Whether an accepted change keeps the members from proposing this one. */
function isBlocked(reader: Reader, change: MembershipChange, { isPlanned }: ChangeTerms): boolean {
  const underWay = reader.get(governanceTable)!.change
  const plan = reader.get(planTable)
  if (underWay === null && plan === undefined) return false
  if (isPlanned || !URGENT_KINDS.includes(change.kind)) return true
  // The other stages last only a few blocks.
  if (underWay !== null && underWay.stage !== 'promote' && underWay.stage !== 'swap') return true
  if (reader.get(overtaken)?.length === OVERTAKEN_MAX) return true
  if (plan?.stage !== 'succession' || !takesNodeAway(change)) return false
  // A member that has passed its charts on must leave, and so another one must stay.
  if (change.value.member === plan.member) return change.kind === 'replace'
  return change.kind === 'remove' && reader.get(rosterTable)!.members.length <= 2
}

function areTermsValid(
  reader: Reader,
  change: MembershipChange,
  { isPlanned, successor }: ChangeTerms,
): boolean {
  if (isPlanned && !takesNodeAway(change)) return false
  if (successor === null) return true
  return change.kind === 'remove' && canSucceed(reader, change.value.member, successor)
}

/** Only a protocol may follow its deciding vote, and only if no other one waits for its height. */
function isSwitchValid(context: CheckContext, change: MembershipChange): boolean {
  if (change.kind !== 'activate' || change.value.height !== AFTER_DECIDING_VOTE) return true
  const isAnotherDue = readActivations(context).some(
    ({ contract, height }) => contract === PROTOCOL_CONTRACT && height > context.block.height,
  )
  return change.value.contract === PROTOCOL_CONTRACT && !isAnotherDue
}

function checkProposal(
  context: CheckContext,
  { change, until, terms }: Args<'proposeWithTerms'>,
): Checked<Governance> {
  const { block, caller } = context
  if (!isActiveMember(context)) return refuse('CALLER_NOT_MEMBER')
  if (openProposal(context, block) !== undefined) return refuse('PROPOSAL_OPEN')
  if (isBlocked(context, change, terms)) return refuse('CHANGE_UNDER_WAY')
  if (mustWait(context, caller.member)) return refuse('PROPOSER_WAITS')
  if (until <= block.timeMs || until > block.timeMs + PROPOSAL_MS_MAX)
    return refuse('UNTIL_INVALID')
  if (!isSwitchValid(context, change)) return refuse('ACTIVATION_INVALID')
  const fault = changeFault(context, withHeight(change, block.height + ACTIVATION_NOTICE_BLOCKS))
  if (fault !== undefined) return refuse(fault)
  return areTermsValid(context, change, terms)
    ? pass(context.get(governanceTable)!)
    : refuse('TERMS_INVALID')
}

const propose = call({
  ...first.propose,
  check: (context, args) => checkProposal(context, { ...args, terms: NO_TERMS }),
})

const proposeWithTerms = call<Args<'proposeWithTerms'>, Governance>({
  ...first.propose,
  args: membershipCalls.proposeWithTerms,
  check: checkProposal,
  apply(context, args, governance) {
    first.propose.apply(context, args, governance)
    context.put(proposalTerms, [context.transactionId], args.terms)
  },
})

/**
 * The successor's ballot holds its recovery key, and a planned departure passes only with it. An
 * urgent removal passes with any quorum. The successor can name its key afterwards, or decline with a no.
 */
const vote = call({
  ...first.vote,
  check(context, args) {
    const checked = first.vote.check(context, args)
    if ('code' in checked) return checked
    const { ballot } = args
    const isSuccessor =
      context.get(proposalTerms, ballot.proposal)?.successor === context.caller.member
    const lacksKey = isSuccessor && ballot.vote === 'yes' && ballot.text === null
    return lacksKey ? refuse('SUCCESSOR_KEY_MISSING') : checked
  },
  apply(context, args, { governance, proposal }) {
    const { proposal: id, vote: choice, text } = args.ballot
    const { change } = proposal
    const terms = context.get(proposalTerms, id) ?? NO_TERMS
    const { successor } = terms
    const { yes, no } = castBallot(context, args, proposal)
    if (change.kind === 'remove' && successor === context.caller.member && choice === 'yes')
      putSuccessionKey(context, change.value.member, text!)

    const active = context.get(rosterTable)!.members.length
    const needed = certificateQuorum(active)
    const awaitsSuccessor = terms.isPlanned && successor !== null && !yes.includes(successor)
    const isPassed = yes.length >= needed && !awaitsSuccessor
    const isDeclined = successor !== null && no.includes(successor)
    const isRejected = active - no.length < needed || (isDeclined && terms.isPlanned)
    if (!isPassed && !isRejected) return context.put(proposals, [id], { ...proposal, yes, no })
    context.put(governanceTable, [], { ...governance, open: null })
    if (isRejected) return close(context, id, 'rejected', { yes, no })
    if (isDeclined) context.put(proposalTerms, [id], NO_TERMS)
    startChange(context, id, change, isDeclined ? NO_TERMS : terms)
    close(context, id, 'passed', { yes, no, until: context.block.timeMs + CATCH_UP_MS })
  },
})

function waitingPlan(reader: Reader, proposal: Uint8Array): Plan | undefined {
  const plan = reader.get(planTable)
  return plan && plan.stage !== 'leaving' && equalBytes(plan.proposal, proposal) ? plan : undefined
}

/** Adds the caller to those who agree, drops removed members, and says whether they are a quorum. */
function tally(
  context: CheckContext,
  before: readonly number[],
): { agreeing: number[]; isQuorum: boolean } {
  const active = context.get(rosterTable)!.members
  const agreeing = active.filter((each) => each === context.caller.member || before.includes(each))
  return { agreeing, isQuorum: agreeing.length >= certificateQuorum(active.length) }
}

/** A successor that never votes must not keep the only place for proposals. */
function awaitsOnlySuccessor(context: CheckContext, id: Uint8Array): boolean {
  const open = openProposal(context, context.block)
  if (open === undefined || !equalBytes(open.id, id)) return false
  return open.proposal.yes.length >= certificateQuorum(context.get(rosterTable)!.members.length)
}

/** A planned change is cancelled by its proposer, or once a quorum of members has asked for that. */
const withdraw = call<Args<'withdraw'>, unknown>({
  args: membershipCalls.withdraw,
  check(context, args) {
    if (!isActiveMember(context)) return refuse('CALLER_NOT_MEMBER')
    if (awaitsOnlySuccessor(context, args.proposal))
      return pass({ governance: context.get(governanceTable)!, waits: false })
    const plan = waitingPlan(context, args.proposal)
    if (plan === undefined) return first.withdraw.check(context, args)
    if (plan.stage !== 'dealing') return refuse('PROPOSAL_CLOSED')
    // A node cannot be dropped before the next block has added it.
    const isJoining = context.get(governanceTable)!.change?.stage === 'learn'
    return isJoining ? refuse('CHANGE_UNDER_WAY') : pass(undefined)
  },
  apply(context, args, prepared) {
    const plan = waitingPlan(context, args.proposal)
    if (plan === undefined) return first.withdraw.apply(context, args, prepared)
    const { agreeing, isQuorum } = tally(context, plan.cancelling)
    const isProposer = context.get(proposals, plan.proposal)!.member === context.caller.member
    if (isProposer || isQuorum) cancelChange(context, plan.proposal)
    else context.put(planTable, [], { ...plan, cancelling: agreeing })
  },
})

/** A custodian says that its packs are dealt for the planned change. It may say so again. */
const confirmDealt = call({
  args: membershipCalls.confirmDealt,
  check(context, { proposal, height }) {
    if (!isActiveMember(context)) return refuse('CALLER_NOT_MEMBER')
    const plan = waitingPlan(context, proposal)
    if (plan === undefined || height >= context.block.height) return refuse('PLAN_CHANGED')
    return isConfirmationCurrent(context, plan, context.caller.member, height)
      ? pass(undefined)
      : refuse('PLAN_CHANGED')
  },
  apply(context, { height }) {
    context.put(confirmations, [context.caller.member], height)
    advancePlan(context)
  },
})

/** With a quorum of these votes, the planned change no longer waits for the named member. */
const acceptRisk = call({
  args: membershipCalls.acceptRisk,
  proofs: (reader, { chainId, member: voter }, { proposal, member, signature }) => [
    byGovernance(reader, voter, riskAcceptanceBytes(chainId, proposal, member), signature),
  ],
  check(context, { proposal, member, signature }) {
    if (!isActiveMember(context)) return refuse('CALLER_NOT_MEMBER')
    const plan = waitingPlan(context, proposal)
    if (plan === undefined) return refuse('PLAN_CHANGED')
    if (context.get(members, member) === undefined) return refuse('MEMBER_UNKNOWN')
    const message = riskAcceptanceBytes(context.block.chainId, proposal, member)
    const proof = byGovernance(context, context.caller.member, message, signature)
    return context.verified(proof) ? pass(plan) : refuse('BALLOT_INVALID')
  },
  apply(context, { proposal, member }, plan) {
    const { agreeing, isQuorum } = tally(context, context.get(riskVotes, proposal, member) ?? [])
    context.put(riskVotes, [proposal, member], agreeing)
    const voter = context.caller.member
    context.emit('riskVoted', membershipEvents.riskVoted, { proposal, member, voter })
    if (!isQuorum) return
    context.put(planTable, [], { ...plan, waived: [...new Set([...plan.waived, member])] })
    advancePlan(context)
  },
})

export const fifthCalls = { propose, proposeWithTerms, vote, withdraw, confirmDealt, acceptRisk }
