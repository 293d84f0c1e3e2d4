/**
 * Turns an EPCIS 1.2 or 2.0 XML document into its JSON-LD form, so that one set of rules checks,
 * hashes and stores both. The header, with its SBDH and master data, is no part of any event.
 */
import type { JsonObject } from '../../../../interop/fhir/json.ts'
import { checkLimit, refuseDocument, refuseField } from './errors.ts'
import { REPOSITORY, STANDARD_CONTEXT } from './vocabulary.ts'
import { parseXml, type XmlNode } from './xml-tree.ts'

const names = (list: string): string[] => list.split(/\s+/)

/** A list's element → the element of its items. */
const ITEMS = new Map(
  Object.entries({
    'epcList childEPCs inputEPCList outputEPCList': 'epc',
    'quantityList childQuantityList inputQuantityList outputQuantityList': 'quantityElement',
    bizTransactionList: 'bizTransaction',
    sourceList: 'source',
    destinationList: 'destination',
    sensorElementList: 'sensorElement',
    correctiveEventIDs: 'correctiveEventID',
  }).flatMap(([lists, item]) => names(lists).map((list) => [list, item] as const)),
)
const TYPED = names('bizTransaction source destination')
const REPEATED = names('sensorReport set unset')
const NUMBERS = names('quantity value minValue maxValue meanValue sDev percRank percValue')
const DECIMAL = /^[+-]?(?:\d+(?:\.\d*)?|\.\d+)(?:e[+-]?\d+)?$/i
/** The only prefixes that the hash's reference implementation expands in the values of XML. */
export const VALUE_PREFIXES = { gs1: 'https://gs1.org/voc/', cbv: 'https://ref.gs1.org/cbv/' }
/** The elements that may lie between the root and an `EventList`. */
const CONTAINERS = names(`StandardBusinessDocument EPCISDocument EPCISQueryDocument EPCISBody
  QueryResults resultsBody`)

/** Throws an `EPCIS_*` error. */
export function documentOfXml(text: string): JsonObject {
  const root = parseXml(text)
  const parts = partsOf(root)
  const lists = parts.filter(({ local }) => local === 'EventList')
  const isSingle = root.local.endsWith('Event')
  if (!isSingle && lists.length === 0)
    refuseDocument('the XML is not an EPCIS event, and has no EventList')
  const events = isSingle ? [root] : lists.flatMap(({ children }) => children)
  checkLimit('events', events.length)
  const ignored = parts
    .filter(({ uri, local }) => uri === REPOSITORY && local === 'ignoreFields')
    .flatMap(({ children }) => children)
  const ignoredIn = Map.groupBy(ignored, ({ uri }) => uri)
  const ignoredNames = new Map(
    [...ignoredIn].map(([uri, nodes]) => [uri, new Set(nodes.map(({ local }) => local))]),
  )
  const eventList = events.map((event, index) => {
    const children = event.children.filter(({ uri, local }) => !ignoredNames.get(uri)?.has(local))
    return new EventWriter({ ...event, children }, index + 1).write()
  })
  return { '@context': [STANDARD_CONTEXT], type: 'EPCISDocument', epcisBody: { eventList } }
}

const partsOf = (node: XmlNode): XmlNode[] =>
  CONTAINERS.includes(node.local) ? node.children.flatMap(partsOf) : [node]

class EventWriter {
  readonly #event: XmlNode
  readonly #position: number
  /** A namespace → its prefix. */
  readonly #prefixes = new Map<string, string>()
  /** JSON-LD would expand a value that begins with a declared prefix, so no name gets one of those. */
  readonly #taken = new Set([...Object.keys(VALUE_PREFIXES), 'rdfs', ''])
  #generated = 0

  constructor(event: XmlNode, position: number) {
    this.#event = event
    this.#position = position
    this.#reserve(event)
  }

  write(): JsonObject {
    const type = this.#nameOf(this.#event)
    const fields = this.#fieldsOf(this.#event, true)
    if ('type' in fields) refuseField(this.#position, 'type', 'is not an EPCIS field here')
    const declared = Object.fromEntries([...this.#prefixes].map(([uri, prefix]) => [prefix, uri]))
    return { '@context': [VALUE_PREFIXES, declared], type, ...fields }
  }

  #reserve({ text, children }: XmlNode): void {
    if (text.includes(':')) this.#taken.add(text.slice(0, text.indexOf(':')))
    for (const child of children) this.#reserve(child)
  }

  #nameOf({ uri, prefix: written, local }: XmlNode): string {
    if (uri === '') return local
    let prefix = this.#prefixes.get(uri)
    if (prefix === undefined) {
      for (prefix = written; this.#taken.has(prefix);) prefix = `ns${++this.#generated}`
      this.#taken.add(prefix)
      this.#prefixes.set(uri, prefix)
    }
    return `${prefix}:${local}`
  }

  /** `isStandard` is false inside an extension, where the names of EPCIS mean nothing. */
  #fieldsOf({ text, children }: XmlNode, isStandard: boolean): JsonObject {
    // Some systems write an empty element for a field that they do not have.
    const given = children.filter(
      (child) => !isStandard || child.uri !== '' || ITEMS.has(child.local) || !isEmpty(child),
    )
    const fields = [...Map.groupBy(given, (child) => this.#nameOf(child))].map(([name, nodes]) => {
      const values = nodes.map((node) => this.#valueOf(node, isStandard && node.uri === ''))
      const isList = values.length > 1 || (isStandard && REPEATED.includes(name))
      if (isStandard && ITEMS.has(name) && isList)
        refuseField(this.#position, name, 'is given twice')
      return [name, isList ? values : values[0]]
    })
    return Object.fromEntries(text === '' ? fields : [...fields, ['#text', text]])
  }

  #valueOf(node: XmlNode, isStandard: boolean): unknown {
    const { uri, local, text, children } = node
    const item = isStandard ? ITEMS.get(local) : /^(.+)List$/.exec(local)?.[1]
    const holdsItems =
      text === '' && children.every((child) => child.uri === uri && child.local === item)
    if (item !== undefined && holdsItems)
      return children.map((child) => this.#valueOf(child, isStandard))
    if (item !== undefined && isStandard)
      refuseField(this.#position, local, `may hold only ${item} elements`)
    if (isStandard && TYPED.includes(local))
      return { ...this.#fieldsOf({ ...node, text: '' }, true), [local]: text }
    if (children.length > 0) return this.#fieldsOf(node, isStandard)
    return isStandard && NUMBERS.includes(local) && DECIMAL.test(text) ? Number(text) : text
  }
}

const isEmpty = ({ text, children }: XmlNode): boolean => text === '' && children.length === 0
