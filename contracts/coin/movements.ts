/** The only writer of balances: records a movement, and lists it in the parties' statements. */
import { equalBytes, u32Bytes } from '../../primitives/bytes.ts'
import { changesOf, COIN_LIMITS } from '../../primitives/calls/coin.ts'
import type { BalanceRow, Movement } from '../../primitives/calls/coin.ts'
import { hash } from '../../primitives/hash.ts'
import type { ApplyContext } from '../runtime/contract.ts'
import type { Reader } from '../runtime/table.ts'
import { balances, movements, pages, supply } from './tables.ts'

export type Move = Omit<Movement, 'timeMs'>

const rowOf = (reader: Reader, account: Uint8Array): BalanceRow =>
  reader.get(balances, account) ?? { balance: 0n, pages: 0, recent: [] }

export const balanceOf = (reader: Reader, account: Uint8Array): bigint =>
  rowOf(reader, account).balance

export const supplyOf = (reader: Reader): { minted: bigint; burned: bigint } =>
  reader.get(supply) ?? { minted: 0n, burned: 0n }

export const isSame = (a: Uint8Array | null, b: Uint8Array | null): boolean =>
  a === null || b === null ? a === b : equalBytes(a, b)

/** Ids gather in the balance's row, so that a payment adds one row to the state and not three. */
function list(context: ApplyContext, account: Uint8Array, id: Uint8Array, change: bigint): void {
  const row = rowOf(context, account)
  const balance = row.balance + change
  const recent = [...row.recent, id]
  if (recent.length < COIN_LIMITS.pageSize)
    return context.put(balances, [account], { balance, pages: row.pages, recent })
  context.put(pages, [account, row.pages], recent)
  context.put(balances, [account], { balance, pages: row.pages + 1, recent: [] })
}

/** The next place in an account's statement, which is an id that no movement has yet. */
function nextId(reader: Reader, account: Uint8Array): Uint8Array {
  const row = rowOf(reader, account)
  return hash('coin-movement', account, u32Bytes(row.pages), u32Bytes(row.recent.length))
}

/** The caller has checked that the coins are there. */
export function record(
  context: ApplyContext,
  move: Move,
  id: Uint8Array = nextId(context, (move.from ?? move.to)!),
): void {
  const { from, to, amount } = move
  const [ofFrom, ofTo] = changesOf(move) as [bigint, bigint]
  context.put(movements, [id], { ...move, timeMs: context.block.timeMs })
  if (isSame(from, to)) return list(context, from!, id, ofFrom + ofTo)
  if (from !== null) list(context, from, id, ofFrom)
  if (to !== null) list(context, to, id, ofTo)
  if (from !== null && to !== null) return
  const { minted, burned } = supplyOf(context)
  if (from === null) context.put(supply, [], { minted: minted + amount, burned })
  else context.put(supply, [], { minted, burned: burned + amount })
}

/** Tells a retry from a reference that is used for something else. */
export function repeatFault(reader: Reader, id: Uint8Array, move: Move): string | undefined {
  const before = reader.get(movements, id)
  if (before === undefined) return undefined
  const isRetry =
    before.reason === move.reason && before.amount === move.amount && isSame(before.to, move.to)
  return isRetry ? 'COIN_DONE_ALREADY' : 'COIN_REFERENCE_USED'
}
