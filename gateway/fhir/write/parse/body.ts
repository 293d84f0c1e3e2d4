/** Parses the JSON of a write. */
import type { FastifyRequest } from 'fastify'
import { Refusal } from '../../../core/refusal.ts'
import { requireJsonWithinLimits, parseFhirJson, type FhirJson } from '../../json.ts'

/** The two forms of a body. */
export interface ParsedBody {
  /** It keeps the text of decimals, and is what gets stored. */
  readonly json: FhirJson
  /** It has ordinary numbers, for the validator. */
  readonly plain: FhirJson
}

export function parseBody(bytes: Uint8Array | undefined): ParsedBody {
  requireJsonWithinLimits(bytes)
  const json = parseFhirJson(bytes)
  return { json, plain: JSON.parse(new TextDecoder().decode(bytes)) as FhirJson }
}

/**
 * Parses the body of a write to /Binary. Any body but a Binary resource is the content of one (R4
 * §2.35.3.1).
 */
export function parseUpload({ headers, params, body }: FastifyRequest): ParsedBody {
  const bytes = (body ?? Buffer.alloc(0)) as Buffer
  const { 'content-type': contentType = 'application/octet-stream' } = headers
  const reference = headers['x-security-context']
  const context = reference ? { securityContext: { reference } } : {}
  if (/fhir\+xml|xml\+fhir/i.test(contentType) && bytes.subarray(0, 256).includes('<Binary'))
    throw new Refusal(415, 'GATEWAY_BAD_REQUEST', 'XML is not supported; send FHIR JSON')
  if (/^application\/(?:fhir\+)?json/i.test(contentType) && bytes.includes('"Binary"')) {
    const { json, plain } = parseBody(bytes)
    if (json['resourceType'] === 'Binary')
      return { json: { ...context, ...json }, plain: { ...context, ...plain } }
  }
  const { id } = params as { id?: string }
  const json: FhirJson = { resourceType: 'Binary', ...(id && { id }), contentType, ...context }
  if (bytes.length > 0) json['data'] = bytes.toString('base64')
  return { json, plain: json }
}
