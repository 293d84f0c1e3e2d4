/** Finds where a resource names other clinical records: in references, and in its narrative. */
import { textAt } from '../../clinical/json.ts'
import { originOf } from '../updates/keys.ts'
import { asObject, asText, type JsonObject } from './json.ts'
import { linksOf, type Link } from './links.ts'
import { isClinicalType } from './originals.ts'
import { localName } from './references.ts'
import { identifiersOf, parseSearch } from './search.ts'

/** A reference that has a display, and may point at a clinical record. */
export interface NamedReference {
  /** The Reference within the resource. */
  readonly holder: JsonObject
  readonly display: string
  /** Empty if it has only an identifier. */
  readonly reference: string
  readonly identifier: { readonly system: string; readonly value: string } | undefined
  /** Undefined if the reference states none. */
  readonly type: string | undefined
}

/**
 * Elements that say who or what took part. They keep their displays: a prescription without its
 * drug would mean nothing.
 */
const PARTY_ELEMENTS: ReadonlySet<string> = new Set(
  `actor asserter assigner authenticator author authorReference beneficiary careManager
  codeReference collector custodian destination device enterer facility generalPractitioner
  individual informationSource insurer itemReference location managingOrganization manufacturer
  medicationReference member onBehalfOf organization origin other owner party patient payor
  performer policyHolder practitioner provider receiver recipient recorder referrer requester
  resultsInterpreter sender serviceProvider subject subscriber who`.split(/\s+/),
)
const PARTY_TYPES = ['CareTeam', 'Device', 'DeviceMetric', 'Group']
/**
 * Elements that keep their displays in a record made from an HL7 message. A message states its
 * specimen's site in OBR-15, and a susceptibility is restricted whenever its organism is.
 */
const MESSAGE_ELEMENTS = ['specimen', 'derivedFrom']

/** Whether only the readers of a record of this type may get its name. */
export const hasPrivateName = (type: string): boolean =>
  isClinicalType(type) && type !== 'RelatedPerson' && type !== 'Person'

/** Whether a reference in this element may be to a clinical record, given the type that it states. */
function mayNameClinicalRecord(
  resource: JsonObject,
  member: string,
  type: string | undefined,
): boolean {
  // A reference that states no type may be to anything, so only its element can rule it out.
  if (type !== undefined && !hasPrivateName(type)) return false
  const isParty = PARTY_ELEMENTS.has(member) && (type === undefined || PARTY_TYPES.includes(type))
  if (isParty) return false
  const isFromOwnMessage = MESSAGE_ELEMENTS.includes(member) && originOf(resource) === 'message'
  return !isFromOwnMessage
}

/** Lists the references whose display could reveal another clinical record. */
export function findNamedReferences(
  resource: JsonObject,
  links: readonly Link[] = linksOf(resource),
): NamedReference[] {
  // The references in a stored Bundle point at its own entries.
  if (resource['resourceType'] === 'Bundle') return []
  return links.flatMap(({ member, target: holder }) => {
    const display = asText(holder['display'])
    const reference = asText(holder['reference']) ?? ''
    if (display === undefined || reference.startsWith('#')) return []
    const search = parseSearch(reference)
    const type =
      search?.type ??
      /^([A-Z][A-Za-z]+)\//.exec(localName(reference))?.[1] ??
      asText(holder['type'])?.split('/').at(-1)
    if (!mayNameClinicalRecord(resource, member, type)) return []
    const identifier = search?.identifiers[0] ?? identifiersOf(holder['identifier'])[0]
    const literalReference = search?.id === undefined ? reference : `${type}/${search.id}`
    return [{ holder, display, reference: literalReference, identifier, type }]
  })
}

/** The narratives of a resource, of its sections and of its contained resources. */
export function findNarratives(value: unknown): JsonObject[] {
  if (typeof value !== 'object' || value === null) return []
  if (typeof asObject(value)?.['div'] === 'string') return [value as JsonObject]
  return Object.values(value).flatMap(findNarratives)
}

/** The words of the resource's own code or drug. Its narrative may go on saying these. */
export const ownWords = (resource: JsonObject): string =>
  textAt(
    resource,
    ...['code', 'medicationCodeableConcept', 'vaccineCode'].flatMap((name) => [
      `${name}.text`,
      `${name}.coding.display`,
    ]),
    'medicationReference.display',
  )
