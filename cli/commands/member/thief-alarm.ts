/** Stops the vote for a rebuild while the node that it declares lost still answers. */
import type { Command } from 'commander'
import type { MembershipChange } from '../../../primitives/calls/membership.ts'
import { SteleError } from '../../../primitives/error.ts'
import type { RpcMembership } from '../../../primitives/rpc-types.ts'

export interface AlarmOptions {
  /** Without it, a thief of the machine could block the rebuild by keeping the node running. */
  readonly oldNodeStolen?: boolean
}

export const stolenOption = (command: Command): Command =>
  command.option(
    '--old-node-stolen',
    'for a rebuild: go on although its old node answers, because a thief runs it',
  )

export const doesOldNodeAnswer = (change: MembershipChange, { nodes }: RpcMembership): boolean =>
  change.kind === 'replace' &&
  nodes.some(({ node, connected }) => node === change.value.old && connected)

/** Throws `USAGE_MEMBERSHIP`. */
export function requireOldNodeGone(
  change: MembershipChange,
  membership: RpcMembership,
  { oldNodeStolen }: AlarmOptions,
): void {
  if (oldNodeStolen === true || !doesOldNodeAnswer(change, membership)) return
  const lines = [
    "that member's old node still answers, so the request may come from a thief of its offline folder; nothing was sent",
    'Call the member on a number that you already have. If the request is its own, its operator stops the old node, and you run this again. If it is not, warn the other voters.',
    'Only if it tells you in that call that the machine is out of its hands, add --old-node-stolen.',
  ]
  throw new SteleError({ code: 'USAGE_MEMBERSHIP', message: lines.join('\n') })
}
