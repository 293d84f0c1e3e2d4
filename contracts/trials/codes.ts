/** The result codes of the `trials` contract. */
import { refuserOf } from '../runtime/contract.ts'

export const TRIALS_CODES = {
  TRIAL_CALLER_INVALID:
    "only the sponsor's or a site's own account may make this call; use the institution's gateway",
  TRIAL_EXISTS: 'the sponsor has registered this trial already; amend it instead',
  TRIAL_UNKNOWN: 'no trial has this id; register the protocol first',
  TRIAL_TERMS_INVALID:
    'the sites must be distinct members and include all earlier sites, and the reporting window 1 to 365 days',
  TRIAL_OUT_OF_TURN:
    'the call does not name the current version, or the next version or revision; read the trial again',
  TRIAL_FULL:
    'the trial has 64 versions of its protocol or results, or it has 50,000 entries and this site has used its share',
  TRIAL_LOCKED: 'the data are locked, so the trial takes only withdrawals and results',
  TRIAL_NOT_LOCKED: 'results come after the data lock; lock the trial first',
  PARTICIPANT_UNKNOWN: 'this site has enrolled no such participant in the trial',
  PARTICIPANT_WITHDRAWN: 'the participant has withdrawn from the trial, which is final',
  PARTICIPANT_CONSENT_OUTDATED: 'the participant has not consented to the current protocol version',
} as const

export const refuse = refuserOf(TRIALS_CODES)
