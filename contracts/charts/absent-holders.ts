/**
 * Lets a dealing name voters that were away. The ledger records their roots, so that they and the
 * readers can check the shares that other holders hand over later. They count for nothing else.
 */
import { signersOf } from '../../primitives/calls/charts.ts'
import type { SignedDealing } from '../../primitives/calls/charts.ts'
import { rosterTable } from '../membership/tables.ts'
import { call } from '../runtime/contract.ts'
import type { Call } from '../runtime/contract.ts'
import { refuse } from './codes.ts'
import { isAscending } from './dealing.ts'

interface Dealt {
  readonly dealing: SignedDealing
}
type DealingArgs = Dealt | { readonly dealings: readonly Dealt[] }

const signedPart = (dealt: Dealt): Dealt => ({
  ...dealt,
  dealing: { ...dealt.dealing, holders: signersOf(dealt.dealing) },
})

const withoutAbsent = (args: DealingArgs): DealingArgs =>
  'dealings' in args ? { ...args, dealings: args.dealings.map(signedPart) } : signedPart(args)

/** The earlier call checks the holders that signed, and then records all of them. */
export function withAbsentHolders(earlierCall: Call<unknown, unknown>): Call<unknown, unknown> {
  const earlier = earlierCall as Call<DealingArgs, unknown>
  return call({
    ...earlier,
    proofs: (reader, sender, args) => earlier.proofs!(reader, sender, withoutAbsent(args)),
    check(context, args) {
      const checked = earlier.check(context, withoutAbsent(args))
      if ('code' in checked) return checked
      const voters = context.get(rosterTable)!.nodes
      const namesVoters = ({ dealing }: Dealt): boolean =>
        isAscending(dealing) && dealing.holders.every(({ node }) => voters.includes(node))
      const dealt = 'dealings' in args ? args.dealings : [args]
      return dealt.every(namesVoters) ? checked : refuse('DEALING_INVALID')
    },
  })
}
