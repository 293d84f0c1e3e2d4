/** Version 4 of `charts`: dealings for a planned change of members, and succession without a delay. */
import { hasHeldMessage } from '../../primitives/calls/charts/chart-log.ts'
import type { chartsCalls } from '../../primitives/calls/charts/charts.ts'
import type { Infer } from '../../primitives/codec.ts'
import { reachesTarget } from '../../primitives/custody/dealing-target.ts'
import { planTable } from '../membership/plan-tables.ts'
import { readDealingTarget } from '../membership/plan.ts'
import { call, defineContract, type Call } from '../runtime/contract.ts'
import type { Reader } from '../runtime/table.ts'
import { limitVersions } from './limit-versions.ts'
import { registerRoundWith } from './register-round.ts'
import { endSuccession, nameSuccessionKey, voteSuccessor } from './succession.ts'
import { dealings, heads, lateDealings } from './tables.ts'
import { chartsV3 } from './version-3.ts'

type Args<Name extends keyof typeof chartsCalls> = Infer<(typeof chartsCalls)[Name]>

/** Voids the caller's confirmation if the call leaves a pack that is not dealt for the planned change. */
function notingLateDealings<Name extends keyof typeof chartsCalls>(
  name: Name,
  listPacks: (args: Args<Name>, reader: Reader) => readonly Uint8Array[],
): Call<unknown, unknown> {
  const earlier = chartsV3.calls[name] as Call<Args<Name>, unknown>
  return call({
    ...earlier,
    apply(context, args, prepared) {
      if (context.get(planTable) === undefined) return earlier.apply(context, args, prepared)
      const packs = listPacks(args, context)
      earlier.apply(context, args, prepared)
      const target = readDealingTarget(context)
      const areDealt = packs.every((pack) => {
        const { threshold, holders } = context.get(dealings, pack)!.current
        return reachesTarget({ threshold, holders: holders.map(({ node }) => node) }, target)
      })
      if (!areDealt) context.put(lateDealings, [context.caller.member], context.block.height)
    },
  })
}

// Nodes list an import's packs for repair only once it is complete, so they count from then.
const registerDealtPack = notingLateDealings('registerPack', (args, reader) => {
  const { part, last } = args.import
  if (!last) return []
  const earlierParts = part === 0 ? [] : reader.get(heads, args.subject)!.pending!.packs
  return [...earlierParts, args.pack]
})

/** A held message does not pass to a successor, so a leaving member must confirm again after one. */
const registerPack = call<Args<'registerPack'>, unknown>({
  ...(registerDealtPack as Call<Args<'registerPack'>, unknown>),
  apply(context, args, prepared) {
    registerDealtPack.apply(context, args, prepared)
    if (!hasHeldMessage(args.labels)) return
    const { member } = context.caller
    const plan = context.get(planTable)
    if (plan?.incoming === null && plan.member === member)
      context.put(lateDealings, [member], context.block.height)
  },
})

export const chartsV4 = defineContract({
  ...chartsV3,
  version: 4,
  calls: {
    ...chartsV3.calls,
    registerPack,
    registerRound: registerRoundWith(registerPack),
    deal: notingLateDealings('deal', (args) => args.dealings.map(({ pack }) => pack)),
    activateCompaction: notingLateDealings('activateCompaction', ({ pack }) => [pack]),
    limitVersions,
    voteSuccessor,
    nameSuccessionKey,
    endSuccession,
  },
})
