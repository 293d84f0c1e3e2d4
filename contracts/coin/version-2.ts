/** Version 2 of `coin`: one monthly cap covers a confirmer's fees and purchases together. */
import { defineContract } from '../runtime/contract.ts'
import { coin } from './contract.ts'
import { confirmCappedFee } from './minting.ts'

export const coinV2 = defineContract({
  ...coin,
  version: 2,
  calls: { ...coin.calls, confirmFee: confirmCappedFee },
})
