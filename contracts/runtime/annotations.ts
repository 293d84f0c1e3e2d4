/**
 * Index rows that execution produces beside a receipt. They are in no hash and no proof, so the
 * sender cannot get them. Every node derives the same rows, and a replay derives them again.
 */
import type { Receipt } from '../../primitives/receipt.ts'
import type { IndexRow } from './contract.ts'

const rowsByReceipt = new WeakMap<Receipt, readonly IndexRow[]>()

export function withAnnotations(receipt: Receipt, rows: readonly IndexRow[] | undefined): Receipt {
  if (rows !== undefined) rowsByReceipt.set(receipt, rows)
  return receipt
}

/** For the very object that execution returned. A decoded receipt has none. */
export const annotationsOf = (receipt: Receipt): readonly IndexRow[] =>
  rowsByReceipt.get(receipt) ?? []
