/** Finds the records that replace or contradict an earlier one. */
import { startOf, statusOf } from '../../../clinical/course.ts'
import { textAt, type Json } from '../../../clinical/json.ts'
import { Links, type Entry } from '../../../clinical/links.ts'
import { spanOf, type Span } from './days.ts'

const ISSUED = /^(?:active|on-hold|completed|stopped)$/

/** For each prescription that another names as its `priorPrescription`, the first day of that other. */
export function replacements<T extends Entry>(entries: readonly T[]): Map<T, Span> {
  const orders = entries.filter(({ json }) => json!['resourceType'] === 'MedicationRequest')
  const links = new Links(orders)
  const days = new Map<T, Span>()
  for (const order of orders) {
    const json = order.json!
    const prior = links.find(order, json['priorPrescription'])
    const isIssued =
      ISSUED.test(statusOf(json['status'])) && textAt(json, 'intent').endsWith('order')
    const day = spanOf(startOf(json) || textAt(json, 'authoredOn'))
    if (prior === undefined || prior === order || !isIssued) continue
    if (day.last < (days.get(prior)?.last ?? Infinity)) days.set(prior, day)
  }
  return days
}

/** When a record said that a diagnosis is wrong, or that a medicine is not taken. */
export function denialDay(json: Json): Span | undefined {
  const denies =
    json['resourceType'] === 'MedicationStatement'
      ? /^(?:stopped|not-taken)$/.test(statusOf(json['status']))
      : 'verificationStatus' in json && statusOf(json['verificationStatus']) === 'refuted'
  const dates = ['recordedDate', 'effectivePeriod.end', 'dateAsserted', 'effectiveDateTime']
  return denies ? spanOf(textAt(json, ...dates)) : undefined
}
