/**
 * Shown with everything that break-glass opens. It never varies, because a warning that appeared
 * only when something is hidden would tell the clinician that there is.
 */
export const EMERGENCY_CAUTION =
  'This may be incomplete. Restricted or refused data may be hidden, so a missing entry does not mean that the patient has no such allergy, medication or condition.'

/** Leads the standing cautions of every summary, whatever the patient takes. */
export const MEDICINES_CAUTION =
  'For any patient, more medicines and allergies, such as methadone or HIV drugs, may open with the full chart.'

/** Also shown with every summary. */
export const SUMMARY_CAUTION =
  'Results other than cultures and the blood group open with the full chart. So do documents and visits, so an order or diagnosis here may belong to a visit that has ended. The patient’s choices may hide a pregnancy or a sensitive medicine at both steps.'

export const OLDER_CAUTION =
  'Older (format 1) records open only with the full chart, even allergies, medication and code status.'

/** Shown while a long chart has been read only in part. */
export const HISTORY_CAUTION =
  'This chart is long, so older history, such as past medicines and earlier doses, is left out until you load it or read the full chart.'

export const MISSING_CAUTION = 'Some records could not be opened, and are missing here.'

/** Begins the caution of a chart that was read in an outage. */
export function outageCaution(sinceMs: number): string {
  const since = new Date(sinceMs).toISOString().slice(0, 16).replace('T', ' ')
  return `The network is down. This chart may be out of date since ${since} UTC, and other hospitals' records are missing.`
}
