/**
 * Copies a resource for an International Patient Summary. Only the elements that the summary shows
 * are kept, since the others could reveal records that were left out.
 */
import { isObject, listOf, objectOf, textAt, type Json } from '../json.ts'

const SHOWN = `resourceType modifierExtension extension (?:clinical|verification)Status status intent
  type category code criticality severity bodySite reaction (?:onset|abatement|effective|value)[A-Z].*
  recordedDate authoredOn dateAsserted issued whenHandedOver doNotPerform medicationCodeableConcept
  dosage dosageInstruction dispenseRequest dataAbsentReason interpretation referenceRange component
  conclusion conclusionCode specimen statusReason form ingredient taken notGiven wasNotGiven notDone
  method scope dateTime policyRule period orderDetail (?:occurrence|performed|timing)[A-Z].*
  vaccineCode recordedOn deviceName manufacturer modelNumber safety courseOfTherapyType
  reportedBoolean daysSupply quantity`
const KEPT = new RegExp(`^(?:${SHOWN.split(/\s+/).join('|')})$`)
const DROPPED = /^(?:_.*|id|reference|identifier|assigner|performer|note)$/
/** The extensions that the summary reads. All others are dropped. */
const EXTENSIONS =
  /(?:effectiveDosePeriod|PeriodOfUse|PrescriptionType(?:-1)?|TimeInterval\.Period|data-absent-reason|diagnosesicherheit|dilution-details|observation-v2-subid|^original-sub-identifier)$/i
const DEPTH_MAX = 16
export const UNKNOWN = {
  extension: [
    { url: 'http://hl7.org/fhir/StructureDefinition/data-absent-reason', valueCode: 'unknown' },
  ],
}

/** Copies a value without its references, identifiers and notes, or the empty values that FHIR forbids. */
export function cleaned(value: unknown, depth = 0): unknown {
  if (value === null || value === '' || depth > DEPTH_MAX) return undefined
  if (Array.isArray(value)) {
    const kept = value.map((each) => cleaned(each, depth + 1)).filter((each) => each !== undefined)
    return kept.length > 0 ? kept : undefined
  }
  if (!isObject(value)) return value
  const extension = listOf(value['extension']).filter((one) => EXTENSIONS.test(textAt(one, 'url')))
  const kept = Object.entries({ ...value, extension }).flatMap(([key, each]) => {
    if (DROPPED.test(key)) return []
    const inner = cleaned(each, depth + 1)
    if (inner !== undefined) return [[key, inner]]
    // An element such as `valueReference` stays as unknown, even if nothing of it is left.
    return key.endsWith('Reference') ? [[key, UNKNOWN]] : []
  })
  return kept.length > 0 ? Object.fromEntries(kept) : undefined
}

export function copyShownElements(json: Json): Json {
  const shown = Object.entries(json).filter(([key]) => KEPT.test(key))
  // The copy of a report says that it has a file, and leaves the file out.
  const file = 'presentedForm' in json ? { presentedForm: [UNKNOWN] } : {}
  return objectOf(cleaned({ ...Object.fromEntries(shown), ...file }))
}
