/** Sends a ballot that an administrator signed in the browser, after the checks of the commands. */
import { Type, type Static } from 'typebox'
import { listPolicyProposals } from '../../../client/actions/policy.ts'
import { sendAndWait } from '../../../client/actions/wait-for-receipt.ts'
import type { Client } from '../../../client/create-client.ts'
import type { Institution } from '../../../institution/core/institution.ts'
import { preflight } from '../../../institution/core/preflight.ts'
import { fromHex, toHex } from '../../../primitives/bytes.ts'
import {
  ballotBytes,
  membershipChange,
  VOTE_REASONS,
} from '../../../primitives/calls/membership.ts'
import type { BallotContent, MembershipChange } from '../../../primitives/calls/membership.ts'
import { fromJson } from '../../../primitives/codec.ts'
import { errorCode } from '../../../primitives/error.ts'
import { PROTOCOL_CONTRACT } from '../../../primitives/protocol.ts'
import type { RpcMembership } from '../../../primitives/rpc-types.ts'
import { verify } from '../../../primitives/signature.ts'
import type { GatewayContext } from '../../core/context.ts'
import { Refusal } from '../../core/refusal.ts'
import type { PortalApi } from '../../core/api.ts'
import { CLOSED, hex, hex32 } from '../../core/schemas.ts'
import { methodsFor } from '../../core/staff-methods.ts'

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

interface SignedBallot {
  readonly ballot: BallotContent
  readonly signature: Uint8Array
}

const refuse = (message: string): Refusal => new Refusal(409, 'GATEWAY_VOTE_REFUSED', message)

export function serveVotes(api: PortalApi, context: GatewayContext): void {
  methodsFor(['administrator'], api)('castBallot', ballotParams, async (params) => {
    await context.locks.run('vote', () => cast(context.institution, params))
    return {}
  })
}

async function cast(institution: Institution, params: Static<typeof ballotParams>): Promise<void> {
  const { client, member } = institution
  const { vote, reason } = params
  const ballot = { proposal: fromHex(params.proposal), vote, reason, text: null }
  const signature = fromHex(params.signature)
  const membership = await client.call('cluster_membership', {})
  const key = membership.members.find((each) => each.member === member)?.governanceKey
  if (key === undefined || !verify(fromHex(key), ballotBytes(client.chain.id, ballot), signature))
    throw refuse("this is not this institution's governance key")
  if (params.kind === 'policy') await voteOnPolicy(institution, { ballot, signature })
  else await voteOnChange(institution, { ballot, signature }, membership)
}

/** The same vote again is a retry, and succeeds. */
function isCast(earlier: string | undefined, { vote }: BallotContent): boolean {
  if (earlier === undefined || earlier === vote) return earlier === vote
  throw refuse('this institution has already voted, and a vote cannot be changed')
}

async function voteOnPolicy({ client, member }: Institution, signed: SignedBallot): Promise<void> {
  const { ballot } = signed
  const found = (await listPolicyProposals(client)).find(
    ({ id }) => toHex(id) === toHex(ballot.proposal),
  )
  const earlier = (['yes', 'no'] as const).find((vote) => found?.[vote].includes(member))
  if (isCast(earlier, ballot)) return
  if (found?.state !== 'open') throw refuse('the proposal is not open')
  if (ballot.vote === 'yes') await requireValid(found.source)
  const args = { proposer: found.member, ...signed }
  await sendAndWait(client, { contract: 'policy', call: 'vote', args })
}

/** The proposer may have used the SDK, which does not check against the schema. */
async function requireValid(source: string): Promise<void> {
  const { checkPolicy } = await import('../../../cedar/check.ts')
  try {
    checkPolicy(source)
  } catch (error) {
    if (errorCode(error) !== 'POLICY_INVALID') throw error
    throw refuse('the policy has errors, which `stele policy check` lists')
  }
}

async function voteOnChange(
  { client, member }: Institution,
  signed: SignedBallot,
  membership: RpcMembership,
): Promise<void> {
  const { ballot } = signed
  const found = membership.proposals.find(({ proposal }) => proposal === toHex(ballot.proposal))
  if (isCast(found?.ballots.find((each) => each.member === member)?.vote, ballot)) return
  if (found?.state !== 'open') throw refuse('the proposal is not open')
  if (ballot.vote === 'yes')
    await requireSafe(client, fromJson(membershipChange, found.change as never), membership)
  await sendAndWait(client, { contract: 'membership', call: 'vote', args: signed })
}

async function requireSafe(
  client: Client,
  change: MembershipChange,
  membership: RpcMembership,
): Promise<void> {
  if (change.kind === 'activate') {
    // Only the node's software knows whether such a version can run without its protocol.
    if (change.value.contract !== PROTOCOL_CONTRACT)
      throw refuse('vote for a single contract version with `stele member vote`')
    const { contracts } = await client.call('node_info', {})
    const newest = contracts.find(({ name }) => name === PROTOCOL_CONTRACT)?.version ?? 1
    if (newest < change.value.version)
      throw refuse("this institution's node lacks that protocol; update its software first")
  }
  const status = await client.call('cluster_status', {})
  const { safe, reasons } = preflight(change, { ...membership, open: null }, status)
  if (!safe) throw refuse(`the change is not safe now: ${reasons.join('; ')}`)
}
