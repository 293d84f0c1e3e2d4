/**
 * Lets a dealing name voters that were away. The ledger records their roots, so that they and the
 * readers can check the shares that other holders hand over later. They count for nothing else.
 */
import { equalBytes } from '../../primitives/bytes.ts'
import { signersOf } from '../../primitives/calls/charts/charts.ts'
import type { SignedDealing } from '../../primitives/calls/charts/charts.ts'
import type { DealingTarget } from '../../primitives/custody/dealing-target.ts'
import { validTargets } from '../membership/plan.ts'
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

/** Whether each holder is a voter of the target, or its incoming node with the old node's share. */
function staysWithin({ threshold, holders }: SignedDealing, target: DealingTarget): boolean {
  if (threshold !== target.threshold) return false
  const replaced = holders.find(({ node }) => node === target.incoming?.replaces)
  return holders.every(({ node, root }) => {
    if (node !== target.incoming?.node) return target.voters.includes(node)
    return replaced !== undefined && equalBytes(root, replaced.root)
  })
}

/** The earlier call checks the holders that signed, and then records all of them. */
export function withAbsentHolders(earlierCall: Call<unknown, unknown>): Call<unknown, unknown> {
  const earlier = earlierCall as Call<DealingArgs, unknown>
  return call({
    ...earlier,
    proofs: (reader, sender, args) => earlier.proofs!(reader, sender, withoutAbsent(args)),
    check(context, args) {
      const checked = earlier.check(context, withoutAbsent(args))
      if ('code' in checked) return checked
      const targets = validTargets(context)
      const namesVoters = ({ dealing }: Dealt): boolean =>
        isAscending(dealing) && targets.some((target) => staysWithin(dealing, target))
      const dealt = 'dealings' in args ? args.dealings : [args]
      return dealt.every(namesVoters) ? checked : refuse('DEALING_INVALID')
    },
  })
}
