/** Reads JSON of any shape without throwing: a stored resource need not be valid FHIR. */

export type Json = Readonly<Record<string, unknown>>

export const isObject = (value: unknown): value is Json =>
  typeof value === 'object' && value !== null && !Array.isArray(value)

export const objectOf = (value: unknown): Json => (isObject(value) ? value : {})
export const textOf = (value: unknown): string => (typeof value === 'string' ? value.trim() : '')
export function listOf(value: unknown): unknown[] {
  if (Array.isArray(value)) return value
  return value === undefined || value === null ? [] : [value]
}

/** Caches the keys of each path. It stays small, since paths come from the code, never from a record. */
const KEYS = new Map<string, readonly string[]>()

/** The values at a path such as `code.coding.code`, through any lists. */
export function valuesAt(value: unknown, path: string): unknown[] {
  let keys = KEYS.get(path)
  if (keys === undefined) {
    keys = path.split('.')
    KEYS.set(path, keys)
  }
  const found: unknown[] = []
  collect(value, keys, 0, found)
  return found
}

/** Adds the values at the keys from `depth` on. */
function collect(value: unknown, keys: readonly string[], depth: number, found: unknown[]): void {
  for (const each of listOf(value)) {
    if (depth === keys.length) found.push(each)
    else if (isObject(each)) collect(each[keys[depth]!], keys, depth + 1, found)
  }
}

export const textsAt = (value: unknown, path: string): string[] =>
  valuesAt(value, path).map(textOf).filter(Boolean)

/** The first text at any of the paths, or ''. */
export function textAt(value: unknown, ...paths: readonly string[]): string {
  const object = objectOf(value)
  for (const path of paths) {
    const direct = path.includes('.') ? '' : textOf(object[path])
    if (direct) return direct
    for (const each of valuesAt(value, path)) if (textOf(each)) return textOf(each)
  }
  return ''
}

export const distinct = (texts: readonly string[]): string[] => [...new Set(texts)].filter(Boolean)

export function compare<T>(a: T, b: T): number {
  if (a < b) return -1
  return a > b ? 1 : 0
}

/** Looks up an own property only, since a key from a record could be `constructor`. */
export const lookUp = <T>(table: Readonly<Record<string, T>>, key: string): T | undefined =>
  Object.hasOwn(table, key) ? table[key] : undefined

export const joined = (parts: readonly string[], separator = ' '): string =>
  parts.filter(Boolean).join(separator)

const STRICT = new TextDecoder('utf-8', { fatal: true })
const LENIENT = new TextDecoder()

/** Decodes UTF-8, or returns undefined if the bytes are not valid UTF-8. */
export function utf8Of(bytes: Uint8Array): string | undefined {
  try {
    return STRICT.decode(bytes)
  } catch (error) {
    if (error instanceof TypeError) return undefined
    throw error
  }
}

/** Parses a FHIR resource in JSON, or returns undefined for any other content. */
export function resourceOf(bytes: Uint8Array | undefined): Json | undefined {
  if (bytes === undefined) return undefined
  const opensWithBrace = bytes[0] === 0x7b || /^\s*\{/.test(LENIENT.decode(bytes.subarray(0, 256)))
  if (!opensWithBrace) return undefined
  try {
    const json: unknown = JSON.parse(utf8Of(bytes) ?? '')
    return isObject(json) && textOf(json['resourceType']) !== '' ? json : undefined
  } catch (error) {
    if (error instanceof SyntaxError) return undefined
    throw error
  }
}
