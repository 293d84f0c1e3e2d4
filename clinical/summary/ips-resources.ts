/** Copies from a record what the summary shows of it. The rest may tell of records that are left out. */
import { hasFlag, ownTitle, type RecordFacts } from '../facts.ts'
import { isObject, listOf, objectOf, textAt, valuesAt, type Json } from '../json.ts'
import { firstOfEach } from './lines.ts'
import { containedIn, type Entry, type Links } from '../links.ts'
import type { PatientLine } from './types.ts'
import { nameWords } from '../values.ts'
import { text } from '../words/words.ts'

export const SOURCE = 'urn:stele:source:'

const SHOWN = `resourceType modifierExtension extension (?:clinical|verification)Status status intent
  type category code criticality severity bodySite reaction (?:onset|abatement|effective|value)[A-Z].*
  recordedDate authoredOn dateAsserted issued whenHandedOver doNotPerform medicationCodeableConcept
  dosage dosageInstruction dispenseRequest dataAbsentReason interpretation referenceRange component
  conclusion conclusionCode specimen statusReason form ingredient taken notGiven wasNotGiven notDone`
const KEPT = new RegExp(`^(?:${SHOWN.split(/\s+/).join('|')})$`)
const DROPPED = /^(?:_.*|id|reference|identifier|assigner|performer|note)$/
/** Those that the summary reads. */
const EXTENSIONS =
  /(?:effectiveDosePeriod|PeriodOfUse|TimeInterval\.Period|data-absent-reason|diagnosesicherheit)$/i
const DEPTH_MAX = 16
const UNKNOWN = {
  extension: [
    { url: 'http://hl7.org/fhir/StructureDefinition/data-absent-reason', valueCode: 'unknown' },
  ],
}
const ALLERGY_STATUS = 'http://terminology.hl7.org/CodeSystem/allergyintolerance-clinical'

/** Without references, and without the empty values that FHIR forbids. */
function cleaned(value: unknown, depth = 0): unknown {
  if (value === null || value === '' || depth > DEPTH_MAX) return undefined
  if (Array.isArray(value)) {
    const kept = value.map((each) => cleaned(each, depth + 1)).filter((each) => each !== undefined)
    return kept.length > 0 ? kept : undefined
  }
  if (!isObject(value)) return value
  const extension = listOf(value['extension']).filter((one) => EXTENSIONS.test(textAt(one, 'url')))
  const kept = Object.entries({ ...value, extension }).flatMap(([key, each]) => {
    if (DROPPED.test(key)) return []
    const inner = cleaned(each, depth + 1) ?? (key.endsWith('Reference') ? UNKNOWN : undefined)
    return inner === undefined ? [] : [[key, inner]]
  })
  return kept.length > 0 ? Object.fromEntries(kept) : undefined
}

const shownOf = (json: Json): Json =>
  objectOf(cleaned(Object.fromEntries(Object.entries(json).filter(([key]) => KEPT.test(key)))))

export function ipsPatient(line: PatientLine, people: readonly unknown[]): Json {
  const { name, sex, birthDate, numbers, deathDate } = line
  const ids = valuesAt(people, 'identifier').filter((id) => numbers.includes(textAt(id, 'value')))
  const written = valuesAt(people, 'name').find((one) => isObject(one) && nameWords(one) === name)
  return {
    resourceType: 'Patient',
    identifier: cleaned(firstOfEach(ids, (id) => `${textAt(id, 'system')}|${textAt(id, 'value')}`)),
    name: [(name && cleaned(written)) || { text: name || text.summary.nobody }],
    gender: /^(?:male|female|other)$/.test(sex) ? sex : 'unknown',
    ...(birthDate ? { birthDate } : { _birthDate: UNKNOWN }),
    ...(deathDate
      ? { deceasedDateTime: deathDate }
      : deathDate === '' && { deceasedBoolean: true }),
  }
}

interface Target {
  readonly links: Links<Entry>
  readonly patient: Json
  /** Puts a resource into the bundle, and returns the reference to it. */
  add(resource: Json): Json
}

function medicineParts(reading: RecordFacts, shown: Json, { links, add }: Target): Json {
  const { json = {}, title } = reading
  const drug = links.target(reading, json['medicationReference'])
  const named = drug && { code: { text: title }, ...shownOf(drug) }
  const parts = listOf(json['supportingInformation'])
    .map((each) => objectOf(containedIn(json, each)))
    .filter(({ ingredient }) => ingredient)
    .map((each, at) => ({ ...shownOf(each), id: `part-${at}` }))
  return {
    ...(!shown['medicationCodeableConcept'] &&
      (named
        ? { medicationReference: { ...add(named), display: title } }
        : { medicationCodeableConcept: { text: title } })),
    ...(json['resourceType'] === 'MedicationRequest' && { intent: shown['intent'] ?? 'order' }),
    ...(parts.length > 0 && {
      contained: parts,
      supportingInformation: parts.map(({ id }) => ({ reference: `#${id}` })),
    }),
  }
}

/** Keeps a result about someone else from becoming the patient's own. */
function focusOf(reading: RecordFacts, links: Links<Entry>): Json[] {
  const { focus, subject } = reading.json!
  return listOf(focus ?? subject).map((each) => {
    const display = textAt(each, 'display') || ownTitle(links.target(reading, each) ?? {})
    return display ? { display } : UNKNOWN
  })
}

/** What the IPS requires and the record lacks is given as unknown. */
export function ipsResource(reading: RecordFacts, target: Target): Json {
  const { json = {}, kind, title, concept, source } = reading
  const shown = shownOf(json)
  const tags = valuesAt(json, 'meta.tag').filter((tag) => hasFlag(reading, textAt(tag, 'code')))
  const meta = cleaned({
    source: SOURCE + encodeURIComponent(source.toWellFormed()),
    security: valuesAt(json, 'meta.security'),
    tag: tags,
  })
  const code = shown['code'] ?? cleaned(concept) ?? { text: title }
  const note = cleaned(listOf(json['note']).map((each) => ({ text: textAt(each, 'text') })))
  if (kind === 'allergies') {
    const active = { coding: [{ system: ALLERGY_STATUS, code: 'active' }] }
    const { status, clinicalStatus = status ? undefined : active } = shown
    return { ...shown, meta, clinicalStatus, code, note, patient: target.patient }
  }
  const common = { ...shown, meta, subject: target.patient }
  if (kind === 'conditions') return { ...common, code }
  const isDated =
    /Request|Dispense/.test(textAt(json, 'resourceType')) ||
    Object.keys(shown).some((key) => key.startsWith('effective'))
  return {
    ...common,
    status: shown['status'] ?? 'unknown',
    ...(!isDated && { _effectiveDateTime: UNKNOWN }),
    ...(kind === 'medicines' ? medicineParts(reading, shown, target) : { code, note }),
    ...(hasFlag(reading, 'other-subject') && { focus: focusOf(reading, target.links) }),
  }
}
