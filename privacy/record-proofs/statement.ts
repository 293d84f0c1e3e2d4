/** What a patient can prove: each statement is a topic that the hospital attests, and a range. */
import { array, oneOf, struct, text, u32, variant, where } from '../../primitives/codec.ts'
import type { Infer, Schema } from '../../primitives/codec.ts'
import { withOptionalField } from '../../primitives/codec/codec-optional.ts'
import { DAY_MS } from '../../primitives/time.ts'

/** Days since 1970, in UTC. */
export const dayOf = (ms: number): number => Math.floor(ms / DAY_MS)
/** The same for everyone who is attested on `day`, so it singles nobody out. */
export const expiryOf = (day: number): number => (day + 3) * DAY_MS
/** An attestation needs a proof of the issuer's key from this time on, so a replaced key ends. */
export const keyProofSince = (day: number): number => (day - 1) * DAY_MS

const upTo = (max: number) => where(u32, (n) => n >= 1 && n <= max, `must be from 1 to ${max}`)
const resultFields = {
  /** LOINC. */
  code: text({ max: 10, pattern: /^\d{1,8}-\d$/ }),
  /** UCUM. */
  unit: text({ max: 24, pattern: /^[\x21-\x7e]+$/ }),
  /** The greatest age of the result. */
  days: upTo(36_500),
}
/** The further codes under which a result counts. Each is of LOINC, or else a SNOMED CT concept. */
const otherCodes = array(text({ max: 18, pattern: /^(?:\d{1,8}-\d|\d{6,18})$/ }), {
  min: 1,
  max: 64,
})
/** A result with `otherCodes` is converted to the unit. One without must be in that unit. */
export interface OtherCodes {
  readonly otherCodes?: string[]
}
const withOtherCodes = <T>(plain: Schema<T>, full: Schema<T & Required<OtherCodes>>) =>
  withOptionalField('otherCodes', plain, full) as Schema<T & OtherCodes>

const rangeFields = {
  ...resultFields,
  /** `under` and `over` exclude their limit. `between` includes both. */
  comparison: oneOf('under', 'over', 'between'),
  limits: array(text({ max: 15, pattern: /^-?\d{1,9}(?:\.\d{1,4})?$/ }), { min: 1, max: 2 }),
}
/** Each product is a CVX code, or `SYSTEM|CODE`. */
const vaccination = struct({
  products: array(text({ max: 128, pattern: /^(?:\d{1,3}|[!-{]+\|[!-{]+)$/ }), { min: 1, max: 64 }),
})

/** The topics that release 0.5.0 knows, in which a result has one code. */
export const plainTopicSchema = variant({
  age: struct({}),
  result: struct(resultFields),
  vaccination,
})
/** The topic of a result that counts under several codes. */
export const testTopicSchema = struct({ ...resultFields, otherCodes })

/** All that the hospital learns of a statement. */
export const topicSchema = variant({
  age: struct({}),
  result: withOtherCodes(struct(resultFields), testTopicSchema),
  vaccination,
})
export type Topic = Infer<typeof topicSchema>
export type ResultTopic = Extract<Topic, { kind: 'result' }>['value']

/** Lists every code under which a result counts. */
export const coveredCodes = ({ code, otherCodes: others = [] }: ResultTopic): string[] => [
  code,
  ...others,
]
export const isLoinc = (code: string): boolean => code.includes('-')

export const statementSchema = variant({
  age: struct({ years: upTo(150) }),
  result: where(
    withOtherCodes(struct(rangeFields), struct({ ...rangeFields, otherCodes })),
    ({ comparison, limits: [low, high] }) =>
      comparison === 'between' ? Number(low) <= Number(high) : high === undefined,
    'must have one limit, or for "between" a lower and an upper one',
  ),
  vaccination,
})
export type Statement = Infer<typeof statementSchema>

export function topicOf(statement: Statement): Topic {
  if (statement.kind === 'vaccination') return statement
  if (statement.kind === 'age') return { kind: 'age', value: {} }
  const { code, unit, days, otherCodes: others } = statement.value
  return { kind: 'result', value: { code, unit, days, ...(others && { otherCodes: others }) } }
}

export const QUANTITY_MAX = 1e9
const SCALE = 10_000

/**
 * A quantity as a whole number from 0, in the same order. Multiples of 0.0001 are even, and what
 * lies between two of them is odd, so 6.49999 stays under 6.5.
 */
export function fixedPoint(quantity: number): number {
  const nearest = Math.round(quantity * SCALE)
  return 2 * (nearest + QUANTITY_MAX * SCALE) + Math.sign(quantity - nearest / SCALE)
}

/** 2024-06-02 → 20240602. A partial date counts as the last day that it could be. */
export const dateNumber = (date: string): number =>
  Number((date + '0000-12-31'.slice(date.length)).replaceAll('-', ''))

/** The values that make the statement true on `day`: from `min`, and below `max`. */
export function rangeOf(
  { kind, value }: Statement,
  day: number,
): { readonly min: number; readonly max: number } | undefined {
  if (kind === 'vaccination') return undefined
  if (kind === 'age') {
    const today = dateNumber(new Date(day * DAY_MS).toISOString().slice(0, 10))
    return { min: 0, max: today - value.years * 10_000 + 1 }
  }
  const [low, high] = value.limits.map((limit) => fixedPoint(Number(limit)))
  if (value.comparison === 'under') return { min: 0, max: low! }
  if (value.comparison === 'over') return { min: low! + 1, max: fixedPoint(QUANTITY_MAX) + 1 }
  return { min: low!, max: high! + 1 }
}
