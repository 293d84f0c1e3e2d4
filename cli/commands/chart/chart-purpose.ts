/** Takes the purpose of a reading from the patient's consent, when the command line names none. */
import type { Client } from '../../../client/create-client.ts'
import { listChartPurposes } from '../../../client/portal/purposes.ts'
import type { Purpose } from '../../../primitives/calls/purposes.ts'
import { errorCode } from '../../../primitives/error.ts'
import { say } from '../../support/output.ts'
import { usage } from '../../support/usage.ts'

/** Treatment, unless consent and policy allow only other purposes. */
export async function purposeFromConsent(
  client: Client,
  subjects: readonly Uint8Array[],
): Promise<Purpose> {
  const fitting = await listChartPurposes(client, subjects).catch((error: unknown): Purpose[] => {
    // A suspended or limited account may not ask. Its request gets the ledger's own decision.
    if (!['RPC_UNAUTHENTICATED', 'RPC_FORBIDDEN'].includes(errorCode(error) ?? '')) throw error
    return []
  })
  const [purpose = 'TREAT'] = fitting
  if (purpose === 'TREAT') return purpose
  if (fitting.length > 1)
    throw usage(`the patient shares for several purposes; give --purpose ${fitting.join(' or ')}`)
  say(`note: reading for the purpose ${purpose}, the only one that consent and policy allow`)
  return purpose
}
