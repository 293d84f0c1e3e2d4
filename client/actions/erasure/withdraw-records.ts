/** Withdraws misfiled records of either format. For the institution that keeps the chart. */
import { fromHex, toHex } from '../../../primitives/bytes.ts'
import { CHART_LIMITS, type WithdrawalReason } from '../../../primitives/calls/charts/charts.ts'
import { fetchRows } from '../../charts/log-pages.ts'
import type { Client, SignedOptions } from '../../create-client.ts'
import { invalidCall } from '../../invalid.ts'
import { resultOf } from '../../failed-call.ts'
import { withRoom } from '../../packs/chart-index.ts'
import { sendAndWait, type ConfirmedReceipt, type WaitOptions } from '../wait-for-receipt.ts'

export interface WithdrawalInput {
  readonly subject: Uint8Array
  /** 1 to 256. If one is not the subject's, none is withdrawn. */
  readonly records: readonly Uint8Array[]
  /** The patient sees it. */
  readonly reason: WithdrawalReason
}

/**
 * Closes all versions so far to everyone. Returns undefined if all were withdrawn or erased
 * already. Throws `UPGRADE_VOTE_MISSING`, and `CLIENT_TX_FAILED` with the result `RECORD_UNKNOWN`.
 */
export async function withdrawRecords(
  client: Client,
  { subject, records, reason }: WithdrawalInput,
  { until, waitMs, ...signed }: SignedOptions & WaitOptions = {},
): Promise<ConfirmedReceipt | undefined> {
  if (records.length === 0 || records.length > CHART_LIMITS.recordsPerCallMax) {
    const rule = `must have 1 to ${CHART_LIMITS.recordsPerCallMax} records`
    throw invalidCall('records', rule)
  }
  // It names a missing upgrade vote, or another institution's patient, before anything is sent.
  // No log reaches this position, so no row comes.
  await fetchRows(client, subject, 0xffff_ffff, signed)
  const args = { subject, records: [...new Set(records.map(toHex))].map(fromHex), reason }
  const call = { contract: 'charts', call: 'withdraw', args } as const
  const waiting = { ...(until && { until }), ...(waitMs !== undefined && { waitMs }) }
  try {
    return await withRoom(client, subject, signed, () =>
      sendAndWait(client, call, { ...signed, ...waiting, everywhere: true }),
    )
  } catch (error) {
    const result = resultOf(error)
    if (result === 'ALREADY_DONE' || result === 'CHART_ERASED') return undefined
    throw error
  }
}
