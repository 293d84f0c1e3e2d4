/** Checks that every node could follow a switch of the protocol. */
import { SteleError } from '../../primitives/error.ts'
import type { RpcClusterStatus } from '../../primitives/rpc-types.ts'

/**
 * Returns an error that names the outdated and unreachable nodes, if there are any. A node without
 * the protocol would stop at its first block.
 */
export function findUnreadyNodes(
  { nodes, protocol }: RpcClusterStatus,
  version: number,
): SteleError | undefined {
  const refuse = (message: string, details: Record<string, unknown>): SteleError =>
    new SteleError({ code: 'UPGRADE_NODES_NOT_READY', message, details })
  // Release 0.1.0 reports no protocol, neither its own nor those of other nodes.
  if (protocol === undefined) {
    return refuse(`this member's own node runs software without protocol ${version}`, {})
  }
  const unreachable = nodes.filter(({ reachable }) => !reachable)
  const outdated = nodes.filter(
    ({ reachable, newestProtocol }) => reachable && (newestProtocol ?? 1) < version,
  )
  const lacks = `runs software without protocol ${version}`
  const reasons = [
    ...outdated.map(({ node, name }) => `node ${node} (${name}) ${lacks}`),
    ...unreachable.map(({ node, name }) => `node ${node} (${name}) does not answer`),
  ]
  if (reasons.length === 0) return undefined
  return refuse(reasons.join('; '), {
    outdated: outdated.map(({ node }) => node),
    unreachable: unreachable.map(({ node }) => node),
  })
}

/** Throws `UPGRADE_NODES_NOT_READY` unless every node answers and has the protocol. */
export function requireReady(status: RpcClusterStatus, version: number): void {
  const error = findUnreadyNodes(status, version)
  if (error !== undefined) throw error
}
