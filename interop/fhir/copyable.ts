/**
 * Recognises the Devices and Binaries that belong to no patient, such as a laboratory's analyzer.
 * Each chart that cites one may take its own copy (ADR 0178).
 */
import { PROVIDER_TYPES } from '../labels/elements.ts'
import { asText, valuesAt, type JsonObject } from './json.ts'
import { linksOf, type Link } from './links.ts'

const TYPES: ReadonlySet<unknown> = new Set(['Binary', 'Device', 'DeviceMetric'])
/** Elements that refer to an organization, a place, a model or another device. */
const IMPERSONAL_ELEMENTS = ['owner', 'location', 'definition', 'parent', 'source']

function isImpersonal({ root, target, isUrl }: Link): boolean {
  const [type = ''] = asText(target['reference'])?.split(/[/?]/, 1) ?? []
  return isUrl || IMPERSONAL_ELEMENTS.includes(root) || PROVIDER_TYPES.has(type)
}

/** Whether it is a device or a file, and nothing in it ties it to a patient or to her records. */
export function isCopyable(resource: JsonObject): boolean {
  if (!TYPES.has(resource['resourceType'])) return false
  if (resource['patient'] !== undefined || resource['securityContext'] !== undefined) return false
  if (valuesAt(resource, 'contained.resourceType').includes('Patient')) return false
  return linksOf(resource).every(isImpersonal)
}
