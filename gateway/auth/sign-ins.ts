/**
 * Marks a person's gateway account as a sign-in on the ledger. Until an administrator has said whose
 * it is, the refusals of every colleague who could be behind it hold for it.
 */
import { resultOf } from '../../client/failed-call.ts'
import { sendAndWait } from '../../client/actions/wait-for-receipt.ts'
import { personRowOf } from '../../contracts/identity/persons.ts'
import { protocolAt } from '../../contracts/membership/protocol.ts'
import { remoteState } from '../../datasets/remote-state.ts'
import { NO_END } from '../../primitives/calls/directives/directives.ts'
import { AUTHORITY_PROTOCOL } from '../../primitives/protocol.ts'
import type { GatewayContext } from '../core/context.ts'

/**
 * Marks the account unless that is done, and returns whether it is marked. It cannot be while the
 * network's protocol has no linked accounts. Call it after a linearizable read.
 */
export async function markSignIn(
  { institution: { client }, signal }: GatewayContext,
  account: Uint8Array,
): Promise<boolean> {
  const row = await remoteState(client, 'final', { signal }).read((reader) => {
    const protocol = protocolAt(reader, NO_END)
    return protocol < AUTHORITY_PROTOCOL ? undefined : personRowOf({ reader, protocol }, account)
  })
  if (row === undefined) return false
  if (row.signIn !== 'none') return true
  try {
    const args = { account, matched: false }
    await sendAndWait(client, { contract: 'identity', call: 'setSignIn', args }, { signal })
    return true
  } catch (error) {
    // The vote has passed, but its height is not reached yet.
    if (resultOf(error) === 'CALL_UNKNOWN') return false
    throw error
  }
}
