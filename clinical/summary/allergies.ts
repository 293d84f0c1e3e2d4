/** The list of allergies, with the most dangerous first. */
import { describeReactions, type RecordFacts } from '../facts.ts'
import { lookUp, textAt, textsAt, valuesAt } from '../json.ts'
import { mergeParts, type SummaryPart } from './parts.ts'
import { RISKS, type Allergy } from './types.ts'
import { conceptWords, folded } from '../values.ts'
import { text } from '../words/words.ts'
import { groupSameConcept } from './same.ts'
import { notesOf } from './stated.ts'
import { disputes, buildItemLine, reconcile, type Rules, type CurrentItem } from './reconcile.ts'

const words = text.summary
const RULES: Rules = { group: groupSameConcept, disputes }
const GRAVE =
  /ana(?:ph|f)[yi]la|angio.?o?edema|stevens.johnson|epidermal necrolysis|\b(?:39579001|41291007)\b/i

/** A sign of a reaction, such as a rash, with its severity as one of `RISKS`. */
interface GradedSign {
  readonly sign: string
  readonly grade: string
}

const worstOf = (grades: readonly string[]): string =>
  RISKS.find((risk) => grades.includes(risk)) ?? 'unknown'

/** Lists each sign once, with the worst severity that was recorded for it. */
function gradedSigns(resources: readonly unknown[]): GradedSign[] {
  const signs = valuesAt(resources, 'reaction').flatMap((reaction) =>
    describeReactions({ reaction }).map((sign) => ({ sign, grade: textAt(reaction, 'severity') })),
  )
  return [...Map.groupBy(signs, ({ sign }) => folded(sign)).values()].map((same) => ({
    sign: same[0]!.sign,
    grade: worstOf(same.map(({ grade }) => grade)),
  }))
}

const allHaveGrade = (signsWithGrade: readonly GradedSign[], grade: string): boolean =>
  signsWithGrade.every((each) => each.grade === grade)

const gradeWords = (grade: string): string => lookUp(words.severities, grade) ?? ''

/** The severities of all reactions. An allergy on the problem list has one for the whole. */
function statedSeverities(resources: readonly unknown[]): string[] {
  const overall = valuesAt(resources, 'severity').map((each) => folded(conceptWords(each)))
  return [...textsAt(resources, 'reaction.severity'), ...overall]
}

/** The worst of all severities and criticalities, or `grave` if anaphylaxis or the like is named. */
function findRisk(records: readonly RecordFacts[], signsWithGrade: readonly GradedSign[]): string {
  const resources = records.map(({ json }) => json)
  const titles = records.map(({ title }) => title)
  const signs = signsWithGrade.map(({ sign }) => sign)
  const codes = textsAt(resources, 'reaction.manifestation.coding.code')
  if (GRAVE.test([titles, signs, codes].join())) return 'grave'
  const severities = statedSeverities(resources)
  // Beside a sign with a severity, one without counts as `unknown`, which ranks above mild.
  const signGrades = allHaveGrade(signsWithGrade, worstOf(severities))
    ? []
    : signsWithGrade.map(({ grade }) => grade)
  return worstOf([...severities, ...textsAt(resources, 'criticality'), ...signGrades])
}

/**
 * Puts the signs and their severity into words. If all signs have the worst severity, it is said
 * once for the whole. Otherwise each sign is shown with its own.
 */
function describeSigns(
  signsWithGrade: readonly GradedSign[],
  worst: string,
): { signs: string[]; overall: string } {
  if (allHaveGrade(signsWithGrade, worst))
    return { signs: signsWithGrade.map(({ sign }) => sign), overall: gradeWords(worst) }
  const signs = signsWithGrade.map(({ sign, grade }) =>
    gradeWords(grade) ? `${sign} (${gradeWords(grade).toLowerCase()})` : sign,
  )
  const isWorstShown = signsWithGrade.some(({ grade }) => grade === worst)
  const needsOverall = !isWorstShown && worst !== 'mild'
  return { signs, overall: needsOverall ? gradeWords(worst) : '' }
}

/** Builds an allergy's line. Its risk is the worst that any source has recorded. */
function buildAllergyLine(item: CurrentItem): Allergy {
  const resources = item.current.map(({ json }) => json)
  const signsWithGrade = gradedSigns(resources)
  const reactions = signsWithGrade.map(({ sign }) => sign)
  const { signs, overall } = describeSigns(signsWithGrade, worstOf(statedSeverities(resources)))
  const type = resources.every((json) => json!['type'] === 'intolerance') ? words.intolerance : ''
  const fact = buildItemLine(item, signs.join(', '), [overall, type, ...notesOf(item.current)])
  const signsWithSeverity = signs.filter((each) => !reactions.includes(each))
  const remarks = [...signsWithSeverity, ...fact.remarks]
  return { ...fact, remarks, risk: findRisk(item.current, signsWithGrade), reactions }
}

/** Lists the current allergies by risk, with the lines of those that are denied, disputed or past. */
export function summarizeAllergies(records: readonly RecordFacts[], nowMs: number): SummaryPart {
  const { items, rest } = reconcile(records, nowMs, RULES)
  // `rest` has allergy lines too: the denials, such as "no known allergies".
  const part = mergeParts([rest, { allergies: items.map(buildAllergyLine) }])
  part.allergies.sort((a, b) => RISKS.indexOf(a.risk) - RISKS.indexOf(b.risk))
  return part
}
