/** Refuses a study that asks about records above its confidentiality level. */
import type { Study } from '../../client/studies/study-types.ts'
import type { Labeller } from '../../interop/labels/labeller.ts'
import { compareConfidentiality } from '../../interop/labels/verdict.ts'
import { codeSystemUri } from '../../primitives/code-systems.ts'
import { codesOf, criteriaOf, listedCodes } from './criteria.ts'
import { studyError } from './errors.ts'

/** Such records are never read, so the table would wrongly say that nobody has them. */
export function demandLevelFits(study: Study, labeller: Labeller): void {
  const { privacy } = study
  const procedures = new Set(
    criteriaOf(study).flatMap(({ criterion }) =>
      criterion.event === 'procedure' ? codesOf(study, criterion) : [],
    ),
  )
  for (const written of listedCodes(study)) {
    const types = procedures.has(written) ? ['Observation', 'Procedure'] : ['Observation']
    const bar = written.indexOf('|')
    const system = written.slice(0, bar)
    const coding = [{ system: codeSystemUri(system) ?? system, code: written.slice(bar + 1) }]
    // ICD-9-CM has procedures and diagnoses of one shape, so the type of the record matters.
    const confidentiality = types
      .map((type) => labeller.judge(type, { resourceType: type, code: { coding } }).confidentiality)
      .find((level) => compareConfidentiality(level, privacy.confidentiality) > 0)
    if (confidentiality === undefined) continue
    const rule = `must be ${confidentiality}, because ${written} is a sensitive code`
    throw studyError('STUDY_INVALID', `privacy.confidentiality ${rule}`)
  }
}
