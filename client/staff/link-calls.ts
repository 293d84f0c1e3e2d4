/** Sends the calls that link accounts, and signs the governance key's approval of them. */
import { equalBytes } from '../../primitives/bytes.ts'
import type { CallArgs } from '../../primitives/calls/index.ts'
import type { mergeCalls } from '../../primitives/calls/merges.ts'
import { linkApproval, type personCalls } from '../../primitives/calls/persons.ts'
import { SteleError } from '../../primitives/error.ts'
import type { Signer } from '../../primitives/signature.ts'
import type { SendOptions } from '../actions/send-transaction.ts'
import { sendAndWait } from '../actions/wait-for-receipt.ts'
import type { ConfirmedReceipt, WaitOptions } from '../actions/wait-for-receipt.ts'
import type { Client, SignedOptions } from '../create-client.ts'
import { resultOf } from '../failed-call.ts'
import { catchUp } from '../proven-rows.ts'
import { provenPeople } from './people.ts'

/** Throws `UPGRADE_VOTE_MISSING`. */
export async function sendLinkCall<N extends keyof typeof personCalls | keyof typeof mergeCalls>(
  client: Client,
  call: N,
  args: CallArgs<'identity', N>,
  options: SendOptions & WaitOptions = {},
): Promise<ConfirmedReceipt> {
  try {
    return await sendAndWait(client, { contract: 'identity', call, args }, options)
  } catch (cause) {
    if (resultOf(cause) !== 'CALL_UNKNOWN') throw cause
    const message = 'linked accounts need protocol 3; the members must run `stele member upgrade`'
    throw new SteleError({ code: 'UPGRADE_VOTE_MISSING', message, cause })
  }
}

/** Null without a key. */
export async function signLinkApproval(
  client: Client,
  call: 'link' | 'unlink',
  ids: readonly Uint8Array[],
  governanceKey: Signer | undefined,
  options: SignedOptions = {},
): Promise<Uint8Array | null> {
  if (governanceKey === undefined) return null
  await catchUp(client, options)
  const accountsOf = await provenPeople(client, ids, options)
  const named = ids.map((account) => {
    const own = accountsOf(account).find((each) => equalBytes(each.account, account))
    return { account, revision: own?.revision ?? 0 }
  })
  return governanceKey.sign(linkApproval(client.chain.id, call, named))
}
