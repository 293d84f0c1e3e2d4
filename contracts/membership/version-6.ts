/**
 * The calls of `membership` under protocol 6: one vote replaces the node and the operator key of a
 * member that has only its governance key left (ADR 0205).
 */
import {
  membershipEvents,
  type membershipCalls,
  type MembershipChange,
} from '../../primitives/calls/membership.ts'
import {
  REBUILD_MEMBERS_MIN,
  rebuildBytes,
  signedRebuild,
  type OperatorPublicKeys,
  type RebuildRequest,
  type SignedRebuild,
} from '../../primitives/calls/rebuild.ts'
import type { Infer } from '../../primitives/codec.ts'
import { sha256 } from '../../primitives/hash.ts'
import { ed25519KeyId, type SignatureItem } from '../../primitives/signature.ts'
import { byGovernance } from '../charts/custody.ts'
import { accounts } from '../identity/accounts.ts'
import { call, refuserOf, type ApplyContext, type Call } from '../runtime/contract.ts'
import type { Reader } from '../runtime/table.ts'
import { MEMBERSHIP_CODES, MEMBERSHIP_V6_CODES } from './codes.ts'
import { proposedOperators, usedRequests } from './plan-tables.ts'
import { ballots, members, proposals, rosterTable, type Governance } from './tables.ts'
import { changeProofs, keysFault } from './validity.ts'
import { fifthCalls } from './version-5.ts'

type Args<Name extends keyof typeof membershipCalls> = Infer<(typeof membershipCalls)[Name]>

const fifth = fifthCalls as {
  proposeWithTerms: Call<Args<'proposeWithTerms'>, Governance>
  vote: Call<Args<'vote'>, unknown>
  withdraw: Call<Args<'withdraw'>, unknown>
}

const refuse = refuserOf({ ...MEMBERSHIP_CODES, ...MEMBERSHIP_V6_CODES })

const changeOf = ({ replacement }: RebuildRequest): MembershipChange => ({
  kind: 'replace',
  value: replacement,
})

/** A rebuild is an immediate replacement, because the old node is lost. */
const proposalOf = (request: RebuildRequest): Args<'proposeWithTerms'> => ({
  change: changeOf(request),
  until: request.until,
  terms: { isPlanned: false, successor: null },
})

const requestProof = (
  reader: Reader,
  chain: Uint8Array,
  { request, signature }: SignedRebuild,
): SignatureItem =>
  byGovernance(reader, request.replacement.member, rebuildBytes(chain, request), signature)

/** Another member sends the request, and is its proposer. The request is its signer's yes ballot. */
const proposeRebuild = call<SignedRebuild, Governance>({
  args: signedRebuild,
  proofs(reader, { chainId }, args) {
    if (reader.get(members, args.request.replacement.member) === undefined) return []
    return [requestProof(reader, chainId, args), ...changeProofs(reader, changeOf(args.request))]
  },
  check(context, args) {
    const { request } = args
    const { member, node } = request.replacement
    const { chainId } = context.block
    if (context.get(usedRequests, sha256(rebuildBytes(chainId, request))) !== undefined)
      return refuse('REQUEST_USED')
    const checked = fifth.proposeWithTerms.check(context, proposalOf(request))
    if ('code' in checked) return checked
    const isTooSmall = context.get(rosterTable)!.members.length < REBUILD_MEMBERS_MIN
    if (isTooSmall || member === context.caller.member) return refuse('REBUILD_INVALID')
    if (!context.verified(requestProof(context, chainId, args))) return refuse('BALLOT_INVALID')
    const newKeys = [request.operator.operatorKey, node.transportKey, node.attestationKey]
    const fault = keysFault(context, newKeys)
    return fault === undefined ? checked : refuse(fault)
  },
  apply(context, { request, signature }, governance) {
    const { transactionId: id, block } = context
    const { member } = request.replacement
    fifth.proposeWithTerms.apply(context, proposalOf(request), governance)
    context.put(usedRequests, [sha256(rebuildBytes(block.chainId, request))], id)
    context.put(proposedOperators, [id], request.operator)
    context.put(proposals, [id], { ...context.get(proposals, id)!, yes: [member] })
    const reason = 'agreed'
    const ballot = { yes: true, reason, text: request.text, signature } as const
    context.put(ballots, [id, member], { ...ballot, height: block.height })
    context.emit('voted', membershipEvents.voted, { proposal: id, member, vote: 'yes', reason })
  },
})

/** The old keys end at once, because they may have been stolen with the machine. */
function replaceOperator(context: ApplyContext, member: number, keys: OperatorPublicKeys): void {
  const found = context.get(members, member)!
  const from = context.block.height + 1n
  context.put(members, [member], { ...found, ...keys })
  context.put(accounts, [found.account], {
    ...context.get(accounts, found.account)!,
    signKeys: [{ key: ed25519KeyId(keys.operatorKey), from }],
    sealKeys: [{ key: keys.operatorSealKey, from }],
  })
}

const vote = call({
  ...fifth.vote,
  apply(context, args, prepared) {
    fifth.vote.apply(context, args, prepared)
    const id = args.ballot.proposal
    const keys = context.get(proposedOperators, id)
    if (keys === undefined) return
    const { state, change } = context.get(proposals, id)!
    if (state === 'passed' && change.kind === 'replace')
      replaceOperator(context, change.value.member, keys)
  },
})

/** The sender of a rebuild only carried it, so after the vote it has no more say than any member. */
const withdraw = call({
  ...fifth.withdraw,
  check(context, args) {
    const checked = fifth.withdraw.check(context, args)
    if ('code' in checked || context.get(proposedOperators, args.proposal) === undefined)
      return checked
    const { state, until } = context.get(proposals, args.proposal)!
    return state === 'passed' && context.block.timeMs < until ? refuse('NOT_PROPOSER') : checked
  },
})

export const sixthCalls = { proposeRebuild, vote, withdraw }
