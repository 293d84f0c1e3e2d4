/**
 * Finds logical references, which have only an `identifier`. The gateway adds a `reference` to them
 * when it serves a resource, and removes it when a client writes that back (ADR 0176).
 */
import { asList, asObject, asText, valuesAt, type JsonObject } from '../../../interop/fhir/json.ts'
import { linksOf, type Link } from '../../../interop/fhir/links.ts'
import { RESOURCE_TYPES } from '../../../primitives/terminology/resource-types.ts'
import type { FhirJson } from '../json.ts'
import {
  typedIdentifiersOf,
  type TypedIdentifier,
} from '../../../interop/fhir/record-references.ts'

/** Marks a `reference` that the gateway has added. Its value shows whether a client has changed that. */
const RESOLVED_EXTENSION_URL = 'urn:stele:resolved-reference'
/** The members of a logical Reference. They tell it from other elements with an `identifier`. */
const REFERENCE_MEMBER = /^(?:id|extension|identifier|_?type|_?display)$/

export interface LogicalReference {
  /** The Reference element itself. */
  readonly holder: FhirJson
  readonly identifier: TypedIdentifier
  /** Undefined if neither the reference nor its element tells the type of the target. */
  readonly type: string | undefined
}

/** The type of target that the element's name implies, if it implies one. */
function impliedType({ member, root }: Link, { resourceType }: JsonObject): string | undefined {
  if (member === 'encounter' || member === 'context') return 'Encounter'
  if (member === 'request' && resourceType === 'MedicationAdministration')
    return 'MedicationRequest'
  if (member === 'authorizingPrescription') return 'MedicationRequest'
  return member === 'target' && root === 'relatesTo' ? 'DocumentReference' : undefined
}

/** Lists a resource's logical references, except those that state an unknown type. */
export function logicalReferencesIn(json: JsonObject): LogicalReference[] {
  const links = linksOf(json).filter(({ target }) => !('reference' in target))
  if (links.length === 0) return []
  // The references in a Bundle point at its own entries.
  if ([json['resourceType'], ...valuesAt(json, 'contained.resourceType')].includes('Bundle'))
    return []
  return links.flatMap((link) => {
    const { target: holder } = link
    const [identifier] = typedIdentifiersOf(holder['identifier'])
    if (!identifier || !Object.keys(holder).every((name) => REFERENCE_MEMBER.test(name))) return []
    if (!('type' in holder)) return { holder, identifier, type: impliedType(link, json) }
    const type = asText(holder['type'])?.split('/').at(-1) ?? ''
    return RESOURCE_TYPES.includes(type) ? { holder, identifier, type } : []
  })
}

/** The members that a logical reference gains when it is served with its target. */
export const resolvedMembers = (holder: JsonObject, reference: string): JsonObject => ({
  extension: [
    ...asList(holder['extension']),
    { url: RESOLVED_EXTENSION_URL, valueString: reference },
  ],
  reference,
})

/**
 * Removes `resolvedMembers` from a resource, in place, because the patient's rules recognize an
 * author by the stored form of a reference. The `reference` stays if the client has changed it, or
 * if `needsId` says so.
 */
export function dropResolved(
  json: JsonObject,
  needsId: (holder: JsonObject) => boolean = () => false,
): void {
  for (const { target } of linksOf(json)) {
    const holder: FhirJson = target
    const extensions = asList(holder['extension'])
    const resolvedExtension = extensions
      .map(asObject)
      .find((each) => each?.['url'] === RESOLVED_EXTENSION_URL)
    if (resolvedExtension === undefined) continue
    const isAsServed =
      resolvedExtension['valueString'] === holder['reference'] && 'identifier' in holder
    if (isAsServed && !needsId(holder)) delete holder['reference']
    if (extensions.length > 1)
      holder['extension'] = extensions.filter((each) => each !== resolvedExtension)
    else delete holder['extension']
  }
}
