/** Refuses a study that asks about records above its confidentiality level. */
import type { Study } from '../../client/studies/study-types.ts'
import type { Labeller } from '../../interop/labels/labeller.ts'
import { compareConfidentiality } from '../../interop/labels/verdict.ts'
import { codeSystemUri } from '../../primitives/code-systems.ts'
import { studyError } from './errors.ts'

/** Such records are never read, so the table would wrongly say that nobody has them. */
export function demandLevelFits({ cohort, columns, privacy }: Study, labeller: Labeller): void {
  const criteria = [
    ...cohort.has,
    ...cohort.lacks,
    ...columns.flatMap((column) =>
      column.kind === 'category' ? column.categories : 'codes' in column ? [column] : [],
    ),
  ]
  for (const written of criteria.flatMap(({ codes }) => codes)) {
    const bar = written.indexOf('|')
    const system = written.slice(0, bar)
    const coding = [{ system: codeSystemUri(system) ?? system, code: written.slice(bar + 1) }]
    const record = { resourceType: 'Observation', code: { coding } }
    const { confidentiality } = labeller.judge('Observation', record)
    if (compareConfidentiality(confidentiality, privacy.confidentiality) <= 0) continue
    const rule = `must be ${confidentiality}, because ${written} is a sensitive code`
    throw studyError('STUDY_INVALID', `privacy.confidentiality ${rule}`)
  }
}
