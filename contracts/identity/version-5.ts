/** Version 5 of `identity`: an institution can spare an account from a merged one's erasure. */
import { defineContract } from '../runtime/contract.ts'
import { spareMerged } from './merges/calls.ts'
import { identityV4 } from './version-4.ts'

export const identityV5 = defineContract({
  ...identityV4,
  version: 5,
  calls: { ...identityV4.calls, spareMerged },
})
