/**
 * The CBV 2.0 event hash. Where the standard's text and its authors' reference implementation
 * differ, this follows the implementation, except as docs/reference/add-ons/drugs.md lists.
 */
import { compareBytes, toHex, utf8Bytes } from '../../../../primitives/bytes.ts'
import { sha256 } from '../../../../primitives/hash.ts'
import { asList, asObject, valuesAt } from '../../../../interop/fhir/json.ts'
import { parseDocument, resolve, typeOf, type RawEvent } from './document.ts'
import { refuseField } from './errors.ts'
import { canonicalValue, parseTime } from './values.ts'
import { VOCABULARIES } from './vocabulary.ts'

/** The hash is defined on the elements of an event's XML form. */
type Element = { readonly name: string; readonly text: string; readonly children: Element[] }

const names = (list: string): string[] => list.split(/\s+/)
const EVENT_ORDER = names(`eventTime eventTimeZoneOffset certificationInfo parentID epcList
  inputEPCList childEPCs quantityList childQuantityList inputQuantityList outputEPCList
  outputQuantityList action transformationID bizStep disposition persistentDisposition readPoint
  bizLocation sensorElementList`)
const CHILD_ORDER = new Map(
  Object.entries({
    'epcList inputEPCList outputEPCList childEPCs': 'epc',
    'quantityList childQuantityList inputQuantityList outputQuantityList': 'quantityElement',
    quantityElement: 'epcClass quantity uom',
    persistentDisposition: 'set unset',
    'readPoint bizLocation': 'id',
    sensorElementList: 'sensorElement',
    sensorElement: 'sensorMetadata sensorReport',
    sensorMetadata: `time startTime endTime deviceID deviceMetadata rawData dataProcessingMethod
      bizRules`,
    sensorReport: `type exception deviceID deviceMetadata rawData dataProcessingMethod time
      microorganism chemicalSubstance value component stringValue booleanValue hexBinaryValue
      uriValue minValue maxValue meanValue sDev percRank percValue uom coordinateReferenceSystem`,
  }).flatMap(([parents, order]) => names(parents).map((parent) => [parent, names(order)] as const)),
)
const UNHASHED = names('type eventID recordTime errorDeclaration')
const COMMENTS = names('#text comment rdfs:comment')
const TYPED_LISTS = names('bizTransactionList sourceList destinationList')
const WORD_FIELDS = Object.entries({
  bizStep: VOCABULARIES.bizStep,
  disposition: VOCABULARIES.disposition,
  'persistentDisposition.set': VOCABULARIES.disposition,
  'persistentDisposition.unset': VOCABULARIES.disposition,
  'bizTransactionList.type': VOCABULARIES.transaction,
  'sourceList.type': VOCABULARIES.party,
  'destinationList.type': VOCABULARIES.party,
  'sensorElementList.sensorReport.type': VOCABULARIES.measurement,
  'sensorElementList.sensorReport.exception': VOCABULARIES.alert,
  'sensorElementList.sensorReport.component': VOCABULARIES.component,
})

/** The id of each event, in order. It checks only what hashing needs; `readEpcis` checks the rest. */
export function eventHashes(bytes: Uint8Array): string[] {
  return parseDocument(bytes).events.map((event) => eventId(hashEvent(event)))
}

export const eventId = (hash: Uint8Array): string => `ni:///sha-256;${toHex(hash)}?ver=CBV2.0`

export const hashEvent = (event: RawEvent): Uint8Array => sha256(utf8Bytes(preHash(event)))

/** The text that is hashed. */
export function preHash(event: RawEvent): string {
  const type = typeOf(event.fields) || refuseField(event.position, 'type', 'is missing')
  if (typeof event.fields['eventTime'] !== 'string')
    refuseField(event.position, 'eventTime', 'is missing, or is not text')
  const elements = elementsOf(event).filter(({ name }) => !UNHASHED.includes(name))
  const { text, rest } = inOrder(elements, EVENT_ORDER, event.position)
  return `eventType=${type}${text}${unordered(rest)}`
}

function elementsOf(event: RawEvent): Element[] {
  // A bare word of a standard field is expanded wherever the event repeats it.
  const uris = new Map<unknown, string>()
  for (const [path, { base, words }] of WORD_FIELDS)
    for (const word of valuesAt(event.fields, path))
      if (typeof word === 'string' && words.has(word)) uris.set(word, base + word)

  const textOf = (value: unknown): string => {
    if (value === null) return 'None'
    if (typeof value === 'boolean') return value ? 'True' : 'False'
    const text = uris.get(value) ?? String(value)
    return (resolve(event, text)?.join('') ?? text).trim()
  }
  const element = (name: string, value: unknown): Element => {
    if (typeof value !== 'object' || value === null)
      return { name, text: textOf(value), children: [] }
    if (Array.isArray(value))
      return { name, text: '', children: value.map((item) => element('', item)) }
    const text = asObject(value)!['#text']
    const children = Object.entries(value).flatMap(([key, child]) => field(key, child))
    return { name, text: typeof text === 'string' ? text.trim() : '', children }
  }
  const field = (key: string, value: unknown): Element[] => {
    const items = value === null ? [null] : asList(value)
    if (COMMENTS.includes(key) || items.length === 0) return []
    const [namespace, local] = resolve(event, key) ?? []
    const name = namespace === undefined ? key : `{${namespace}}${local}`
    if (!/List$|^childEPCs$/.test(name)) return items.map((item) => element(name, item))
    const itemName = CHILD_ORDER.get(name)?.[0] ?? name.slice(0, -4)
    const children = items.map((item) => element(itemName, item))
    return [
      {
        name,
        text: '',
        children: TYPED_LISTS.includes(name) ? children.map(typedEntry) : children,
      },
    ]
  }
  return element('', event.fields).children
}

/** A source, destination or transaction is one string, with its type where the document has it. */
function typedEntry({ text, children }: Element): Element {
  const type = unordered(children.filter(({ name }) => name === 'type'))
  const rest = unordered(children.filter(({ name }) => name !== 'type'))
  const name = children[0]?.name === 'type' ? type + rest : rest + type
  return { name, text, children: [] }
}

/** The text of the elements that have a place in `order`, and what is left for the event's end. */
function inOrder(
  elements: readonly Element[],
  order: readonly string[],
  position: number,
): { text: string; rest: Element[] } {
  // An extension stays with its parent only if its namespace ends in a slash, and only if no
  // sibling's name suggests that the parent is the event.
  const nested = elements.length > 1 && !elements.some(({ name }) => /eventTime|action/.test(name))
  const stays = ({ name }: Element): boolean => nested && name.includes('/}')
  const rest = elements.filter((element) => !stays(element) && !order.includes(element.name))
  const parts = order.map((name) => {
    const texts = elements
      .filter((element) => element.name === name)
      .map((element) => {
        const inner = CHILD_ORDER.has(name)
          ? inOrder(element.children, CHILD_ORDER.get(name)!, position)
          : { text: '', rest: element.children }
        if (inner.rest.length > 0) rest.push({ ...element, children: inner.rest })
        const isTime = /time$/i.test(name)
        const text = (isTime ? `=${utc(element, position)}` : valueOf(element)) + inner.text
        return text && name + text
      })
    return joinSorted(texts)
  })
  return { text: parts.join('') + unordered(elements.filter(stays)), rest }
}

export const TIME_RULE = 'must be a date and time with a zone, such as 2026-03-01T14:30:00Z'

const utc = ({ name, text }: Element, position: number): string =>
  new Date(parseTime(text) ?? refuseField(position, name, TIME_RULE)).toISOString()

const valueOf = ({ text }: Element): string => text && `=${canonicalValue(text)}`

const unordered = (elements: readonly Element[]): string =>
  joinSorted(elements.map((each) => each.name + valueOf(each) + unordered(each.children)))

/** Sorts by code point, from which the default order differs only for surrogate pairs. */
function joinSorted(texts: string[]): string {
  if (!texts.some((text) => /[\u{10000}-\u{10ffff}]/u.test(text))) return texts.toSorted().join('')
  const encoded = texts.map((text) => ({ text, bytes: utf8Bytes(text) }))
  return encoded
    .toSorted((a, b) => compareBytes(a.bytes, b.bytes))
    .map(({ text }) => text)
    .join('')
}
