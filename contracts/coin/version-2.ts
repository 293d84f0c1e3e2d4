/**
 * Version 2 of `coin`. One monthly cap covers a confirmer's fees and purchases together. A reference
 * serves one payment of any kind, and a pool's bill one provider. A reward whose table is never
 * judged goes back to its sponsor.
 */
import { paymentId } from '../../primitives/calls/coin.ts'
import { call, defineContract, type Call } from '../runtime/contract.ts'
import type { Table } from '../runtime/table.ts'
import { refuse } from './codes.ts'
import { coin } from './contract.ts'
import { confirmCappedFee, confirmPurchase } from './minting.ts'
import { burn, hold, transfer } from './payments.ts'
import { payOneProvider } from './pool.ts'
import { settleOrEnd } from './rewards.ts'
import { escrows, movements } from './tables.ts'

/**
 * Version 1 looks for a reference either among the movements or among the escrows. This adds the
 * `other` table. A retry is recognised first, because version 1 may have left a reference in both.
 */
function usedOnce<V>(
  base: Call<unknown, unknown>,
  other: Table<[Uint8Array], V>,
): Call<unknown, unknown> {
  const inner = base as Call<{ readonly reference: Uint8Array }, unknown>
  return call({
    ...inner,
    check(context, args) {
      const checked = inner.check(context, args)
      if ('code' in checked && checked.code !== 'COIN_BALANCE_LOW') return checked
      const isUsed = context.get(other, paymentId(context.caller.account, args.reference))
      return isUsed ? refuse('COIN_REFERENCE_USED') : checked
    },
  })
}

export const coinV2 = defineContract({
  ...coin,
  version: 2,
  calls: {
    ...coin.calls,
    confirmFee: confirmCappedFee,
    confirmPurchase: usedOnce(confirmPurchase, escrows),
    transfer: usedOnce(transfer, escrows),
    burn: usedOnce(burn, escrows),
    hold: usedOnce(hold, movements),
    payFromPool: payOneProvider,
    settleReward: settleOrEnd,
  },
})
