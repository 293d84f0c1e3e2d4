/** Lists policy and membership proposals, and votes through the institution's gateway. */
import { fromHex, toHex } from '../../primitives/bytes.ts'
import { ballotBytes, membershipChange } from '../../primitives/calls/membership.ts'
import type { MembershipChange, VoteReason } from '../../primitives/calls/membership.ts'
import { encode, fromJson, toJson } from '../../primitives/codec.ts'
import { errorCode } from '../../primitives/error.ts'
import { chainParameters } from '../../primitives/genesis.ts'
import { sha256 } from '../../primitives/hash.ts'
import { PROTOCOL_CONTRACT } from '../../primitives/protocol.ts'
import type { RpcMembership, RpcProposal } from '../../primitives/rpc-types.ts'
import type { Signer } from '../../primitives/signature.ts'
import { getPolicy, listPolicyProposals } from '../actions/policy.ts'
import type { Client, SignedOptions } from '../create-client.ts'
import { callPortalSigned, type PortalAddress } from '../gateway/call.ts'

interface Voted {
  /** In hex. */
  readonly id: string
  readonly member: number
  readonly state: string
  readonly untilMs: number
  readonly yes: readonly number[]
  readonly no: readonly number[]
}

export interface ProposedPolicy extends Voted {
  readonly kind: 'policy'
  readonly source: string
  /** The rules and declarations that differ from the policy that it replaces. */
  readonly added: readonly string[]
  readonly removed: readonly string[]
}

export interface ProposedChange extends Voted {
  readonly kind: 'membership'
  readonly change: MembershipChange
  /** The member whose node or keys it is about. */
  readonly about: number | undefined
  readonly isProtocol: boolean
  /** Whether a removal or replacement waits for its dealing, and who succeeds the member. */
  readonly terms?: RpcProposal['terms']
  /** For `add`, the card hash that `stele member list` shows, to compare with the newcomer. */
  readonly fingerprint: string
  /** For open proposals of parameters: name, value now, and value proposed. */
  readonly differences: readonly (readonly [string, string, string])[]
}

/** A change that has passed, and waits until the key shares are dealt for it. */
export type PlannedChange = NonNullable<RpcMembership['plan']>

export type Proposal = ProposedPolicy | ProposedChange

export interface Proposals {
  /** Open ones first. */
  readonly proposals: readonly Proposal[]
  readonly needed: number
  readonly voters: readonly number[]
}

export async function listProposals(
  client: Client,
  options: SignedOptions = {},
): Promise<Proposals> {
  const membership = await client.call('cluster_membership', {}, options)
  const all = [
    ...(await proposedPolicies(client, options)),
    ...membership.proposals.map((each) => proposedChange(each, membership)),
  ]
  const isOpen = ({ state }: Proposal): number => Number(state === 'open')
  return {
    proposals: all.sort((a, b) => isOpen(b) - isOpen(a) || b.untilMs - a.untilMs),
    needed: membership.needed,
    voters: membership.members.filter(({ active }) => active).map(({ member }) => member),
  }
}

/** The lines of the header, then each rule. */
const partsOf = (source: string): string[] =>
  source
    .split(/\n\s*\n|(?<=^\/\/.*|;)\n/m)
    .map((part) => part.trim())
    .filter((part) => part !== '')

async function proposedPolicies(client: Client, options: SignedOptions): Promise<ProposedPolicy[]> {
  const listed = await listPolicyProposals(client, options).catch((error: unknown) => {
    // A network on an older protocol has no policy to vote on.
    if (errorCode(error) !== 'UPGRADE_VOTE_MISSING') throw error
    return []
  })
  return Promise.all(
    listed.map(async ({ id, member, state, untilMs, yes, no, source, replaces: version }) => {
      const before = partsOf((await getPolicy(client, { ...options, version })).source)
      const after = partsOf(source)
      const added = after.filter((part) => !before.includes(part))
      const removed = before.filter((part) => !after.includes(part))
      const voted = { id: toHex(id), member, state, untilMs, yes, no }
      return { kind: 'policy', ...voted, source, added, removed } as const
    }),
  )
}

function proposedChange(found: RpcProposal, { nodes, parameters }: RpcMembership): ProposedChange {
  const { proposal: id, member, state, until: untilMs, ballots } = found
  const change = fromJson(membershipChange, found.change as never)
  const { kind, value } = change
  const voters = (vote: string): number[] =>
    ballots.filter((each) => each.vote === vote).map((each) => each.member)
  const now = parameters as Readonly<Record<string, unknown>>
  const proposed = kind === 'parameters' && state === 'open' ? toJson(chainParameters, value) : {}
  const owner = kind === 'rotateNode' ? nodes.find(({ node }) => node === value.node) : value
  return {
    kind: 'membership',
    id,
    member,
    state,
    untilMs,
    yes: voters('yes'),
    no: voters('no'),
    change,
    terms: found.terms,
    about: owner !== undefined && 'member' in owner ? owner.member : undefined,
    isProtocol: 'contract' in value && value.contract === PROTOCOL_CONTRACT,
    fingerprint: toHex(sha256(encode(membershipChange, change))),
    differences: Object.entries(proposed as object)
      .map(([name, next]) => [name, JSON.stringify(now[name]), JSON.stringify(next)] as const)
      .filter(([, before, after]) => before !== after),
  }
}

export interface ProposalReview {
  /** The packs that the change would destroy. With any of these, a yes vote is refused. */
  readonly losses: readonly string[]
  readonly warnings: readonly string[]
  /** In hex, the recovery key that this institution's yes ballot must hold as the successor. */
  readonly ballotText: string | null
}

/** Asks the gateway what a change of members would do to the key shares. */
export function reviewProposal(
  client: Client,
  at: PortalAddress,
  proposal: string,
): Promise<ProposalReview> {
  return callPortalSigned(client, at, 'reviewProposal', { proposal })
}

export interface PolicyUpgradeReview {
  /** What today's default policy allows and the policy in force lacks. Empty if nothing. */
  readonly gains: readonly string[]
  /** In hex, the open proposal that adds it. */
  readonly proposal: string | null
}

export function reviewPolicyUpgrade(
  client: Client,
  at: PortalAddress,
): Promise<PolicyUpgradeReview> {
  return callPortalSigned(client, at, 'reviewPolicyUpgrade', {})
}

/** Proposes the missing roles, and casts no vote. Safe to repeat. Throws `GATEWAY_VOTE_REFUSED`. */
export function proposePolicyUpgrade(
  client: Client,
  at: PortalAddress,
): Promise<PolicyUpgradeReview> {
  return callPortalSigned(client, at, 'proposePolicyUpgrade', {})
}

export interface Ballot {
  readonly proposal: Pick<Proposal, 'id' | 'kind'> & Pick<ProposedChange, 'terms'>
  readonly vote: 'yes' | 'no'
  readonly reason: VoteReason
  readonly governanceKey: Signer
}

/** Sends only the signature. Returns once the vote is final. Throws `GATEWAY_VOTE_REFUSED`. */
export async function castBallot(
  client: Client,
  at: PortalAddress,
  { proposal: { id, kind, terms }, vote, reason, governanceKey }: Ballot,
): Promise<void> {
  const namesKey = vote === 'yes' && terms?.successor === at.member
  const key = namesKey ? (await reviewProposal(client, at, id)).ballotText : null
  const text = key === null ? null : fromHex(key)
  const signed = ballotBytes(client.chain.id, { proposal: fromHex(id), vote, reason, text })
  const signature = toHex(governanceKey.sign(signed))
  await callPortalSigned(client, at, 'castBallot', { kind, proposal: id, vote, reason, signature })
}
