/** Validates Open mHealth and IEEE 1752 JSON against schemas. */
import type { ValidateFunction } from 'ajv'
import draft04 from 'ajv-draft-04'
import formats from 'ajv-formats'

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

export function createAjv(): InstanceType<typeof draft04.default> {
  const ajv = new draft04.default({
    strict: false,
    strictNumbers: true,
    validateSchema: false,
    logger: false,
  })
  formats.default(ajv)
  return ajv
}

export function checkOf(validate: ValidateFunction): Check {
  return (value) => {
    if (validate(value)) return undefined
    // Of the errors of several alternatives, the deepest is the most specific.
    const { instancePath, message, params } = validate.errors!.reduce((a, b) =>
      b.instancePath.length > a.instancePath.length ? b : a,
    )
    const allowed = (params['allowedValues'] as unknown[] | undefined)?.join(', ')
    return `${instancePath} ${message}${allowed ? `: ${allowed}` : ''}`.trim().slice(0, 300)
  }
}
