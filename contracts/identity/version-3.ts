/** Version 3 of `identity`. */
import { defineContract } from '../runtime/contract.ts'
import {
  approveReadBack,
  endCarryOver,
  guardReadBack,
  READ_BACK_CODES,
  withdrawReadBack,
} from './read-back.ts'
import { identityV2 } from './version-2.ts'

export const identityV3 = defineContract({
  ...identityV2,
  version: 3,
  codes: {
    ...identityV2.codes,
    ...READ_BACK_CODES,
  },
  calls: {
    ...identityV2.calls,
    setGroup: guardReadBack(identityV2.calls['setGroup']!),
    approveReadBack,
    withdrawReadBack,
    endCarryOver,
  },
})
