/** Parses FHIR JSON so that decimals keep their text: `1.50` is more precise than `1.5`. */
import { getHeapStatistics } from 'node:v8'
import { parseWithDecimals } from '../../interop/fhir/decimals.ts'
import { checkDepth } from '../../interop/fhir/json-spans.ts'
import { errorCode } from '../../primitives/error.ts'
import { badRequest, Refusal, tooLarge } from '../core/refusal.ts'

/** A number that JavaScript would print differently is a `JSON.rawJSON` object here. */
export type FhirJson = Record<string, unknown>

export const DEPTH_MAX = 64
export const HEAP_BYTES = getHeapStatistics().heap_size_limit
/**
 * What a value and a byte of a body cost on the heap. A write holds several parsed copies of its
 * body, and some as text.
 */
const HEAP_BYTES_PER = { value: 600, byte: 8 } as const
/**
 * The most values in a body. Sample exports have at least 17 bytes for each value, which makes 4
 * million in a full body.
 */
export const VALUES_MAX = Math.min(6_000_000, Math.floor(HEAP_BYTES / HEAP_BYTES_PER.value))
/**
 * Limits the density of objects and lists, because `{},` takes twenty times its size once parsed. A
 * body may have `free` of them, and one more for every `bytesEach` bytes. Sample exports have 40
 * bytes for each.
 */
const CONTAINERS = { free: 10_000, bytesEach: 10 } as const
const [QUOTE, BACKSLASH, COMMA, OPEN_LIST, OPEN_OBJECT, CLOSE_LIST, CLOSE_OBJECT] =
  Buffer.from('"\\,[{]}')

const tooDeep = (): Refusal => badRequest(`the JSON nests deeper than ${DEPTH_MAX} levels`)

const decoder = new TextDecoder('utf-8', { fatal: true })

function decode(bytes: Uint8Array): string {
  try {
    return decoder.decode(bytes)
  } catch (error) {
    if (error instanceof TypeError) throw badRequest('the body is not UTF-8')
    throw error
  }
}

/**
 * Counts JSON's values without parsing it. Each comma and opening bracket counts as a value. The
 * count stops once it is over a limit.
 */
function measure(bytes: Uint8Array): Record<'values' | 'containers' | 'depth', number> {
  let containers = 0
  let commas = 0
  let depth = 0
  let inString = false
  for (let at = 0; at < bytes.length; at++) {
    const byte = bytes[at]
    if (byte === QUOTE) inString = !inString
    else if (inString) at += byte === BACKSLASH ? 1 : 0
    else if (byte === COMMA) commas++
    else if (byte === OPEN_LIST || byte === OPEN_OBJECT) {
      containers++
      depth++
    } else if (byte === CLOSE_LIST || byte === CLOSE_OBJECT) depth--
    if (depth > DEPTH_MAX || containers + commas > VALUES_MAX) break
  }
  return { values: containers + commas, containers, depth }
}

/** Estimates how much of the heap a write of this body takes. */
export const heapBytesOf = (bytes: Uint8Array): number =>
  Math.max(measure(bytes).values * HEAP_BYTES_PER.value, bytes.length * HEAP_BYTES_PER.byte)

/**
 * Refuses a caller's JSON that would take too much memory once parsed. Stored records are not
 * checked, so that they always open.
 */
export function requireJsonWithinLimits(bytes: Uint8Array = new Uint8Array(0)): void {
  const { values, containers, depth } = measure(bytes)
  if (depth > DEPTH_MAX) throw tooDeep()
  if (values > VALUES_MAX)
    throw tooLarge(`the JSON has more than ${VALUES_MAX} values; send it in smaller parts`)
  if (containers > CONTAINERS.free + bytes.length / CONTAINERS.bytesEach)
    throw tooLarge(`the JSON has more than one object or list in ${CONTAINERS.bytesEach} bytes`)
}

/**
 * Parses a resource, or with `[` a JSON Patch. `JSON.stringify` writes the numbers back as they
 * were. Throws a `Refusal`.
 */
export function parseFhirJson(bytes: Uint8Array | undefined, opening: '{' | '[' = '{'): FhirJson {
  // A list is a patch, which always comes from a caller.
  if (opening === '[') requireJsonWithinLimits(bytes)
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
    if (errorCode(error) === 'FHIR_TOO_LARGE') throw tooDeep()
    if (!(error instanceof SyntaxError)) throw error
    const position = / at position \d+/.exec(error.message)?.[0] ?? ''
    throw badRequest(`the body is not valid JSON${position}`)
  }
}
