/**
 * Passes a prescription's level to its doses and dispenses, also where a department spells its
 * number differently. A reference alone does that only within one system of numbers.
 */
import { textAt, valuesAt } from '../../clinical/json.ts'
import { orderNumberOf } from '../../clinical/order-marks.ts'
import { identifierName } from '../../interop/fhir/citations.ts'
import type { PlannedResource } from '../../interop/fhir/import/plan.ts'
import { typeOf } from '../../interop/updates/elements.ts'
import { originOf } from '../../interop/updates/keys.ts'
import type { Resource } from '../../interop/updates/view.ts'

/** The element in which each type cites its prescription. */
const CITED_AT: ReadonlyMap<string, string> = new Map([
  ['MedicationAdministration', 'request.identifier'],
  ['MedicationDispense', 'authorizingPrescription.identifier'],
])

/** Every prescription is cited by each of its numbers without a system, as it was sent. */
const nameOfNumber = (value: string): string =>
  identifierName('MedicationRequest', { system: '', value })

/** Adds the names by which a message's prescription, dose or dispense meets the others. */
export function withOrderNames(planned: PlannedResource, resource: Resource): PlannedResource {
  if (originOf(resource) !== 'message') return planned
  if (typeOf(resource) === 'MedicationRequest') {
    const names = valuesAt(resource, 'identifier').map(orderNumberOf).map(nameOfNumber)
    return { ...planned, alsoCitedAs: names.filter((each) => !planned.citedAs.includes(each)) }
  }
  const path = CITED_AT.get(typeOf(resource))
  if (path === undefined) return planned
  const values = valuesAt(resource, path).flatMap((each) => [
    textAt(each, 'value'),
    orderNumberOf(each),
  ])
  return { ...planned, alsoCites: [...new Set(values)].filter(Boolean).map(nameOfNumber) }
}
