/** Invited clerks and officers, who count as their inviters until somebody confirms them. */
import { fromHex } from '../../primitives/bytes.ts'
import { personApproval } from '../../primitives/calls/inviters.ts'
import type { Signer } from '../../primitives/signature.ts'
import { sendAndWait } from '../actions/wait-for-receipt.ts'
import type { Client } from '../create-client.ts'
import { explainMissingVote } from '../failed-call.ts'
import { callPortalSigned, type PortalAddress } from '../gateway/call.ts'

export interface Newcomer {
  /** In hex. */
  readonly account: string
  readonly name: string
  /** The inviter's name. */
  readonly invitedBy: string
  /** The caller could hold this account, and so can confirm it only with the governance key. */
  readonly needsKey: boolean
}

export async function listNewcomers(client: Client, at: PortalAddress): Promise<Newcomer[]> {
  const { items } = await callPortalSigned<{ items: Newcomer[] }>(
    client,
    at,
    'approval_newcomers',
    {},
  )
  return items
}

/** An officer confirms that the account is not held by its inviter. Safe to repeat. */
export async function confirmNewcomer(
  client: Client,
  input: { readonly account: string; readonly governanceKey?: Signer | undefined },
): Promise<void> {
  const account = fromHex(input.account)
  const approval =
    (await input.governanceKey?.sign(personApproval(client.chain.id, account))) ?? null
  const args = { account, approval }
  await sendAndWait(client, { contract: 'identity', call: 'confirmPerson', args }).catch(
    explainMissingVote,
  )
}
