/** Finds the codes of a study that ask about records above its confidentiality level. */
import { exceptionsTo, studySystemUri } from '../client/code-spelling.ts'
import type { Study } from '../client/study-types.ts'
import type { Json } from '../../../clinical/json.ts'
import type { Labeller } from '../../../interop/labels/labeller.ts'
import { compareConfidentiality, type Confidentiality } from '../../../interop/labels/verdict.ts'
import { drugIndex } from '../../../clinical/terminology/drugs.ts'
import {
  INGREDIENT_SYSTEM,
  ingredientCode,
} from '../../../clinical/terminology/ingredient-codes.ts'
import { codeSystemUri } from '../../../primitives/terminology/code-systems.ts'
import { memoize } from '../../../primitives/collections/memoize.ts'
import { leavesOf } from './criteria.ts'
import { studyError } from './errors.ts'
import { codeListsOf } from './unread.ts'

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

/** The level of a record that has this code. */
export function levelOf(
  written: string,
  resourceType: string,
  labeller: Labeller,
): Confidentiality {
  const bar = written.indexOf('|')
  const system = written.slice(0, bar)
  const code = written.slice(bar + 1)
  const json =
    system === INGREDIENT_SYSTEM
      ? prescriptionOf(code)
      : { resourceType, code: { coding: [{ system: studySystemUri(system) ?? system, code }] } }
  return labeller.judge(String(json['resourceType']), json).confidentiality
}

/**
 * Returns the codes whose records are above the study's level, and which it runs without. Throws
 * `STUDY_INVALID` if a criterion has no other code: the table would wrongly say that nobody meets it.
 */
export function demandLevelFits(study: Study, labeller: Labeller): string[] {
  // Many criteria may share one large code set.
  const levelsIn = memoize((type: string) =>
    memoize((code: string) => levelOf(code, type, labeller)),
  )
  const unread = leavesOf(study).flatMap(({ criterion }) => {
    // ICD-9-CM has procedures and diagnoses of one shape, so the type of the record matters.
    const levelFor = levelsIn(criterion.event === 'procedure' ? 'Procedure' : 'Observation')
    return codeListsOf(study, criterion)
      .flat()
      .filter((code) => compareConfidentiality(levelFor(code), study.privacy.confidentiality) > 0)
      .map((code) => [code, levelFor(code)] as const)
  })
  const levels = new Map(unread)
  for (const { path, criterion } of leavesOf(study)) {
    const [first] = codeListsOf(study, criterion)
      .filter((codes) => codes.every((code) => levels.has(code)))
      .flat()
    if (first === undefined) continue
    const cause = `${first} is a sensitive code, and ${path} has no other kind`
    throw studyError(
      'STUDY_INVALID',
      `privacy.confidentiality must be ${levels.get(first)}, because ${cause}`,
    )
  }
  return [...levels.keys()]
}

/**
 * The text of the study without these codes. Their records are closed as a rule, but one that an
 * older list left open must not answer a sensitive question on an ordinary consent.
 */
export function textWithout(study: Study, unread: readonly string[]): string {
  const dropped = new Set(unread)
  const isKept = (code: string): boolean => !dropped.has(code)
  const codeSets = (study.codeSets ?? [])
    .filter(({ codes }) => codes.some(isKept))
    .map((set) => {
      // A code that stays would otherwise match the dropped codes below it.
      const except = exceptionsTo(set.codes.filter(isKept), [...(set.except ?? []), ...unread])
      return { ...set, except: except.length > 0 ? except : undefined }
    })
  const rest = { ...study, codeSets: codeSets.length > 0 ? codeSets : undefined }
  return JSON.stringify(rest, (key, value: unknown) => {
    if (key === 'codes' || key === 'answers') return (value as string[] | undefined)?.filter(isKept)
    return key === 'codeSet' && !codeSets.some(({ name }) => name === value) ? undefined : value
  })
}
