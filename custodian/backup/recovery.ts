/** Announces, inspects and ends a key recovery on the ledger (docs/operators/keys.md#key-shares-recovery-and-succession). */
import { sendAndWait } from '../../client/actions/wait-for-receipt.ts'
import type { Client } from '../../client/create-client.ts'
import { resultOf } from '../../client/failed-call.ts'
import { fromHex, toHex, u32Bytes } from '../../primitives/bytes.ts'
import { keyRecoveryBytes } from '../../primitives/calls/charts/charts.ts'
import { recoveryApproval } from '../../primitives/calls/recovery-approval.ts'
import { SteleError } from '../../primitives/error.ts'
import { hash } from '../../primitives/hash.ts'
import { AUTHORITY_PROTOCOL, runsProtocol } from '../../primitives/protocol.ts'
import type { RpcCustodyStatus, RpcMembership } from '../../primitives/rpc-types.ts'
import { createSigner } from '../../primitives/signature.ts'
import { sealPublicKey } from '../../privacy/seal.ts'
import type { SealKeyPair } from '../../privacy/seal.ts'

export type Recovery = NonNullable<RpcCustodyStatus['members'][number]['recovery']>

/**
 * The key to which shares are released. It is derived from the governance key and stored nowhere,
 * so it is as safe as that key, and it survives the loss of the new folder too.
 */
export function recoveryKeys(
  governance: Uint8Array,
  chain: Uint8Array,
  number: number,
): SealKeyPair {
  const secretKey = hash('recovery-key', chain, u32Bytes(number), governance)
  return { secretKey, publicKey: sealPublicKey(secretKey) }
}

/** Whether there is a recovery that has not ended yet. Its delay may still be running. */
export const isOpen = (recovery: Recovery | null, nowMs: number): recovery is Recovery =>
  recovery !== null && nowMs < recovery.until

/** Reads the member's newest recovery, even if it has ended. Null if there never was one. */
export async function newestRecovery(client: Client, member: number): Promise<Recovery | null> {
  const { members } = await client.callSigned('custody_status', { consistency: 'linearizable' })
  return members.find((each) => each.member === member)?.recovery ?? null
}

/** Computes the text that members put in their ballots to waive this recovery's delay. */
export const approvalText = (client: Client, member: number, { number, key }: Recovery): string =>
  toHex(recoveryApproval(client.chain.id, member, number, fromHex(key)))

/** Ends the delay if the members have voted for that, and returns the recovery as it is then. */
async function endDelayIfVoted(
  client: Client,
  member: number,
  recovery: Recovery,
): Promise<Recovery> {
  // `from` is the time at which the delay ends.
  if (recovery.from <= client.nowMs()) return recovery
  const membership = await client.call('cluster_membership', {})
  const approval = approvalText(client, member, recovery)
  const passedProposal = membership.proposals.find(
    ({ state, ballots }) =>
      state === 'passed' &&
      ballots.filter(({ text }) => text === approval).length >= membership.needed,
  )
  if (passedProposal === undefined || !canEndDelay(membership)) return recovery
  const args = { proposal: fromHex(passedProposal.proposal) }
  await sendAndWait(client, { contract: 'charts', call: 'endRecoveryDelay', args }).catch(
    (error: unknown) => {
      // This refusal is ignored: an earlier run has ended the delay, and this clock is behind.
      if (resultOf(error) !== 'RECOVERY_NOT_WAITING') throw error
    },
  )
  return (await newestRecovery(client, member))!
}

/** Whether the network's protocol lets the members waive a recovery's delay by a vote. */
export const canEndDelay = (membership: RpcMembership): boolean =>
  runsProtocol(membership, AUTHORITY_PROTOCOL)

/** Returns the open recovery, or announces one. Throws `CUSTODY_OTHER_RECOVERY`. */
export async function openRecovery(
  client: Client,
  member: number,
  governance: Uint8Array,
): Promise<{ readonly recovery: Recovery; readonly keys: SealKeyPair; readonly isNew: boolean }> {
  const chain = client.chain.id
  const newest = await newestRecovery(client, member)
  const next = (newest?.number ?? 0) + 1
  if (isOpen(newest, client.nowMs())) {
    const keys = recoveryKeys(governance, chain, newest.number)
    if (toHex(keys.publicKey) === newest.key)
      return { recovery: await endDelayIfVoted(client, member, newest), keys, isNew: false }
    throw new SteleError({
      code: 'CUSTODY_OTHER_RECOVERY',
      message: 'a recovery is open that this command did not start with this governance key',
      details: { number: newest.number, from: new Date(newest.from).toISOString() },
    })
  }
  const keys = recoveryKeys(governance, chain, next)
  const key = keys.publicKey
  const signature = createSigner(governance).sign(keyRecoveryBytes(chain, member, next, key))
  const args = { number: next, key, signature }
  await sendAndWait(client, { contract: 'charts', call: 'startRecovery', args })
  // The vote on a rebuild comes before the announcement.
  const announced = (await newestRecovery(client, member))!
  return { recovery: await endDelayIfVoted(client, member, announced), keys, isNew: true }
}

/** Ends the recovery with this number on the ledger. */
export async function endRecovery(client: Client, number: number): Promise<void> {
  await sendAndWait(client, { contract: 'charts', call: 'endRecovery', args: { number } })
}
