/** Version 3 of `charts`: holders that were away, accepted losses, links, and rounds. */
import { CITATIONS_PER_ROW_MAX } from '../../primitives/calls/charts/link-tags.ts'
import type { PackLabels } from '../../primitives/calls/charts/pack-labels.ts'
import { defineContract, type Call } from '../runtime/contract.ts'
import { withAbsentHolders } from './absent-holders.ts'
import { CHARTS_V3_CODES, refuse } from './codes.ts'
import { eraseLinked } from './erase-linked.ts'
import { acceptLoss } from './losses.ts'
import { registerRoundWith } from './register-round.ts'
import { chartsV2 } from './version-2.ts'
import { citationTagsOf } from './volumes/citations.ts'

/** Refuses labels with more citations than one call can index. */
const withCitationLimit = (earlier: Call<unknown, unknown>): Call<unknown, unknown> => ({
  ...earlier,
  check: (context, args) =>
    citationTagsOf((args as { readonly labels: PackLabels }).labels).length > CITATIONS_PER_ROW_MAX
      ? refuse('PACK_INVALID')
      : earlier.check(context, args),
})

const registerPack = withCitationLimit(withAbsentHolders(chartsV2.calls['registerPack']!))

export const chartsV3 = defineContract({
  ...chartsV2,
  version: 3,
  codes: { ...chartsV2.codes, ...CHARTS_V3_CODES },
  calls: {
    ...chartsV2.calls,
    acceptLoss,
    eraseLinked,
    relabel: withCitationLimit(chartsV2.calls['relabel']!),
    registerPack,
    registerRound: registerRoundWith(registerPack),
    deal: withAbsentHolders(chartsV2.calls['deal']!),
    activateCompaction: withAbsentHolders(chartsV2.calls['activateCompaction']!),
  },
})
