/**
 * Judges whether a past order or a dispense was a ward's, also where it cites no visit. This only
 * qualifies what a line says: `wardUse` decides what ends with a stay.
 */
import { expiryOf } from '../../course.ts'
import type { RecordFacts } from '../../facts.ts'
import { textAt, valuesAt } from '../../json.ts'
import type { Links } from '../../links.ts'
import { wardUse } from '../../medicine-end.ts'
import { DAY_MS, instantOf } from '../../values.ts'
import { isType } from '../stated.ts'

/** `stay`: it was written during a stay, for the ward or for home. `doubt`: it may be of a stay. */
export type Place = 'ward' | 'stay' | 'doubt' | 'home'

const ANY_STAY = { class: { code: 'IMP' } }
/** A prescription for home is valid for longer than this. */
export const WARD_ORDER_MS = 28 * DAY_MS

/** The order that a dose cites as `request`, or a dispense as `authorizingPrescription`. */
export const orderOf = (one: RecordFacts, orders: Links<RecordFacts>): RecordFacts | undefined =>
  orders.find(one, one.json?.['request'] ?? valuesAt(one.json, 'authorizingPrescription')[0])

/** Judges for where a medicine was ordered, handed out or given. */
export function placeOf(one: RecordFacts, orders: Links<RecordFacts>): Place {
  const { json = {}, title, visit } = one
  // A patient who is admitted for some hours may have a visit of the ambulatory class.
  const isAdmitted = visit !== undefined && 'hospitalization' in visit
  const use = wardUse(json, title, isAdmitted ? { ...visit, ...ANY_STAY } : visit)
  if (use === 'yes') return 'ward'
  if (visit) return use === 'maybe' ? 'stay' : 'home'
  if (wardUse(json, title, ANY_STAY) === 'no') return 'home'
  // Without its visit, only a dose that was given, a short validity or the order hints at a stay.
  if ('encounter' in json || 'context' in json || isType(one, 'MedicationAdministration'))
    return 'doubt'
  if (!isType(one, 'MedicationRequest')) {
    const order = orderOf(one, orders)
    return order ? placeOf(order, orders) : 'home'
  }
  const validMs = instantOf(expiryOf(json)) - instantOf(textAt(json, 'authoredOn'))
  return Math.abs(validMs) < WARD_ORDER_MS ? 'doubt' : 'home'
}
