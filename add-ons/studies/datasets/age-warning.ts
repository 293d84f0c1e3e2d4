/** Warns when a study asks about a past period, but takes the ages of the day on which it runs. */
import type { Study } from '../client/study-types.ts'
import { leavesOf, needsAge } from './criteria.ts'

export function ageWarnings(study: Study, today: string): string[] {
  const { cohort, series } = study
  if (!needsAge(study) || cohort.index || cohort.ageOn || series) return []
  const ends = leavesOf(study).flatMap(({ criterion }) => criterion.until ?? [])
  const last = ends
    .filter((day) => day < today)
    .toSorted()
    .at(-1)
  if (last === undefined) return []
  return [
    `A criterion ends on ${last}, but the ages are today's. ` +
      'Set cohort.ageOn to the day on which the ages should count.',
  ]
}
