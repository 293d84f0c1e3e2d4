/** Vaccinations and operations: each once, with the days on which it was done. */
import type { RecordFacts } from '../facts.ts'
import { distinct, textAt } from '../json.ts'
import { dateWords } from '../values.ts'
import { text } from '../words/words.ts'
import { recordLine } from './lines.ts'
import type { SummaryPart } from './parts.ts'
import { groupSameConcept } from './same.ts'
import { isType, isVoid, plainLine } from './stated.ts'

const DATES_MAX = 4

/**
 * The day of an event, in words. A diagnosis such as "history of splenectomy" gives '', since its
 * date is that of the entry, not of the operation.
 */
function dayOf(record: RecordFacts): string {
  if (isType(record, 'Condition')) return ''
  return textAt(record.json, 'performedString', 'occurrenceString') || dateWords(record.date)
}

/** Builds a line of `list` for each event that took place. The others go under `past`. */
export function summarizeEvents(
  list: 'vaccinations' | 'operations',
  records: readonly RecordFacts[],
): SummaryPart {
  const lines = groupSameConcept(records.filter((each) => !isVoid(each))).map((all) => {
    const days = distinct(all.map(dayOf))
    const more = days.length > DATES_MAX ? text.lists.earlier(days.length - DATES_MAX) : ''
    return plainLine(all, days.slice(0, DATES_MAX).join(', '), more)
  })
  return { [list]: lines, past: records.filter(isVoid).map(recordLine) }
}
