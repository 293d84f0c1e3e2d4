/** Splits a resource into the fields that a message can change separately, and joins them again. */
import { textAt } from '../../clinical/json.ts'
import { asList, asObject } from '../fhir/json.ts'
import { isValue, typeOf } from './elements.ts'
import { originOf } from './keys.ts'
import type { Resource } from './view.ts'

/** Each field is a part of the resource, such as `{ period: { end } }` under `period.end`. */
export type Fields = ReadonlyMap<string, Resource>

/** The two versions of a record that are being merged. */
export interface FieldVersions {
  readonly stored: Fields
  readonly incoming: Fields
}

/** A choice element, such as `onsetDateTime`. All types of one choice share a field. */
const CHOICE = /^_?(effective|onset|performed|occurrence|medication|asNeeded)[A-Z]/
/** The elements that change together with `status`. */
const STATUS = /^(?:clinicalStatus|statusReason|abatement[A-Z]\w+)$/
/** Matches the JSON of a field that holds nothing but a data-absent-reason extension. */
const UNKNOWN =
  /^\{"\w+":[[{]*(?:"\w+":[[{]*)?"extension":\[\{"url":"[^"]*\/data-absent-reason"[^{]*$/

/** The elements that identify a record, and are no fields. */
const IDENTITY = /^(?:resourceType|id|meta|identifier)$/
/** The elements whose members come from separate fields of a message. */
const COMPOSITE = /^(?:period|hospitalization|facts|reaction|dispenseRequest)$/

/** Names the field that an element belongs to. Elements that change together share a field. */
export function fieldOf(name: string): string {
  if (isValue(name) || name === 'dataAbsentReason') return 'value'
  if (name === '_issued' || name === '_start') return name.slice(1)
  // These two hold the ingredients of a mixture.
  if (name === 'contained' || name === 'supportingInformation') return 'medication'
  return STATUS.test(name) ? 'status' : (CHOICE.exec(name)?.[1] ?? name)
}

/** Splits a resource. HL7 v2 sends the parts of some elements separately, so each is a field. */
export function splitFields(resource: Resource): Fields {
  const fields = new Map<string, Resource>()
  const isMessage = originOf(resource) !== 'document'
  for (const [name, value] of Object.entries(resource)) {
    if (value === undefined || IDENTITY.test(name)) continue
    const hasParts =
      COMPOSITE.test(name) || (name === 'context' && typeOf(resource) === 'DocumentReference')
    if (isMessage && name === 'participant') {
      for (const [role, list] of Map.groupBy(asList(value), (each) =>
        textAt(each, 'type.coding.code'),
      ))
        fields.set(`${name}.${role}`, { [name]: list })
    } else if (isMessage && hasParts && asList(value).length === 1) {
      for (const [key, part] of Object.entries(asObject(asList(value)[0]) ?? {}))
        fields.set(`${name}.${key}`, { [name]: { [key]: part } })
    } else fields.set(fieldOf(name), { ...fields.get(fieldOf(name)), [name]: value })
  }
  return fields
}

/**
 * Undoes `splitFields`. The parts of one element are concatenated if lists, and otherwise merged.
 */
export function joinFields(fields: Fields): Record<string, unknown> {
  const body: Record<string, unknown> = {}
  for (const [name, value] of [...fields.values()].flatMap((part) => Object.entries(part))) {
    if (!Object.hasOwn(body, name)) body[name] = value
    else if (Array.isArray(value)) body[name] = [...asList(body[name]), ...value]
    else body[name] = { ...asObject(body[name]), ...asObject(value) }
  }
  const reaction = asObject(body['reaction'])
  // FHIR requires a manifestation, but a message may give only a severity.
  if (reaction) body['reaction'] = [{ manifestation: [{ text: 'unknown' }], ...reaction }]
  return body
}

/** Whether a converter wrote the field only because FHIR requires something there. */
export function isPlaceholder(field: Resource): boolean {
  return (
    textAt(field, 'status', 'occurrenceString', 'dataAbsentReason.coding.code') === 'unknown' ||
    textAt(field, 'class.code') === 'UNK' ||
    UNKNOWN.test(JSON.stringify(field))
  )
}
