/** Puts staff into the groups that a patient's directive can name. */
import { groupId } from '../../../primitives/calls/directives/directives.ts'
import type { Client } from '../../create-client.ts'
import { groupReference } from '../../directives/choices.ts'
import { explainMissingVote } from '../../failed-call.ts'
import type { SendOptions } from '../send-transaction.ts'
import { sendAndWait } from '../wait-for-receipt.ts'
import type { ConfirmedReceipt, WaitOptions } from '../wait-for-receipt.ts'

export interface GroupMembership {
  readonly account: Uint8Array
  /** A FHIR reference such as `CareTeam/7`. A plain name means `Group/NAME`. */
  readonly group: string
}

/** The client signs as the institution that enrolled the account. Throws `UPGRADE_VOTE_MISSING`. */
export function addToGroup(
  client: Client,
  { account, group, untilMs }: GroupMembership & { readonly untilMs: number },
  options: SendOptions & WaitOptions = {},
): Promise<ConfirmedReceipt> {
  const args = { account, group: groupId(groupReference(group)), until: BigInt(untilMs) }
  return sendAndWait(client, { contract: 'identity', call: 'setGroup', args }, options).catch(
    explainMissingVote,
  )
}

/** Does nothing if the account is not in the group. */
export function removeFromGroup(
  client: Client,
  membership: GroupMembership,
  options: SendOptions & WaitOptions = {},
): Promise<ConfirmedReceipt> {
  return addToGroup(client, { ...membership, untilMs: 0 }, options)
}
