/** Decides which versions tell a chart's readers nothing new (ADR 0223). */
import type { FhirResource } from '../../interop/fhir/fhir-resource.ts'
import { valuesAt } from '../../interop/fhir/json.ts'
import { isClinicalType, MESSAGE_TYPE_SYSTEM } from '../../interop/fhir/originals.ts'
import { canonical } from '../../interop/updates/elements.ts'
import type { Resource } from '../../interop/updates/view.ts'

/** Whether a resource only serves other records, as a Provenance, a drug or a stored message does. */
export const isBookkeeping = ({ resourceType, codes }: FhirResource): boolean =>
  !isClinicalType(resourceType) || codes.some(({ system }) => system === MESSAGE_TYPE_SYSTEM)

/** The mark of an assumed time zone is left out, since a resend adds it to an older appointment. */
const shownContent = (resource: Resource): string =>
  canonical({ ...resource, _start: undefined, meta: valuesAt(resource, 'meta.tag') })

/** Whether two versions differ only in what the update rules remember of their messages. */
export const saysTheSame = (a: Resource, b: Resource): boolean =>
  shownContent(a) === shownContent(b)
