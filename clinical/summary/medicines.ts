/** The list of current medicines. */
import { groupBy } from '../../primitives/group-by.ts'
import { dosagesOf, lastDayOf } from '../course.ts'
import { dosageKey } from '../dosage.ts'
import { valueOf, type RecordFacts } from '../facts.ts'
import { compare, distinct } from '../json.ts'
import { conflictOf, firstOfEach } from './lines.ts'
import { placeOf, recordWords } from './lines.ts'
import { type Medicine, type Summary } from './types.ts'
import { conceptWords, dateWords, folded } from '../values.ts'
import { inEnglish, text } from '../words/words.ts'
import { sameThings } from './lines.ts'
import { disputes, lineOf, reconcile, type Rules, type Thing } from './reconcile.ts'

const words = text.summary
const RULES: Rules = { group: sameThings, disputes }

function medicineOf(thing: Thing, summary: Summary): Medicine {
  const { lead, current } = thing
  const dosed = [lead, ...current].filter(({ value }) => value)
  const doses = inEnglish(() => firstOfEach(dosed, ({ json }) => dosageKey(valueOf(json!))))
  // Orders of one day and place, such as a regular dose and one when needed, belong together.
  const differ = distinct(doses.map(placeOf)).length > 1
  if (differ) summary.conflicts.push(conflictOf('dosage', doses[0]!, doses.slice(1)))
  const last = lastDayOf(lead.json!)
  const strengths = firstOfEach([lead, ...current], ({ strength = '' }) => strength).map((each) =>
    each === lead
      ? each.strength
      : each.strength && words.also(`${each.strength} ${placeOf(each)}`),
  )
  const fact = lineOf(thing, lead.value || text.dosage.none, [
    ...strengths.map((each) => each ?? ''),
    lead.date && words.dated(dateWords(lead.date)),
    last && text.upTo(dateWords(last)),
    ...doses.filter((each) => each !== lead).map((each) => words.also(recordWords(each))),
  ])
  return { ...fact, dosage: lead.value, steps: dosagesOf(lead.json!) }
}

export function addMedicines(
  readings: readonly RecordFacts[],
  nowMs: number,
  summary: Summary,
): void {
  const medicines = reconcile(readings, nowMs, summary, RULES)
  // Tablets of two strengths have two codes, and stay on two lines.
  const leads = medicines.map(({ lead }) => lead).filter(({ concept }) => conceptWords(concept))
  const byName = groupBy(leads, ({ title }) => folded(title).split(/ ?\b\d/)[0])
  for (const [stem, [one, ...others]] of byName)
    if (stem && others.length > 0) summary.conflicts.push(conflictOf('products', one!, others))
  for (const each of medicines) summary.medicines.push(medicineOf(each, summary))
  summary.medicines.sort((a, b) => compare(a.name.toLowerCase(), b.name.toLowerCase()))
}
