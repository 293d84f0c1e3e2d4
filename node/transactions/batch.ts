import { array, bytes, struct } from '../../primitives/codec.ts'
import { TRANSACTION_LIMITS } from '../../primitives/transaction.ts'
import type { Transaction } from '../../primitives/transaction.ts'

/** A batch on the wire: at most 256 transactions, so that a byte names one of them, or 384 KiB (DESIGN §5.16). */
export const BATCH = { transactionsMax: 256, bytesMax: 384 * 1024 } as const

export const batchSchema = struct({ transactions: array(bytes({ max: TRANSACTION_LIMITS.transactionBytesMax }), { min: 1, max: BATCH.transactionsMax }) })

/** As many of the first as fit into a batch. */
export function firstBatch(transactions: readonly Transaction[]): readonly Transaction[] {
  let bytes = 0
  const end = transactions.findIndex((transaction, i) => i === BATCH.transactionsMax || (bytes += transaction.bytes.length) > BATCH.bytesMax)
  return end === -1 ? transactions : transactions.slice(0, end)
}
