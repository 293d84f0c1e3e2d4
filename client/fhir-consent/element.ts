/** Reads untrusted FHIR JSON strictly, and names the path of whatever it refuses. */
import { maybeFromHex } from '../../primitives/bytes.ts'
import { DIRECTIVE_LIMITS } from '../../primitives/calls/directives/directives.ts'
import { clientError } from '../errors.ts'
import type { BaseError } from '../errors.ts'

const TEXT_LENGTH_MAX = 1024
const LIST_LENGTH_MAX = 2 * DIRECTIVE_LIMITS.tagsMax
const CODING = ['system', 'version', 'code', 'display', 'userSelected']
const REFERENCE = ['reference', 'type', 'identifier', 'display']
const IDENTIFIER = ['use', 'type', 'system', 'value', 'period', 'assigner']

export interface Coded {
  readonly system: string
  readonly code: string
  readonly at: Element
}

export interface ConsentReference {
  /** `Reference.reference`, or else `Type?identifier=system|value`. */
  readonly name: string
  readonly isLiteral: boolean
  readonly identifier: { readonly system: string; readonly value: string } | undefined
}

/** Text from the document, made safe for a terminal. */
export const quoted = (text: string): string =>
  text.slice(0, 120).replace(/[\p{Cc}\p{Cf}\p{Cs}]/gu, '?')

/** A JSON value and its path. The value is undefined if the element is absent. */
export class Element {
  readonly value: unknown
  readonly path: string

  constructor(value: unknown, path: string) {
    this.value = value
    this.path = path
  }

  get isPresent(): boolean {
    return this.value !== undefined
  }

  refusal(rule: string): BaseError {
    return clientError('CLIENT_CONSENT_UNSUPPORTED', { details: { path: this.path, rule } })
  }

  names(): string[] {
    const members = this.#members()
    return Object.keys(members).filter((name) => members[name] !== undefined)
  }

  child(name: string): Element {
    const members = this.#members()
    const value = Object.hasOwn(members, name) ? members[name] : undefined
    return new Element(value, `${this.path}.${quoted(name)}`)
  }

  /** Refuses other children: ignoring a misspelled limit would open more than was meant. */
  only(known: readonly string[]): this {
    for (const name of this.names()) {
      if (known.includes(name) || name === 'id' || name === 'extension') continue
      const child = this.child(name)
      if (name === 'modifierExtension')
        throw child.list()[0]!.refusal('is a modifier extension that Stele does not know')
      if (!name.startsWith('_') || ![...known, 'id'].includes(name.slice(1)))
        throw child.refusal('is not an element of FHIR R4 here')
      if (!this.child(name.slice(1)).isPresent)
        throw child.refusal('has an extension in place of a value')
    }
    return this
  }

  /** Empty only if the element is absent. FHIR has no empty lists, and one would mean "no limit". */
  list(): Element[] {
    const { value, path } = this
    if (value === undefined) return []
    if (!Array.isArray(value) || value.length === 0)
      throw this.refusal('must be a list with at least one item')
    if (value.length > LIST_LENGTH_MAX)
      throw this.refusal(`must have at most ${LIST_LENGTH_MAX} items`)
    return Array.from(value, (item, i) => new Element(item ?? null, `${path}[${i}]`))
  }

  text(): string {
    const { value } = this
    if (value === undefined) throw this.refusal('is required')
    if (typeof value !== 'string' || value === '') throw this.refusal('must be text, and not empty')
    if (value.length > TEXT_LENGTH_MAX)
      throw this.refusal(`must have at most ${TEXT_LENGTH_MAX} characters`)
    if (value !== value.trim() || /[\p{Cc}\p{Cs}]/u.test(value))
      throw this.refusal('must have no control characters, and no space at either end')
    return value
  }

  optionalText(): string | undefined {
    return this.isPresent ? this.text() : undefined
  }

  oneOf<Word extends string>(words: readonly Word[]): Word {
    const text = this.text()
    const word = words.find((each) => each === text)
    if (word === undefined) throw this.refusal(`must be one of ${words.join(', ')}`)
    return word
  }

  hex(length: number): Uint8Array {
    const bytes = maybeFromHex(this.text())
    if (bytes?.length !== length) throw this.refusal(`must be ${2 * length} hexadecimal digits`)
    return bytes
  }

  coding(): Coded {
    this.only(CODING)
    return { system: this.child('system').text(), code: this.child('code').text(), at: this }
  }

  /** The codings of a CodeableConcept. */
  codings(): Coded[] {
    const codings = this.only(['coding', 'text']).child('coding').list()
    if (codings.length === 0) throw this.refusal('needs a coding; text cannot be enforced')
    return codings.map((each) => each.coding())
  }

  /** A Reference. `type` is that of a target which has only an identifier. */
  target(type: string): ConsentReference {
    const literal = this.only(REFERENCE).child('reference').optionalText()
    const at = this.child('identifier')
    const identifier = at.isPresent
      ? {
          system: at.only(IDENTIFIER).child('system').optionalText() ?? '',
          value: at.child('value').text(),
        }
      : undefined
    if (literal !== undefined) return { name: literal, isLiteral: true, identifier }
    if (identifier === undefined) throw this.refusal('needs a reference or an identifier')
    const search = `?identifier=${identifier.system}|${identifier.value}`
    const name = `${this.child('type').optionalText() ?? type}${search}`
    return { name, isLiteral: false, identifier }
  }

  #members(): Readonly<Record<string, unknown>> {
    const { value } = this
    if (value === undefined) throw this.refusal('is required')
    if (typeof value !== 'object' || value === null || Array.isArray(value))
      throw this.refusal('must be an object')
    return value as Record<string, unknown>
  }
}
