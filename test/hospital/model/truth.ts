// Lines of the truth that allow several answers, and the lines that are about the summary.
export const OR = ' OR '
export const NOTHING = 'nothing'
export const SUMMARY = 'summary: '

/** One of these lines must be there. */
export const either = (...lines) => lines.join(OR)

/** One of these lines may be there. */
export const maybe = (...lines) => either(...lines, NOTHING)

/** The record is marked as a possible duplicate. In the summary it also has a conflict. */
export const inDoubt = (line) => `${line} in doubt`

export const inSummary = (...words) => SUMMARY + words.filter(Boolean).join(' ')

/**
 * What the summary may say of one prescription. A stopped drug is current only with a conflict. A
 * ward's order need not be listed, because it may have ended with its stay.
 */
export function summaryOfDrug(drug, status, visit) {
  const name = drug.split('^')[1]
  const disputed = inSummary('disputed', name)
  if (status === 'stopped') return maybe(disputed)
  return (visit ? maybe : either)(inSummary('current', name), disputed)
}
