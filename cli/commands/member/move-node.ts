/** The change that gives a member's node new addresses and keeps its keys. */
import { parseAddress } from '../../../p2p/addresses.ts'
import { fromHex } from '../../../primitives/bytes.ts'
import type { MembershipChange } from '../../../primitives/calls/membership.ts'
import { SteleError } from '../../../primitives/error.ts'
import { nodeCertificationBytes } from '../../../primitives/genesis.ts'
import type { RpcMembership } from '../../../primitives/rpc-types.ts'
import type { Signer } from '../../../primitives/signature.ts'

const ADDRESSES_MAX = 8

/** Throws `USAGE_ADDRESS` unless other machines could dial each address. */
export function mustBeDialable(addresses: readonly string[]): void {
  const refuse = (message: string, cause?: unknown): SteleError =>
    new SteleError({ code: 'USAGE_ADDRESS', message, details: { addresses }, cause })
  if (addresses.length > ADDRESSES_MAX) throw refuse(`give at most ${ADDRESSES_MAX} addresses`)
  for (const address of addresses) {
    try {
      parseAddress(address)
    } catch (cause) {
      throw refuse(`${address} is not a TCP multiaddress`, cause)
    }
    if (/^\/ip[46]\/(?:0\.0\.0\.0|::)\/|\/tcp\/0(?:\/|$)/.test(address))
      throw refuse(`a node can listen on ${address}, but no peer can dial it`)
  }
}

export function changeOfMove(
  member: number,
  addresses: readonly string[],
  governance: Signer,
  membership: RpcMembership,
): MembershipChange {
  const refuse = (message: string): SteleError =>
    new SteleError({ code: 'USAGE_MEMBERSHIP', message, details: { member } })
  const node = membership.members.find((each) => each.member === member)?.node
  const known = membership.nodes.find((each) => each.node === node)
  if (known === undefined) throw refuse('this member has no node')
  if (known.addresses.join(' ') === addresses.join(' '))
    throw refuse('the ledger already lists the node at these addresses')
  const keys = {
    node: known.node,
    transportKey: fromHex(known.transportKey),
    attestationKey: fromHex(known.attestationKey),
  }
  const certification = governance.sign(nodeCertificationBytes({ member, ...keys }))
  return { kind: 'rotateNode', value: { ...keys, addresses: [...addresses], certification } }
}
