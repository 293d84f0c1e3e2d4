/** Which nodes are up, also as told by another member's node, whose status token we lack. */
import type { Client } from '../../../client/create-client.ts'
import type { Reachability } from '../../../institution/core/preflight.ts'
import { errorCode } from '../../../primitives/error.ts'
import { certificateQuorum } from '../../../primitives/member-set.ts'

export async function reachability(asked: Pick<Client, 'call'>): Promise<Reachability> {
  try {
    return await asked.call('cluster_status', {})
  } catch (error) {
    if (errorCode(error) !== 'RPC_TOKEN_REQUIRED') throw error
  }
  const { nodes, voters, asOf } = await asked.call('cluster_membership', {})
  const up = nodes.filter(({ node, connected }) => connected && voters.includes(node))
  return {
    finalHeight: (await asked.call('chain_head', {})).final.height,
    quorum: {
      voters: voters.length,
      reachable: up.length,
      finality: certificateQuorum(voters.length),
    },
    nodes: nodes.map(({ node, connected }) => ({
      node,
      reachable: connected,
      height: asOf.height,
    })),
  }
}
