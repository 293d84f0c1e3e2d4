/** The result codes of the `features` contract. */
import { refuserOf } from '../runtime/contract.ts'

/** For the code table of every contract that is a feature. */
export const FEATURE_OFF =
  'the members have not switched this feature on; see `stele feature list` and `stele feature vote`'

export const FEATURES_CODES = {
  FEATURE_VOTER_INVALID:
    "only an active member's own account can vote, with a ballot that its governance key signed",
  FEATURE_CHANGED: 'the feature has changed since this vote was made; read it and vote again',
} as const

export const refuse = refuserOf(FEATURES_CODES)
