/** Reduces an answer to lines of text, so that it can be compared with what was stored. */
import { ingredientsIn, withoutStrength } from '../../clinical/terminology/drugs.ts'
import * as ownRules from '../../client/summary/index.ts'
import type { Fact, Summary } from '../../clinical/summary/types.ts'
import type { Resource } from '../hospital/fhir-data.ts'

const LATEST = 10

/** The rules of a summary change between releases, so each checkout is checked against its own. */
export type Rules = Pick<typeof ownRules, 'summarize' | 'loadUnits' | 'bundleEntries'>
export const OWN_RULES: Rules = ownRules

/** The current allergies, medicines, problems and results. Each line starts with its list. */
export function summaryLines({ allergies, medicines, problems, results }: Summary): string[] {
  // Of two records of one instant, their random ids decide which gives a medicine its name and codes.
  const drugOf = ({ name }: Fact): string => ingredientsIn(name).join() || withoutStrength(name)
  const named = ({ codes, name }: Fact): string => codes[0]?.code ?? name
  return [
    ...allergies.map((each) => `allergy ${named(each)}`),
    ...medicines.map((each) => `medicine ${drugOf(each)}`),
    ...problems.map((each) => `problem ${named(each)}`),
    ...results.map((each) => `result ${named(each)} ${each.date}`),
  ].sort()
}

export const isLaboratory = ({ resourceType, category = [] }: Resource): boolean =>
  resourceType === 'Observation' &&
  category.some(({ coding }) => coding.some(({ code }) => code === 'laboratory'))

/** The places and times of the first ten results. Results of one panel may come in any order. */
export const timeLines = (results: readonly Resource[]): string[] =>
  results
    .slice(0, LATEST)
    .map(({ effectiveDateTime }, at) => `${at + 1}: ${Date.parse(effectiveDateTime!)}`)

/** The number of resources of each type. */
export function countLines(types: readonly string[]): string[] {
  return [...Map.groupBy(types, (type) => type)].map(([type, all]) => `${all.length} ${type}`)
}

/** Throws unless every expected line was found. Unless `mayHaveMore`, no other line may be there. */
export function checkLines(
  found: readonly string[],
  expected: readonly string[],
  mayHaveMore = false,
): void {
  const missing = expected.filter((line) => !found.includes(line))
  const extra = mayHaveMore ? [] : found.filter((line) => !expected.includes(line))
  if (missing.length + extra.length === 0) return
  throw new Error(`a wrong answer lacks [${missing.join(', ')}] and adds [${extra.join(', ')}]`)
}
