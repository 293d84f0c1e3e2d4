/** Finds where a test's specimen is from, if only its order or its Specimen says so. */
import type { RecordFacts } from '../facts.ts'
import { distinct } from '../json.ts'
import { fluidsIn, namesBlood, sitesIn } from '../specimen-names.ts'
import { testOfTerm } from '../terminology/tests.ts'
import { codeTokens } from '../units/quantities.ts'
import { conceptOrCode } from '../values.ts'
import type { ResultTree } from './family.ts'
import { isAtBedside, isKnownTest, isNumber, OF_THE_HEART } from './findings.ts'
import { subjectsOf } from './report-parts.ts'

export interface Place {
  /** Equal for the results of one place, however their orders are named. */
  readonly key: string
  /** The name of the order, or the Specimen's words. */
  readonly name: string
}

/** A clearance is ordered under the name of urine, and includes a test of blood. */
const WITH_BLOOD = /clearance|excretion/i

/** Lists the names that may state a result's place, with the nearest first. */
function namesAround(result: RecordFacts, family: ResultTree): string[] {
  const orders = family.lineage(result).filter((each) => family.members(each).length > 0)
  return [...subjectsOf(result, family), ...orders.map(({ title }) => title)]
}

/** Finds a result's place, as far as its own name, its site and its `fluid` do not state it. */
export function placeOf(result: RecordFacts, fluid: string, family: ResultTree): Place | undefined {
  const { title, kind, concept, json } = result
  if (!json!['specimen'] && family.parents(result).length === 0) return undefined
  if (kind === 'vitals' || isAtBedside(result) || /\b(?:serum|plasma)\b/i.test(title))
    return undefined
  const specimen = family.specimen(result)?.words ?? ''
  const isKnown = isKnownTest(result)
  const isMeasured = isKnown || isNumber(result)
  if (isMeasured && namesBlood(specimen) && fluidsIn(specimen).length === 0) return undefined
  if (isMeasured && (OF_THE_HEART.test(title) || /ejection/i.test(title))) return undefined

  function placesIn(name: string): string[] {
    // The arm from which blood was drawn does not divide a trend.
    if (isKnown) return fluidsIn(name)
    const isOfBlood = !isMeasured && name !== specimen && namesBlood(name)
    return [...fluidsIn(name), ...sitesIn(name), ...(isOfBlood ? ['blood'] : [])]
  }
  const tests = codeTokens(concept).flatMap((term) => testOfTerm(term) ?? [])
  const ownNames = tests.flatMap(({ name, panel }) => [name.en, panel.en])
  const said = [title, fluid, conceptOrCode(json!['bodySite']), ...ownNames].flatMap(placesIn)
  const addedBy = (name: string): string[] =>
    isKnown && WITH_BLOOD.test(name)
      ? []
      : placesIn(name).filter((each) => !said.includes(each) && !(each === 'fluid' && fluid))
  const names = namesAround(result, family).filter((name) => addedBy(name).length > 0)
  if (names.length === 0) return undefined
  return { key: distinct(names.flatMap(addedBy)).sort().join(), name: distinct(names).join(', ') }
}
