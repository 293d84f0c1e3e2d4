/**
 * Finds the patients that one resource is about or names. Each finding is registered as a mention
 * (a Patient resource or a reference to one), and the import later groups mentions into people.
 */
import { asList, asObject, asText, valuesAt, type JsonObject } from './json.ts'
import type { Link } from './links.ts'
import { UUID_URN } from './import/names.ts'
import type { Mention } from './import/patients.ts'
import { nameWords, EMPTY_PERSON, personOf } from './person.ts'
import { fullName, localName, patientName, saysPatient, targetNames } from './references.ts'
import { decoded, identifiersOf, parseSearch, searchName } from './search.ts'
import { DIRECTORY_TYPES } from './sensitivity.ts'
import { placeOf, type RawResource } from './import/source.ts'

/** A resource among the others of its bundle. */
export interface Item {
  readonly raw: RawResource
  readonly resourceType: string
  readonly resource: JsonObject
  /** How other entries refer to it: `fullUrl`, else `Type/id`, else its position. */
  readonly reference: string
  readonly id: string | undefined
  readonly links: readonly Link[]
}

/** The lookups within one bundle, and the import's list of mentions of patients. */
export interface Scope {
  /** The entry that a reference in `from` names; none of another server, even with the same id. */
  readonly resolve: (reference: string, from: Item) => Item | undefined
  readonly onlyPatient: Item | undefined
  /** The number of the mention that stands for a Patient entry. */
  readonly numberOf: (patient: Item) => number
  /** Records a mention and returns its number. */
  readonly mention: (mention: Mention) => number
}

/** As a `subject`, a reference that does not tell its target's type is taken to name a patient. */
type ReferenceRole = 'subject' | 'other'

/** Where types say whom they are about: most as `subject` or `patient`. */
export const SUBJECT_FIELDS = [
  'subject',
  'patient',
  'beneficiary',
  'individual',
  'candidate',
] as const
/** Where an Appointment, its response or a Task may name a patient, among staff and rooms. */
const ACTOR_FIELDS = ['participant.actor', 'actor', 'for'] as const

/** Roles in which a relative, who may be a patient too, appears in somebody else's data. */
export const RELATIVE_ROLES: ReadonlySet<string> = new Set(
  `agent asserter attester author extension guarantor informationSource payee payor performer
  policyHolder recorder requester source subscriber verification`.split(/\s+/),
)

/** Tags the DocumentReferences that came in an IHE MHD submission. */
export const SUBMITTED = { system: 'urn:ihe:event-type-code', code: 'ITI-65' }

export const isSubmitted = (document: JsonObject): boolean =>
  valuesAt(document, 'meta.tag.code').includes(SUBMITTED.code)

/**
 * Finds `FhirResource.subject`: the patient in a subject field, else one among the actors, else the
 * bundle's only Patient. It looks only in the resource's own bundle, because the result is part of
 * the record's lasting name.
 */
export function findSubject(item: Item, { resolve, onlyPatient }: Scope): string | undefined {
  const { resourceType, reference, resource } = item
  if (resourceType === 'Patient') return reference
  const targetsIn = (fields: readonly string[], type: string): string[][] =>
    valuesIn(resource, fields)
      .map((value) => targetNames(value, type, resource))
      .filter((names) => names.length > 0)
  const entryOf = (names: readonly string[]): Item | undefined =>
    names.flatMap((name) => resolve(name, item) ?? [])[0]
  const subjectNames =
    targetsIn(SUBJECT_FIELDS, 'Patient')[0] ??
    targetsIn(ACTOR_FIELDS, '').find(
      (names) => names.some(saysPatient) || entryOf(names)?.resourceType === 'Patient',
    )
  if (subjectNames === undefined) {
    return DIRECTORY_TYPES.has(resourceType) ? undefined : onlyPatient?.reference
  }
  const entry = entryOf(subjectNames)
  if (entry === undefined) return patientName(fullName(subjectNames[0]!, reference))
  return entry.resourceType === 'Patient' ? entry.reference : undefined
}

/**
 * Registers a mention of each patient whose data the resource holds. Returns them, its subject
 * first.
 */
export function findMentions(item: Item, scope: Scope): number[] {
  const { resourceType, resource, links } = item
  if (resourceType === 'Patient') return [scope.numberOf(item)]
  const subjects = valuesIn(resource, SUBJECT_FIELDS).map((value) =>
    typeof value === 'string' ? { reference: value } : asObject(value),
  )
  const mentionNumbers = subjects.flatMap(
    (target) => registerReference(target, 'subject', item, scope) ?? [],
  )
  // In MHD, a contained `sourcePatientInfo` is the subject as the document's source knew her,
  // so it does not count as a second patient.
  if (mentionNumbers.length > 0 && resourceType === 'DocumentReference' && isSubmitted(resource)) {
    const info = asObject(valuesAt(resource, 'context.sourcePatientInfo')[0])
    if (asText(info?.['reference'])?.startsWith('#')) subjects.push(info)
  }
  const otherLinks = links.filter(({ target, isUrl }) => !isUrl && !subjects.includes(target))
  const addMention = (target: JsonObject | undefined, role: ReferenceRole): void => {
    const number = registerReference(target, role, item, scope)
    if (number !== undefined) mentionNumbers.push(number)
  }
  if (resourceType === 'Group' && resource['type'] === 'person') {
    for (const member of valuesAt(resource, 'member.entity'))
      addMention(asObject(member), 'subject')
  }
  // A patient in a role such as `performer` may be a relative, so she counts only if nobody else
  // does.
  const isRelative = ({ root }: Link): boolean => RELATIVE_ROLES.has(root)
  for (const link of otherLinks) if (!isRelative(link)) addMention(link.target, 'other')
  if (mentionNumbers.length === 0)
    for (const link of otherLinks.filter(isRelative)) addMention(link.target, 'other')
  // A contained Patient counts even if nothing refers to her.
  for (const contained of containedPatients(resource)) {
    const reference = `#${asText(contained['id'])}`
    if (!links.some(({ target }) => target['reference'] === reference)) {
      mentionNumbers.push(registerContained(contained, scope))
    }
  }
  return [...new Set(mentionNumbers)]
}

/** Builds the mention that stands for a Patient resource. */
export function patientMention(item: Item): Mention {
  const { raw, resource, reference, id } = item
  const addresses = new Set<string>()
  if (UUID_URN.test(reference) || localName(reference).startsWith('Patient/')) {
    addresses.add(patientName(reference)!)
  }
  if (id !== undefined && localName(reference) !== `Patient/${id}`) addresses.add(`Patient/${id}`)
  const meta = asObject(resource['meta']) ?? {}
  const hasVersionMark = 'versionId' in meta || 'lastUpdated' in meta
  return {
    kind: 'resource',
    label: reference,
    addresses: [...addresses],
    person: personOf(resource),
    isVersion: raw.bundle?.type === 'history' || hasVersionMark,
    place: { ...placeOf(raw), entry: raw.entry },
  }
}

/** `Patient.link`, without the links to a RelatedPerson. */
export function patientLinks(item: Item, scope: Scope): NonNullable<Mention['links']> {
  return asList(item.resource['link']).flatMap((value) => {
    const link = asObject(value)
    const isMerge = link?.['type'] !== 'seealso'
    const role = isMerge ? 'subject' : 'other'
    const other = registerReference(asObject(link?.['other']), role, item, scope)
    return other === undefined ? [] : [{ other, isMerge }]
  })
}

/**
 * Registers a reference as a mention and returns its number, or undefined if it is not to a
 * patient.
 */
function registerReference(
  target: JsonObject | undefined,
  role: ReferenceRole,
  item: Item,
  scope: Scope,
): number | undefined {
  if (target === undefined) return undefined
  const reference = asText(target['reference'])
  if (reference?.startsWith('#')) {
    const contained = containedPatients(item.resource).find(({ id }) => id === reference.slice(1))
    return contained === undefined ? undefined : registerContained(contained, scope)
  }
  const entry = reference === undefined ? undefined : scope.resolve(reference, item)
  if (entry !== undefined) {
    return entry.resourceType === 'Patient' ? scope.numberOf(entry) : undefined
  }
  return registerOutsideReference(target, role, item, scope)
}

/**
 * Registers a reference to a patient who is not in the bundle: by her address if it gives one, else
 * by an identifier, else by a name. Undefined if it is not to a patient, or gives none of these.
 */
function registerOutsideReference(
  target: JsonObject,
  role: ReferenceRole,
  item: Item,
  scope: Scope,
): number | undefined {
  const reference = asText(target['reference'])
  const search = reference === undefined ? undefined : parseSearch(reference)
  const type = search?.type ?? asText(target['type'])?.replace(/^.*\//, '')
  const isPatientByType = type === undefined ? role === 'subject' : type === 'Patient'
  const isLiteral = reference !== undefined && search === undefined
  const literalAddress = isLiteral ? decoded(reference).trim() : undefined
  const isPatientByAddress = literalAddress !== undefined && saysPatient(literalAddress)
  if (!isPatientByType && !isPatientByAddress) return undefined

  const identifiers = [...(search?.identifiers ?? []), ...identifiersOf(target['identifier'])]
  const person = { ...EMPTY_PERSON, identifiers }
  const address = search?.id === undefined ? literalAddress : `Patient/${search.id}`
  if (address !== undefined) {
    const name = patientName(fullName(address, item.reference))
    if (name === undefined) return undefined
    const addresses = [name.includes('/') ? name : `Patient/${name}`]
    return scope.mention({ kind: 'reference', label: name, addresses, person })
  }
  if (identifiers.length > 0) {
    const label = searchName('Patient', identifiers[0]!)
    return scope.mention({ kind: 'reference', label, addresses: [], person })
  }
  // A search by something else than an identifier is a name too: nothing here can resolve it.
  const display = reference ?? asText(target['display'])
  if (display === undefined || nameWords(display).length === 0) return undefined
  const names = [{ text: display, given: '', family: '' }]
  return scope.mention({
    kind: 'reference',
    label: reference ?? 'a patient given by name',
    addresses: [],
    person: { ...EMPTY_PERSON, names },
    display,
    ...withOnlyPatient(scope),
  })
}

function registerContained(patient: JsonObject, scope: Scope): number {
  const person = personOf(patient)
  const [identifier] = person.identifiers
  const label = identifier === undefined ? 'a contained Patient' : searchName('Patient', identifier)
  return scope.mention({
    kind: 'contained',
    label,
    addresses: [],
    person,
    ...withOnlyPatient(scope),
  })
}

/**
 * Notes the bundle's only Patient, who is the first candidate for a mention that has only a name.
 */
function withOnlyPatient({ onlyPatient, numberOf }: Scope): Pick<Mention, 'beside'> {
  return onlyPatient === undefined ? {} : { beside: numberOf(onlyPatient) }
}

function containedPatients(resource: JsonObject): JsonObject[] {
  return asList(resource['contained']).flatMap((value) => {
    const contained = asObject(value)
    return contained?.['resourceType'] === 'Patient' ? [contained] : []
  })
}

function valuesIn(resource: JsonObject, fields: readonly string[]): unknown[] {
  return fields.flatMap((field) => valuesAt(resource, field))
}
