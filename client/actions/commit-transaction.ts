/** Sends a signed transaction and waits for its commit, usually in one request. */
import { toHex } from '../../primitives/bytes.ts'
import type { Transaction } from '../../primitives/transaction.ts'
import type { Client } from '../create-client.ts'
import { namingTransaction } from '../errors.ts'
import { waitForReceipt } from './wait-for-receipt.ts'

export const COMMIT_WAIT_MS = 10_000

/** Returns the height. Safe to repeat. Throws as `waitForReceipt` does. */
export async function commitTransaction(
  client: Client,
  transaction: Transaction,
  signal?: AbortSignal,
): Promise<number> {
  const abort = signal === undefined ? {} : { signal }
  const { status, height } = await namingTransaction(toHex(transaction.id), () =>
    client.call(
      'tx_send',
      { transaction: toHex(transaction.bytes), wait: 'committed', timeoutMs: COMMIT_WAIT_MS },
      { timeoutMs: 2 * COMMIT_WAIT_MS, ...abort },
    ),
  )
  if ((status === 'committed' || status === 'final') && height !== null) return height
  const waiting = { until: 'committed', resend: transaction, ...abort } as const
  return (await waitForReceipt(client, transaction.id, waiting)).height
}
