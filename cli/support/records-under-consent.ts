/** Finds the records that a consent opens to a clinician, from their descriptors. */
import { readChart } from '../../client/actions/read-chart.ts'
import type { ChartContents } from '../../client/charts/types.ts'
import type { Client } from '../../client/create-client.ts'
import { toHex } from '../../primitives/bytes.ts'
import type { Purpose } from '../../primitives/calls/purposes.ts'
import { errorCode } from '../../primitives/error.ts'
import { detailsOf } from './audit-details-file.ts'
import type { DetailsOptions } from './audit-details-file.ts'
import { say } from './output.ts'

export interface ConsentListOptions extends DetailsOptions {
  readonly subject?: Uint8Array
  readonly purpose: Purpose
  readonly json?: boolean
}

/**
 * Lists under a consent what `refusal` kept from the caller. Throws `refusal` if no consent allows
 * it, without a request on the ledger.
 */
export async function recordsUnderConsent(
  client: Client,
  options: ConsentListOptions,
  refusal: unknown,
): Promise<ChartContents> {
  const { subject, purpose } = options
  if (subject === undefined || errorCode(refusal) !== 'RPC_NOT_FOUND') throw refusal
  const asked = { subject: toHex(subject), purpose, consistency: 'linearizable' } as const
  const { actions } = await client.callSigned('chart_access', asked).catch((error: unknown) => {
    if (!['RPC_METHOD_UNKNOWN', 'UPGRADE_VOTE_MISSING'].includes(errorCode(error) ?? ''))
      throw error
    // Until the vote, the command fails with the code that it had in 0.1.0.
    say('note: listing under a consent needs the vote of `stele member upgrade`, which is missing')
    throw refusal
  })
  const action = (['query', 'read'] as const).find((each) => actions.includes(each))
  if (action === undefined) throw refusal
  const details = detailsOf({ reason: 'list the records', ...options })
  return readChart(
    client,
    { subject, purpose, details, action, part: 'descriptor' },
    { partial: true },
  )
}
