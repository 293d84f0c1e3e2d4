/** The `claims` contract. */
import { FEATURE_OFF } from '../features/codes.ts'
import { defineContract } from '../runtime/contract.ts'

export const claims = defineContract({
  name: 'claims',
  version: 1,
  codes: { FEATURE_OFF },
  calls: {},
})
