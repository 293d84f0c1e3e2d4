/** Whether everything of a patient is erased for good. */
import { listErasures } from '../../client/actions/erasure/erase.ts'
import { fromHex } from '../../primitives/bytes.ts'
import type { GatewayContext } from './context.ts'

/** Returns when the patient's whole chart was erased, or undefined unless that erasure is final. */
export async function findErasureMs(
  { institution }: GatewayContext,
  account: string,
): Promise<number | undefined> {
  const subject = fromHex(account)
  // An erasure destroys the tag key, so a patient who still has one is not erased. A restore can
  // lose the key too, so without one we ask the ledger.
  if ((await institution.custodian.tagKey(subject)) !== undefined) return undefined
  const erasures = await listErasures(institution.client, { subject })
  return erasures.find(({ all, waiting }) => all && !waiting)?.timeMs
}

export const isErased = async (context: GatewayContext, account: string): Promise<boolean> =>
  (await findErasureMs(context, account)) !== undefined
