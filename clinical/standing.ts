/** Decides whether an allergy, a medicine or a problem holds today. In doubt, it does. */
import { lastDayOf, startOf, statusOf } from './course.ts'
import { deniedBy } from './denials.ts'
import { hasFlag, type RecordFacts } from './facts.ts'
import { isSpentDose } from './medicine-end.ts'
import { DAY_MS, instantOf } from './values.ts'

export const RECENT_MS = 90 * DAY_MS
const OVER = /^(?:entered-in-error|refuted|cancelled|declined|not-\w+|stopped|discontinued|ended)$/

/**
 * Classifies a record for the summary:
 *
 * - `current`: it holds today.
 * - `denial`: it says that there is nothing, as "no known allergies" does.
 * - `note`: it is neither current nor past, such as a recent dose or an order not to give a drug.
 * - `past`: it has ended, or was never true.
 */
export function standingOf(
  one: RecordFacts,
  nowMs: number,
): 'current' | 'denial' | 'note' | 'past' {
  const { json = {}, flags } = one
  const status = statusOf(json['clinicalStatus'] ?? json['status'])
  const type = json['resourceType']
  if (flags.some(({ code }) => OVER.test(code))) return 'past'
  if (/^(?:inactive|resolved|remission)$/.test(status)) return 'past'
  if (deniedBy(one)) return 'denial'
  if (hasFlag(one, 'do-not-perform')) return status === 'completed' ? 'past' : 'note'
  if (type === 'MedicationAdministration' && status === 'in-progress') return 'current'
  if (type === 'MedicationAdministration' || type === 'MedicationDispense')
    return isRecentSupply(one, nowMs) ? 'note' : 'past'
  if (status === 'completed') return mayGoOnThoughCompleted(one, nowMs) ? 'note' : 'past'
  return hasFlag(one, 'draft', 'intended', 'proposal') ? 'note' : 'current'
}

/** Whether a dose or a dispense lies within 90 days of now, and is not a hospital dose that is spent. */
const isRecentSupply = (one: RecordFacts, nowMs: number): boolean =>
  Math.abs(nowMs - one.ms) < RECENT_MS && !isSpentDose(one, nowMs)

/** Whether a record's status `completed` may not mean that the medicine is over. */
function mayGoOnThoughCompleted(one: RecordFacts, nowMs: number): boolean {
  const { json = {} } = one
  // Release 0.3.0 stored the open prescriptions of a C-CDA as completed plans.
  if (hasFlag(one, 'plan') && startOf(json)) return true
  // Some systems call every entry of a medication list completed, meaning the entry.
  if (json['resourceType'] === 'MedicationStatement') return true
  return instantOf(lastDayOf(json)) > nowMs
}
