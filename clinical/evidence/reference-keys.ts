/**
 * Turns references, and the names of their targets, into small numbers. A reference shares a key with
 * every record to which a reader or a gateway could follow it, and perhaps with a few others.
 */
import { textAt, textOf, valuesAt } from '../json.ts'
import type { Entry } from '../links.ts'

/** Computes FNV-1a, in the 30 bits that JavaScript engines hold without allocation. */
export function keyOf(text: string): number {
  let hash = 0x811c9dc5
  for (let at = 0; at < text.length; at++) hash = Math.imul(hash ^ text.charCodeAt(at), 0x01000193)
  return hash >>> 2
}

/** A name counts without its server and its version. */
const nameKey = (name: string): number =>
  keyOf(name.split('/_history/', 1)[0]!.split('/').slice(-2).join('/'))

/** A search may escape parts of an identifier, and may leave out its system. */
function identifierKey(written: string): number {
  const plain = written.replaceAll('\\', '')
  return keyOf(plain.includes('|') ? plain : `|${plain}`)
}

function decoded(text: string): string {
  try {
    return decodeURIComponent(text)
  } catch (error) {
    if (error instanceof URIError) return text
    throw error
  }
}

function keysOfSearch(search: string): number[] {
  const mark = search.indexOf('?')
  const type = search.slice(search.lastIndexOf('/', mark) + 1, mark)
  const query = search.slice(mark + 1)
  return query.split('&').flatMap((parameter) => {
    const [, name, value = ''] = /^([^=]*)=(.*)$/s.exec(decoded(parameter)) ?? []
    if (name === '_id') return [nameKey(`${type}/${value}`)]
    if (name !== 'identifier') return []
    return [identifierKey(value), identifierKey(parameter.slice(parameter.indexOf('=') + 1))]
  })
}

/** Lists the keys of a reference, the likeliest first. One to a contained resource has none. */
export function keysOfReference(holder: unknown): number[] {
  const reference = textAt(holder, 'reference')
  const value = textAt(holder, 'identifier.value')
  const stated = value ? [identifierKey(`${textAt(holder, 'identifier.system')}|${value}`)] : []
  if (reference === '' || reference.startsWith('#')) return stated
  const unescaped = reference.includes('?') ? reference : decoded(reference)
  const searched = unescaped.includes('?') ? keysOfSearch(unescaped) : []
  return [...searched, nameKey(reference), ...stated]
}

/** Lists the keys of a record's id on the ledger, of its own id and URL, and of its identifiers. */
export function keysOfTarget({ json, record, fullUrl }: Entry): number[] {
  const type = textOf(json?.['resourceType'])
  const id = textOf(json?.['id'])
  const names = [`${type}/${record}`, ...(id ? [`${type}/${id}`, `urn:uuid:${id}`] : [])]
  const identifiers = valuesAt(json, 'identifier').flatMap((each) => {
    const value = textAt(each, 'value')
    return value ? [`${textAt(each, 'system')}|${value}`, `|${value}`] : []
  })
  const urls = fullUrl ? [nameKey(fullUrl)] : []
  return [...new Set([...names.map(nameKey), ...urls, ...identifiers.map(identifierKey)])]
}
