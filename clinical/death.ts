/** Reads whether a Patient resource records a death. */
import { objectOf, textAt } from './json.ts'

/** The first or last day of a database's calendar, which senders write for "none". */
const NO_DATE =
  /^(?:0001|17530101|18000101|18401231|1899123[01]|19000101|19700101T00:00:00|2999|9999)/
const DAY_MS = 86_400_000

export const isFillerDate = (date: string): boolean => NO_DATE.test(date.replaceAll('-', ''))

/** Whether the date of death lies before the birth. A time in UTC may be a day early. */
export function diedBeforeBirth(patient: unknown): boolean {
  const died = textAt(patient, 'deceasedDateTime')
  const born = textAt(patient, 'birthDate')
  if (died === '' || isFillerDate(died)) return false
  const hasTime = died.length > 10
  if (hasTime) return Date.parse(died) + DAY_MS < Date.parse(born)
  // A year or a month is compared with as much of the birth date.
  return died < born.slice(0, died.length)
}

/** The date of death, or '' for a death without a date. Undefined if no possible death is recorded. */
export function deathOf(patient: unknown): string | undefined {
  const died = textAt(patient, 'deceasedDateTime')
  if (died !== '' && !isFillerDate(died) && !diedBeforeBirth(patient)) return died
  return objectOf(patient)['deceasedBoolean'] === true ? '' : undefined
}
