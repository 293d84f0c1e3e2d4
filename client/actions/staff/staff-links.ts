/** Makes the accounts of one member of staff one person (docs/staff/people.md). */
import type { Signer } from '../../../primitives/signature.ts'
import type { Client, SignedOptions } from '../../create-client.ts'
import { catchUp } from '../../proven-rows.ts'
import { sendLinkCall, signLinkApproval } from '../../staff/link-calls.ts'
import { provenPeople, type PersonAccount } from '../../staff/people.ts'
import type { SendOptions } from '../send-transaction.ts'
import type { ConfirmedReceipt, WaitOptions } from '../wait-for-receipt.ts'

export type { PersonAccount }

interface Approved {
  readonly account: Uint8Array
  readonly governanceKey?: Signer | undefined
}

/** The proven accounts of the person who has `account`, the one that gives the name first. */
export async function getLinkedAccounts(
  client: Client,
  account: Uint8Array,
  options: SignedOptions = {},
): Promise<readonly PersonAccount[]> {
  await catchUp(client, options)
  return (await provenPeople(client, [account], options))(account)
}

/**
 * A refusal of either account then holds for both. So do consents, with `governanceKey` or after
 * `confirmLink`. The client signs as the institution. Throws `UPGRADE_VOTE_MISSING`.
 *
 * @example
 * await linkAccounts(institution, { account: wallet, other: signIn, governanceKey })
 */
export async function linkAccounts(
  client: Client,
  { account, other, governanceKey }: Approved & { readonly other: Uint8Array },
  options: SendOptions & WaitOptions = {},
): Promise<ConfirmedReceipt> {
  const approval = await signLinkApproval(client, 'link', [account, other], governanceKey, options)
  return sendLinkCall(client, 'link', { account, other, approval }, options)
}

/** Takes an account out of its person. Without `governanceKey`, the refusals stay shared. */
export async function unlinkAccount(
  client: Client,
  { account, governanceKey }: Approved,
  options: SendOptions & WaitOptions = {},
): Promise<ConfirmedReceipt> {
  const approval = await signLinkApproval(client, 'unlink', [account], governanceKey, options)
  return sendLinkCall(client, 'unlink', { account, approval }, options)
}

/** Lets the linked account `other` use the consents that name the signer, or takes that back. */
export function confirmLink(
  client: Client,
  { other, confirmed = true }: { readonly other: Uint8Array; readonly confirmed?: boolean },
  options: SendOptions & WaitOptions = {},
): Promise<ConfirmedReceipt> {
  return sendLinkCall(client, 'confirmLink', { other, confirmed }, options)
}

/**
 * States that the person behind a gateway's sign-in has no other account, so that the refusals of
 * colleagues stop holding for it. The client signs as the institution.
 */
export function markOnlyAccount(
  client: Client,
  { account }: { readonly account: Uint8Array },
  options: SendOptions & WaitOptions = {},
): Promise<ConfirmedReceipt> {
  return sendLinkCall(client, 'setSignIn', { account, matched: true }, options)
}
