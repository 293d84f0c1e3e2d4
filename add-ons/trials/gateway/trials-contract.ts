/** Sends the calls of the `trials` contract as the institution. */
import { TRIALS_CODES } from '../../../contracts/trials/codes.ts'
import { senderFor } from '../../../gateway/core/contract-calls.ts'
import { refused } from './errors.ts'

export const send = senderFor('trials', (code) => {
  if (code === 'CONTRACT_UNKNOWN')
    return refused('trials need protocol 2; the members must vote with `stele member upgrade`')
  if (code === 'TRIAL_FULL')
    return refused(`${TRIALS_CODES.TRIAL_FULL}; see docs/add-ons/trials.md`)
  return refused(`the trial changed meanwhile (${code}); try again`)
})
