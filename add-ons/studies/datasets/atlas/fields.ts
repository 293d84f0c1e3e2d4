/**
 * Reads the objects of an ATLAS definition so that nothing in them is passed over.
 *
 * A field counts as understood only once the translator has asked for it. When the translator is
 * done with an object, every other field that holds something is refused by name. A refusal is
 * collected and the reading goes on, so that the researcher learns all reasons at once.
 */
import { asObject, type JsonObject } from '../../../../interop/fhir/json.ts'

export interface Refusal {
  /** Such as `InclusionRules.0.expression.CriteriaList.1`. */
  readonly place: string
  readonly reason: string
}

/** Far beyond what a study can nest, and far below the call stack's limit. */
const DEPTH_MAX = 64

/** Names from a definition reach terminals and comments, so they are made one short, plain line. */
export const plainLine = (text: string, length = 120): string =>
  text
    .replaceAll(/[\p{C}\s\uFFFD]+/gu, ' ')
    .trim()
    .slice(0, length)
    .toWellFormed()
    .replace('\uFFFD', '')

const isEmpty = (value: unknown): boolean =>
  value === null || value === undefined || (Array.isArray(value) && value.length === 0)

export class Fields {
  readonly #json: JsonObject
  readonly #path: readonly string[]
  readonly #refusals: Refusal[]
  readonly #unread: Set<string>

  constructor(json: JsonObject, path: readonly string[], refusals: Refusal[]) {
    this.#json = json
    this.#path = path
    this.#refusals = refusals
    this.#unread = new Set(Object.keys(json).filter((key) => !isEmpty(json[key])))
  }

  get unread(): string[] {
    return [...this.#unread]
  }

  refuse(reason: string): undefined {
    this.#refusals.push({ place: this.#path.join('.') || 'the definition', reason })
  }

  /** Runs the reader, and refuses the fields that it did not ask for. */
  read<T>(reader: (fields: Fields) => T): T {
    const result = reader(this)
    for (const key of this.#unread) this.refuse(`${plainLine(key)} cannot be translated`)
    return result
  }

  /** ATLAS writes null or an empty list for a field that is not set. */
  take(key: string): unknown {
    this.#unread.delete(key)
    return isEmpty(this.#json[key]) ? undefined : this.#json[key]
  }

  /** For fields that cannot change who enters a cohort, or when. */
  skip(...keys: readonly string[]): void {
    for (const key of keys) this.take(key)
  }

  require(...keys: readonly string[]): void {
    for (const key of keys) if (isEmpty(this.#json[key])) this.refuse(`${key} is missing`)
  }

  flag(key: string): boolean | undefined {
    const value = this.take(key)
    if (value === undefined || typeof value === 'boolean') return value
    return this.refuse(`${key} must be true or false`)
  }

  text(key: string): string | undefined {
    const value = this.take(key)
    if (value === undefined || typeof value === 'string') return value
    return this.refuse(`${key} must be a text`)
  }

  /** Some versions of ATLAS write a number as the text that was typed. */
  number(key: string): number | undefined {
    const value = this.take(key)
    if (value === undefined) return undefined
    const isNumeral = typeof value === 'string' && /^-?\d*\.?\d+$/.test(value)
    const number = isNumeral ? Number(value) : value
    return Number.isFinite(number) ? Number(number) : this.refuse(`${key} must be a number`)
  }

  integer(key: string, min = -Infinity): number | undefined {
    const value = this.number(key)
    if (value === undefined) return undefined
    if (!Number.isInteger(value)) return this.refuse(`${key} must be a whole number`)
    return value < min ? this.refuse(`${key} must be at least ${min}`) : value
  }

  /** One of the choices, in any letter case. */
  choice<const T extends string | number>(key: string, choices: readonly T[]): T | undefined {
    const value = this.take(key)
    if (value === undefined) return undefined
    if (typeof value === 'object') return this.refuse(`${key} must be a single value`)
    const found = choices.find((each) => String(each).toLowerCase() === String(value).toLowerCase())
    return found ?? this.refuse(`${key} ${plainLine(String(value))} cannot be translated`)
  }

  object<T>(key: string, reader: (fields: Fields) => T): T | undefined {
    const value = this.take(key)
    return value === undefined ? undefined : this.#child(value, key)?.read(reader)
  }

  list<T>(key: string, reader: (fields: Fields) => T | undefined): T[] {
    const value = this.take(key) ?? []
    if (!Array.isArray(value)) return this.refuse(`${key} must be a list`) ?? []
    return value
      .map((each, at) => this.#child(each, `${key}.${at}`)?.read(reader))
      .filter((each) => each !== undefined)
  }

  #child(value: unknown, key: string): Fields | undefined {
    const json = asObject(value)
    if (json === undefined) return this.refuse(`${key} must be an object`)
    if (this.#path.length >= DEPTH_MAX) return this.refuse('the criteria nest too deep')
    return new Fields(json, [...this.#path, key], this.#refusals)
  }
}
