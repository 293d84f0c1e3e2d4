/** What the checks of Open mHealth and IEEE 1752 JSON against schemas have in common. */

export interface SchemaId {
  readonly namespace: string
  readonly name: string
  readonly version: string
}

/** Gives the first rule that a value breaks, or undefined if it is valid. It quotes no value. */
export type Check = (value: unknown) => string | undefined

export interface SchemaSet {
  /** Undefined if the set has no such schema. Throws `WEARABLE_SCHEMAS`. */
  readonly checkFor: (id: SchemaId) => Check | undefined
}

interface Fault {
  readonly instancePath: string
  readonly message?: string
  readonly params: object
}

/** Words one of a validator's errors. Of those of several alternatives, the deepest is the most specific. */
export function brokenRule(faults: readonly Fault[]): string {
  const { instancePath, message, params } = faults.reduce((a, b) =>
    b.instancePath.length > a.instancePath.length ? b : a,
  )
  const allowed = (params as { allowedValues?: unknown[] }).allowedValues?.join(', ')
  return `${instancePath} ${message}${allowed ? `: ${allowed}` : ''}`.trim().slice(0, 300)
}
