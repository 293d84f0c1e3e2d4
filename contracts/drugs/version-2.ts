/**
 * Version 2 of `drugs`. It has the same calls, and steps.ts chooses its rules by the protocol: cases
 * have lots, returns come off an order, each sender has its own event hashes, and counts are capped.
 */
import { defineContract } from '../runtime/contract.ts'
import { drugs } from './contract.ts'

export const drugsV2 = defineContract({ ...drugs, version: 2 })
