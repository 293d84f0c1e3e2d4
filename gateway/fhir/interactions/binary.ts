/** Answers the read of a Binary with its content, if the request asks for that (R4 §2.35.3.1). */
import type { FastifyReply, FastifyRequest } from 'fastify'
import { asObject, asText } from '../../../interop/fhir/json.ts'
import type { FhirJson } from '../json.ts'

/** Clients that send one of these, or no preference, expect the resource. */
const RESOURCE_TYPES = /^application\/(?:fhir\+\w+|\w+\+fhir|json)$/
const MEDIA_TYPE = /^[\w.+-]+\/[\w.+-]+(?: *; *[\w-]+=(?:[\w.+-]+|"[\w.+/ -]*"))*$/

/** Whether the `Accept` header prefers the file itself to the Binary resource. */
export function wantsContent({
  headers,
  query,
}: Pick<FastifyRequest, 'headers' | 'query'>): boolean {
  if (['_format', '_elements'].some((name) => name in (query as object))) return false
  const best = { content: 0, resource: 0 }
  for (const range of (headers.accept ?? '').toLowerCase().split(',')) {
    const type = range.split(';', 1)[0]!.trim()
    if (type === '' || type === '*/*') continue
    const form = RESOURCE_TYPES.test(type) ? 'resource' : 'content'
    best[form] = Math.max(best[form], Number(/;\s*q=([\d.]+)/.exec(range)?.[1] ?? 1))
  }
  // Medplum's client states no preference when it downloads a file.
  return best.content > best.resource || (best.resource === 0 && 'x-medplum' in headers)
}

/**
 * Sends the file as a download. A sender chose the bytes and their type, so no browser may run
 * them. The listener sets `nosniff`.
 */
export function sendContent(reply: FastifyReply, binary: FhirJson): FastifyReply {
  const type = asText(binary['contentType']) ?? ''
  const context = asText(asObject(binary['securityContext'])?.['reference']) ?? ''
  if (/^[!-~]{1,1024}$/.test(context)) reply.header('x-security-context', context)
  return reply
    .type(type.length < 256 && MEDIA_TYPE.test(type) ? type : 'application/octet-stream')
    .header('content-security-policy', "sandbox; default-src 'none'; frame-ancestors 'none'")
    .header('content-disposition', 'attachment')
    .send(Buffer.from(asText(binary['data']) ?? '', 'base64'))
}
