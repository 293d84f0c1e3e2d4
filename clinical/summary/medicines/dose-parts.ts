/** Keeps one record of a dose from reading as the whole, where a ward records each tablet or vial. */
import type { RecordFacts } from '../../facts.ts'
import { drugOf } from '../../terminology/drugs.ts'
import { text } from '../../words/words.ts'
import { isType } from '../stated.ts'

/** Whether a record is of a dose that was given at a known time of day. */
const isTimedDose = (one: RecordFacts): boolean =>
  isType(one, 'MedicationAdministration') &&
  one.json!['status'] === 'completed' &&
  one.value !== '' &&
  one.date.includes('T') &&
  !one.flags.some(({ negates }) => negates)

/** Names a record's drug and form, without the strength, since one dose may be made of two. */
function formKey({ concept, title }: RecordFacts): string {
  const drug = drugOf(concept, title)
  return drug ? [drug.key, ...drug.forms, ...drug.salts].join() : title.toLowerCase()
}

/**
 * Gives each dose the amounts of all records that its source has of that drug and time. They are not
 * added up, because two of them may record the same tablet.
 */
export function withDoseParts(records: readonly RecordFacts[]): RecordFacts[] {
  const values = new Map<RecordFacts, string>()
  const byTime = Map.groupBy(records.filter(isTimedDose), ({ source, ms }) => `${ms} ${source}`)
  for (const ofTime of byTime.values()) {
    if (ofTime.length === 1) continue
    for (const parts of Map.groupBy(ofTime, formKey).values()) {
      if (parts.length === 1) continue
      const value = text.dosage.inParts(parts.map((each) => each.value))
      for (const each of parts) values.set(each, value)
    }
  }
  return records.map((one) => (values.has(one) ? { ...one, value: values.get(one)! } : one))
}
