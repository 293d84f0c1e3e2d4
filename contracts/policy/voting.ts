/** Members propose a policy and vote on it with their governance keys. */
import { parses } from '../../cedar/engine.ts'
import { equalBytes } from '../../primitives/bytes.ts'
import { ballotBytes } from '../../primitives/calls/membership.ts'
import { policyCalls, policyEvents, proposalState } from '../../primitives/calls/policy.ts'
import type { PolicyProposalRow } from '../../primitives/calls/policy.ts'
import { certificateQuorum } from '../../primitives/member-set.ts'
import { acceptableRules } from '../../primitives/policy/policy-rules.ts'
import { PROPOSAL_MS_MAX } from '../membership/contract.ts'
import { readRoster } from '../membership/members.ts'
import { members } from '../membership/tables.ts'
import { call, pass, refuserOf } from '../runtime/contract.ts'
import type { CheckContext } from '../runtime/contract.ts'
import { POLICY_CODES } from './codes.ts'
import { enact, versionInForce } from './in-force.ts'
import { proposals } from './tables.ts'

const refuse = refuserOf(POLICY_CODES)

/** Cost units of checking the limits and of parsing. */
const PROPOSAL_COST = { character: 4, token: 120 } as const

function isActiveMember(context: CheckContext): boolean {
  const { kind, member } = context.caller
  return kind === 'institution' && readRoster(context).members.includes(member)
}

function openProposalOf(context: CheckContext, member: number): PolicyProposalRow | undefined {
  const row = context.get(proposals, member)
  const state = row && proposalState(row, versionInForce(context), context.block.timeMs)
  return state === 'open' ? row : undefined
}

export const propose = call({
  args: policyCalls.propose,
  check(context, { policy, replaces, until }) {
    const { timeMs } = context.block
    if (!isActiveMember(context)) return refuse('CALLER_NOT_MEMBER')
    if (until <= timeMs || until > timeMs + PROPOSAL_MS_MAX) return refuse('UNTIL_INVALID')
    if (replaces !== versionInForce(context)) return refuse('POLICY_REPLACED')
    if (openProposalOf(context, context.caller.member)) return refuse('POLICY_PROPOSAL_OPEN')
    context.compared(PROPOSAL_COST.character * policy.text.length)
    const rules = acceptableRules(policy)
    if (rules === undefined) return refuse('POLICY_MALFORMED')
    for (const { tokens } of rules) context.compared(PROPOSAL_COST.token * tokens.length)
    return parses(rules) ? pass(context.caller.member) : refuse('POLICY_MALFORMED')
  },
  apply(context, args, member) {
    const id = context.transactionId
    context.put(proposals, [member], { ...args, id, state: 'open', yes: [], no: [] })
    context.emit('proposed', policyEvents.proposed, {
      proposal: id,
      member,
      replaces: args.replaces,
    })
  },
})

export const vote = call({
  args: policyCalls.vote,
  proofs: (reader, { chainId, member }, { ballot, signature }) => [
    {
      publicKey: reader.get(members, member)!.governanceKey,
      message: ballotBytes(chainId, ballot),
      signature,
    },
  ],
  check(context, { proposer, ballot, signature }) {
    if (!isActiveMember(context)) return refuse('CALLER_NOT_MEMBER')
    const proposal = openProposalOf(context, proposer)
    if (proposal === undefined || !equalBytes(proposal.id, ballot.proposal)) {
      return refuse('POLICY_PROPOSAL_CLOSED')
    }
    const { member } = context.caller
    if ([...proposal.yes, ...proposal.no].includes(member)) return refuse('ALREADY_VOTED')
    const publicKey = context.get(members, member)!.governanceKey
    const message = ballotBytes(context.block.chainId, ballot)
    return context.verified({ publicKey, message, signature })
      ? pass(proposal)
      : refuse('BALLOT_INVALID')
  },
  apply(context, { proposer, ballot }, proposal) {
    const { member } = context.caller
    const active = readRoster(context).members
    // The votes of members that have left since no longer count.
    const tally = (side: 'yes' | 'no'): number[] =>
      active.filter((each) =>
        each === member ? ballot.vote === side : proposal[side].includes(each),
      )
    const yes = tally('yes')
    const no = tally('no')
    const needed = certificateQuorum(active.length)
    const state =
      yes.length >= needed ? 'passed' : active.length - no.length < needed ? 'rejected' : 'open'
    context.put(proposals, [proposer], { ...proposal, yes, no, state })
    const { id, policy, replaces } = proposal
    context.emit('voted', policyEvents.voted, {
      proposal: id,
      member,
      vote: ballot.vote,
      reason: ballot.reason,
    })
    if (state === 'open') return
    const version = state === 'passed' ? replaces + 1 : replaces
    if (state === 'passed') enact(context, { version, height: context.block.height, policy })
    context.emit('decided', policyEvents.decided, { proposal: id, state, version })
  },
})

export const withdraw = call({
  args: policyCalls.withdraw,
  check(context, { proposal: id }) {
    if (!isActiveMember(context)) return refuse('CALLER_NOT_MEMBER')
    const proposal = openProposalOf(context, context.caller.member)
    return proposal && equalBytes(proposal.id, id)
      ? pass(proposal)
      : refuse('POLICY_PROPOSAL_CLOSED')
  },
  apply(context, { proposal: id }, proposal) {
    const state = 'withdrawn'
    context.put(proposals, [context.caller.member], { ...proposal, state })
    context.emit('decided', policyEvents.decided, {
      proposal: id,
      state,
      version: proposal.replaces,
    })
  },
})
