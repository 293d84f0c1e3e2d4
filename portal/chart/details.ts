/** Puts every element of a resource into labelled words, whatever its type. */
import { toHex } from 'stele'
import { chartWords, codesOf, conceptOrCode, humanize } from 'stele/summary'
import { interpretationWords, isObject, joined, listOf, lookUp } from 'stele/summary'
import { objectOf, referenceWords, resultWords, statusWords, textOf } from 'stele/summary'
import { textsAt, typeWords, valueWords, type Item } from 'stele/summary'
import {
  isAttachment,
  narrativeOf,
  type AttachedFile,
  type Json,
  type NotePart,
} from 'stele/summary'
import { text } from '../text/chart/chart.ts'
import { text as documentText } from '../text/chart/documents.ts'
import { filesOf } from './files.ts'

export interface Detail {
  readonly label: string
  readonly words: string
  /** The record that it refers to. */
  readonly target?: Item | undefined
  /** The narrative of a section. */
  readonly note?: readonly NotePart[]
  readonly parts?: readonly Detail[]
}

export interface Details {
  readonly facts: readonly Detail[]
  readonly narrative: readonly NotePart[]
  readonly files: readonly AttachedFile[]
  /** Codes, identifiers and addresses, which only a professional needs. */
  readonly codes: readonly Detail[]
  /** The limits left something out. */
  readonly isCut: boolean
  /** It refers to a record that the chart lacks. */
  readonly citesUnloaded: boolean
}

const { cut: _, ...uncut } = documentText.added
/** With these words, a note is read to its end. */
export const UNCUT_WORDS = uncut

const ON_SCREEN = { depth: 12, values: 3000, words: documentText.added }
const IN_COPY = { depth: 200, values: Infinity, words: UNCUT_WORDS }
type Limits = typeof IN_COPY
const SKIPPED = /^(?:id|meta|resourceType|implicitRules|fhir_comments)$/
const TYPE_SUFFIX =
  /(?<=[a-z])(?:CodeableConcept|Coding|Quantity|Reference|DateTime|Instant|Period|String|Boolean|Integer|Decimal|Money|Attachment|Address|Ratio)$/
const TECHNICAL = /^(?:urn:|https?:\/\/)\S+$|^[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}$/i
const CODED = /^(?:intent|criticality|gender|use|category|type|severity|priority|outcome|system)$/
const REFERENCE = /^(?:id|extension|reference|type|identifier|_?display)$/

function labelOf(key: string): string {
  const name = key.replace(/^_/, '')
  const plain = name.replace(TYPE_SUFFIX, '')
  return lookUp(text.fields, name) ?? lookUp(text.fields, plain) ?? humanize(plain)
}

const isReference = (json: Json): boolean =>
  typeof json['reference'] === 'string' ||
  (('display' in json || isObject(json['identifier'])) &&
    Object.keys(json).every((key) => REFERENCE.test(key)))

class Reader {
  readonly codes: Detail[] = []
  isCut = false
  citesUnloaded = false
  readonly #item: Item
  readonly #limits: Limits
  #values = 0

  constructor(item: Item, limits: Limits) {
    this.#limits = limits
    this.#item = item
  }

  fields(json: Json, depth: number): Detail[] {
    return Object.entries(json)
      .filter(([key]) => !SKIPPED.test(key))
      .flatMap(([key, value]) => listOf(value).flatMap((each) => this.#field(key, each, depth + 1)))
  }

  #field(key: string, value: unknown, depth: number, label = labelOf(key)): Detail[] {
    if (depth > this.#limits.depth || ++this.#values > this.#limits.values) {
      this.isCut = true
      return []
    }
    const line = (words: string, parts: readonly Detail[] = []): Detail[] =>
      words || parts.length > 0 ? [{ label, words, parts }] : []
    if (Array.isArray(value)) return value.flatMap((each) => this.#field(key, each, depth + 1))
    if (!isObject(value)) return line(this.#primitive(key, value, label))
    if (/^(?:modifierE|e)xtension$/.test(key)) return this.#extension(key, value, depth)
    if (typeof value['div'] === 'string')
      return [{ label, words: '', note: narrativeOf(value['div'], this.#limits.words) }]
    if (/(?:^i|I)dentifier$/.test(key)) {
      const words = joined([textOf(value['value']), textOf(value['system'])], ' · ')
      this.codes.push({ label: conceptOrCode(value['type']) || label, words })
      return []
    }
    if (isAttachment(key, value)) return []
    if (isReference(value)) {
      const target = this.#item.resolve(value)
      const words = target?.title ?? referenceWords(this.#item, value)
      // A document added in the portal names its patient by the account, whom the heading shows.
      const isOwner = value['reference'] === `Patient/${toHex(this.#item.resource.subject)}`
      if (!words && key === 'subject' && isOwner) return []
      if (!target && !isOwner && /^[^#]/.test(textOf(value['reference']))) this.citesUnloaded = true
      return [{ label, words: words || text.notLoaded, target }]
    }
    for (const coding of listOf(value['coding'])) {
      const words = joined([...textsAt(coding, 'code'), ...textsAt(coding, 'system')], ' · ')
      if (words) this.codes.push({ label, words })
    }
    const extensions = { extension: value['extension'] }
    const words = this.#simple(key, value)
    if (words) return line(words, this.fields(extensions, depth))
    if (key === 'component' && resultWords(value)) {
      const { code, ...rest } = value
      const others = Object.entries(rest).filter(([name]) => !name.startsWith('value'))
      const parts = this.fields(Object.fromEntries(others), depth)
      return [{ label: conceptOrCode(code) || label, words: resultWords(value), parts }]
    }
    const parts = this.fields(value, depth)
    const type = textOf(value['resourceType'])
    const [only] = parts
    // "Who took part: Person: Dr Rao" says no more than "Who took part: Dr Rao".
    if (
      parts.length === 1 &&
      /^(?:individual|actor|text|contentString)$/.test(Object.keys(value).join())
    )
      return [{ ...only!, label }]
    return line(type && typeWords(type), parts)
  }

  #primitive(key: string, value: unknown, label: string): string {
    if (typeof value !== 'string') return valueWords(value)
    if (TECHNICAL.test(value)) {
      this.codes.push({ label, words: value })
      return ''
    }
    if (/(?:^s|S)tatus$/.test(key)) return statusWords(value)
    return CODED.test(key) && /^[a-z-]+$/.test(value) ? humanize(value) : valueWords(value)
  }

  #simple(key: string, value: Json): string {
    const [code = ''] = codesOf(value)
    if (key === 'interpretation') return interpretationWords(value)
    if (key === 'telecom') return joined([textOf(value['value']), textOf(value['use'])], ' · ')
    const known =
      key === 'class'
        ? lookUp(text.codeWords, code)
        : key.endsWith('Status') && lookUp(chartWords.statuses, code)
    if (known) return known
    const { use, ...rest } = value
    const words = valueWords(rest)
    return words && textOf(use) ? `${words} (${textOf(use)})` : words
  }

  /** An extension is named by the end of its URL. */
  #extension(key: string, { url, ...rest }: Json, depth: number): Detail[] {
    if (textOf(url).endsWith('/observation-v2-subid')) {
      this.codes.push({ label: 'OBX-4', words: textsAt(rest, 'extension.valueString').join() })
      return []
    }
    const label = humanize(textOf(url).split(/[/:#]/).at(-1) ?? '') || labelOf(key)
    const parts = Object.entries(rest).flatMap(([name, value]) =>
      listOf(value).flatMap((each) => this.#field(name, each, depth + 1, label)),
    )
    if (key !== 'extension') return [{ label: labelOf(key), words: parts[0] ? '' : label, parts }]
    return 'extension' in rest && parts.length > 0 ? [{ label, words: '', parts }] : parts
  }
}

/** Orders a report's results so that the lines of each group stand together, after all others. */
function resultsByGroup({ json, resolve }: Item): Json {
  const positionOf = (reference: unknown): number => resolve(reference)?.groupPlace?.position ?? -1
  const results = listOf(json?.['result']).toSorted((a, b) => positionOf(a) - positionOf(b))
  return results.length > 0 ? { result: results } : {}
}

/** A message's payload without its written parts. */
const unwrittenPayload = ({ json, kind }: Item): Json =>
  kind === 'messages'
    ? {
        payload: listOf(json?.['payload']).filter(
          (each) => !textOf(objectOf(each)['contentString']),
        ),
      }
    : {}

/** `withoutMessage` leaves out the text of a message, for a screen that shows it first. */
export function detailsOf(item: Item, { isWhole = false, withoutMessage = false } = {}): Details {
  const limits = isWhole ? IN_COPY : ON_SCREEN
  const { json, title } = item
  const files = filesOf(item)
  if (json === undefined || json['resourceType'] === 'Binary')
    return { facts: [], narrative: [], files, codes: [], isCut: false, citesUnloaded: false }
  const { text: written, ...rest } = json
  const reader = new Reader(item, limits)
  const facts = reader
    .fields({ ...rest, ...resultsByGroup(item), ...(withoutMessage && unwrittenPayload(item)) }, 0)
    .filter(({ label, words }) => label !== text.fields.code || words !== title)
  const narrative = narrativeOf(textOf(objectOf(written)['div']) || textOf(written), limits.words)
  const { codes, isCut, citesUnloaded } = reader
  return { facts, narrative, files, codes, isCut, citesUnloaded }
}
