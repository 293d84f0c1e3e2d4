// Reads untrusted JSON without assuming its shape, and compares FHIR dates.

import type { JsonObject } from '../fhir/json.ts'

export type { JsonObject }

export function isObject(value: unknown): value is JsonObject {
  return typeof value === 'object' && value !== null && !Array.isArray(value)
}

/** The objects of an array. Anything else has none. */
export function objectsOf(value: unknown): JsonObject[] {
  return Array.isArray(value) ? value.filter(isObject) : []
}

/**
 * Negative if `a` is earlier than `b`, positive if later, and 0 if they agree as far as both go:
 * `1980` agrees with `1980-05-17`.
 */
export function compareDates(a: string, b: string): number {
  if (a.includes('T') && b.includes('T')) return Date.parse(a) - Date.parse(b)
  const length = Math.min(a.length, b.length)
  const left = a.slice(0, length)
  const right = b.slice(0, length)
  if (left === right) return 0
  return left < right ? -1 : 1
}
