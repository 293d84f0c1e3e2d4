/** Says what could mislead in a fitted model. */
import type { Study } from '../../client/study-types.ts'
import { findingsOf, type SiteMatches } from '../findings.ts'
import { metFlag } from '../tallies.ts'

const INCOMPLETE =
  'Patients who lack a value were left out. To estimate how many, count the cohort.'

export function modelWarnings(
  study: Study,
  sites: readonly SiteMatches[],
  unread: readonly string[],
  hasIncomplete: boolean,
): readonly string[] {
  // The fit proves that k patients have a record for each column, even if each site has only a few.
  // It proves nothing of a column's single categories or alternatives, which have longer paths.
  const met = study.columns.map((_, at) => metFlag(`columns.${at}`))
  const known = sites.map((site) => ({ ...site, flags: [...site.flags, ...met] }))
  const { warnings } = findingsOf(study, known, [], unread)
  return hasIncomplete ? [...warnings, INCOMPLETE] : warnings
}
