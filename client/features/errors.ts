/** The codes of the SDK's calls to optional features. */
export const FEATURE_ERRORS = {
  FEATURE_OFF:
    'The members have not switched this feature on. `stele feature list` shows what is on, and `stele feature vote` casts a vote.',
} as const
