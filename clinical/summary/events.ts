/** Vaccinations and operations: each once, with the days on which it was done. */
import type { RecordFacts } from '../facts.ts'
import { distinct, textAt } from '../json.ts'
import { dateWords } from '../values.ts'
import { text } from '../words/words.ts'
import { factOf } from './lines.ts'
import { sameByProof } from './same.ts'
import { isType, isVoid, plainLine } from './stated.ts'
import type { Fact, Summary } from './types.ts'

const DATES_MAX = 4

/** A diagnosis such as "history of splenectomy" has the date of its entry, not of the operation. */
function dayOf(reading: RecordFacts): string {
  if (isType(reading, 'Condition')) return ''
  return textAt(reading.json, 'performedString', 'occurrenceString') || dateWords(reading.date)
}

/** Returns those that took place, and adds the rest to what is past. */
export function eventLines(readings: readonly RecordFacts[], summary: Summary): Fact[] {
  for (const each of readings.filter(isVoid)) summary.past.push(factOf(each, [each]))
  return sameByProof(readings.filter((each) => !isVoid(each))).map((all) => {
    const days = distinct(all.map(dayOf))
    const more = days.length > DATES_MAX ? text.lists.earlier(days.length - DATES_MAX) : ''
    return plainLine(all, days.slice(0, DATES_MAX).join(', '), more)
  })
}
