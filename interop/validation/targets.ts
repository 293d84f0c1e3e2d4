// Checks what a value points to: the codes of a required binding, and the type of a reference.
import type { Codes } from './definition-files.ts'
import type { Field } from './definitions.ts'
import { isObject, objectsOf, type JsonObject } from './values.ts'

const CODES_SHOWN_MAX = 12
const LITERAL = /(?:^|\/)([A-Z][A-Za-z]{1,40})\/[A-Za-z0-9.-]{1,64}(?:\/_history\/[^/]{1,64})?$/
const CONDITIONAL = /^([A-Z][A-Za-z]{1,40})\?/

/** The rule that a code, Coding or CodeableConcept breaks, as the end of a sentence. */
export function bindingFault(value: unknown, { binding, type }: Field): string | undefined {
  if (binding === undefined) return undefined
  const { url, codes } = binding
  if (meetsBinding(value, type, codes)) return undefined
  const all = [...codes.values()].flatMap((known) => [...known])
  const list = all.length <= CODES_SHOWN_MAX ? ` (${all.join(', ')})` : ''
  const system = isObject(value) ? `, with the system ${[...codes.keys()].join(' or ')}` : ''
  return `must be a code of ${url}${list}${system}`
}

/** Whether a value has a code of the value set. A type that holds no code always passes. */
function meetsBinding(value: unknown, type: string, codes: Codes): boolean {
  if (typeof value === 'string') return [...codes.values()].some((ofSystem) => ofSystem.has(value))
  if (!isObject(value)) return true
  const isListed = ({ system, code }: JsonObject): boolean =>
    codes.get(String(system))?.has(String(code)) === true
  if (type === 'Coding') return isListed(value)
  if (type === 'CodeableConcept') return objectsOf(value['coding']).some(isListed)
  return true
}

/** The type in `Patient/1`, `https://host/Patient/1/_history/2` or `Patient?identifier=1`. */
export function namedType(reference: string): string | undefined {
  return (CONDITIONAL.exec(reference) ?? LITERAL.exec(reference))?.[1]
}

/** The rule that a reference breaks, given the types of its target and its `type` element. */
export function targetFault(types: readonly string[], { targets }: Field): string | undefined {
  if (new Set(types).size > 1) return `refers to ${types[0]}, but its type says ${types[1]}`
  if (types[0] === undefined || targets === undefined || targets.includes(types[0]))
    return undefined
  return `must refer to ${targets.join(' or ')}, not to ${types[0]}`
}

/** The resource type of each item of a list, by the item's `key`. */
export function typesBy(
  list: unknown,
  key: string,
  resourceOf: (item: JsonObject) => unknown,
): Map<unknown, unknown> {
  return new Map(
    objectsOf(list).map((item) => {
      const resource = resourceOf(item)
      return [item[key], isObject(resource) ? resource['resourceType'] : undefined]
    }),
  )
}
