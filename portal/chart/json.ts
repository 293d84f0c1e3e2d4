/** Reads JSON of any shape without throwing: a stored resource need not be valid FHIR. */

export type Json = Readonly<Record<string, unknown>>

export const isObject = (value: unknown): value is Json =>
  typeof value === 'object' && value !== null && !Array.isArray(value)

export const objectOf = (value: unknown): Json => (isObject(value) ? value : {})
export const textOf = (value: unknown): string => (typeof value === 'string' ? value.trim() : '')
export const listOf = (value: unknown): unknown[] => [value ?? []].flat()

/** The values at a path such as `code.coding.code`, through any lists. */
export const valuesAt = (value: unknown, path: string): unknown[] =>
  path
    .split('.')
    .reduce((found, key) => found.flatMap((each) => listOf(objectOf(each)[key])), listOf(value))

export const textsAt = (value: unknown, path: string): string[] =>
  valuesAt(value, path).map(textOf).filter(Boolean)

/** The key comes from a record, and so could be `constructor`. */
export const lookUp = <T>(table: Readonly<Record<string, T>>, key: string): T | undefined =>
  Object.hasOwn(table, key) ? table[key] : undefined

export const joined = (parts: readonly string[], separator = ' '): string =>
  parts.filter(Boolean).join(separator)

/** Undefined unless the bytes are UTF-8. */
export function utf8Of(bytes: Uint8Array): string | undefined {
  try {
    return new TextDecoder('utf-8', { fatal: true }).decode(bytes)
  } catch (error) {
    if (error instanceof TypeError) return undefined
    throw error
  }
}

/** Undefined unless the bytes are a FHIR resource in JSON. */
export function resourceOf(bytes: Uint8Array | undefined): Json | undefined {
  if (bytes === undefined || !/^\s*\{/.test(new TextDecoder().decode(bytes.subarray(0, 256))))
    return undefined
  try {
    const json: unknown = JSON.parse(utf8Of(bytes) ?? '')
    return isObject(json) && textOf(json['resourceType']) !== '' ? json : undefined
  } catch (error) {
    if (error instanceof SyntaxError) return undefined
    throw error
  }
}
