/** Adapts search results to the IHE profiles PDQm (Patient) and MHD (DocumentReference). */
import { asList, asObject, asText } from '../../../interop/fhir/json.ts'
import { isSubmitted } from '../../../interop/fhir/subjects.ts'
import { baseUrlOf } from '../http.ts'
import type { FhirJson } from '../json.ts'
import type { RequestReading } from '../read/reading.ts'
import { parseToken } from './matching.ts'
import type { Query } from './query.ts'

/** Keeps only the identifiers in the systems that `identifier=system|` names (ITI-78). */
function inDomains(patient: FhirJson, { filters }: Query): FhirJson {
  // With `_id`, it is the plain filter that release 0.2.0 had.
  if (filters.some(({ parameter }) => parameter.name === '_id')) return patient
  const domains = filters
    .filter(({ parameter, modifier }) => parameter.name === 'identifier' && !modifier)
    .map(({ values }) => values.map(parseToken))
    .filter((tokens) => tokens.every((token) => token?.code === undefined))
    .flatMap((tokens) => tokens.map((token) => token?.system))
  if (domains.length === 0) return patient
  const isWanted = (each: unknown): boolean => domains.includes(asText(asObject(each)?.['system']))
  return { ...patient, identifier: asList(patient['identifier']).filter(isWanted) }
}

export function adaptToIhe({ context }: RequestReading, query: Query, json: FhirJson): FhirJson {
  if (query.type === 'Patient') return inDomains(json, query)
  if (query.type !== 'DocumentReference' || !isSubmitted(json)) return json
  // ITI-67: a consumer fetches the URL as it is. Other clients rely on relative URLs.
  const content = asList(json['content']).map((each) => {
    const attachment = asObject(asObject(each)?.['attachment'])
    const url = asText(attachment?.['url']) ?? ''
    if (!/^(?:Binary|Bundle)\//.test(url)) return each
    return { ...asObject(each), attachment: { ...attachment, url: `${baseUrlOf(context)}/${url}` } }
  })
  return { ...json, content }
}
