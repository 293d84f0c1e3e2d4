/** An institution's list of the auditors to whom the details of access requests are sealed. */
import { auditorsKey, auditorsRow } from '../../../primitives/rows/audit-rows.ts'
import { fromHex, toHex } from '../../../primitives/bytes.ts'
import { decode } from '../../../primitives/codec.ts'
import type { Client, SignedOptions } from '../../create-client.ts'
import { getStateProof } from '../get-state-proof.ts'
import type { SendOptions } from '../send-transaction.ts'
import { sendAndWait } from '../wait-for-receipt.ts'
import type { ConfirmedReceipt, WaitOptions } from '../wait-for-receipt.ts'

/** Asks for no rows of the signer's own chart, which fails only before the vote for charts. */
async function requireCharts(client: Client, options: SignedOptions): Promise<void> {
  const subject = toHex(client.signer(options.account).id)
  const params = { subject, from: 0xffff_ffff, consistency: 'linearizable' } as const
  await client.callSigned('chart_changes', params, options)
}

/** The proven list of a member's auditor accounts. Throws `UPGRADE_VOTE_MISSING`. */
export async function getAuditors(
  client: Client,
  member: number,
  options: SignedOptions = {},
): Promise<Uint8Array[]> {
  await requireCharts(client, options)
  const { value } = await getStateProof(client, { key: auditorsKey(member) }, options)
  return value === undefined ? [] : decode(auditorsRow, value)
}

/**
 * Replaces the list with up to 8 auditor accounts. The client signs as the institution that enrolled
 * them. It applies to later requests only. Throws `UPGRADE_VOTE_MISSING`, and `CLIENT_TX_FAILED`
 * with the result `AUDITOR_INVALID`.
 */
export async function setAuditors(
  client: Client,
  accounts: readonly Uint8Array[],
  options: SendOptions & WaitOptions = {},
): Promise<ConfirmedReceipt> {
  await requireCharts(client, options)
  const auditors = [...new Set(accounts.map(toHex))].map(fromHex)
  return sendAndWait(
    client,
    { contract: 'charts', call: 'setAuditors', args: { auditors } },
    options,
  )
}
