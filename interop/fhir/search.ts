/** Reads identifiers, in resources and in conditional references (FHIR R4 §3.1.0.7.1). */
import { asList, asObject, asText } from './json.ts'

export interface Identifier {
  /** Empty if the sender gave none. */
  readonly system: string
  readonly value: string
}

export interface Search {
  readonly type: string
  /** A token without "|" has an empty system, which matches any. */
  readonly identifiers: readonly Identifier[]
  readonly id?: string
}

export function identifiersOf(value: unknown): Identifier[] {
  return asList(value).flatMap((each) => {
    const { system, value: given } = asObject(each) ?? {}
    const text = asText(typeof given === 'number' ? String(given) : given)
    return text === undefined ? [] : [{ system: asText(system) ?? '', value: text }]
  })
}

/** One spelling for a system, whatever its scheme, letter case or final slash. */
export function systemKey(system: string): string {
  return system.toLowerCase().replace(/^https?:\/\/|^urn:oid:|\/$/g, '')
}

/** The text with its percent-escapes decoded; as it is if they are not valid. */
export function decoded(text: string): string {
  if (!text.includes('%')) return text
  return text.replace(/(?:%[0-9a-f]{2})+/gi, (escapes) =>
    Buffer.from(escapes.replaceAll('%', ''), 'hex').toString(),
  )
}

/** `Type?query`, after any server's address. */
const TYPE_AND_QUERY = /^(?:[^?#]*\/)?([A-Z][A-Za-z]*)\/?\?(.*)$/s
/** A token, split at its first `|` that no backslash escapes. */
const SYSTEM_AND_CODE = /^((?:[^\\|]|\\.)*)\|(.*)$/s

/** Parses `Type?identifier=system|value` or `Type?_id=id`, with or without a server and escapes. */
export function parseSearch(reference: string): Search | undefined {
  const isEscapedWhole = !reference.includes('?')
  const text = isEscapedWhole ? decoded(reference) : reference
  if (!text.includes('?')) return undefined
  const [, type, query] = TYPE_AND_QUERY.exec(text) ?? []
  if (type === undefined || query === undefined) return undefined
  const identifiers: Identifier[] = []
  let id: string | undefined
  for (const parameter of query.split('&')) {
    const [, name, value = ''] = /^([^=]*)=(.*)$/s.exec(decoded(parameter)) ?? []
    if (name === '_id' && value !== '') id = value
    if (name !== 'identifier') continue
    const [, system = '', code = value] = SYSTEM_AND_CODE.exec(value) ?? []
    const unescape = (part: string): string => part.replace(/\\([\\|,$])/g, '$1')
    if (code !== '') identifiers.push({ system: unescape(system), value: unescape(code) })
  }
  return { type, identifiers, ...(id !== undefined && { id }) }
}

/** Writes a conditional reference in the spelling that `indexReferences` knows. */
export function searchName(type: string, { system, value }: Identifier): string {
  return `${type}?identifier=${system}|${value}`
}
