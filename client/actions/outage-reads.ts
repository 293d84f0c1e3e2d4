/** Governs whether a hospital reads its own charts in an outage, for how long, and who is kept out. */
import { toHex } from '../../primitives/bytes.ts'
import { OUTAGE_READING_MS, outageRenewalBytes } from '../../primitives/calls/outages.ts'
import { outageSwitch, outageSwitchBytes, outageSwitchKey } from '../../primitives/calls/outages.ts'
import { decode } from '../../primitives/codec.ts'
import { errorCode, SteleError } from '../../primitives/error.ts'
import { runsProtocol, OUTAGES_PROTOCOL } from '../../primitives/protocol.ts'
import type { Signer } from '../../primitives/signature.ts'
import { HOUR_MS } from '../../primitives/time.ts'
import type { Client, SignedOptions } from '../create-client.ts'
import { resultOf } from '../failed-call.ts'
import { bytesOf } from '../hex.ts'
import { invalidCall } from '../invalid.ts'
import { atOwnNode } from '../packs/own-node.ts'
import { getStateProof } from './get-state-proof.ts'
import type { SendOptions } from './send-transaction.ts'
import { sendAndWait } from './wait-for-receipt.ts'
import type { ConfirmedReceipt, WaitOptions } from './wait-for-receipt.ts'

/** A member's switch for reading in an outage. */
export interface OutageReads {
  readonly isOn: boolean
  /** How often it was changed. */
  readonly revision: number
}

/** A reader who is barred, or a patient's chart that is closed, for reads in an outage. */
export interface OutageRestriction {
  readonly kind: 'reader' | 'chart'
  readonly account: Uint8Array
}

export interface ListedOutageRestriction extends OutageRestriction {
  /** Who set it, and when. */
  readonly officer: Uint8Array
  readonly timeMs: number
}

/** Proves whether a member reads its own charts in an outage. Any account may ask. */
export async function getOutageReads(
  client: Client,
  { member }: { readonly member: number },
  options: SignedOptions = {},
): Promise<OutageReads> {
  const { value } = await getStateProof(client, { key: outageSwitchKey(member) }, options).catch(
    async (error: unknown) => {
      // Before protocol 6 there is no switch, and only institutions get a proof of that.
      if (errorCode(error) !== 'RPC_FORBIDDEN') throw error
      const membership = await client.call('cluster_membership', {}, options)
      if (runsProtocol(membership, OUTAGES_PROTOCOL)) throw error
      return { value: undefined }
    },
  )
  if (value === undefined) return { isOn: false, revision: 0 }
  const { on, revision } = decode(outageSwitch, value)
  return { isOn: on, revision }
}

function explainMissingVote(cause: unknown): never {
  if (resultOf(cause) !== 'CALL_UNKNOWN') throw cause
  const message = 'reading in an outage needs protocol 6; the members run `stele member upgrade`'
  throw new SteleError({ code: 'UPGRADE_VOTE_MISSING', message, cause })
}

/**
 * Turns reading in an outage on or off, and is safe to repeat. The client signs as the institution.
 * There is no `receipt` if the switch stood so already. Throws `UPGRADE_VOTE_MISSING`.
 */
export async function setOutageReads(
  client: Client,
  { on, governanceKey }: { readonly on: boolean; readonly governanceKey: Signer },
  options: SendOptions & WaitOptions = {},
): Promise<OutageReads & { readonly receipt?: ConfirmedReceipt }> {
  const { account, signal } = options
  const signed = { ...(account && { account }), ...(signal && { signal }) }
  const params = { account: toHex(client.signer(account).id), consistency: 'linearizable' } as const
  const { member } = await client.callSigned('identity_account', params, signed)
  const before = await getOutageReads(client, { member }, signed)
  // A first "off" is recorded too, so that the signature from `stele setup` can no longer be sent.
  if (before.isOn === on && before.revision > 0) return before
  const change = { revision: before.revision + 1, on }
  const args = { change, signature: governanceKey.sign(outageSwitchBytes(change)) }
  const call = { contract: 'emergency', call: 'switchOutageReads', args } as const
  const receipt = await sendAndWait(client, call, options).catch(explainMissingVote)
  return { isOn: on, revision: change.revision, receipt }
}

/**
 * Lets the hospital go on reading in the present outage, for at most 72 hours from now. It needs only
 * the signer's own node, and never shortens the time.
 */
export async function renewOutageReads(
  client: Client,
  {
    governanceKey,
    hours = OUTAGE_READING_MS / HOUR_MS,
  }: { readonly governanceKey: Signer; readonly hours?: number },
  options: SignedOptions = {},
): Promise<{ readonly sinceMs: number; readonly untilMs: number }> {
  if (!(hours > 0 && hours * HOUR_MS <= OUTAGE_READING_MS))
    throw invalidCall('hours', `must be above 0, and at most ${OUTAGE_READING_MS / HOUR_MS}`)
  const { node, member, sinceMs } = await atOwnNode(client, async (node) => ({
    node,
    ...(await node.callSigned('outage_status', {}, options)),
  }))
  if (sinceMs === null) {
    const message = 'there is no outage, so nothing needs a renewal'
    throw new SteleError({ code: 'OUTAGE_READ_REFUSED', message, details: { reason: 'healthy' } })
  }
  const untilMs = Math.floor(client.nowMs() + hours * HOUR_MS)
  const bytes = outageRenewalBytes(client.chain.id, { member, sinceMs, untilMs })
  const signature = toHex(governanceKey.sign(bytes))
  const renewed = await node.callSigned('outage_renew', { untilMs, signature }, options)
  return { sinceMs, untilMs: renewed.untilMs ?? untilMs }
}

/**
 * Bars a reader or closes a chart for reads in an outage, or with `on: false` lifts that. It is for a
 * privacy officer, and needs only her hospital's node.
 */
export async function restrictOutageReads(
  client: Client,
  { kind, account, on }: OutageRestriction & { readonly on: boolean },
  options: SignedOptions = {},
): Promise<void> {
  const params = { kind, account: toHex(account), on }
  await atOwnNode(client, (node) => node.callSigned('outage_restrict', params, options))
}

/** Lists the restrictions of the signing privacy officer's hospital. It needs only that hospital's node. */
export async function listOutageRestrictions(
  client: Client,
  options: SignedOptions = {},
): Promise<ListedOutageRestriction[]> {
  const { items } = await atOwnNode(client, (node) =>
    node.callSigned('outage_restrictions', {}, options),
  )
  return items.map((item) => ({
    ...item,
    account: bytesOf('account', item.account, 32),
    officer: bytesOf('officer', item.officer, 32),
  }))
}
