/**
 * What an application's resource may hold and cite. A reference is not harmless: it opens a file or
 * a drug, passes a label on to a panel's members, and shows the label of its target.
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
import { LITERAL, type BundleReferences } from '../shared/bundle-references.ts'
import { noPatient } from '../shared/refusals.ts'
import { isParty, type Write } from '../shared/write.ts'

/** The elements that make their target a part of the resource, or replace it. */
const OWNING_ELEMENTS = /^(?:result|hasMember|replaces|priorPrescription)$/
/** Stele acts on its own URNs. Those of a sender's local codes are only names. */
const RESERVED = /"\s*urn:stele:(?!hl7v2:facility:)/i

/** A stored record that a resource refers to. */
export interface Cited {
  readonly type: string
  readonly id: string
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

/** Throws if a resource holds what no application may send. Remove the gateway's marks first. */
export function checkContent(resource: JsonObject, isPatient: boolean): void {
  refusePlaceholders(resource)
  if (RESERVED.test(JSON.stringify(resource)))
    throw forbidden('an application cannot use a system or an extension under urn:stele:')
  for (const each of valuesAt(resource, 'contained')) {
    const type = textAt(each, 'resourceType')
    if (isParty(type) || type === 'Provenance') continue
    const isBarredForPatients = isPatient && type !== 'Questionnaire'
    if (type === 'Patient' || type === 'Binary' || isBarredForPatients)
      throw forbidden(`this application cannot send a contained ${type}`)
    if (valuesAt(each, 'identifier').length > 0)
      throw forbidden(`an application's contained ${type} cannot have an identifier`)
  }
}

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

function reduceToDisplay(target: FhirJson): void {
  target['display'] = textAt(target, 'display', 'reference', 'identifier.value') || 'unknown'
  for (const name of ['reference', 'identifier', 'type']) delete target[name]
}

/**
 * Checks a resource's references, and returns the stored records that they cite. Throws for a
 * reference that no application may make.
 *
 * It cleans the resource in place: a forbidden reference in a contained Provenance becomes text,
 * and an identifier beside a reference is dropped.
 */
export function sanitizeReferences(
  { resource, patches }: Write,
  bundle: BundleReferences,
  refused: ReadonlySet<Write>,
): Cited[] {
  const patient = requirePatient(resource, bundle)
  const ofProvenance = provenanceReferences(resource)
  return linksOf(resource).flatMap((link): Cited[] => {
    const { target, isUrl, root } = link
    /** Throws, except in a contained Provenance, where it reduces the reference to text. */
    const refuse = (rule: string): Cited[] => {
      if (!ofProvenance.has(target))
        throw forbidden(`in ${root || 'its resource'}, an application ${rule}`)
      reduceToDisplay(target)
      return []
    }
    const reference = String(target['reference'] ?? '')
    if (isUrl) {
      const namesRecord = referenceNames(reference).some((name) => !/^https?:/.test(name))
      return namesRecord ? refuse('cannot name a record by a URL; send a file as data') : []
    }
    const mustBeOwn = ownsOrReplacesTarget(link, resource)
    if (reference === '') {
      if (!mustBeOwn && isParty(textAt(target, 'type'))) return []
      return refuse('needs a reference, or with an identifier the type of a provider or a device')
    }
    delete (target as FhirJson)['identifier']
    const isToContained = /^#[\w.-]*$/.test(reference)
    if (isToContained) return []
    // A reference that a patch has kept names a stored record, never an entry of this request.
    const sibling = patches?.kept.has(reference) ? undefined : bundle.find(reference)
    if (sibling !== undefined) {
      const isHers = !refused.has(sibling) && requirePatient(sibling.resource, bundle) === patient
      return isHers ? [] : refuse("cannot cite a refused entry, or another patient's")
    }
    const [, type = '', id = '', version = ''] = LITERAL.exec(bundle.relative(reference)) ?? []
    // Other code reads a reference from its end, and would find another record's name there.
    if (!/^(?:\/_history\/\d{1,9})?$/.test(version))
      return refuse('must give a version as a number')
    if (type === 'Binary' || SHARED_TYPES.has(type))
      return refuse(`cannot cite a stored ${type}; put it into the resource`)
    if (!isLedgerId(id)) return refuse("must cite a record as Type/ID, with the server's id")
    if (type === 'Patient') return id === patient ? [] : refuse('cannot name another patient')
    const needsNoCheck = PROVIDER_TYPES.has(type) && !mustBeOwn
    return needsNoCheck ? [] : [{ type, id, mustBeOwn }]
  })
}
