/** Sends a call of the `guardians` contract, and waits until it is final. */
import type { CallArgs, CallName } from '../../primitives/calls/index.ts'
import { FAMILY_PROTOCOL, runsProtocol } from '../../primitives/protocol.ts'
import { sendAndWait } from '../actions/wait-for-receipt.ts'
import type { ConfirmedReceipt } from '../actions/wait-for-receipt.ts'
import type { Client, SignedOptions } from '../create-client.ts'
import { explainMissingVote } from '../failed-call.ts'

export interface FamilyOptions extends SignedOptions {
  /** The longest wait for the transaction, in ms. */
  readonly waitMs?: number
}

/** It goes to every node: the first may belong to an institution that wants another outcome. */
export function sendFamilyCall<N extends CallName<'guardians'>>(
  client: Client,
  call: N,
  args: CallArgs<'guardians', N>,
  options: FamilyOptions,
): Promise<ConfirmedReceipt> {
  const sending = { ...options, everywhere: true, until: 'final' } as const
  return sendAndWait(client, { contract: 'guardians', call, args }, sending).catch(
    explainMissingVote,
  )
}

/** Whether the network has levels of appointment, and the choice about officers. */
export async function runsFamilyProtocol(client: Client, options: SignedOptions): Promise<boolean> {
  const membership = await client.call('cluster_membership', {}, options)
  return runsProtocol(membership, FAMILY_PROTOCOL)
}
