/** Version 5 of `charts`: the dealings of replaced packs leave the state. */
import type { chartsCalls } from '../../primitives/calls/charts/charts.ts'
import type { CompactionRow } from '../../primitives/calls/charts/compactions.ts'
import type { Infer } from '../../primitives/codec.ts'
import { accounts } from '../identity/accounts.ts'
import { call, defineContract, type Call } from '../runtime/contract.ts'
import { dropDealings, dropReplacedDealings } from './drop-dealings.ts'
import { chartsV4 } from './version-4.ts'

const earlier = chartsV4.calls['completeCompaction'] as Call<
  Infer<typeof chartsCalls.completeCompaction>,
  CompactionRow
>

/** It takes a step of `dropDealings` too, so that a usual compaction needs no further transaction. */
const completeCompaction = call({
  ...earlier,
  apply(context, args, compaction) {
    earlier.apply(context, args, compaction)
    dropReplacedDealings(context, context.get(accounts, compaction.subject)!.member)
  },
})

export const chartsV5 = defineContract({
  ...chartsV4,
  version: 5,
  calls: { ...chartsV4.calls, completeCompaction, dropDealings },
})
