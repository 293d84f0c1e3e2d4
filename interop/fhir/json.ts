/** Careful reading of parsed JSON: every helper answers undefined or an empty list when the shape is another. */
export type JsonObject = Readonly<Record<string, unknown>>

export function asObject(value: unknown): JsonObject | undefined {
  return typeof value === 'object' && value !== null && !Array.isArray(value) ? (value as JsonObject) : undefined
}

export function asText(value: unknown): string | undefined {
  return typeof value === 'string' && value !== '' ? value : undefined
}

/** A list as it is; a single value as a list of one, because FHIR changed several cardinalities between releases. */
export function asList(value: unknown): readonly unknown[] {
  if (value === undefined || value === null) return []
  return Array.isArray(value) ? value : [value]
}

/** The steps of each path. To look a member up by a freshly cut string is slow. */
const PATHS = new Map<string, readonly string[]>()
const PATHS_MAX = 4096

/** Follows `a.b.c` through objects, taking every item of each list on the way; depth first, in document order. */
export function valuesAt(root: unknown, path: string): unknown[] {
  let steps = PATHS.get(path)
  if (steps === undefined) {
    if (PATHS.size >= PATHS_MAX) PATHS.clear()
    steps = path.split('.')
    PATHS.set(path, steps)
  }
  const found: unknown[] = []
  collectValues(root, steps, 0, found)
  return found
}

function collectValues(from: unknown, steps: readonly string[], depth: number, found: unknown[]): void {
  if (depth === steps.length) return void found.push(from)
  const value = asObject(from)?.[steps[depth]!]
  if (Array.isArray(value)) for (const item of value) collectValues(item, steps, depth + 1, found)
  else if (value !== undefined && value !== null) collectValues(value, steps, depth + 1, found)
}
