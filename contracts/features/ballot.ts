/** A member's yes vote, signed by its governance key. */
import { yesBallot } from '../../primitives/calls/features.ts'
import type { SignatureItem } from '../../primitives/signature.ts'
import { readRoster } from '../membership/members.ts'
import { members } from '../membership/tables.ts'
import type { CheckContext } from '../runtime/contract.ts'
import type { Reader } from '../runtime/table.ts'

export const ballotOf = (
  reader: Reader,
  { chainId, member }: { readonly chainId: Uint8Array; readonly member: number },
  id: Uint8Array,
  signature: Uint8Array,
): SignatureItem => ({
  publicKey: reader.get(members, member)!.governanceKey,
  message: yesBallot(chainId, id),
  signature,
})

/** Whether the caller is an active member that votes for `id`. */
export function isBallot(context: CheckContext, id: Uint8Array, signature: Uint8Array): boolean {
  const { kind, member } = context.caller
  const from = { chainId: context.block.chainId, member }
  return (
    kind === 'institution' &&
    readRoster(context).members.includes(member) &&
    context.verified(ballotOf(context, from, id, signature))
  )
}
