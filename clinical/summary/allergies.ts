/** The list of allergies, with the most dangerous first. */
import { groupBy } from '../../primitives/collections/group-by.ts'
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

/** Each sign with the worst severity that was recorded for it, or with none. */
function gradedSigns(all: readonly unknown[]): { sign: string; grade: string }[] {
  const signs = valuesAt(all, 'reaction').flatMap((reaction) =>
    describeReactions({ reaction }).map((sign) => ({ sign, grade: textAt(reaction, 'severity') })),
  )
  return [...groupBy(signs, ({ sign }) => folded(sign)).values()].map((same) => ({
    sign: same[0]!.sign,
    grade: RISKS.find((risk) => same.some(({ grade }) => grade === risk)) ?? 'unknown',
  }))
}

const gradeWords = (grade: string): string => lookUp(words.severities, grade) ?? ''

/** Builds an allergy's line. Its risk is the worst that any source has recorded. */
function buildAllergyLine(item: CurrentItem): Allergy {
  const all = item.current.map(({ json }) => json)
  const graded = gradedSigns(all)
  const reactions = graded.map(({ sign }) => sign)
  const codes = textsAt(all, 'reaction.manifestation.coding.code')
  const signs = [item.current.map(({ title }) => title), reactions, codes]
  // An allergy on the problem list has one severity for the whole.
  const overall = valuesAt(all, 'severity').map((each) => folded(conceptWords(each)))
  const severities = [...textsAt(all, 'reaction.severity'), ...overall]
  const worst = RISKS.find((each) => severities.includes(each)) ?? 'unknown'
  // If the reactions differ in severity, each is shown with its own.
  const isMixed = graded.some(({ grade }) => grade !== worst)
  const grades = [...severities, ...textsAt(all, 'criticality')]
  if (isMixed) grades.push(...graded.map(({ grade }) => grade))
  if (GRAVE.test(signs.join())) grades.push('grave')
  const risk = RISKS.find((each) => grades.includes(each)) ?? 'unknown'
  const shown = graded.map(({ sign, grade }) =>
    isMixed && gradeWords(grade) ? `${sign} (${gradeWords(grade).toLowerCase()})` : sign,
  )
  const omitsOverallSeverity =
    isMixed && (worst === 'mild' || graded.some(({ grade }) => grade === worst))
  const type = all.every((json) => json!['type'] === 'intolerance') ? words.intolerance : ''
  const more = [omitsOverallSeverity ? '' : gradeWords(worst), type, ...notesOf(item.current)]
  const fact = buildItemLine(item, shown.join(', '), more)
  const remarks = [...shown.filter((each) => !reactions.includes(each)), ...fact.remarks]
  return { ...fact, remarks, risk, reactions }
}

export function summarizeAllergies(records: readonly RecordFacts[], nowMs: number): SummaryPart {
  const { items, rest } = reconcile(records, nowMs, RULES)
  // `rest` has allergy lines too: the denials, such as "no known allergies".
  const part = mergeParts([rest, { allergies: items.map(buildAllergyLine) }])
  part.allergies.sort((a, b) => RISKS.indexOf(a.risk) - RISKS.indexOf(b.risk))
  return part
}
