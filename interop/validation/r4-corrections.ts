// Undoes Medplum's changes to the R4 definitions, so that other servers can read what we accept.
import type { ElementDefinition } from '@medplum/fhirtypes'

/** Names in the file of resources that are abstract, or not part of R4. */
export const NOT_RESOURCE_TYPES: ReadonlySet<string> = new Set([
  'Resource',
  'DomainResource',
  'MetadataResource',
  'SubscriptionStatus',
])

const ADDED_ELEMENTS: Readonly<Record<string, string>> = {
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
const ADDED = Object.entries(ADDED_ELEMENTS).flatMap(([parent, names]) =>
  names.split(' ').map((name) => `${parent}.${name}.`),
)

function referenceTo(types: string): Partial<ElementDefinition> {
  const base = 'http://hl7.org/fhir/StructureDefinition/'
  return { type: [{ code: 'Reference', targetProfile: types.split(' ').map((t) => base + t) }] }
}

const AGENTS = 'PractitionerRole Practitioner Organization Device Patient RelatedPerson'
const CHANGED: Readonly<Record<string, Partial<ElementDefinition>>> = {
  'AuditEvent.agent.who': referenceTo(AGENTS),
  'AuditEvent.source.observer': referenceTo(AGENTS),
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

function removed(
  name: string,
  types: string,
  rest?: Partial<ElementDefinition>,
): ElementDefinition {
  const type = types.split(' ').map((code) => ({ code }))
  return { path: `EvidenceVariable.characteristic.${name}`, min: 0, max: '1', type, ...rest }
}

const REMOVED_FROM_EVIDENCE_VARIABLE = [
  removed(
    'definition[x]',
    'Reference canonical CodeableConcept Expression DataRequirement TriggerDefinition',
    { min: 1 },
  ),
  removed('usageContext', 'UsageContext', { max: '*' }),
  removed('participantEffective[x]', 'dateTime Period Duration Timing'),
  removed('timeFromStart', 'Duration'),
  removed('groupMeasure', 'code', {
    binding: { strength: 'required', valueSet: 'http://hl7.org/fhir/ValueSet/group-measure' },
  }),
]

export function asInR4(elements: readonly ElementDefinition[]): ElementDefinition[] {
  return elements
    .filter(({ path }) => !ADDED.some((added) => `${path}.`.startsWith(added)))
    .map((element) => ({ ...element, ...CHANGED[element.path] }))
    .concat(elements[0]?.path === 'EvidenceVariable' ? REMOVED_FROM_EVIDENCE_VARIABLE : [])
}
