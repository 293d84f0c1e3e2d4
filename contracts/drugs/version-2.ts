/** Version 2 of `drugs`: an order's counts of delivered units stop at their maximum (steps.ts). */
import { defineContract } from '../runtime/contract.ts'
import { drugs } from './contract.ts'

export const drugsV2 = defineContract({ ...drugs, version: 2 })
