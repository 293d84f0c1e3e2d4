/** Tells a patient how many more times she can dispute each of her bills. */
import type { Bill } from '../client/types.ts'
import { disputesLeftTo } from '../../../contracts/claims/version-2.ts'
import { protocolAt } from '../../../contracts/membership/protocol.ts'
import type { Reader } from '../../../contracts/runtime/table.ts'
import { remoteState } from '../../../datasets/remote-state.ts'
import { fromHex } from '../../../primitives/bytes.ts'
import { NO_END } from '../../../primitives/calls/directives/directives.ts'
import { AUTHORITY_PROTOCOL } from '../../../primitives/protocol.ts'
import type { GatewayContext } from '../../../gateway/core/context.ts'

/** A bill without a dispute has all of them left, and needs no proof. */
export function counted(reader: Reader, bill: Bill): Bill {
  if (bill.dispute === null || protocolAt(reader, NO_END) < AUTHORITY_PROTOCOL) return bill
  const leftTo = (member: number): number => disputesLeftTo(reader, fromHex(bill.id), member)
  return { ...bill, disputesLeft: leftTo(bill.provider) + leftTo(bill.payer) }
}

export const withDisputesLeft = (
  { institution, signal }: GatewayContext,
  bills: readonly Bill[],
): Promise<Bill[]> =>
  remoteState(institution.client, 'linearizable', { signal }).readEach(bills, counted)
