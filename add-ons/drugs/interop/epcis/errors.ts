/** Codes of EPCIS documents. Code → what it means; what to do next. */
import { SteleError } from '../../../../primitives/error.ts'

export const EPCIS_ERRORS = {
  EPCIS_MALFORMED:
    'The file is not an EPCIS capture document, query document or event in XML (1.2 or 2.0) or JSON-LD. Export it in one of those forms.',
  EPCIS_EVENT_INVALID:
    'An event breaks a rule of EPCIS 2.0, so the whole document was refused. Correct the field that the details name. Events count from 1.',
  EPCIS_TOO_LARGE:
    'The document is beyond a limit in docs/add-ons/drugs.md#drug-tracing-formats. Split it.',
} as const

export function refuseDocument(message: string): never {
  throw new SteleError({ code: 'EPCIS_MALFORMED', message })
}

/** `position` counts from 1. A field's name comes from the input, so it is made safe to print. */
export function refuseField(
  position: number,
  path: string,
  rule: string,
  code: string = 'EPCIS_EVENT_INVALID',
): never {
  const field = path.slice(0, 120).replaceAll(/[\p{Cc}\p{Cf}]/gu, ' ')
  const message = `event ${position}, ${field}: ${rule}`
  throw new SteleError({ code, message, details: { event: position, field } })
}

export const EPCIS_LIMITS = {
  bytes: 8 * 1024 * 1024,
  events: 10_000,
  values: 500_000,
  'levels of nesting': 32,
  'attributes in an element': 100,
  'characters in a namespace': 256,
  'characters when expanded': 32_000_000,
} as const

export function checkLimit(limit: keyof typeof EPCIS_LIMITS, count: number): void {
  const max = EPCIS_LIMITS[limit]
  if (count <= max) return
  const message = `the EPCIS document has more than ${max} ${limit}`
  throw new SteleError({ code: 'EPCIS_TOO_LARGE', message, details: { limit, max } })
}
