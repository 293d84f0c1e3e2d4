/** The shared pool pays a provider for a member's approved cost. */
import { coinCalls, paymentId, POOL } from '../../primitives/calls/coin.ts'
import { call, pass } from '../runtime/contract.ts'
import { refuse } from './codes.ts'
import { accountOfMember, isAmount, transfer } from './ledger.ts'
import { settingsFor } from './minting.ts'
import { addMonths, monthAt, yearOf } from './months.ts'
import { balanceOf, record, repeatFault, type Move } from './movements.ts'
import { drawn, fees } from './tables.ts'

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
