/** Has the ledger drop the dealings that completing a compaction has left, such as those from before protocol 6. */
import { sendAndWait } from '../../client/actions/wait-for-receipt.ts'
import type { Client, SignedOptions } from '../../client/create-client.ts'
import { resultOf } from '../../client/failed-call.ts'
import { dropCursors } from '../../contracts/charts/compaction-tables.ts'
import { remoteState } from '../../datasets/remote-state.ts'
import { LEAN_STATE_PROTOCOL, runsProtocol } from '../../primitives/protocol.ts'
import type { Queue } from './open-compactions.ts'

/** Sends one `dropDealings` if the queue needs one. Returns whether it did, so that more may be left. */
export async function dropSomeDealings(
  client: Client,
  { enroller, first }: Queue,
  options: SignedOptions,
): Promise<boolean> {
  if (first === 0) return false
  const state = remoteState(client, 'linearizable', options)
  const cursor = await state.read((reader) => reader.get(dropCursors, enroller))
  if ((cursor?.position ?? 0) >= first) return false
  if (!runsProtocol(await client.call('cluster_membership', {}, options), LEAN_STATE_PROTOCOL))
    return false
  try {
    const call = { contract: 'charts', call: 'dropDealings', args: { enroller } } as const
    await sendAndWait(client, call, options)
    return true
  } catch (error) {
    // Another call has taken the last step meanwhile.
    if (resultOf(error) !== 'COMPACTION_STATE_WRONG') throw error
    return false
  }
}
