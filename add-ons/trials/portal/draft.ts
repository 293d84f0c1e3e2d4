/** Turns what was typed into a form's values and visit time, and words what is wrong with them. */
import { checkTrialValue, type TrialField } from 'stele/portal'
import { text } from '../../../portal/text/add-ons/trial-site.ts'
import { formatDate } from '../../../portal/ui/format.ts'

/** A visit's day is that in UTC, as on the command line. */
export const dayOf = (visitMs: number): string => new Date(visitMs).toISOString().slice(0, 10)

const localStartOf = (day: string): number => new Date(`${day}T00:00`).getTime()

export const formatVisit = (visitMs: number): string => formatDate(localStartOf(dayOf(visitMs)))

/** A stored visit keeps its time of day, unless the day is changed. */
export const visitOf = (day: string, storedMs?: number): number =>
  storedMs !== undefined && dayOf(storedMs) === day ? storedMs : Date.parse(day)

export function faultOfDay(day: string, storedMs?: number): string | undefined {
  if (!(Date.parse(day) >= 0)) return text.faults.day
  const isFuture = !(localStartOf(day) <= Date.now())
  return isFuture && visitOf(day, storedMs) !== storedMs ? text.faults.future : undefined
}

export const isNumeric = ({ type }: TrialField): boolean => type === 'number' || type === 'integer'

/** Takes a decimal comma, except in "1,000", which could mean two numbers. */
export function valueOf(field: TrialField, typed: string, stored?: string): string {
  if (typed === stored) return typed
  return isNumeric(field) ? typed.trim().replace(/,(?=\d{1,2}$)/, '.') : typed
}

export function rangeOf({ min, max }: TrialField): string | undefined {
  if (min === undefined) return max === undefined ? undefined : text.atMost(Number(max))
  return max === undefined ? text.atLeast(Number(min)) : text.between(Number(min), Number(max))
}

export function faultOfValue(
  field: TrialField,
  value: string,
  stored?: string,
): string | undefined {
  const fault = checkTrialValue(field, value, stored)
  if (fault !== 'range') return fault && text.faults[fault]
  return `${text.faults.range} ${rangeOf(field)}`
}
