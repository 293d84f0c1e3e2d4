/** Works out from the ledger how far the new node of a restore has come. */
import { findEarlierChange } from '../../../institution/core/preflight.ts'
import { equalBytes, toHex } from '../../../primitives/bytes.ts'
import {
  membershipChange,
  type MembershipChange,
  type ProposedNode,
} from '../../../primitives/calls/membership.ts'
import { fromJson } from '../../../primitives/codec.ts'
import type { GenesisMember } from '../../../primitives/genesis.ts'
import { PLANS_PROTOCOL, runsProtocol } from '../../../primitives/protocol.ts'
import type { RpcMembership, RpcProposal } from '../../../primitives/rpc-types.ts'
import { changeOfCard } from '../../support/membership-change.ts'

export type Standing =
  /** The ledger lists the node with its keys, and `hasRun` if it votes or is connected. */
  | { readonly kind: 'admitted'; readonly hasRun: boolean }
  /** The ledger is about to list the node, or the node that was asked is behind. */
  | { readonly kind: 'pending' }
  | { readonly kind: 'open'; readonly proposal: RpcProposal }
  /** The number has gone to other keys, or the ledger has dropped the node. */
  | { readonly kind: 'spent' }
  /** Another proposal or change must end first. */
  | { readonly kind: 'held-up'; readonly reason: string; readonly by: RpcProposal | undefined }
  | { readonly kind: 'free' }

export const changeIn = ({ change }: { readonly change: unknown }): MembershipChange =>
  fromJson(membershipChange, change as never)

/** The node that a change brings in for a member's lost one. */
const incomingNode = (change: MembershipChange): ProposedNode | undefined =>
  change.kind === 'replace' ? change.value.node : undefined

/** Whether a proposal or a change in progress is about the card's node. */
export function bringsNode(card: GenesisMember, found: { readonly change: unknown }): boolean {
  const incoming = incomingNode(changeIn(found))
  return incoming !== undefined && equalBytes(incoming.transportKey, card.nodes[0]!.transportKey)
}

/** Whether the member's present node still serves, so that its replacement need not cut it off. */
export function isOldNodeRunning(member: number, { members, nodes }: RpcMembership): boolean {
  const old = members.find((each) => each.member === member)?.node
  return nodes.some(({ node, connected, refused }) => node === old && connected && refused === null)
}

export function standingOf(card: GenesisMember, membership: RpcMembership): Standing {
  const { node: number, transportKey } = card.nodes[0]!
  const { nodes, nextNode, underWay, plan, proposals } = membership
  const listed = nodes.find(
    (each) => each.node === number && each.transportKey === toHex(transportKey),
  )
  const isLeaving = underWay?.node === number && ['leave', 'drop'].includes(underWay.stage)
  if (listed !== undefined && !isLeaving)
    return { kind: 'admitted', hasRun: listed.role === 'voter' || listed.connected }
  if (nextNode > number) return { kind: 'spent' }
  if (nextNode < number || (underWay !== null && bringsNode(card, underWay)))
    return { kind: 'pending' }

  const withId = (id: string | null | undefined) => proposals.find((each) => each.proposal === id)
  const open = withId(membership.open)
  if (open !== undefined && bringsNode(card, open)) return { kind: 'open', proposal: open }
  if (open !== undefined)
    return { kind: 'held-up', reason: `another proposal is open: ${open.proposal}`, by: open }
  const isPlanned =
    runsProtocol(membership, PLANS_PROTOCOL) && isOldNodeRunning(card.member, membership)
  const reason = findEarlierChange(changeOfCard('replace', card, membership), membership, isPlanned)
  if (reason === undefined) return { kind: 'free' }
  return { kind: 'held-up', reason, by: withId((underWay ?? plan)?.proposal) }
}
