/** Tells the alerts that are for the front desk from those that an emergency needs. */
import { emergencyKindOf } from './emergency-kind.ts'
import { valuesAt, type Json } from './json.ts'
import { ALERT, ALLERGY, TRANSFUSION } from './terminology/conditions.ts'
import { isAbout, extractTerms, type Topic } from './terminology/topics.ts'
import { codesOf, conceptWords } from './values.ts'

const ADMINISTRATIVE = /^(?:admin|billing|financ|insurance)/i
/** Words of billing and scheduling. This list and the next are model-labelled. */
const PAPERWORK: Topic = {
  names: `unpaid, bills, billing, invoices?, debts?, (to|in) collections, collections? agency, co ?pay(ment)?s?,
    payments?, (outstanding|overdue|account) balance, balance (due|owed), arrears, insurance, uninsured, self pay,
    no shows?, missed appointments, (verify|update) address, facturas?, deudas?`,
}
/** Alerts that matter to care, although senders may file them as administrative. */
const CARE: Topic = {
  names: `interpreter, deaf, blind, guardian(ship)?, attorney, proxy, (same|similar) name, name alert, violen(t|ce),
    aggressi(ve|on), isolation, mrsa, falls?, insulin, anticoagula[a-z]+, medications?, medicines?, dialysis`,
}

/**
 * Whether a Flag concerns only billing or scheduling. The sender's categories decide, and without
 * any the text does. In doubt an alert is clinical.
 */
export function isAdministrativeAlert(json: Json): boolean {
  if (json['resourceType'] !== 'Flag' || emergencyKindOf(json) !== 'alert') return false
  const terms = extractTerms(json['code'])
  if ([ALERT, ALLERGY, TRANSFUSION, CARE].some((topic) => isAbout(topic, terms))) return false
  const categories = valuesAt(json, 'category')
  if (categories.length === 0) return isAbout(PAPERWORK, terms)
  return categories.every((each) =>
    [...codesOf(each), conceptWords(each)].some((name) => ADMINISTRATIVE.test(name)),
  )
}
