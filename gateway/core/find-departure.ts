/**
 * Finds out whether this member has left the network, and who keeps its charts. A removed member's
 * signature is refused, and its node may have been cut off before it heard, so this asks the other
 * members' nodes for what they tell anyone.
 */
import { followMembers } from '../../client/actions/follow-members.ts'
import type { Chain } from '../../client/chain.ts'
import type { Client } from '../../client/create-client.ts'
import type { RequestOptions } from '../../client/transports/transport.ts'
import { faultyMax } from '../../primitives/member-set.ts'
import type { RpcMembership } from '../../primitives/rpc-types.ts'

export interface Keeper {
  readonly member: number
  /** Its name on the ledger. */
  readonly name: string
}

/** A client that asks only this member's node. */
export interface MemberNode {
  readonly member: number
  readonly client: Client
}

const hasVoter = ({ voters }: Chain['members'], member: number): boolean =>
  voters.some((each) => each.member === member)

/** By the certified history of the voters. A member that is still joining has not left. */
export const hasLeft = ({ periods, members }: Chain, member: number): boolean =>
  !hasVoter(members, member) && periods.some(({ set }) => hasVoter(set, member))

/** The member that keeps the charts of `departed` by one node's word, also after several successions. */
export function keeperIn(
  { members, proposals }: Pick<RpcMembership, 'members' | 'proposals'>,
  departed: number,
): Keeper | undefined {
  // A node of an earlier release names a successor only in the terms of a recent proposal.
  const proposedFor = (member: number): number | null | undefined =>
    proposals.find(({ state, change }) => {
      const { kind, value } = change as { kind: string; value: { member?: number } }
      return state === 'passed' && kind === 'remove' && value.member === member
    })?.terms?.successor
  let current = members.find(({ member }) => member === departed)
  // A node may lie, so a circle must end too.
  for (let steps = 0; current !== undefined && steps < members.length; steps++) {
    const { member, name, active, successor } = current
    if (active) return member === departed ? undefined : { member, name }
    const next = successor ?? proposedFor(member)
    current = members.find((each) => each.member === next)
  }
  return undefined
}

/**
 * The keeper that more members name than may lie. Patients take their recovery codes there, so one
 * member's word must not be enough.
 */
export function agreedKeeper(
  answers: readonly (Keeper | undefined)[],
  memberCount: number,
): Keeper | undefined {
  const named = answers.filter((each) => each !== undefined)
  const groups = Map.groupBy(named, ({ member, name }) => `${member} ${name}`)
  const [largest = []] = [...groups.values()].sort((a, b) => b.length - a.length)
  return largest.length > faultyMax(memberCount) ? largest[0] : undefined
}

/** Brings the nodes' shared chain up to date. Each step is verified, so one node's answer is enough. */
export async function followEveryNode(
  nodes: readonly MemberNode[],
  options: RequestOptions,
): Promise<void> {
  // A node that is down or lies only fails to bring news.
  await Promise.allSettled(nodes.map(({ client }) => followMembers(client, options)))
}

/** What each of these nodes says about the keeper. One that does not answer says nothing. */
export async function askForKeeper(
  nodes: readonly MemberNode[],
  departed: number,
  options: RequestOptions,
): Promise<(Keeper | undefined)[]> {
  const answers = await Promise.allSettled(
    nodes.map(async ({ client }) =>
      keeperIn(await client.call('cluster_membership', {}, options), departed),
    ),
  )
  return answers.map((each) => (each.status === 'fulfilled' ? each.value : undefined))
}
