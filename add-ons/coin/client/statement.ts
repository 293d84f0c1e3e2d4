/** An account's balance, statement and held payments, proven against the ledger. */
import { equalBytes, toHex } from '../../../primitives/bytes.ts'
import { balanceRow, changesOf, COIN_LIMITS, coinKeys } from '../../../primitives/calls/coin.ts'
import { escrowRow, movementRow, pageRow, POOL, supplyRow } from '../../../primitives/calls/coin.ts'
import type { Movement, MovementReason } from '../../../primitives/calls/coin.ts'
import { decode, type Schema } from '../../../primitives/codec.ts'
import { formatCsvRecord } from '../../../primitives/csv-writer.ts'
import type { Client } from '../../../client/create-client.ts'
import { causeOf } from '../../../client/failed-call.ts'
import { provenRow } from '../../../client/features/index.ts'
import { provenAccounts, provenValues } from '../../../client/proven-rows.ts'
import { coinError } from './errors.ts'
import { whileOpen } from './payments.ts'

/** A member's number, `pool`, a coin account in hex, or null for coins that are made or burned. */
export type CoinParty = number | string | null

export interface StatementLine {
  readonly timeMs: number
  readonly reason: MovementReason
  readonly party: CoinParty
  readonly amount: number
  /** What it did to this balance. Some steps of an escrow change only the other party's. */
  readonly change: number
  readonly balance: number
  /** In hex. For a fee it is the month, as 2026-03, and for an escrow its id. */
  readonly reference: string
}

export interface HeldPayment {
  readonly escrow: string
  readonly party: CoinParty
  readonly isPayer: boolean
  readonly amount: number
  /** Null for a study's reward, which ends with the study's request. */
  readonly untilMs: number | null
  /** The salted commitment. Null if a contract, and not the payer, releases the coins. */
  readonly service: string | null
}

export interface CoinStatement {
  readonly balance: number
  /** Oldest first. */
  readonly lines: readonly StatementLine[]
  /** How many older lines were left out. */
  readonly omitted: number
  /** Those among `lines` that are still held. */
  readonly held: readonly HeldPayment[]
}

async function rows<T>(client: Client, keys: Uint8Array[], schema: Schema<T>): Promise<T[]> {
  const behind = (): Error => coinError('COIN_NODE_BEHIND', 'a node is behind')
  // A node refuses to prove a movement that it does not have yet.
  const valueOf = await provenValues(client, keys, {}).catch((error: unknown) => {
    throw causeOf(error) === 'RPC_NOT_FOUND' ? behind() : error
  })
  if (keys.some((key) => valueOf(key) === undefined)) throw behind()
  return keys.map((key) => decode(schema, valueOf(key)!))
}

function referenceOf({ reason, reference }: Movement): string {
  if (reason !== 'fee') return toHex(reference)
  const month = String(Number.parseInt(toHex(reference.subarray(0, 4)), 16))
  return `${month.slice(0, 4)}-${month.slice(4)}`
}

/**
 * Of the client's own account; an institution may name any. `last` keeps only the newest lines.
 * Throws `COIN_ACCOUNT_CLOSED`.
 */
export async function getStatement(
  client: Client,
  { account = client.signer().id, last = Infinity }: { account?: Uint8Array; last?: number } = {},
): Promise<CoinStatement> {
  const row = await whileOpen(client, provenRow(client, coinKeys.balances(account), balanceRow))
  if (row === undefined) return { balance: 0, lines: [], omitted: 0, held: [] }
  const { pageSize } = COIN_LIMITS
  const omitted = Math.max(0, row.pages * pageSize + row.recent.length - last)
  const first = Math.floor(omitted / pageSize)
  const keys = Array.from({ length: row.pages - first }, (_, i) =>
    coinKeys.pages(account, first + i),
  )
  const ids = [...(await rows(client, keys, pageRow)).flat(), ...row.recent].slice(
    omitted % pageSize,
  )
  const movements = await rows(client, ids.map(coinKeys.movements), movementRow)

  const isOwn = (id: Uint8Array | null): boolean => id !== null && equalBytes(id, account)
  const otherOf = ({ from, to }: Pick<Movement, 'from' | 'to'>) => (isOwn(from) ? to : from)
  const others = movements.map(otherOf).filter((id) => id !== null)
  const accounts = await provenAccounts(client, others, {})
  const partyOf = (id: Uint8Array | null): CoinParty => {
    if (id === null || equalBytes(id, POOL)) return id && 'pool'
    const found = accounts.get(toHex(id))
    return found?.kind === 'institution' ? found.member : toHex(id)
  }

  let next = Number(row.balance)
  const newestFirst = movements.toReversed().map((movement): StatementLine => {
    const { reason, from, to, amount, timeMs } = movement
    const [ofFrom, ofTo] = changesOf(movement).map(Number) as [number, number]
    const change = (isOwn(from) ? ofFrom : 0) + (isOwn(to) ? ofTo : 0)
    const balance = next
    next -= change
    const party = partyOf(otherOf(movement))
    const reference = referenceOf(movement)
    return {
      timeMs: Number(timeMs),
      reason,
      party,
      amount: Number(amount),
      change,
      balance,
      reference,
    }
  })

  const ended = new Set(
    movements.filter(({ reason }) => reason === 'release' || reason === 'refund').map(referenceOf),
  )
  const open = movements.filter((each) => each.reason === 'hold' && !ended.has(referenceOf(each)))
  const escrows = await rows(
    client,
    open.map((each) => coinKeys.escrows(each.reference)),
    escrowRow,
  )
  const held = escrows.map((escrow, i): HeldPayment => ({
    escrow: referenceOf(open[i]!),
    party: partyOf(otherOf(escrow)),
    isPayer: isOwn(escrow.from),
    amount: Number(escrow.amount),
    untilMs: escrow.untilMs > Number.MAX_SAFE_INTEGER ? null : Number(escrow.untilMs),
    service: escrow.service && toHex(escrow.service),
  }))
  return { balance: Number(row.balance), lines: newestFirst.toReversed(), omitted, held }
}

/** The figures that every account may read. */
export async function getSupply(
  client: Client,
): Promise<Record<'minted' | 'burned' | 'pool', number>> {
  const [supply, pool] = await Promise.all([
    provenRow(client, coinKeys.supply(), supplyRow),
    provenRow(client, coinKeys.balances(POOL), balanceRow),
  ])
  const { minted = 0n, burned = 0n } = supply ?? {}
  return { minted: Number(minted), burned: Number(burned), pool: Number(pool?.balance ?? 0n) }
}

/** A heading, and one row of text for each line. */
export function statementRows(
  { lines }: Pick<CoinStatement, 'lines'>,
  nameOf: (member: number) => string,
): string[][] {
  const cellsOf = ({
    timeMs,
    reason,
    party,
    amount,
    change,
    balance,
    reference,
  }: StatementLine) => {
    const name = typeof party === 'number' ? nameOf(party) : (party ?? '')
    return [new Date(timeMs).toISOString(), reason, name, amount, change, balance, reference].map(
      String,
    )
  }
  const heading = ['time', 'reason', 'party', 'amount', 'change', 'balance', 'reference']
  return [heading, ...lines.map(cellsOf)]
}

/** No cell runs as a formula in a spreadsheet. */
export const statementCsv = (...args: Parameters<typeof statementRows>): string =>
  statementRows(...args)
    .map(formatCsvRecord)
    .join('')
