import { parseReceiptFile, type ReceiptFile } from '../../../client/ledger/receipt-file.ts'
import { SteleError } from '../../../primitives/error.ts'
import { readInput } from '../../../host/input-file.ts'

export { checkSaid } from '../../../client/ledger/receipt-file.ts'

/** A receipt bundle is at most a receipt, two headers, a certificate of 64 voters and two paths. */
const FILE_BYTES_MAX = 8 * 1024 * 1024

/**
 * Reads a receipt as people have it: what `stele tx receipt` or `tx_receipt` printed (JSON with `bundle`, bare or as a JSON-RPC result), the hex alone, or the bytes
 * themselves. Throws `RECEIPT_UNREADABLE` or `RECEIPT_NOT_FINAL`; whether the bytes prove anything is for `verifyReceipt`.
 */
export async function readReceiptFile(path: string): Promise<ReceiptFile> {
  const input = await readInput(path, FILE_BYTES_MAX)
  if ('rule' in input) throw new SteleError({ code: 'RECEIPT_UNREADABLE', message: 'the receipt file cannot be read', details: { path, rule: input.rule }, cause: input.cause })
  return parseReceiptFile(input.bytes, { path })
}
