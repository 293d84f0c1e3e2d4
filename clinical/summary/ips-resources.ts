/**
 * Writes each record as a resource of an International Patient Summary. A function that takes the
 * `BundleWriter` may add the resources that it cites to the bundle.
 */
import { emergencyKindOf, plannedDirectives } from '../emergency-kind.ts'
import { hasFlag, ownTitle, type RecordFacts } from '../facts.ts'
import { isObject, listOf, objectOf, textAt, valuesAt, type Json } from '../json.ts'
import { cleaned, copyShownElements, UNKNOWN } from './ips-copy.ts'
import { firstOfEach } from './lines.ts'
import { containedIn, type Entry, type Links } from '../links.ts'
import { isSusceptibility } from '../microbiology.ts'
import type { PatientLine } from './types.ts'
import { isMarkedEnded, isVisitDiagnosis, isType } from './stated.ts'
import { codeWords, conceptWords, folded, nameWords } from '../values.ts'
import { text } from '../words/words.ts'

export const SOURCE = 'urn:stele:source:'

const ALLERGY_STATUS = 'http://terminology.hl7.org/CodeSystem/allergyintolerance-'
/** The references by which results belong together, and a dose to its order. */
const LINKS = [
  'hasMember',
  'derivedFrom',
  'result',
  'specimen',
  'request',
  'authorizingPrescription',
]

/** Builds the IPS's Patient from the summary's heading and the Patient resources behind it. */
export function ipsPatient(line: PatientLine, people: readonly unknown[]): Json {
  const { name, sex, birthDate, numbers: recordNumbers, deathDate } = line
  const ids = valuesAt(people, 'identifier').filter((id) =>
    recordNumbers.includes(textAt(id, 'value')),
  )
  const storedName = valuesAt(people, 'name').find(
    (one) => isObject(one) && nameWords(one) === name,
  )
  const copiedName = name === '' ? undefined : cleaned(storedName)
  const diedOnUnknownDay = deathDate === ''
  return {
    resourceType: 'Patient',
    identifier: cleaned(firstOfEach(ids, (id) => `${textAt(id, 'system')}|${textAt(id, 'value')}`)),
    name: [copiedName ?? { text: name || text.summary.nobody }],
    gender: /^(?:male|female|other)$/.test(sex) ? sex : 'unknown',
    ...(birthDate ? { birthDate } : { _birthDate: UNKNOWN }),
    ...(deathDate && { deceasedDateTime: deathDate }),
    ...(diedOnUnknownDay && { deceasedBoolean: true }),
  }
}

/** The bundle that is being written. */
interface BundleWriter {
  readonly links: Links<Entry>
  readonly patient: Json
  /** The Observation of the organism that each record of a culture stands with. */
  readonly organisms: ReadonlyMap<Json, Json>
  /** Puts a resource into the bundle, and returns the reference to it. */
  add(resource: Json): Json
  /** The reference to a record, if it is in the bundle or `ipsCited` takes it. */
  cite(json: Json | undefined): Json | undefined
}

/** The elements that only a medicine has: its drug, and the contained parts of a mixture. */
function medicineParts(
  record: RecordFacts,
  copiedElements: Json,
  { links, add }: BundleWriter,
): Json {
  const { json = {}, title } = record
  // The name may come from an identifier or another record, which the bundle lacks. So a concept
  // that does not give the name gets it as its text.
  function withName(concept: unknown): unknown {
    const givesName = conceptWords(concept) !== '' || title === codeWords(concept)
    return givesName ? cleaned(concept) : { ...objectOf(cleaned(concept)), text: title }
  }
  const drug = links.target(record, json['medicationReference'])
  const copiedDrug = drug && { ...copyShownElements(drug), code: withName(drug['code']) }
  const inlineDrug = copiedElements['medicationCodeableConcept']
  const parts = listOf(json['supportingInformation'])
    .map((each) => objectOf(containedIn(json, each)))
    .filter(({ ingredient }) => ingredient)
    .map((each, at) => ({ ...copyShownElements(each), id: `part-${at}` }))
  return {
    ...(copiedDrug && !inlineDrug
      ? { medicationReference: { ...add(copiedDrug), display: title } }
      : { medicationCodeableConcept: withName(inlineDrug) }),
    ...('reportedReference' in json && { reportedBoolean: true }),
    ...(json['resourceType'] === 'MedicationRequest' && {
      intent: copiedElements['intent'] ?? 'order',
    }),
    ...(parts.length > 0 && {
      contained: parts,
      supportingInformation: parts.map(({ id }) => ({ reference: `#${id}` })),
    }),
  }
}

/** Names whom a result is about, so that one about someone else does not become the patient's own. */
function describeFocus(record: RecordFacts, links: Links<Entry>): Json[] {
  const { focus, subject } = record.json!
  return listOf(focus ?? subject).map((each) => {
    const display = textAt(each, 'display') || ownTitle(links.target(record, each) ?? {})
    return display ? { display } : UNKNOWN
  })
}

function buildMeta(record: RecordFacts): unknown {
  const { json, source } = record
  return cleaned({
    source: SOURCE + encodeURIComponent(source.toWellFormed()),
    security: valuesAt(json, 'meta.security'),
    tag: valuesAt(json, 'meta.tag').filter((tag) => hasFlag(record, textAt(tag, 'code'))),
  })
}

/** Copies a visit, specimen or device that a record cites. Of a visit, it keeps the class and time. */
export function ipsCited(json: Json, subject: Json): Json | undefined {
  const { resourceType, status = 'unknown', period, type } = copyShownElements(json)
  const common = { resourceType, meta: cleaned({ security: valuesAt(json, 'meta.security') }) }
  if (resourceType === 'Device') return { ...copyShownElements(json), ...common, patient: subject }
  const collection = cleaned({ bodySite: valuesAt(json, 'collection.bodySite')[0] })
  if (resourceType === 'Specimen') return { ...common, subject, type: type ?? UNKNOWN, collection }
  if (resourceType !== 'Encounter') return undefined
  const visit = { ...common, subject, status, period, class: cleaned(json['class']) ?? UNKNOWN }
  // When its orders end depends only on whether it has these elements, so their content is left out.
  const presentKeys = ['hospitalization', 'partOf'].filter((key) => key in json)
  return { ...visit, ...Object.fromEntries(presentKeys.map((key) => [key, UNKNOWN])) }
}

/** Builds the DeviceUseStatement through which the IPS lists a Device. */
export const ipsUse = (record: RecordFacts, device: Json, subject: Json): Json => ({
  resourceType: 'DeviceUseStatement',
  meta: buildMeta(record),
  status: isMarkedEnded(record) ? 'completed' : 'active',
  subject,
  _timingDateTime: UNKNOWN,
  device,
})

/** Points a reference at its target in the bundle. Undefined if the bundle does not take the target. */
function toBundleReference(
  record: RecordFacts,
  reference: unknown,
  { links, cite }: BundleWriter,
): Json | undefined {
  // The results that a report contains are records of their own here, known as `record#id`.
  const asContained = { reference: record.record + textAt(reference, 'reference') }
  const containedResult = links.find(record, asContained)?.json
  return cite(containedResult ?? links.target(record, reference))
}

/** As `toBundleReference`, but it keeps the display, even if the target is not in the bundle. */
function toNamedReference(
  record: RecordFacts,
  reference: unknown,
  writer: BundleWriter,
): Json | undefined {
  const named = {
    ...objectOf(cleaned({ display: textAt(reference, 'display') })),
    ...toBundleReference(record, reference, writer),
  }
  return Object.keys(named).length > 0 ? named : undefined
}

/** Rewrites the elements in `LINKS`. Each stays a list or a single reference, as it was. */
function rewriteLinks(record: RecordFacts, writer: BundleWriter): Json {
  const { json = {} } = record
  const elements: Record<string, unknown> = {}
  for (const key of LINKS) {
    const rewrite = key === 'specimen' ? toNamedReference : toBundleReference
    const references = listOf(json[key]).flatMap((each) => rewrite(record, each, writer) ?? [])
    if (references.length > 0) elements[key] = Array.isArray(json[key]) ? references : references[0]
  }
  return elements
}

/** Order numbers are dropped, so a susceptibility cites its organism, or says that it cannot. */
function citeOrganism(record: RecordFacts, { cite, organisms }: BundleWriter): Json {
  const { json = {} } = record
  if (!isType(record, 'Observation') || !isSusceptibility(json)) return {}
  const organism = cite(organisms.get(json))
  if (organism) return { derivedFrom: [organism] }
  if (!('derivedFrom' in json)) return {}
  const display = textAt(json, 'derivedFrom.display') || text.results.noOrganism
  return { derivedFrom: [{ display }] }
}

/** Cites the Device of a statement of use, and the devices that a procedure worked on. */
function citeDevices(record: RecordFacts, writer: BundleWriter): Json {
  const { json = {} } = record
  const elements: Record<string, unknown> = {}
  if (isType(record, 'DeviceUseStatement'))
    elements['device'] = toNamedReference(record, json['device'], writer) ?? UNKNOWN
  const focal = valuesAt(json, 'focalDevice').map(objectOf)
  if (focal.length > 0)
    elements['focalDevice'] = focal.map(({ action, manipulated }) => ({
      action: cleaned(action),
      manipulated: toBundleReference(record, manipulated, writer) ?? UNKNOWN,
    }))
  return elements
}

/** Cites a record's visit, but only if its line in the summary may depend on that visit. */
function citeVisit(record: RecordFacts, { cite }: BundleWriter): Json {
  const { json = {}, kind, visit, date } = record
  const key = 'context' in json ? 'context' : 'encounter'
  const hasVisit = visit !== undefined || key in json
  const dependsOnVisit =
    isVisitDiagnosis(record) || kind === 'medicines' || kind === 'procedures' || !date
  return hasVisit && dependsOnVisit ? { [key]: cite(visit) ?? UNKNOWN } : {}
}

/** The references that the summary follows, as far as their targets are in the bundle. */
function rewriteReferences(record: RecordFacts, writer: BundleWriter): Json {
  const links = rewriteLinks(record, writer)
  return {
    ...links,
    ...(!('derivedFrom' in links) && citeOrganism(record, writer)),
    ...citeDevices(record, writer),
    ...citeVisit(record, writer),
  }
}

const allergyStatus = (system: string, code: string): Json => ({
  coding: [{ system: ALLERGY_STATUS + system, code }],
})

/**
 * Rewrites an allergy that was recorded as a Condition. A receiver checks its orders against
 * AllergyIntolerances, and never against Conditions.
 */
function asAllergy(record: RecordFacts, copiedElements: Json): Json {
  const { onsetDateTime, onsetPeriod, recordedDate } = copiedElements
  const severity = /^(?:mild|moderate|severe)$/.exec(
    folded(conceptWords(copiedElements['severity'])),
  )?.[0]
  let verification: string | undefined
  if (hasFlag(record, 'refuted')) verification = 'refuted'
  else if (hasFlag(record, 'unconfirmed', 'provisional', 'differential'))
    verification = 'unconfirmed'
  return {
    resourceType: 'AllergyIntolerance',
    clinicalStatus: allergyStatus('clinical', isMarkedEnded(record) ? 'resolved' : 'active'),
    ...(verification && { verificationStatus: allergyStatus('verification', verification) }),
    ...(severity && { reaction: [{ manifestation: [UNKNOWN], severity }] }),
    onsetDateTime,
    onsetPeriod,
    recordedDate,
  }
}

/** Copies what a Consent decides, with one level of inner rules, but no people or records. */
function copyProvision(provision: unknown): unknown {
  const copyRule = (rule: unknown, innerRules: unknown[]): unknown => {
    const { type, period, code } = objectOf(rule)
    return cleaned({ type, period, code, provision: innerRules })
  }
  const innerRules = listOf(objectOf(provision)['provision']).map((each) => copyRule(each, []))
  return copyRule(provision, innerRules)
}

/** What the resources of all types are built from. */
interface ResourceParts {
  /** The record's elements that are copied as they are. */
  readonly copiedElements: Json
  /** Its `meta`, and its references as they resolve in the bundle. */
  readonly rewritten: Json
  /** Its own code, or else its concept, or else its title as a text. */
  readonly code: unknown
  readonly note: unknown
}

function collectParts(record: RecordFacts, writer: BundleWriter): ResourceParts {
  const { json = {}, title, concept } = record
  const copiedElements = copyShownElements(json)
  return {
    copiedElements,
    rewritten: { meta: buildMeta(record), ...rewriteReferences(record, writer) },
    code: copiedElements['code'] ?? cleaned(concept) ?? { text: title },
    note: cleaned(listOf(json['note']).map((each) => ({ text: textAt(each, 'text') }))),
  }
}

/** Gives a required time, such as `performed[x]`, as unknown if the record has none. */
function unknownIfUndated({ copiedElements }: ResourceParts, element: string): Json {
  const isDated = Object.keys(copiedElements).some((key) => key.startsWith(element))
  return isDated ? {} : { [`_${element}DateTime`]: UNKNOWN }
}

/** Builds an AllergyIntolerance. One with no status of either kind is given as active. */
function buildAllergy(record: RecordFacts, parts: ResourceParts, patient: Json): Json {
  const { copiedElements, rewritten, code, note } = parts
  const allergy = isType(record, 'Condition') ? asAllergy(record, copiedElements) : copiedElements
  const assumedStatus = allergy['status'] ? undefined : allergyStatus('clinical', 'active')
  const clinicalStatus = allergy['clinicalStatus'] ?? assumedStatus
  return { ...allergy, ...rewritten, clinicalStatus, code, note, patient }
}

/**
 * Builds a CarePlan with only its decisions about resuscitation. Its other categories and activities
 * may tell of an illness that is left out.
 */
function buildCarePlan(json: Json, parts: ResourceParts, subject: Json): Json {
  const { copiedElements, rewritten, note } = parts
  const activity = plannedDirectives(json).map((each) => ({
    detail: cleaned({ ...each, status: 'unknown' }),
  }))
  const plan = { intent: 'plan', ...copiedElements, ...rewritten, subject, category: undefined }
  return { ...plan, created: json['created'], activity, note }
}

function buildMedicineOrResult(
  record: RecordFacts,
  parts: ResourceParts,
  writer: BundleWriter,
): Json {
  const { copiedElements, rewritten, code, note } = parts
  const hasEffectiveTime = !/Request|Dispense/.test(textAt(record.json, 'resourceType'))
  return {
    ...copiedElements,
    ...rewritten,
    subject: writer.patient,
    status: copiedElements['status'] ?? 'unknown',
    ...(hasEffectiveTime && unknownIfUndated(parts, 'effective')),
    ...(record.kind === 'medicines' ? medicineParts(record, copiedElements, writer) : { code }),
    note,
    ...(hasFlag(record, 'other-subject') && { focus: describeFocus(record, writer.links) }),
  }
}

/**
 * Converts one record to its IPS resource. What the IPS requires and the record lacks is given as
 * unknown.
 */
export function ipsResource(record: RecordFacts, writer: BundleWriter): Json {
  const { json = {} } = record
  const { patient } = writer
  const parts = collectParts(record, writer)
  if (record.kind === 'allergies') return buildAllergy(record, parts, patient)
  const { copiedElements, rewritten, code, note } = parts
  // FHIR calls the patient `subject` in some types, and `patient` in others. The elements that stand
  // before one of these two are defaults, which the record's own replace.
  const withSubject = { ...copiedElements, ...rewritten, subject: patient }
  const withPatient = { ...copiedElements, ...rewritten, patient }
  switch (json['resourceType']) {
    case 'Condition':
      return { ...withSubject, code, ...(emergencyKindOf(json) === 'code-status' && { note }) }
    case 'Flag':
      return { status: 'active', ...withSubject, code }
    case 'ServiceRequest':
      return { status: 'unknown', intent: 'order', ...withSubject, note }
    case 'CarePlan':
      return buildCarePlan(json, parts, patient)
    case 'Procedure':
      return { status: 'unknown', ...withSubject, code, ...unknownIfUndated(parts, 'performed') }
    case 'DeviceUseStatement':
      return { status: 'active', ...withSubject, ...unknownIfUndated(parts, 'timing') }
    case 'Device':
      return withPatient
    case 'Immunization': {
      const occurrence = unknownIfUndated(parts, 'occurrence')
      return { status: 'completed', vaccineCode: code, ...withPatient, ...occurrence }
    }
    case 'Consent': {
      const required = { scope: UNKNOWN, category: [UNKNOWN], policyRule: UNKNOWN }
      return { ...required, ...withPatient, provision: copyProvision(json['provision']) }
    }
    default:
      return buildMedicineOrResult(record, parts, writer)
  }
}
