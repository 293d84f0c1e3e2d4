/** Refuses a study that asks about records above its confidentiality level. */
import type { Study } from '../../client/studies/study-types.ts'
import type { Json } from '../../clinical/json.ts'
import type { Labeller } from '../../interop/labels/labeller.ts'
import { compareConfidentiality } from '../../interop/labels/verdict.ts'
import { drugIndex } from '../../clinical/terminology/drugs.ts'
import { INGREDIENT_SYSTEM, ingredientCode } from '../../clinical/terminology/ingredient-codes.ts'
import { codeSystemUri } from '../../primitives/code-systems.ts'
import { codesOf, criteriaOf, listedCodes } from './criteria.ts'
import { studyError } from './errors.ts'

/** A prescription of an ingredient, as the labeller would meet it. */
function prescriptionOf(code: string): Json {
  const { ingredients, byCode } = drugIndex()
  const text = [...ingredients.keys()].find((name) => ingredientCode(name) === code)
  if (text === undefined)
    throw studyError(
      'STUDY_INVALID',
      `${INGREDIENT_SYSTEM}|${code} is not an ingredient that Stele knows`,
    )
  const coding = [...byCode].flatMap(([own, name]) =>
    name === text ? [{ system: codeSystemUri('RxNorm'), code: own }] : [],
  )
  return { resourceType: 'MedicationRequest', medicationCodeableConcept: { text, coding } }
}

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
    const records =
      system === INGREDIENT_SYSTEM
        ? [prescriptionOf(coding[0]!.code)]
        : types.map((resourceType) => ({ resourceType, code: { coding } }))
    const confidentiality = records
      .map((json) => labeller.judge(String(json['resourceType']), json).confidentiality)
      .find((level) => compareConfidentiality(level, privacy.confidentiality) > 0)
    if (confidentiality === undefined) continue
    const rule = `must be ${confidentiality}, because ${written} is a sensitive code`
    throw studyError('STUDY_INVALID', `privacy.confidentiality ${rule}`)
  }
}
