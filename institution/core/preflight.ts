/** Checks whether the network could go on after a membership change, with the nodes that are up. */
import type { MembershipChange } from '../../primitives/calls/membership.ts'
import { certificateQuorum, commitQuorum } from '../../primitives/member-set.ts'
import type { RpcClusterStatus, RpcMembership } from '../../primitives/rpc-types.ts'
import type { ChangeTerms } from '../../primitives/calls/planned-change.ts'
import { PLANS_PROTOCOL, runsProtocol } from '../../primitives/protocol.ts'

export interface Reachability {
  readonly finalHeight: number
  readonly quorum: Pick<RpcClusterStatus['quorum'], 'voters' | 'reachable' | 'finality'>
  readonly nodes: readonly Pick<
    RpcClusterStatus['nodes'][number],
    'node' | 'reachable' | 'height'
  >[]
}

export interface Preflight {
  readonly safe: boolean
  /** Why the change is not safe, one sentence each. */
  readonly reasons: readonly string[]
  readonly before: Quorums
  readonly after: Quorums
  /** Voters that do not answer, or whose votes the others refuse. */
  readonly down: readonly number[]
  readonly learners: readonly {
    readonly node: number
    readonly lag: number | null
    readonly connected: boolean
  }[]
}
export interface Quorums {
  readonly voters: readonly number[]
  readonly reachable: number
  readonly commit: number
  readonly finality: number
}

export const NO_TERMS: ChangeTerms = { isPlanned: false, successor: null }
const URGENT_KINDS: readonly string[] = ['remove', 'replace', 'rotateNode', 'rotateMember']

/** The node that loses its vote by the change. */
export function leavingNode(
  change: MembershipChange,
  { members }: RpcMembership,
): number | undefined {
  if (change.kind === 'replace') return change.value.old
  if (change.kind !== 'remove') return undefined
  return members.find(({ member }) => member === change.value.member)?.node ?? undefined
}

/**
 * Says which accepted change is in the way, or undefined if none is. From protocol 5, an urgent
 * change overtakes one that only waits.
 */
export function findEarlierChange(
  change: MembershipChange,
  membership: RpcMembership,
  isPlanned: boolean,
): string | undefined {
  const { underWay, plan } = membership
  // A change that is under way comes before one that is only planned.
  const earlier = underWay ?? plan
  if (earlier === undefined) return undefined
  const reason = `an earlier change is not complete: ${earlier.stage} of node ${earlier.node}`
  const isWaiting = underWay === null || underWay.stage === 'promote' || underWay.stage === 'swap'
  const canOvertake =
    isWaiting && URGENT_KINDS.includes(change.kind) && runsProtocol(membership, PLANS_PROTOCOL)
  if (!canOvertake) return reason
  if (isPlanned) return `${reason}; only an urgent change, with --now, can overtake it`
  if (plan?.stage !== 'succession') return undefined
  // A member that has passed its charts on must leave. So its node cannot be replaced, and the last
  // other voter cannot be removed.
  if (change.kind === 'replace' && change.value.member === plan.member)
    return `member ${plan.member} has passed its charts on, so remove it instead`
  const removesAnother = change.kind === 'remove' && change.value.member !== plan.member
  return removesAnother && membership.voters.length <= 2 ? reason : undefined
}

function quorums(voters: readonly number[], workingNodes: ReadonlySet<number>): Quorums {
  return {
    voters,
    reachable: voters.filter((node) => workingNodes.has(node)).length,
    commit: commitQuorum(voters.length),
    finality: certificateQuorum(voters.length),
  }
}

/** Says why the present voters, of which `workingNodes` answer, might not make the change final. */
function findFinalityObstacle(
  change: MembershipChange,
  membership: RpcMembership,
  status: Reachability,
  workingNodes: ReadonlySet<number>,
): string | undefined {
  const { voters, reachable, finality } = quorums(membership.voters, workingNodes)
  if (reachable < finality)
    return `the change cannot become final: ${reachable} of ${voters.length} voters answer, finality needs ${finality}`
  if (status.finalHeight < membership.asOf.height)
    return `the change cannot become final: block ${membership.asOf.height} is not either, so of the voters that answer too few attest`
  if (change.kind !== 'remove') return undefined

  // The present voters certify a removal, and no later block is final before it. The removed node
  // may never attest, so the others must suffice. With two voters, both are needed in any case.
  const leaving = leavingNode(change, membership)
  const othersWorking = voters.filter((node) => node !== leaving && workingNodes.has(node)).length
  if (othersWorking >= Math.min(finality, voters.length - 1)) return undefined
  return (
    `the change becomes final only if node ${leaving} itself attests to it: ` +
    `${othersWorking} of the others answer, finality needs ${finality}; ` +
    'first start, replace or remove those that are down'
  )
}

/**
 * Works out what a change of voters does to the quorums, counting the nodes that answer and whose
 * votes count. The change is unsafe if the present voters cannot make it final, or those after it
 * could not go on. A joining node counts as up, because it becomes a voter only when it has caught
 * up.
 *
 * A node that answers may still not attest. So read `status` when the block of `membership` should
 * be final.
 */
export function preflight(
  change: MembershipChange,
  membership: RpcMembership,
  status: Reachability,
  { isPlanned }: ChangeTerms = NO_TERMS,
): Preflight {
  const refused = new Set(
    membership.nodes.filter((node) => node.refused !== null).map(({ node }) => node),
  )
  const workingNodes = new Set(
    status.nodes
      .filter(({ node, reachable }) => reachable && !refused.has(node))
      .map(({ node }) => node),
  )
  const before = quorums(membership.voters, workingNodes)
  const joining =
    change.kind === 'add' || change.kind === 'replace' ? change.value.node.node : undefined
  const leaving = leavingNode(change, membership)
  const voters = [
    ...membership.voters.filter((node) => node !== leaving),
    ...(joining === undefined ? [] : [joining]),
  ]
  const after = quorums(
    voters,
    joining === undefined ? workingNodes : new Set([...workingNodes, joining]),
  )

  const reasons: string[] = []
  const obstacle = findFinalityObstacle(change, membership, status, workingNodes)
  if (obstacle !== undefined) reasons.push(obstacle)
  if (voters.length === 0) reasons.push('no voter would be left')
  else if (after.reachable < Math.max(after.commit, after.finality))
    reasons.push(
      `afterwards ${after.reachable} of ${voters.length} voters would answer; commitment needs ${after.commit}, finality ${after.finality}`,
    )
  const earlier = findEarlierChange(change, membership, isPlanned)
  if (earlier !== undefined) reasons.push(earlier)
  if (membership.open !== null) reasons.push(`another proposal is open: ${membership.open}`)
  const learners = membership.nodes
    .filter(({ role }) => role === 'learner')
    .map(({ node, lag, connected }) => ({ node, lag, connected }))
  return {
    safe: reasons.length === 0,
    reasons,
    before,
    after,
    down: membership.voters.filter((node) => !workingNodes.has(node)),
    learners,
  }
}
