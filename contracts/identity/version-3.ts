/** Version 3 of `identity`. */
import { defineContract } from '../runtime/contract.ts'
import { identityV2 } from './version-2.ts'

export const identityV3 = defineContract({
  ...identityV2,
  version: 3,
  codes: {
    ...identityV2.codes,
  },
  calls: {
    ...identityV2.calls,
  },
})
