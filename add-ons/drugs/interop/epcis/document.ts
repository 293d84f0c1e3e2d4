/** Finds the events of an EPCIS document and their namespaces. No context is ever fetched. */
import { asList, asObject, valuesAt, type JsonObject } from '../../../../interop/fhir/json.ts'
import { declaredEncodingOf } from '../../../../interop/fhir/import/text.ts'
import { checkLimit, refuseDocument, refuseField } from './errors.ts'
import { REPOSITORY } from './vocabulary.ts'
import { documentOfXml } from './xml.ts'

export type RawEvent = {
  /** Counts from 1. */
  readonly position: number
  /** Without `@context`, and without the fields that the document says to ignore. */
  readonly fields: JsonObject
  /** The declared prefixes that the event uses. */
  readonly namespaces: ReadonlyMap<string, string>
}

/** An XML or JSON document. Text is taken as decoded, whatever encoding it declares. */
export type EpcisInput = Uint8Array | string

export function parseDocument(input: EpcisInput): { root: JsonObject; events: RawEvent[] } {
  checkLimit('bytes', typeof input === 'string' ? Buffer.byteLength(input) : input.length)
  const text = typeof input === 'string' ? input.replace(/^\ufeff/, '') : decodeDocument(input)
  if (text.trim() === '') refuseDocument('the file is empty')
  const json = /^\s*</.test(text) ? documentOfXml(text) : parseJson(text)
  const root = asObject(json) ?? refuseDocument('the JSON is not an EPCIS document')
  const results = asObject(valuesAt(root, 'epcisBody.queryResults')[0])
  const body = asObject(results?.['resultsBody'] ?? root['epcisBody'])
  const single = body === undefined && ('eventTime' in root || typeOf(root).endsWith('Event'))
  const list = single ? [root] : (body?.['eventList'] ?? (body?.['event'] && [body['event']]))
  if (!Array.isArray(list)) refuseDocument('the JSON is not an EPCIS event, and has no eventList')
  checkLimit('events', list.length)

  const shared = prefixesOf(root)
  const repository = [...shared].find(([, uri]) => uri === REPOSITORY)?.[0]
  const listed = repository && !single ? (results ?? root)[`${repository}:ignoreFields`] : []
  const ignored = new Set([...asList(listed), '@context'])
  let values = 0
  let characters = 0
  const events = list.map((item: unknown, index): RawEvent => {
    const position = index + 1
    const event = asObject(item) ?? refuseField(position, 'type', 'the event is not an object')
    const fields = Object.fromEntries(Object.entries(event).filter(([key]) => !ignored.has(key)))
    const own = prefixesOf(event)
    const namespaces = new Map<string, string>()
    const notePrefix = (text: string): void => {
      const prefix = text.slice(0, Math.max(0, text.indexOf(':')))
      const uri = own.get(prefix) ?? shared.get(prefix)
      if (uri !== undefined) namespaces.set(prefix, uri)
      // The hash repeats a name for each item of its list, so a small file can be a huge text.
      checkLimit('characters when expanded', (characters += text.length + (uri?.length ?? 0)))
    }
    const visit = (value: unknown, name: string, depth: number): void => {
      checkLimit('values', ++values)
      checkLimit('levels of nesting', depth)
      notePrefix(name)
      if (typeof value === 'string') notePrefix(value)
      if (value === Infinity || value === -Infinity) refuseField(position, name, 'is too large')
      if (typeof value !== 'object' || value === null) return
      for (const [key, child] of Object.entries(value))
        visit(child, Array.isArray(value) ? name : key, depth + 1)
    }
    visit(fields, '', 0)
    return { position, fields, namespaces }
  })
  return { root, events }
}

export const typeOf = ({ type }: JsonObject): string => (typeof type === 'string' ? type : '')

/** The namespace and local name of `prefix:name`, if the document declares the prefix. */
export function resolve({ namespaces }: RawEvent, text: string): [string, string] | undefined {
  const colon = text.indexOf(':')
  const uri = colon > 0 ? namespaces.get(text.slice(0, colon)) : undefined
  return uri === undefined ? undefined : [uri, text.slice(colon + 1)]
}

function prefixesOf(holder: JsonObject): Map<string, string> {
  const prefixes = new Map<string, string>()
  for (const context of asList(holder['@context'])) {
    for (const [prefix, definition] of Object.entries(asObject(context) ?? {})) {
      const uri = asObject(definition)?.['@id'] ?? definition
      if (typeof uri === 'string' && prefix !== '') prefixes.set(prefix, uri)
    }
  }
  return prefixes
}

export function decodeDocument(bytes: Uint8Array): string {
  try {
    return new TextDecoder(declaredEncodingOf(bytes), { fatal: true }).decode(bytes)
  } catch {
    return refuseDocument('the file is not text in UTF-8, UTF-16 or an encoding that it declares')
  }
}

function parseJson(text: string): unknown {
  try {
    return JSON.parse(text)
  } catch (error) {
    // The rest of the parser's message may quote the document.
    const place = / \(line \d+ column \d+\)$/.exec((error as Error).message)?.[0] ?? ''
    return refuseDocument(`the file is not XML or well-formed JSON${place}`)
  }
}
