/**
 * What a SMART application's resource may hold and cite. References are limited because they have
 * effects: one can give access to a Binary or a Medication, pass a security label on to a panel's
 * members, or reveal the label of its target.
 */
import { NAME_OF } from '../../../../client/charts/record-names.ts'
import { textAt } from '../../../../clinical/json.ts'
import { referenceNames } from '../../../../interop/fhir/citations.ts'
import { valuesAt, type JsonObject } from '../../../../interop/fhir/json.ts'
import { linksOf, type Link } from '../../../../interop/fhir/links.ts'
import { PROVIDER_TYPES, SHARED_TYPES } from '../../../../interop/labels/elements.ts'
import { forbidden } from '../../../core/refusal.ts'
import { isLedgerId } from '../../ids.ts'
import type { FhirJson } from '../../json.ts'
import { LITERAL_REFERENCE, type BundleReferences } from '../shared/bundle-references.ts'
import { noPatient } from '../shared/refusals.ts'
import { isProviderOrDevice, type Write } from '../shared/write.ts'

/** The elements that make their target a part of the resource, or replace it. */
const OWNING_ELEMENTS = /^(?:result|hasMember|replaces|priorPrescription)$/
/**
 * Matches a JSON string under `urn:stele:`, which an application may not send because Stele acts on
 * such URNs. The systems of an HL7 v2 sender's local codes are only names, so they are allowed.
 */
const RESERVED_URN = /"\s*urn:stele:(?!hl7v2:facility:)/i

/** A stored record that a resource refers to. */
export interface CitedRecord {
  readonly type: string
  readonly id: string
  /** It must be one that this application wrote. Otherwise a readable record is enough. */
  readonly mustBeOwn: boolean
}

/**
 * Returns the account, in hex, that a resource is about. Throws unless it is named by the server's
 * id.
 */
export function requirePatient(resource: JsonObject, bundle: BundleReferences): string {
  const reference = textAt(resource, 'subject.reference', 'patient.reference', 'for.reference')
  const account = /^Patient\/([\da-f]{64})$/.exec(bundle.relative(reference))?.[1]
  if (account === undefined || bundle.find(reference) !== undefined)
    throw noPatient("an application must name the patient as Patient/ID, with the server's id")
  return account
}

/**
 * Throws if a resource holds a placeholder for another record's name. A reader would fill it with
 * words that no check has seen. The gateway serves none.
 */
export function refusePlaceholders(resource: JsonObject): void {
  if (JSON.stringify(resource).includes(NAME_OF))
    throw forbidden(`only the server writes ${NAME_OF}; send the name itself, or leave it out`)
}

/**
 * Throws if a resource has a name placeholder, one of Stele's URNs, or a forbidden contained
 * resource. First remove the tags that the gateway itself has added, or they count as such URNs.
 */
export function checkContent(resource: JsonObject, isPatientsApp: boolean): void {
  refusePlaceholders(resource)
  if (RESERVED_URN.test(JSON.stringify(resource)))
    throw forbidden('an application cannot use a system or an extension under urn:stele:')
  for (const each of valuesAt(resource, 'contained')) {
    const type = textAt(each, 'resourceType')
    // Providers, devices and Provenances may always be contained. Of the rest, a patient's
    // application may contain only a Questionnaire.
    if (isProviderOrDevice(type) || type === 'Provenance') continue
    const isBarredForPatients = isPatientsApp && type !== 'Questionnaire'
    if (type === 'Patient' || type === 'Binary' || isBarredForPatients)
      throw forbidden(`this application cannot send a contained ${type}`)
    if (valuesAt(each, 'identifier').length > 0)
      throw forbidden(`an application's contained ${type} cannot have an identifier`)
  }
}

/** Whether a reference makes its target a part of the resource, or replaces that target. */
function ownsOrReplacesTarget({ member, target }: Link, resource: JsonObject): boolean {
  const replaces = (each: unknown): boolean =>
    textAt(each, 'code') === 'replaces' && valuesAt(each, 'target').includes(target)
  return OWNING_ELEMENTS.test(member) || valuesAt(resource, 'relatesTo').some(replaces)
}

/**
 * Finds the references inside contained Provenances. US Core forbids refusing a contained
 * Provenance, whose references are often another server's.
 */
function provenanceReferences(resource: JsonObject): Set<JsonObject> {
  const links = valuesAt(resource, 'contained')
    .filter((each) => textAt(each, 'resourceType') === 'Provenance')
    .flatMap((each) => linksOf(each as JsonObject))
  return new Set(links.filter(({ isUrl }) => !isUrl).map(({ target }) => target))
}

/** Changes a Reference in place, so that it keeps a `display` and no longer points at anything. */
function reduceToDisplay(target: FhirJson): void {
  target['display'] = textAt(target, 'display', 'reference', 'identifier.value') || 'unknown'
  for (const name of ['reference', 'identifier', 'type']) delete target[name]
}

/**
 * Checks each reference and URL of the write's resource, with one of three results:
 *
 * - It is forbidden. That throws, except in a contained Provenance, where it becomes plain text.
 * - It is allowed as it is, like one to the patient, a contained resource or an accepted entry.
 * - It cites a stored record. Those are returned, for the caller to check the access to each.
 *
 * The resource is changed in two ways: by the plain text above, and by dropping the `identifier`
 * of a Reference that also has a `reference`.
 */
export function checkAndCleanReferencesInPlace(
  { resource, patches }: Write,
  bundle: BundleReferences,
  refusedEntries: ReadonlySet<Write>,
): CitedRecord[] {
  const patient = requirePatient(resource, bundle)
  const referencesInProvenance = provenanceReferences(resource)
  // Each link yields the stored record that is left to check. `[]` always means that none is.
  return linksOf(resource).flatMap((link): CitedRecord[] => {
    const { target, isUrl, root } = link
    /** Handles a forbidden link. Once it is text it cites nothing, so nothing is left to check. */
    const throwOrReduceToText = (rule: string): CitedRecord[] => {
      if (!referencesInProvenance.has(target))
        throw forbidden(`in ${root || 'its resource'}, an application ${rule}`)
      reduceToDisplay(target)
      return []
    }
    const reference = String(target['reference'] ?? '')
    if (isUrl) {
      // A URL is allowed, unless it can also be read as a record's name, such as `Binary/7`.
      const namesRecord = referenceNames(reference).some((name) => !/^https?:/.test(name))
      return namesRecord
        ? throwOrReduceToText('cannot name a record by a URL; send a file as data')
        : []
    }
    const mustBeOwn = ownsOrReplacesTarget(link, resource)
    if (reference === '') {
      // Without a `reference`, it may only mention a provider or a device.
      if (!mustBeOwn && isProviderOrDevice(textAt(target, 'type'))) return []
      return throwOrReduceToText(
        'needs a reference, or with an identifier the type of a provider or a device',
      )
    }
    delete (target as FhirJson)['identifier']
    const isToContained = /^#[\w.-]*$/.test(reference)
    if (isToContained) return []
    // A reference that a patch has kept names a stored record, never an entry of this request.
    const citedEntry = patches?.kept.has(reference) ? undefined : bundle.find(reference)
    if (citedEntry !== undefined) {
      const isAcceptedForSamePatient =
        !refusedEntries.has(citedEntry) && requirePatient(citedEntry.resource, bundle) === patient
      return isAcceptedForSamePatient
        ? []
        : throwOrReduceToText("cannot cite a refused entry, or another patient's")
    }
    const [, type = '', id = '', version = ''] =
      LITERAL_REFERENCE.exec(bundle.relative(reference)) ?? []
    // A version must be a number. Other code reads a reference from its end, and could take any
    // other text there for another record's name.
    if (!/^(?:\/_history\/\d{1,9})?$/.test(version))
      return throwOrReduceToText('must give a version as a number')
    if (type === 'Binary' || SHARED_TYPES.has(type))
      return throwOrReduceToText(`cannot cite a stored ${type}; put it into the resource`)
    if (!isLedgerId(id))
      return throwOrReduceToText("must cite a record as Type/ID, with the server's id")
    if (type === 'Patient')
      return id === patient ? [] : throwOrReduceToText('cannot name another patient')
    // A stored provider, such as a Practitioner, needs no check as long as it is only mentioned.
    const needsNoCheck = PROVIDER_TYPES.has(type) && !mustBeOwn
    return needsNoCheck ? [] : [{ type, id, mustBeOwn }]
  })
}
