/** Parses the JSON of a resource once for the several steps that read it in a row. */
import { asObject, type JsonObject } from './json.ts'

/** A large import holds the bytes of all its resources, and must not hold their objects too. */
const REMEMBERED_BYTES_MAX = 512 * 1024

const decoder = new TextDecoder()
/** The cache is weak, so that it keeps nothing that was erased. */
let remembered = new WeakMap<Uint8Array, JsonObject>()
let rememberedBytes = 0

/**
 * Parses a resource, or returns the cached object. Callers share the result, so they must change
 * neither it nor the bytes.
 */
export function parseOnce(bytes: Uint8Array): JsonObject {
  const known = remembered.get(bytes)
  if (known !== undefined) return known
  const json = asObject(JSON.parse(decoder.decode(bytes))) ?? {}
  if (rememberedBytes + bytes.length > REMEMBERED_BYTES_MAX) {
    remembered = new WeakMap()
    rememberedBytes = 0
  }
  remembered.set(bytes, json)
  rememberedBytes += bytes.length
  return json
}
