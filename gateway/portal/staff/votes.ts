/**
 * Lets an administrator review and vote on the network's proposals. The ballot is signed in the
 * browser, and is sent only after the same safety checks that the CLI makes.
 */
import { Type, type Static } from 'typebox'
import { listPolicyProposals, proposePolicy } from '../../../client/actions/policy.ts'
import { sendAndWait } from '../../../client/actions/wait-for-receipt.ts'
import type { Client } from '../../../client/create-client.ts'
import { checkDeparture } from '../../../institution/core/departure-effects.ts'
import type { Institution } from '../../../institution/core/institution.ts'
import { NO_TERMS, preflight } from '../../../institution/core/preflight.ts'
import { fromHex, toHex } from '../../../primitives/bytes.ts'
import {
  ballotBytes,
  membershipChange,
  VOTE_REASONS,
} from '../../../primitives/calls/membership.ts'
import type { BallotContent, MembershipChange } from '../../../primitives/calls/membership.ts'
import { fromJson } from '../../../primitives/codec.ts'
import { errorCode } from '../../../primitives/error.ts'
import { AFTER_DECIDING_VOTE, PROTOCOL_CONTRACT } from '../../../primitives/protocol.ts'
import type { RpcMembership, RpcProposal } from '../../../primitives/rpc-types.ts'
import { verify } from '../../../primitives/signature.ts'
import { portalOf } from '../../core/addresses.ts'
import type { GatewayContext } from '../../core/context.ts'
import { Refusal } from '../../core/refusal.ts'
import type { PortalApi } from '../../core/api.ts'
import { CLOSED, hex, hex32 } from '../../core/schemas.ts'
import { methodsFor } from '../../core/staff-methods.ts'
import type { PolicyUpgradeReview, ProposalReview } from '../../../client/portal/proposals.ts'
import { checkShares, losingMembers, lossTexts } from '../../../institution/core/share-check.ts'
import {
  affectedNode,
  changeEffects,
  NO_EFFECTS,
  type ShareEffects,
} from '../../../institution/core/share-effects.ts'
import { findUnreadyNodes } from '../../../institution/core/upgrade-readiness.ts'
import { findPolicyUpgrade, type PolicyUpgrade } from '../../../institution/core/policy-upgrade.ts'
import { DAY_MS } from '../../../primitives/time.ts'

const ballotParams = Type.Object(
  {
    kind: Type.Enum(['policy', 'membership']),
    proposal: hex32,
    vote: Type.Enum(['yes', 'no']),
    reason: Type.Enum([...VOTE_REASONS]),
    signature: hex(64),
  },
  CLOSED,
)

const PROPOSAL_MS = 7 * DAY_MS
const REBUILD_NOTE =
  "this also replaces that member's operator key, so a yes vote needs the fingerprint from a telephone call, and the command `stele member rebuild`"

const noParams = Type.Object({}, CLOSED)
const reviewParams = Type.Object({ proposal: hex32 }, CLOSED)

interface SignedBallot {
  readonly ballot: BallotContent
  readonly signature: Uint8Array
}

const voteRefused = (message: string): Refusal => new Refusal(409, 'GATEWAY_VOTE_REFUSED', message)

export function serveVotes(api: PortalApi, context: GatewayContext): void {
  methodsFor(['administrator'], api)('castBallot', ballotParams, async (params) => {
    await context.locks.run('vote', () => castSignedBallot(context.institution, params))
    return {}
  })
  methodsFor(['administrator'], api)('reviewProposal', reviewParams, ({ proposal }) =>
    reviewProposal(context, proposal),
  )
  methodsFor(['administrator'], api)('reviewPolicyUpgrade', noParams, async () =>
    describeUpgrade(await findPolicyUpgrade(context.institution.client)),
  )
  methodsFor(['administrator'], api)('proposePolicyUpgrade', noParams, () =>
    context.locks.run('vote', () => proposeUpgrade(context.institution)),
  )
}

const describeUpgrade = (upgrade: PolicyUpgrade | undefined): PolicyUpgradeReview => ({
  gains: upgrade?.gains ?? [],
  proposal: upgrade?.proposal ? toHex(upgrade.proposal.id) : null,
})

/** Proposes the upgrade of the network's policy, unless none is due or it is proposed already. */
async function proposeUpgrade({ client, member }: Institution): Promise<PolicyUpgradeReview> {
  const upgrade = await findPolicyUpgrade(client)
  if (upgrade === undefined || upgrade.proposal !== undefined) return describeUpgrade(upgrade)
  const proposals = await listPolicyProposals(client)
  if (proposals.some((each) => each.member === member && each.state === 'open'))
    throw voteRefused('this institution has another open proposal of a policy')
  const { source, replaces, gains } = upgrade
  await requireValidPolicy(source)
  const untilMs = client.nowMs() + PROPOSAL_MS
  const { id } = await proposePolicy(client, { source, replaces, untilMs })
  return { gains, proposal: toHex(id) }
}

const decodeChange = ({ change }: RpcProposal): MembershipChange =>
  fromJson(membershipChange, change as never)

/**
 * Returns the text that a yes ballot must carry: the recovery key, if the proposal makes this
 * institution the successor of a removed member, and otherwise null.
 */
async function yesBallotText(
  { member, custodian }: Institution,
  proposal: RpcProposal,
): Promise<Uint8Array | null> {
  const { kind, value } = decodeChange(proposal)
  if (kind !== 'remove' || proposal.terms?.successor !== member) return null
  return custodian.successionKey({ departed: value.member }).catch((error: unknown) => {
    if (errorCode(error) !== 'CUSTODIAN_UNREACHABLE') throw error
    throw voteRefused("the successor's vote needs its custodian, which does not answer")
  })
}

/** Works out what a change of membership does to the key shares that nodes hold for records. */
async function shareEffects(
  client: Client,
  proposal: RpcProposal,
  membership: RpcMembership,
): Promise<ShareEffects> {
  const change = decodeChange(proposal)
  if (affectedNode(change, membership) === undefined) return NO_EFFECTS
  return checkShares(client, {
    membership,
    assess: (situation) => changeEffects(change, proposal.terms ?? NO_TERMS, situation),
    shouldSettle: false,
  })
}

/** Tells what a proposal would lose or risk, and which text a yes ballot must carry. */
async function reviewProposal(context: GatewayContext, id: string): Promise<ProposalReview> {
  const { institution } = context
  const membership = await institution.client.call('cluster_membership', {})
  const target = membership.proposals.find(({ proposal }) => proposal === id)
  // A proposal of a policy is not listed here, and touches no key shares.
  if (target === undefined) return { losses: [], warnings: [], ballotText: null }
  const { losses, risks, notes } = await shareEffects(institution.client, target, membership)
  const gateways = {
    client: institution.client,
    portalOf: (member: number) => portalOf(context, member),
  }
  const terms = target.terms ?? NO_TERMS
  const forPatients = await checkDeparture(gateways, decodeChange(target), terms, membership)
  const text = await yesBallotText(institution, target)
  return {
    losses: lossTexts(losses),
    warnings: [...(target.operator ? [REBUILD_NOTE] : []), ...risks, ...notes, ...forPatients],
    ballotText: text && toHex(text),
  }
}

/** Checks that the institution's governance key signed the ballot, and casts it. Safe to repeat. */
export async function castSignedBallot(
  institution: Institution,
  params: Static<typeof ballotParams>,
): Promise<void> {
  const { client, member } = institution
  const { vote, reason } = params
  const signature = fromHex(params.signature)
  const membership = await client.call('cluster_membership', {})
  const target = membership.proposals.find(({ proposal }) => proposal === params.proposal)
  const text = target && vote === 'yes' ? await yesBallotText(institution, target) : null
  const ballot = { proposal: fromHex(params.proposal), vote, reason, text }
  const key = membership.members.find((each) => each.member === member)?.governanceKey
  if (key === undefined || !verify(fromHex(key), ballotBytes(client.chain.id, ballot), signature))
    throw voteRefused("this is not this institution's governance key")
  if (params.kind === 'policy') await voteOnPolicy(institution, { ballot, signature })
  else await voteOnChange(institution, { ballot, signature }, membership)
}

/** Whether the institution has already cast this vote. Throws if it has cast the opposite one. */
function isRepeatedVote(earlierVote: string | undefined, { vote }: BallotContent): boolean {
  if (earlierVote === undefined) return false
  if (earlierVote === vote) return true
  throw voteRefused('this institution has already voted, and a vote cannot be changed')
}

async function voteOnPolicy({ client, member }: Institution, signed: SignedBallot): Promise<void> {
  const { ballot } = signed
  const target = (await listPolicyProposals(client)).find(
    ({ id }) => toHex(id) === toHex(ballot.proposal),
  )
  const earlierVote = (['yes', 'no'] as const).find((vote) => target?.[vote].includes(member))
  if (isRepeatedVote(earlierVote, ballot)) return
  if (target?.state !== 'open') throw voteRefused('the proposal is not open')
  if (ballot.vote === 'yes') await requireValidPolicy(target.source)
  const args = { proposer: target.member, ...signed }
  await sendAndWait(client, { contract: 'policy', call: 'vote', args })
}

/**
 * Refuses a policy with errors. The proposer may have used the SDK, which does not check against
 * the schema.
 */
async function requireValidPolicy(source: string): Promise<void> {
  const { checkPolicy } = await import('../../../cedar/check.ts')
  try {
    checkPolicy(source)
  } catch (error) {
    if (errorCode(error) !== 'POLICY_INVALID') throw error
    throw voteRefused('the policy has errors, which `stele policy check` lists')
  }
}

async function voteOnChange(
  { client, member }: Institution,
  signed: SignedBallot,
  membership: RpcMembership,
): Promise<void> {
  const { ballot } = signed
  const target = membership.proposals.find(({ proposal }) => proposal === toHex(ballot.proposal))
  const earlierVote = target?.ballots.find((each) => each.member === member)?.vote
  if (isRepeatedVote(earlierVote, ballot)) return
  if (target?.state !== 'open') throw voteRefused('the proposal is not open')
  if (ballot.vote === 'yes') await requireSafeChange(client, target, membership)
  await sendAndWait(client, { contract: 'membership', call: 'vote', args: signed })
}

/** Refuses a change that nodes cannot run, that fails its preflight, or that would lose records. */
async function requireSafeChange(
  client: Client,
  proposal: RpcProposal,
  membership: RpcMembership,
): Promise<void> {
  if (proposal.operator !== undefined) throw voteRefused(REBUILD_NOTE)
  const change = decodeChange(proposal)
  if (change.kind === 'activate') {
    // Only the node's software knows whether such a version can run without its protocol.
    if (change.value.contract !== PROTOCOL_CONTRACT)
      throw voteRefused('vote for a single contract version with `stele member vote`')
    const { contracts } = await client.call('node_info', {})
    // A node that does not list the protocol contract knows only protocol 1.
    const newestProtocol = contracts.find(({ name }) => name === PROTOCOL_CONTRACT)?.version ?? 1
    if (newestProtocol < change.value.version)
      throw voteRefused("this institution's node lacks that protocol; update its software first")
  }
  const status = await client.call('cluster_status', {})
  if (change.kind === 'activate' && change.value.height === AFTER_DECIDING_VOTE) {
    const unready = findUnreadyNodes(status, change.value.version)
    if (unready !== undefined) throw voteRefused(unready.message)
  }
  const { safe, reasons } = preflight(change, { ...membership, open: null }, status, proposal.terms)
  if (!safe) throw voteRefused(`the change is not safe now: ${reasons.join('; ')}`)
  const { losses } = await shareEffects(client, proposal, membership)
  if (losses.length === 0) return
  const acceptLossCommand = `stele member vote ${proposal.proposal} --accept-loss ${losingMembers(losses).join(' ')}`
  throw voteRefused(
    `${lossTexts(losses).join('; ')}. To give these records up for good, vote with \`${acceptLossCommand}\``,
  )
}
