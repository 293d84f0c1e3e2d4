/**
 * What the elements of a FHIR resource are, as far as labelling needs to know. No schema is used.
 */
import { asObject, asText, valuesAt, type JsonObject } from '../fhir/json.ts'
import { ORDER_SYSTEM, WRITER_SYSTEM } from '../../clinical/order-marks.ts'

/**
 * Resource types that carry nothing about a patient: public directories. Their own labels can
 * still raise them.
 */
export const PROVIDER_TYPES: ReadonlySet<string> = new Set([
  'Organization',
  'Practitioner',
  'PractitionerRole',
  'Location',
])

/** Types that patients share. In the bundle of one patient they stay with that patient. */
export const SHARED_TYPES: ReadonlySet<string> = new Set(
  `ActivityDefinition CodeSystem ConceptMap DeviceDefinition Endpoint HealthcareService
  InsurancePlan Library Measure Medication MedicationKnowledge ObservationDefinition
  OrganizationAffiliation PlanDefinition Questionnaire ResearchStudy Schedule Slot
  SpecimenDefinition StructureDefinition Substance ValueSet`.split(/\s+/),
)

export const PERSON_TYPES: ReadonlySet<string> = new Set(['Patient', 'RelatedPerson', 'Person'])

/** The names of the elements that hold an Identifier. */
export const IDENTIFIER_KEY = /(?:^i|I)dentifier$/

/**
 * Elements that are not searched: the names and addresses of people and organizations, and a
 * vaccine's target disease.
 */
export const UNREAD_KEYS: ReadonlySet<string> = new Set([
  'assigner',
  'telecom',
  'address',
  'valueAddress',
  'locationAddress',
  'valueHumanName',
  'valueContactPoint',
  'authorString',
  'signature',
  'targetDisease',
])

/** Elements that refer to a person, an organization or a place. */
const PARTY_KEYS = new Set([
  'subject',
  'patient',
  'beneficiary',
  'subscriber',
  'policyHolder',
  'individual',
  'actor',
  'performer',
  'requester',
  'recorder',
  'asserter',
  'author',
  'authorReference',
  'authenticator',
  'custodian',
  'member',
  'who',
  'onBehalfOf',
  'party',
  'provider',
  'insurer',
  'payor',
  'facility',
  'location',
  'organization',
  'serviceProvider',
  'managingOrganization',
  'generalPractitioner',
  'practitioner',
  'resultsInterpreter',
  'informationSource',
  'sender',
  'recipient',
  'owner',
  'for',
  'enterer',
  'manufacturer',
])
const PARTY_REFERENCE =
  /(?:^|\/)(?:Patient|Practitioner|PractitionerRole|RelatedPerson|Person|Organization|Location)[/?]/
/** A `subject` or the like may also point to a record, whose name is a finding or a treatment. */
const CLINICAL_REFERENCE =
  /(?:^|\/)(?:Condition|Observation|Procedure|Medication\w*|Substance|ServiceRequest|DiagnosticReport|CarePlan)[/?]/
const VISIT_TYPES = new Set(['Encounter', 'EpisodeOfCare', 'Appointment'])
const PLACE_KEYS = new Set(['serviceProvider', 'location', 'managingOrganization'])

const PERSON = /(?:^|\/)(?:Patient|Practitioner|RelatedPerson|Person)(?:[/?]|$)/
const PLACE = /(?:^|\/)(?:Location|HealthcareService)(?:[/?]|$)/
const CLINICIAN = /(?:^|\/)Practitioner(?:[/?]|$)/

const refersTo = (element: JsonObject, kind: RegExp): boolean =>
  kind.test(asText(element['reference']) ?? '') || kind.test(asText(element['type']) ?? '')

/** Whether a party may be the clinic of an appointment or of a message, whose name tells its topic. */
function mayBeClinic(resourceType: string, key: string, element: JsonObject): boolean {
  if (resourceType === 'Appointment') return key === 'actor' && refersTo(element, PLACE)
  return resourceType === 'Communication' && key === 'sender' && !refersTo(element, PERSON)
}

/**
 * Whether a party is the clinician of an appointment or has sent a message. Home shows its
 * `display`, where senders also write a clinic.
 */
export function mayAddClinic(resourceType: string, key: string, element: JsonObject): boolean {
  if (resourceType === 'Appointment') return key === 'actor' && refersTo(element, CLINICIAN)
  return resourceType === 'Communication' && key === 'sender'
}

/**
 * Whether the `display` of this element is the name of a person or an organization. The place of a
 * visit is not: it tells what the visit was for. Nor is the clinic that sends a message.
 */
export function displaysName(resourceType: string, key: string, element: JsonObject): boolean {
  const system = asText(element['system']) ?? ''
  const isTagOfPerson =
    key === 'tag' && (system.startsWith(WRITER_SYSTEM) || system === ORDER_SYSTEM)
  if (isTagOfPerson) return true
  const isCoding = element['code'] !== undefined
  const isPlaceOfVisit = VISIT_TYPES.has(resourceType) && PLACE_KEYS.has(key)
  if (isCoding || isPlaceOfVisit || mayBeClinic(resourceType, key, element)) return false
  if (key === 'valueReference' && element['type'] === 'Practitioner') return true
  const reference = asText(element['reference']) ?? ''
  if (PARTY_REFERENCE.test(reference)) return true
  return PARTY_KEYS.has(key) && !CLINICAL_REFERENCE.test(reference)
}

/** Whether an element is a Binary, or has data or a URL and an attachment's media type or name. */
export function isAttachment(key: string, element: JsonObject): boolean {
  if (element['resourceType'] !== undefined) return element['resourceType'] === 'Binary'
  if (element['data'] === undefined && element['url'] === undefined) return false
  return (
    element['contentType'] !== undefined ||
    /attachment$|^(?:presentedForm|content|photo|form|document|image)$/i.test(key)
  )
}

/** Only so many parts of names and addresses, of these lengths, are removed. */
const NAMES_MAX = 100
const NAME_CHARS = { min: 3, max: 200 } as const

/** Removes a person's own names and addresses from text, such as their narrative. */
export function withoutNames(text: string, person: JsonObject): string {
  const parts = ['name', 'address', 'contact.name', 'contact.address']
    .flatMap((path) => valuesAt(person, path))
    .flatMap((part) => Object.values(asObject(part) ?? {}).flat())
  const names = parts
    .filter(
      (part): part is string =>
        typeof part === 'string' && part.length >= NAME_CHARS.min && part.length <= NAME_CHARS.max,
    )
    .slice(0, NAMES_MAX)
  if (names.length === 0) return text
  // Each name is matched literally and as a whole word, the longest first.
  const pattern = names
    .sort((a, b) => b.length - a.length)
    .map((name) => name.replace(/[\\^$.*+?()[\]{}|/]/g, '\\$&'))
    .join('|')
  return text.replace(new RegExp(`(?<!\\p{L})(?:${pattern})(?!\\p{L})`, 'giu'), '\n')
}
