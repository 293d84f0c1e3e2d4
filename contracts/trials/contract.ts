/** The `trials` contract: the order and time of a clinical trial's protocols, consents and data. */
import { defineContract } from '../runtime/contract.ts'
import { TRIALS_CODES } from './codes.ts'
import { consent, entry, withdraw } from './site.ts'
import { amend, lock, register, results } from './sponsor.ts'

export const trials = defineContract({
  name: 'trials',
  version: 1,
  codes: TRIALS_CODES,
  calls: { register, amend, consent, withdraw, entry, lock, results },
})
