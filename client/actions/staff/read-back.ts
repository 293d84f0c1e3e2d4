/** Approves, lists and withdraws the accounts that read an institution's charts without consent. */
import { toHex } from '../../../primitives/bytes.ts'
import { readBackApprovalBytes } from '../../../primitives/calls/read-back.ts'
import { SteleError } from '../../../primitives/error.ts'
import type { RpcReadBackAccounts } from '../../../primitives/rpc-types.ts'
import type { Signer } from '../../../primitives/signature.ts'
import type { Client } from '../../create-client.ts'
import { resultOf } from '../../failed-call.ts'
import type { SendOptions } from '../send-transaction.ts'
import { sendAndWait } from '../wait-for-receipt.ts'
import type { ConfirmedReceipt, WaitOptions } from '../wait-for-receipt.ts'

function explainMissingVote(cause: unknown): never {
  if (resultOf(cause) !== 'CALL_UNKNOWN') throw cause
  throw new SteleError({
    code: 'UPGRADE_VOTE_MISSING',
    message:
      'read-back approvals need protocol 3; until the members run `stele member upgrade`, use `stele identity group`',
    cause,
  })
}

/** The client signs as the institution. With `account`, the list holds that account alone. */
export function listReadBack(
  client: Client,
  { account }: { readonly account?: Uint8Array } = {},
): Promise<RpcReadBackAccounts> {
  const only = account === undefined ? {} : { account: toHex(account) }
  return client.callSigned('identity_readBack', { ...only, consistency: 'linearizable' })
}

/**
 * Approves the account with its present signing keys. `addToGroup` can then put it into
 * `urn:stele:read-back`. The client signs as the institution that enrolled the account.
 * Throws `UPGRADE_VOTE_MISSING`.
 */
export async function approveReadBack(
  client: Client,
  { account, governanceKey }: { readonly account: Uint8Array; readonly governanceKey: Signer },
  options: SendOptions & WaitOptions = {},
): Promise<ConfirmedReceipt> {
  const [{ items }, { member }] = await Promise.all([
    listReadBack(client, { account }),
    client.callSigned('identity_account', { account: toHex(client.signer().id) }),
  ])
  // The node lists only the institution's own accounts. For any other, the contract says why not.
  const { nextApproval = 1, newestKey = 0 } = items[0] ?? {}
  const approval = { account, number: nextApproval, newestKey: BigInt(newestKey) }
  const signature = governanceKey.sign(readBackApprovalBytes(client.chain.id, member, approval))
  const args = { ...approval, signature }
  const call = { contract: 'identity', call: 'approveReadBack', args } as const
  return sendAndWait(client, call, options).catch(explainMissingVote)
}

/** Ends the account's read-back at once, with the operator key alone. Throws `UPGRADE_VOTE_MISSING`. */
export function withdrawReadBack(
  client: Client,
  { account }: { readonly account: Uint8Array },
  options: SendOptions & WaitOptions = {},
): Promise<ConfirmedReceipt> {
  const call = { contract: 'identity', call: 'withdrawReadBack', args: { account } } as const
  return sendAndWait(client, call, options).catch(explainMissingVote)
}
