/** Says what could mislead in a fitted model. */
import type { Study } from '../../client/study-types.ts'
import { findingsOf, type SiteMatches } from '../findings.ts'
import { metFlag } from '../tallies.ts'
import { columnNames, listAnalyses } from './analyses.ts'

const INCOMPLETE = 'Patients who lack a value were left out. The flow of patients says how many.'

export function modelWarnings(
  study: Study,
  sites: readonly SiteMatches[],
  unread: readonly string[],
  hasIncomplete: boolean,
): readonly string[] {
  // The fit proves that k patients have a record for each of its columns, even if each site has only a few.
  // It proves nothing of a column's single categories or alternatives, which have longer paths.
  const fitted = columnNames(listAnalyses(study)[0]!.study)
  const met = fitted.map((name) => metFlag(`columns.${columnNames(study).indexOf(name)}`))
  const known = sites.map((site) => ({ ...site, flags: [...site.flags, ...met] }))
  const { warnings } = findingsOf(study, known, [], unread)
  return hasIncomplete ? [...warnings, INCOMPLETE] : warnings
}
