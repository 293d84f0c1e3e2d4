/** The list of allergies, with the most dangerous first. */
import { reactionsOf, type RecordFacts } from '../facts.ts'
import { distinct, textsAt } from '../json.ts'
import { firstOfEach } from './lines.ts'
import { RISKS, type Allergy, type Summary } from './types.ts'
import { folded } from '../values.ts'
import { text } from '../words/words.ts'
import { sameThings } from './lines.ts'
import { disputes, lineOf, reconcile, type Rules, type Thing } from './reconcile.ts'

const words = text.summary
const RULES: Rules = { group: sameThings, disputes }
const GRAVE =
  /ana(?:ph|f)[yi]la|angio.?o?edema|stevens.johnson|epidermal necrolysis|\b(?:39579001|41291007)\b/i

/** The worst that any source has recorded counts. */
function allergyOf(thing: Thing): Allergy {
  const all = thing.current.map(({ json }) => json)
  const reactions = firstOfEach(reactionsOf(all), folded)
  const signs = [thing.lead.title, reactions, textsAt(all, 'reaction.manifestation.coding.code')]
  const grades = [...textsAt(all, 'reaction.severity'), ...textsAt(all, 'criticality')]
  if (GRAVE.test(signs.join())) grades.push('grave')
  const risks = RISKS.filter((each) => grades.includes(each))
  const severity = risks.map((each) => words.severities[each]).find(Boolean) ?? ''
  const type = all.every((json) => json!['type'] === 'intolerance') ? words.intolerance : ''
  const notes = distinct(textsAt(all, 'note.text')).map(words.note)
  const fact = lineOf(thing, reactions.join(', '), [severity, type, ...notes])
  return { ...fact, risk: risks[0] ?? 'unknown', reactions }
}

export function addAllergies(
  readings: readonly RecordFacts[],
  nowMs: number,
  summary: Summary,
): void {
  for (const each of reconcile(readings, nowMs, summary, RULES))
    summary.allergies.push(allergyOf(each))
  summary.allergies.sort((a, b) => RISKS.indexOf(a.risk) - RISKS.indexOf(b.risk))
}
