/**
 * `deal` under protocol 3. Holders cannot tell shares of the real keys from random bytes, so the
 * operator key alone can replace a dealing with one that opens nothing. The ledger therefore lists
 * each member's dealings, and its custodian deals again over any that it did not make.
 */
import { dealingHash } from '../../primitives/calls/charts/charts.ts'
import type { chartsCalls } from '../../primitives/calls/charts/charts.ts'
import type { Infer } from '../../primitives/codec.ts'
import { call } from '../runtime/contract.ts'
import type { Call } from '../runtime/contract.ts'
import { deal as unlisted, withoutSignatures } from './dealing.ts'
import { redealCounts, redeals } from './tables.ts'

const first = unlisted as Call<Infer<typeof chartsCalls.deal>, unknown>

export const deal = call({
  ...first,
  apply(context, args, prepared) {
    first.apply(context, args, prepared)
    const { member } = context.caller
    const count = context.get(redealCounts, member) ?? 0
    const listed = args.dealings.map(({ pack, dealing }) => ({
      pack,
      dealing: dealingHash(withoutSignatures(dealing)),
    }))
    context.put(redeals, [member, count], listed)
    context.put(redealCounts, [member], count + 1)
  },
})
