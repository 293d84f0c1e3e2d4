/** The shared pool pays a provider for a member's approved cost. */
import { coinCalls, paymentId, POOL } from '../../primitives/calls/coin.ts'
import { call, pass, type Checked } from '../runtime/contract.ts'
import { refuse } from './codes.ts'
import { accountOfMember, isAmount, transfer } from './move-coins.ts'
import { settingsFor } from './minting.ts'
import { addMonths, monthAt, yearOf } from './months.ts'
import { balanceOf, isSame, record, repeatFault, type Move } from './movements.ts'
import { drawn, fees, movements } from './tables.ts'

interface Draw {
  readonly id: Uint8Array
  readonly move: Move
  readonly payee: Uint8Array
  readonly year: number
  readonly total: bigint
}

export const payFromPool = call({
  args: coinCalls.payFromPool,
  check(context, { account, provider, amount, cost }) {
    const found = settingsFor(context, 'approvers')
    if ('code' in found) return found
    if (provider === context.caller.member) return refuse('COIN_CALLER_INVALID')
    const payee = accountOfMember(context, provider)
    if (payee === undefined) return refuse('COIN_ACCOUNT_INVALID')
    if (!isAmount(amount)) return refuse('COIN_AMOUNT_INVALID')
    const id = paymentId(POOL, cost)
    const move: Move = { reason: 'pool', from: POOL, to: account, amount, reference: cost }
    const code = repeatFault(context, id, move)
    if (code !== undefined) return { code }
    const month = monthAt(context.block.timeMs)
    const paid =
      context.get(fees, account, month) ?? context.get(fees, account, addMonths(month, -1))
    if (paid === undefined) return refuse('COIN_FEE_UNPAID')
    const year = yearOf(month)
    const total = (context.get(drawn, account, year) ?? 0n) + amount
    const { poolPerCost, poolPerYear } = found.prepared
    if (amount > BigInt(poolPerCost) || total > BigInt(poolPerYear))
      return refuse('COIN_POOL_LIMIT')
    if (balanceOf(context, POOL) < amount) return refuse('COIN_POOL_LOW')
    return pass({ id, move, payee, year, total })
  },
  // The coins pass through the member's account, whose statement so shows what was drawn for it.
  apply(context, { account, amount, cost }, { id, move, payee, year, total }) {
    context.put(drawn, [account, year], total)
    record(context, move, id)
    transfer(context, account, payee, amount, 'payment', cost)
  },
})

/** Of the movement from the member to the provider. It follows from the bill, so a retry finds it. */
const onwardId = (cost: Uint8Array): Uint8Array => paymentId(paymentId(POOL, cost), cost)

/**
 * Refuses a paid bill for another provider, which version 1 took for a retry. A bill that version 1
 * paid has no such id, so its provider is not compared.
 */
export const payOneProvider = call({
  args: coinCalls.payFromPool,
  check(context, args) {
    const checked = payFromPool.check(context, args) as Checked<Draw>
    if (!('code' in checked) || checked.code !== 'COIN_DONE_ALREADY') return checked
    const paid = context.get(movements, onwardId(args.cost))
    const isOther = paid !== undefined && !isSame(paid.to, accountOfMember(context, args.provider)!)
    return isOther ? refuse('COIN_REFERENCE_USED') : checked
  },
  apply(context, { account, cost }, { id, move, payee, year, total }) {
    context.put(drawn, [account, year], total)
    record(context, move, id)
    record(context, { ...move, reason: 'payment', from: account, to: payee }, onwardId(cost))
  },
})
