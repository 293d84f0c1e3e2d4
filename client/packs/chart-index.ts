/** Has the ledger index the rows that a large import, or an earlier protocol, left in a chart. */
import type { SendOptions } from '../actions/send-transaction.ts'
import { sendAndWait } from '../actions/wait-for-receipt.ts'
import type { Client } from '../create-client.ts'
import { resultOf } from '../failed-call.ts'

/** More calls than the longest backlog needs. */
const CALLS_MAX = 256

/**
 * Sends `advanceIndex` until all of a chart's rows are indexed. The custodian or the patient must
 * sign. Returns false if there was nothing to do, or before protocol 3.
 */
export async function catchUpIndex(
  client: Client,
  subject: Uint8Array,
  options: SendOptions = {},
): Promise<boolean> {
  const args = { subject, volumeBytes: null }
  for (let calls = 0; calls < CALLS_MAX; calls++) {
    try {
      await sendAndWait(client, { contract: 'charts', call: 'advanceIndex', args }, options)
    } catch (error) {
      if (['ALREADY_DONE', 'CALL_UNKNOWN'].includes(resultOf(error) ?? '')) return calls > 0
      throw error
    }
  }
  return true
}

/** Runs a call that appends to a chart. If unindexed rows have filled it, indexes them and retries. */
export async function withRoom<T>(
  client: Client,
  subject: Uint8Array,
  options: SendOptions,
  append: () => Promise<T>,
): Promise<T> {
  try {
    return await append()
  } catch (error) {
    if (resultOf(error) === 'CHART_FULL' && (await catchUpIndex(client, subject, options)))
      return append()
    throw error
  }
}
