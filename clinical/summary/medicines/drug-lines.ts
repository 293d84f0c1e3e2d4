/** Pairs the lines of a laboratory that sends a drug as one result, and its verdict as another. */
import type { RecordFacts } from '../../facts.ts'
import { ANTIMICROBIAL, susceptibilityCategoryOf } from '../../microbiology.ts'
import { subIdsOf } from '../../observation.ts'
import { isVoid, type ResultTree } from '../family.ts'

const DRUG_HEADING = /^(?:antibiotic|antimicrobial|antifungal|abx|drug|agent)\b/i
/** A line with such a name may mention a drug that was not tested. */
const NO_DRUG_HEADING = /comment|note|current|therapy|treatment|allerg/i
/** The name of a line that gives a verdict or a measurement, but not its drug. */
const VERDICT_HEADING =
  /interp|result|suscept|sensitiv|categor|\bMIC\b|inhibitory|\bzone\b|\bS\W?I\W?R\b|value|method/i

/** The lines that go with a verdict. */
export interface DrugLines {
  /** Its value is the drug. */
  readonly drug: RecordFacts
  /** Others of its group, such as the MIC. */
  readonly measures: readonly RecordFacts[]
}

const hasCategory = ({ json }: RecordFacts): boolean =>
  susceptibilityCategoryOf(json!) !== undefined

/** Whether a line's value is no more than an antimicrobial's name. */
const hasDrugAsValue = ({ title, value }: RecordFacts): boolean =>
  ANTIMICROBIAL.test(value) && /^\S+(?: \S+)?$/.test(value) && !NO_DRUG_HEADING.test(title)

/** Finds the lines of a report whose value is a drug, by their name or by a known drug under it. */
function findDrugLines(members: readonly RecordFacts[]): Set<RecordFacts> {
  const headings = new Set(members.filter(hasDrugAsValue).map(({ title }) => title))
  const isDrugLine = (line: RecordFacts): boolean =>
    (DRUG_HEADING.test(line.title) || headings.has(line.title)) &&
    !/interp|result|\bMIC\b/i.test(line.title) &&
    /^\p{L}{2}/u.test(line.value) &&
    susceptibilityCategoryOf({ ...line.json, interpretation: undefined }) === undefined
  return new Set(members.filter(isDrugLine))
}

const isVerdictLine = (line: RecordFacts): boolean =>
  (VERDICT_HEADING.test(line.title) || hasCategory(line)) && !ANTIMICROBIAL.test(line.title)

/**
 * Finds the drug of each verdict that shares its OBX-4, or its panel, with exactly one drug.
 * `unpaired` has the other drugs and verdicts of those reports, which only their order connects.
 */
export function pairDrugLines(
  results: readonly RecordFacts[],
  family: ResultTree,
): { byVerdict: Map<RecordFacts, DrugLines>; unpaired: Set<RecordFacts> } {
  const byVerdict = new Map<RecordFacts, DrugLines>()
  const unpaired = new Set<RecordFacts>()
  for (const parent of results) {
    const members = family.members(parent)
    const drugLines = findDrugLines(members)
    if (drugLines.size === 0) continue
    const isDrugLine = (line: RecordFacts): boolean => drugLines.has(line)
    const lines = members.filter((each) => isDrugLine(each) || isVerdictLine(each))
    const subIds = subIdsOf(lines.map(({ json }) => json!))
    const subIdByLine = new Map(lines.map((each, at) => [each, subIds[at]]))
    for (const group of Map.groupBy(lines, (each) => subIdByLine.get(each)).values()) {
      const valid = group.filter((each) => !isVoid(each))
      const [drug, ...otherDrugs] = valid.filter(isDrugLine)
      const answers = valid.filter((each) => !isDrugLine(each))
      // The drug's own line may carry the verdict, as its interpretation.
      const verdicts = [...answers, ...valid.filter(isDrugLine)].filter(hasCategory)
      const verdict = verdicts[0] ?? answers.find(({ json }) => 'valueQuantity' in json!)
      const categories = new Set(verdicts.map(({ json }) => susceptibilityCategoryOf(json!)))
      if (drug && verdict && otherDrugs.length === 0 && categories.size <= 1)
        byVerdict.set(verdict, { drug, measures: answers.filter((each) => each !== verdict) })
      else for (const each of valid) if (drug || hasCategory(each)) unpaired.add(each)
    }
  }
  return { byVerdict, unpaired }
}
