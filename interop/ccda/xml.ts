/** Parses a CDA document into a tree of elements, and finds elements in it. */
import { SaxesParser, type SaxesTagNS } from 'saxes'
import { SteleError } from '../../primitives/error.ts'
import type { Spend } from '../conversion.ts'
import { declaredEncodingOf } from '../fhir/import/text.ts'
import { checkLimit } from './limits.ts'

export interface Element {
  /** Without a prefix in the CDA namespace, `sdtc:name` in that of its extensions. */
  readonly name: string
  /** Trimmed, and absent if empty. `xsi:type` has that name and a value without a prefix. */
  readonly attributes: Readonly<Record<string, string | undefined>>
  readonly content: (Element | string)[]
}

const CDA = 'urn:hl7-org:v3'
const SDTC = 'urn:hl7-org:sdtc'
const XSI = 'http://www.w3.org/2001/XMLSchema-instance'

/**
 * Parses a document and returns its root. Throws `CCDA_MALFORMED`, `CCDA_ENTITIES` and
 * `CCDA_TOO_LARGE`.
 */
export function parseXml(bytes: Uint8Array): Element {
  checkLimit('documentBytesMax', bytes.length)
  // Documents that were pasted together from examples use these prefixes without declaring them.
  const parser = new SaxesParser({ xmlns: true, additionalNamespaces: { xsi: XSI, sdtc: SDTC } })
  const documentNode: Element = { name: '', attributes: {}, content: [] }
  const openElements = [documentNode]
  let count = 0
  parser.on('error', (error) => {
    // After the rule, the parser's message may quote the document.
    const rule = /^\d+:\d+: ([^:."]*)/.exec(error.message)?.[1] ?? 'syntax error'
    const message = `the CDA document is not well-formed XML: ${rule}`
    const details = { line: parser.line, column: parser.column }
    throw new SteleError({ code: 'CCDA_MALFORMED', message, details })
  })
  parser.on('doctype', (doctype) => {
    if (!doctype.includes('<!ENTITY')) return
    const message = 'the CDA document has a DOCTYPE that declares entities; remove it'
    throw new SteleError({ code: 'CCDA_ENTITIES', message })
  })
  parser.on('opentag', (tag) => {
    checkLimit('depthMax', openElements.length)
    count++
    checkLimit('elementCountMax', count)
    const element = elementOf(tag)
    openElements.at(-1)!.content.push(element)
    openElements.push(element)
  })
  parser.on('closetag', () => void openElements.pop())
  parser.on('text', (text) => void openElements.at(-1)!.content.push(text))
  parser.on('cdata', (text) => void openElements.at(-1)!.content.push(text))
  parser.write(decode(bytes).replace(/^\s+(?=<\?xml)/, '')).close()
  return children(documentNode)[0]!
}

function decode(bytes: Uint8Array): string {
  try {
    return new TextDecoder(declaredEncodingOf(bytes), { fatal: true }).decode(bytes)
  } catch (cause) {
    const message =
      'the CDA document is not text in UTF-8, UTF-16 or a known encoding that it declares; ' +
      'convert it, for example with iconv'
    throw new SteleError({ code: 'CCDA_MALFORMED', message, cause })
  }
}

function elementOf(tag: SaxesTagNS): Element {
  const attributes: Record<string, string> = {}
  for (const { uri, local, value } of Object.values(tag.attributes)) {
    if (value.trim() === '') continue
    if (uri === '') attributes[local] = value.trim()
    else if (uri === XSI) attributes[`xsi:${local}`] = value.slice(value.indexOf(':') + 1).trim()
  }
  return { name: namespacePrefix(tag.uri) + tag.local, attributes, content: [] }
}

function namespacePrefix(uri: string): string {
  if (uri === CDA || uri === '') return ''
  return uri === SDTC ? 'sdtc:' : 'other:'
}

export function children(element: Element | undefined): Element[] {
  return element?.content.filter((child) => typeof child !== 'string') ?? []
}

/**
 * The children of large elements, by name. Each member of a panel looks at the panel's time, which
 * without an index takes quadratic time.
 */
const indexes = new WeakMap<Element, Map<string, Element[]>>()
const INDEXED_LENGTH_MIN = 64

function childrenNamed(element: Element, name: string): Element[] {
  if (element.content.length < INDEXED_LENGTH_MIN)
    return children(element).filter((each) => each.name === name)
  if (!indexes.has(element))
    indexes.set(
      element,
      Map.groupBy(children(element), (each) => each.name),
    )
  return indexes.get(element)!.get(name) ?? []
}

/** The elements at a path such as `a/b`, in document order. `*` matches any name. */
export function all(element: Element | undefined, path: string): Element[] {
  let found = element === undefined ? [] : [element]
  for (const step of path.split('/')) {
    found = found.flatMap((each) => (step === '*' ? children(each) : childrenNamed(each, step)))
  }
  return found
}

export function first(element: Element | undefined, path: string): Element | undefined {
  if (element === undefined || /[/*]/.test(path)) return all(element, path)[0]
  return childrenNamed(element, path)[0]
}

export function attribute(
  element: Element | undefined,
  path: string,
  name: string,
): string | undefined {
  return first(element, path)?.attributes[name]
}

export function descendants(element: Element, found: Element[] = []): Element[] {
  for (const child of children(element)) {
    found.push(child)
    descendants(child, found)
  }
  return found
}

const INLINE = new Set(['content', 'sub', 'sup', 'linkHtml'])

/** The text that a reader sees, on one line. Undefined if there is none. */
export function textOf(element: Element | undefined, spend?: Spend): string | undefined {
  const parts: string[] = []
  const collect = (node: Element | string): void => {
    if (typeof node === 'string') return void parts.push(node)
    if (node.attributes['revised'] === 'delete') return
    const separator = INLINE.has(node.name) ? '' : ' '
    parts.push(node.name === 'sup' ? '^' : separator)
    node.content.forEach(collect)
    parts.push(separator)
  }
  element?.content.forEach(collect)
  const text = parts.join('')
  spend?.(text.length + parts.length)
  return text.replace(/\s+/g, ' ').trim() || undefined
}
