/** Tells who may deposit the audit details of a read that was made in an outage. */
import { readAccount, readerOf } from '../../../contracts/index.ts'
import type { DecisionEvent } from '../../../primitives/calls/access.ts'
import type { Caller } from '../../../rpc/ports.ts'
import { committedReceipt } from '../../chain/chain-store.ts'
import type { NodeParts } from '../../runtime/node-parts.ts'

/** Whether the caller is the institution that has reported this decision for its reader. */
export function isReporter(
  { store, world }: Pick<NodeParts, 'store' | 'world'>,
  { request, requester }: DecisionEvent,
  { kind, member }: Caller,
): boolean {
  if (kind !== 'institution' || readAccount(readerOf(world.view()), requester)?.member !== member)
    return false
  const events = committedReceipt(store, request)?.receipt.events ?? []
  return events.some(({ contract, name }) => contract === 'access' && name === 'outageRead')
}
