/** Whether everything of a patient is erased for good. */
import { listErasures } from '../../client/actions/erase.ts'
import { fromHex } from '../../primitives/bytes.ts'
import type { GatewayContext } from './context.ts'

/** When her chart closed. Undefined unless that erasure is final. */
export async function findErasureMs(
  { institution }: GatewayContext,
  account: string,
): Promise<number | undefined> {
  const subject = fromHex(account)
  // Asking the custodian is cheap, but it also lacks a tag key after a restore.
  if ((await institution.door.tagKey(subject)) !== undefined) return undefined
  const erasures = await listErasures(institution.client, { subject })
  return erasures.find(({ all, waiting }) => all && !waiting)?.timeMs
}

export const isErased = async (context: GatewayContext, account: string): Promise<boolean> =>
  (await findErasureMs(context, account)) !== undefined
