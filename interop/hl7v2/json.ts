/** Writes FHIR JSON: without empty values, and with the digits of each decimal as they were sent. */
import type { Spend } from '../conversion.ts'

export type Element = Readonly<Record<string, unknown>>

/**
 * Stands for an element that was sent as `""`, which deletes its stored value. It is left out of
 * the JSON.
 */
export const CLEARED = Symbol('cleared')

/**
 * Lists the paths that hold `CLEARED`, among the elements of a resource and their direct members.
 */
export function clearedPaths(resource: Element): string[] {
  return Object.entries(resource).flatMap(([name, value]) => {
    if (value === CLEARED) return name
    if (typeof value !== 'object' || value === null) return []
    return Object.entries(value).flatMap(([key, one]) => (one === CLEARED ? `${name}.${key}` : []))
  })
}

/**
 * Returns an element that has several source fields, or `CLEARED` if one is `""` and none has a
 * value.
 */
export function orCleared(value: unknown, ...sources: unknown[]): unknown {
  return [value, sources].flat().includes(CLEARED) && toJson(value) === undefined ? CLEARED : value
}

export class Decimal {
  readonly text: string

  private constructor(text: string) {
    this.text = text
  }

  /** Parses a number. Drops only what JSON forbids: a plus sign, leading zeros and a bare point. */
  static parse(text: string): Decimal | undefined {
    const match = /^([+-]?)(\d{0,40})(?:\.(\d{0,40}))?([eE][+-]?\d{1,2})?$/.exec(text.trim())
    const [, sign, whole = '', fraction = '', exponent = ''] = match ?? []
    if (whole === '' && fraction === '') return undefined
    const digits = `${whole.replace(/^0+/, '') || '0'}${fraction && `.${fraction}`}`
    return new Decimal(`${sign === '-' ? '-' : ''}${digits}${exponent}`)
  }
}

/** Serializes a value without its empty parts. Returns undefined if nothing is left. */
export function toJson(value: unknown, spend?: Spend): string | undefined {
  if (value instanceof Decimal) return value.text
  if (typeof value === 'string' && value.trim() === '') return undefined
  if (typeof value !== 'object' || value === null) {
    const json: string | undefined = JSON.stringify(value)
    spend?.(json?.length ?? 0)
    return json
  }
  const parts: string[] = []
  if (Array.isArray(value)) {
    for (const item of value) {
      const json = toJson(item, spend)
      if (json !== undefined) parts.push(json)
    }
    return parts.length === 0 ? undefined : `[${parts.join(',')}]`
  }
  for (const key of Object.keys(value)) {
    const member: unknown = Reflect.get(value, key)
    const json = member === undefined ? undefined : toJson(member, spend)
    if (json === undefined) continue
    spend?.(key.length)
    parts.push(`"${key}":${json}`)
  }
  return parts.length === 0 ? undefined : `{${parts.join(',')}}`
}

/**
 * Builds a lookup that ignores letter case. Each row has a result, and the codes that give it,
 * separated by spaces.
 */
export function table(
  rows: Readonly<Record<string, string>>,
): (code: string) => string | undefined {
  const results = new Map(
    Object.entries(rows).flatMap(([result, codes]) =>
      codes.split(' ').map((code) => [code, result] as const),
    ),
  )
  return (code) => results.get(code.toUpperCase())
}
