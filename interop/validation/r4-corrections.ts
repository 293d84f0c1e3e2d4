// Undoes Medplum's changes to the R4 definitions, so that other servers can read what we accept.
import type { ElementDefinition } from '@medplum/fhirtypes'

/** The types that Medplum defines among the resources, but that are abstract or not part of R4. */
export const NOT_RESOURCE_TYPES: ReadonlySet<string> = new Set([
  'Resource',
  'DomainResource',
  'MetadataResource',
  'SubscriptionStatus',
])

/** The elements that R4 does not have, by the path of their parent. */
const ADDED_BY_MEDPLUM: Readonly<Record<string, string>> = {
  Meta: 'project author onBehalfOf account accounts compartment deleted',
  Binary: 'url',
  DeviceDefinition: 'classification bodySite',
  'EvidenceVariable.characteristic':
    'linkId note definitionReference definitionCanonical definitionCodeableConcept ' +
    'definitionExpression definitionId definitionByTypeAndValue definitionByCombination ' +
    'instances[x] duration[x] timeFromEvent',
  HealthcareService: 'offeredIn',
  ObservationDefinition: 'publisher',
  ResearchStudy:
    'name label studyDesign region descriptionSummary classifier associatedParty ' +
    'progressStatus whyStopped recruitment comparisonGroup outcomeMeasure result',
  'ResearchStudy.objective': 'description',
}
/** Each ends in a dot, so that it matches an added element and everything below it. */
const ADDED_PATH_PREFIXES = Object.entries(ADDED_BY_MEDPLUM).flatMap(([parent, names]) =>
  names.split(' ').map((name) => `${parent}.${name}.`),
)

function referenceTo(types: string): Partial<ElementDefinition> {
  const base = 'http://hl7.org/fhir/StructureDefinition/'
  return { type: [{ code: 'Reference', targetProfile: types.split(' ').map((t) => base + t) }] }
}

const AUDIT_AGENT_TYPES = 'PractitionerRole Practitioner Organization Device Patient RelatedPerson'
/** What R4 says about the elements whose definitions Medplum has changed. */
const R4_VALUES_BY_PATH: Readonly<Record<string, Partial<ElementDefinition>>> = {
  'AuditEvent.agent.who': referenceTo(AUDIT_AGENT_TYPES),
  'AuditEvent.source.observer': referenceTo(AUDIT_AGENT_TYPES),
  'Bundle.entry.response.outcome': { type: [{ code: 'Resource' }] },
  'DetectedIssue.status': {
    binding: { strength: 'required', valueSet: 'http://hl7.org/fhir/ValueSet/observation-status' },
  },
  'EvidenceVariable.characteristic': { min: 1, constraint: [] },
  'MeasureReport.subject': referenceTo(
    'Patient Practitioner PractitionerRole Location Device RelatedPerson Group',
  ),
  'ResearchStudy.site': referenceTo('Location'),
}

/** Defines a child of `EvidenceVariable.characteristic`, by default optional and single. */
function characteristicElement(
  name: string,
  types: string,
  rest?: Partial<ElementDefinition>,
): ElementDefinition {
  const type = types.split(' ').map((code) => ({ code }))
  return { path: `EvidenceVariable.characteristic.${name}`, min: 0, max: '1', type, ...rest }
}

/** The elements of R4 that Medplum has removed. */
const REMOVED_FROM_EVIDENCE_VARIABLE = [
  characteristicElement(
    'definition[x]',
    'Reference canonical CodeableConcept Expression DataRequirement TriggerDefinition',
    { min: 1 },
  ),
  characteristicElement('usageContext', 'UsageContext', { max: '*' }),
  characteristicElement('participantEffective[x]', 'dateTime Period Duration Timing'),
  characteristicElement('timeFromStart', 'Duration'),
  characteristicElement('groupMeasure', 'code', {
    binding: { strength: 'required', valueSet: 'http://hl7.org/fhir/ValueSet/group-measure' },
  }),
]

/**
 * Returns one type's elements as R4 defines them: it drops those that Medplum added, corrects those
 * that it changed, and appends those that it removed.
 */
export function restoreR4Elements(elements: readonly ElementDefinition[]): ElementDefinition[] {
  return elements
    .filter(({ path }) => !ADDED_PATH_PREFIXES.some((added) => `${path}.`.startsWith(added)))
    .map((element) => ({ ...element, ...R4_VALUES_BY_PATH[element.path] }))
    .concat(elements[0]?.path === 'EvidenceVariable' ? REMOVED_FROM_EVIDENCE_VARIABLE : [])
}
