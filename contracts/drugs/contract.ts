/** The `drugs` contract. */
import { FEATURE_OFF } from '../features/codes.ts'
import { defineContract } from '../runtime/contract.ts'

export const drugs = defineContract({
  name: 'drugs',
  version: 1,
  codes: { FEATURE_OFF },
  calls: {},
})
