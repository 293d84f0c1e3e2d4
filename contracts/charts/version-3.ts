/** Version 3 of `charts`: dealings that name holders which were away, and accepted losses. */
import { defineContract } from '../runtime/contract.ts'
import { withAbsentHolders } from './absent-holders.ts'
import { acceptLoss } from './losses.ts'
import { chartsV2 } from './version-2.ts'

export const chartsV3 = defineContract({
  ...chartsV2,
  version: 3,
  calls: {
    ...chartsV2.calls,
    acceptLoss,
    registerPack: withAbsentHolders(chartsV2.calls['registerPack']!),
    deal: withAbsentHolders(chartsV2.calls['deal']!),
    activateCompaction: withAbsentHolders(chartsV2.calls['activateCompaction']!),
  },
})
