/** The `coin` contract. */
import { FEATURE_OFF } from '../features/codes.ts'
import { defineContract } from '../runtime/contract.ts'

export const coin = defineContract({ name: 'coin', version: 1, codes: { FEATURE_OFF }, calls: {} })
