/**
 * How contracts move coins. A contract spreads `COIN_WRITES` into its permissions and `COIN_FAULTS`
 * into its codes, asks for a fault in its `check`, and moves the coins in its `apply`. It must
 * itself make sure that the payer agrees, and that it pays only once.
 */
import { equalBytes } from '../../primitives/bytes.ts'
import { COIN_LIMITS } from '../../primitives/calls/coin.ts'
import type { Escrow } from '../../primitives/calls/coin.ts'
import { BLOCK_DAY_MS } from '../../primitives/time.ts'
import { settingsOf } from '../features/tables.ts'
import { accounts } from '../identity/accounts.ts'
import { readMember, takesPart } from '../membership/members.ts'
import type { ApplyContext, CheckContext } from '../runtime/contract.ts'
import type { Reader } from '../runtime/table.ts'
import type { COIN_FAULTS } from './codes.ts'
import { balanceOf, record } from './movements.ts'
import { escrows } from './tables.ts'

export { COIN_WRITES } from '../runtime/permissions.ts'
export { COIN_FAULTS } from './codes.ts'

export type CoinFault = keyof typeof COIN_FAULTS
/** `from` and `to` are accounts. */
export type EscrowTerms = Pick<Escrow, 'from' | 'to' | 'amount' | 'untilMs'>

/** The account that holds a member's coins. Undefined if it is no member, or has left. */
export const accountOfMember = (reader: Reader, member: number): Uint8Array | undefined =>
  takesPart(reader, member) ? readMember(reader, member)!.account : undefined

export const isAmount = (amount: bigint): boolean => amount >= 1n && amount <= COIN_LIMITS.mintedMax

/** A member that has left could never spend the coins. */
function canReceive(reader: Reader, id: Uint8Array): boolean {
  const account = reader.get(accounts, id)
  return account?.kind === 'coin' || (account?.kind === 'institution' && !account.suspended)
}

export function spendFault(
  reader: Reader,
  from: Uint8Array,
  amount: bigint,
): CoinFault | undefined {
  if (settingsOf(reader, 'coin') === undefined) return 'FEATURE_OFF'
  if (!isAmount(amount)) return 'COIN_AMOUNT_INVALID'
  return balanceOf(reader, from) < amount ? 'COIN_BALANCE_LOW' : undefined
}

export function transferFault(
  reader: Reader,
  from: Uint8Array,
  to: Uint8Array,
  amount: bigint,
): CoinFault | undefined {
  const isPayee = !equalBytes(from, to) && canReceive(reader, to)
  return spendFault(reader, from, amount) ?? (isPayee ? undefined : 'COIN_ACCOUNT_INVALID')
}

/** `reference` is 32 bytes that both statements show, such as the id of a claim. */
export function transfer(
  context: ApplyContext,
  from: Uint8Array,
  to: Uint8Array,
  amount: bigint,
  reason: 'payment' | 'reward' | 'claim' | 'order',
  reference: Uint8Array,
): void {
  record(context, { reason, from, to, amount, reference })
}

/** An id serves once, also after its escrow has ended. Make it a hash with a domain of your own. */
export function lockFault(
  context: CheckContext,
  id: Uint8Array,
  { from, to, amount, untilMs }: EscrowTerms,
): CoinFault | undefined {
  if (context.get(escrows, id) !== undefined) return 'COIN_REFERENCE_USED'
  const leftMs = untilMs - context.block.timeMs
  const isTimeout = leftMs > 0n && leftMs <= BigInt(COIN_LIMITS.holdDaysMax) * BLOCK_DAY_MS
  return (
    transferFault(context, from, to, amount) ?? (isTimeout ? undefined : 'COIN_TIMEOUT_INVALID')
  )
}

/** Only the coin's own calls give `service`. They release no escrow that lacks it. */
export function lock(
  context: ApplyContext,
  id: Uint8Array,
  { from, to, amount, untilMs }: EscrowTerms,
  service: Uint8Array | null = null,
): void {
  context.put(escrows, [id], { from, to, amount, untilMs, service, state: 'held' })
  record(context, { reason: 'hold', from, to, amount, reference: id })
}

/** From its timeout on, an escrow can be refunded without the contract that locked it. */
export const isHeld = (reader: Reader, id: Uint8Array): boolean =>
  reader.get(escrows, id)?.state === 'held'

function end(context: ApplyContext, id: Uint8Array, reason: 'release' | 'refund'): boolean {
  const escrow = context.get(escrows, id)
  if (escrow?.state !== 'held') return false
  const { from, to, amount } = escrow
  context.put(escrows, [id], { ...escrow, state: reason === 'release' ? 'released' : 'refunded' })
  record(context, { reason, from, to, amount, reference: id })
  return true
}

/** Pays the payee. Returns false, and does nothing, if the coins are no longer held. */
export const release = (context: ApplyContext, id: Uint8Array): boolean =>
  end(context, id, 'release')

/** Pays the payer back. Returns false, and does nothing, if the coins are no longer held. */
export const refund = (context: ApplyContext, id: Uint8Array): boolean => end(context, id, 'refund')
