/** Codes of the gateway's methods for clinical trials. Code → what it means; what to do next. */
import { Refusal } from '../../../gateway/core/refusal.ts'

export const TRIAL_ERRORS = {
  TRIAL_NOT_FOUND:
    'The name matches none of the trials that your institution sponsors or is a site of, or more than one. `stele trial list` shows them.',
  TRIAL_PATIENT_NOT_FOUND:
    'No single patient of this site has the identifier, or the patient has no wallet. Give the exact record number, or SYSTEM|VALUE.',
  TRIAL_REFUSED:
    "The step does not fit the trial's or the participant's state, so nothing was done. The message says why.",
} as const

export const refusal = (code: keyof typeof TRIAL_ERRORS, message: string): Refusal =>
  new Refusal(code === 'TRIAL_REFUSED' ? 409 : 404, code, message)

export const refused = (message: string): Refusal => refusal('TRIAL_REFUSED', message)
