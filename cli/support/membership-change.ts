import { PROTOCOLS } from '../../contracts/protocols.ts'
import { fromHex, maybeFromHex, toHex } from '../../primitives/bytes.ts'
import { membershipChange } from '../../primitives/calls/membership.ts'
import type { MembershipChange } from '../../primitives/calls/membership.ts'
import { encode } from '../../primitives/codec.ts'
import { SteleError } from '../../primitives/error.ts'
import type { GenesisMember } from '../../primitives/genesis.ts'
import { sha256 } from '../../primitives/hash.ts'
import type { RpcMembership, RpcNodeInfo } from '../../primitives/rpc-types.ts'

function usage(message: string, details: Readonly<Record<string, unknown>> = {}): SteleError {
  return new SteleError({ code: 'USAGE_MEMBERSHIP', message, details })
}

/** Stands for all that a newcomer's card says. Nobody on the chain knows its keys yet, so whoever proposes it could put others in their place: voters compare this with the newcomer itself. */
export function cardHash(value: Extract<MembershipChange, { kind: 'add' }>['value']): string {
  return toHex(sha256(encode(membershipChange, { kind: 'add', value })))
}

/** The change that a card asks for under the membership of now: `add`, `replace` or `rotate`. Throws `USAGE_MEMBERSHIP`; what the members may decide is for the contract. */
export function changeOfCard(kind: 'add' | 'replace' | 'rotate', card: GenesisMember, membership: RpcMembership): MembershipChange {
  const [node] = card.nodes
  if (node === undefined) throw usage('the card names no node')
  const { member, name, governanceKey, operatorKey, operatorSealKey } = card
  if (kind !== 'rotate' && node.addresses.length === 0) throw usage('the card names no address at which the others dial the new node: make it with --address', { member, node: node.node })
  if (kind === 'add') {
    if (member !== membership.nextMember || node.node !== membership.nextNode) throw usage(`a new member takes number ${membership.nextMember} and node ${membership.nextNode}: make the card with these`, { member, node: node.node })
    return { kind: 'add', value: { member, name, governanceKey, operatorKey, operatorSealKey, node } }
  }
  const present = membership.members.find((each) => each.member === member)
  if (present === undefined || !present.active || present.node === null) throw usage('the card names no active member', { member })
  if (kind === 'replace') {
    if (node.node !== membership.nextNode) throw usage(`the new node takes number ${membership.nextNode}: make the card with it`, { node: node.node })
    return { kind: 'replace', value: { member, old: present.node, node } }
  }
  if (node.node !== present.node) throw usage('a rotation keeps the number of the node; for another node there is replace', { node: node.node, present: present.node })
  const isSame = maybeFromHex(present.governanceKey) !== undefined && Buffer.compare(fromHex(present.governanceKey), governanceKey) === 0
  const known = membership.nodes.find((each) => each.node === node.node)!
  const sameNode = Buffer.compare(fromHex(known.transportKey), node.transportKey) === 0 && Buffer.compare(fromHex(known.attestationKey), node.attestationKey) === 0
  if (!isSame && !sameNode) throw usage('keys of the member and of its node are rotated one after the other')
  // A card without addresses is of a node that stays where it is.
  const addresses = node.addresses.length === 0 ? known.addresses : node.addresses
  const stays = known.addresses.join(' ') === addresses.join(' ')
  if (!isSame && !stays) throw usage('keys of the member and addresses of its node are changed one after the other: make the card without --address first')
  if (sameNode && stays) return { kind: 'rotateMember', value: { member, governanceKey, operatorKey, operatorSealKey, certification: node.certification } }
  return { kind: 'rotateNode', value: { ...node, addresses: [...addresses] } }
}

/** Refuses to agree to a contract version that the member's own node does not hold: it would stop at that height. Throws `CONTRACT_VERSION_MISSING`. */
export function mustHold(held: RpcNodeInfo['contracts'], { contract, version }: { readonly contract: string; readonly version: number }): void {
  const newest = held.find(({ name }) => name === contract)?.version
  if (newest === undefined || newest < version) throw new SteleError({ code: 'CONTRACT_VERSION_MISSING', message: 'the node of this member lacks the contract version; update its program before the members activate it', details: { contract, version, newest: newest ?? 0 } })
  // No node can run such a version by itself, so all would stop at its height.
  if (PROTOCOLS.some(({ brings = [] }) => brings.some((each) => each.name === contract && each.version === version))) throw usage('this version is part of a protocol: activate it with `stele member upgrade`', { contract, version })
}
