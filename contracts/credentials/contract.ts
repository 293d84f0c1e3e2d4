/** The `credentials` contract. */
import { FEATURE_OFF } from '../features/codes.ts'
import { defineContract } from '../runtime/contract.ts'

export const credentials = defineContract({
  name: 'credentials',
  version: 1,
  codes: { FEATURE_OFF },
  calls: {},
})
