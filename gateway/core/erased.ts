/** Whether everything of a patient is erased for good. */
import { listErasures } from '../../client/actions/erase.ts'
import { fromHex } from '../../primitives/bytes.ts'
import type { GatewayContext } from './context.ts'

/** Asking the custodian is cheap, but it also lacks a tag key after a restore. */
export async function isErased({ institution }: GatewayContext, account: string): Promise<boolean> {
  const subject = fromHex(account)
  if ((await institution.door.tagKey(subject)) !== undefined) return false
  return (await listErasures(institution.client, { subject })).some(
    ({ all, waiting }) => all && !waiting,
  )
}
