// Builds the FHIR resource that a case describes, and labels it with the importer's code.
import { resourceEntry, taggerOf } from '../../../institution/charts/resource-entry.ts'
import { readBundle } from '../../../interop/fhir/bundle.ts'
import { resolverOf } from '../../../interop/fhir/facets.ts'
import { authorPaths, recordDate } from '../../../interop/fhir/fields.ts'
import { level, topic } from '../../helpers/inputs/fhir-consent.ts'
import { CaseError } from './cases.ts'

/** Every resource type that has a date keeps it in one of these. */
const DATE_PATHS = `effectiveDateTime recordedDate period.start created startDate started
  occurrenceDateTime whenHandedOver performedDateTime`.split(/\s+/)

const nested = (path, value) =>
  path.split('.').reduceRight((inner, name) => ({ [name]: inner }), value)

function resourceOf({ reference, patient, author, encounter, date, confidentiality, sensitivity }) {
  const [resourceType, id] = reference.split('/')
  const security = [level(confidentiality ?? 'N'), ...(sensitivity ?? []).map(topic)]
  const [authorPath] = authorPaths(resourceType)
  const dated = DATE_PATHS.map((path) => nested(path, date)).find(
    (fields) => recordDate(resourceType, fields) !== undefined,
  )
  if (date !== undefined && dated === undefined)
    throw new CaseError(`resource.date must be a FHIR date, of a type that has one`)
  return {
    resourceType,
    id,
    meta: { security },
    ...(resourceType !== 'Patient' && { subject: { reference: patient } }),
    ...(encounter && { encounter: { reference: encounter } }),
    ...(author && authorPath && nested(authorPath, { reference: author })),
    ...dated,
  }
}

/** The entry as an import would store it. */
export function importedEntry(resource, tags) {
  const bundle = { resourceType: 'Bundle', type: 'collection', entry: [{ resource }] }
  const resources = readBundle(new TextEncoder().encode(JSON.stringify(bundle)))
  const source = { system: 'urn:stele:importer', value: 'conformance' }
  return resourceEntry(resources[0], {
    source,
    tagOf: taggerOf(tags),
    resolve: resolverOf(resources),
  })
}

/**
 * A case states the level that the resource has after labelling. Stele's labeller would choose its
 * own (never below N, and V for some topics), so the stated level replaces it.
 */
export function entryOf(described, tags) {
  const entry = importedEntry(resourceOf(described), tags)
  return { ...entry, confidentiality: described.confidentiality ?? entry.confidentiality }
}
