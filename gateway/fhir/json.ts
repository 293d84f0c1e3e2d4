/** Parses FHIR JSON so that decimals keep their text: `1.50` is more precise than `1.5`. */
import { parseWithDecimals } from '../../interop/fhir/decimals.ts'
import { checkDepth } from '../../interop/fhir/json-spans.ts'
import { errorCode } from '../../primitives/error.ts'
import { badRequest, Refusal } from '../core/refusal.ts'

/** A number that JavaScript would print differently is a `JSON.rawJSON` object here. */
export type FhirJson = Record<string, unknown>

export const DEPTH_MAX = 64

const decoder = new TextDecoder('utf-8', { fatal: true })

function decode(bytes: Uint8Array): string {
  try {
    return decoder.decode(bytes)
  } catch (error) {
    if (error instanceof TypeError) throw badRequest('the body is not UTF-8')
    throw error
  }
}

/** `JSON.stringify` writes the numbers back as they were. Throws a `Refusal`. */
export function parseFhirJson(bytes: Uint8Array | undefined, opening: '{' | '[' = '{'): FhirJson {
  const text = decode(bytes ?? new Uint8Array(0))
  const first = /\S/.exec(text)?.[0]
  if (first === '<')
    throw new Refusal(415, 'GATEWAY_BAD_REQUEST', 'XML is not supported; send FHIR JSON')
  const wanted = opening === '{' ? 'a FHIR resource, as a JSON object' : 'a JSON Patch, as a list'
  if (first !== opening) throw badRequest(`the body must be ${wanted}`)
  try {
    checkDepth(text, DEPTH_MAX)
    return parseWithDecimals(text) as FhirJson
  } catch (error) {
    if (errorCode(error) === 'FHIR_TOO_LARGE')
      throw badRequest(`the JSON nests deeper than ${DEPTH_MAX} levels`)
    if (!(error instanceof SyntaxError)) throw error
    const position = / at position \d+/.exec(error.message)?.[0] ?? ''
    throw badRequest(`the body is not valid JSON${position}`)
  }
}
