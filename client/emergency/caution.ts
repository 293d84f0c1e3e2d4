/**
 * Shown with everything that break-glass opens. It never varies, because a warning that appeared
 * only when something is hidden would tell the clinician that there is.
 */
export const EMERGENCY_CAUTION =
  'This may be incomplete. Restricted or refused data may be hidden, so a missing entry does not mean that the patient has no such allergy, medication or condition.'

/** Also shown with every summary. */
export const SUMMARY_CAUTION =
  'Allergies, medication and conditions in older (format 1) records open only at the second step.'

export const MISSING_CAUTION = 'Some records could not be opened, and are missing here.'
