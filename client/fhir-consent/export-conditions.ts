/**
 * Writes a rule's conditions as elements of a provision. An element is used only if it reads back
 * as the same condition. Any other condition goes into Stele's modifier extension.
 */
import { equalBytes, toHex } from '../../primitives/bytes.ts'
import { condition as conditionSchema } from '../../primitives/calls/directives/directives.ts'
import type { Condition, Rule } from '../../primitives/calls/directives/directives.ts'
import { encode } from '../../primitives/codec.ts'
import { SteleError } from '../../primitives/error.ts'
import { RESOURCE_TYPES } from '../../primitives/terminology/resource-types.ts'
import type { TagDictionary, TagMeaning } from '../../privacy/tags.ts'
import { RESOURCE_TYPE_SYSTEM } from '../consent-choices.ts'
import {
  canonicalCondition,
  readClasses,
  readCodes,
  readData,
  readDates,
  readLabels,
  topicMeaning,
} from './conditions.ts'
import type { ProvisionContext } from './conditions.ts'
import { guessDataPeriod } from './data-period.ts'
import { Element } from './element.ts'
import type { Coding, Extension, FhirProvision, Reference } from './resource.ts'
import { CONSENT_URIS, SYSTEMS, TOPICS } from './vocabulary.ts'

const UNKNOWN = 'A tag whose meaning this wallet does not know'
const DATA_MEANINGS = new Map([
  ['author', 'authoredby'],
  ['encounter', 'related'],
])

type Filters = Pick<FhirProvision, 'class' | 'code' | 'dataPeriod' | 'data'>

export interface WrittenConditions {
  readonly modifierExtension: readonly Extension[]
  readonly securityLabel: readonly Coding[] | undefined
  readonly filters: Filters
  /** For actors with the role AUT. */
  readonly authors: readonly Reference[]
}

/** The dictionary, which now also recognises every topic and resource type. */
export function withCommonMeanings(tags: TagDictionary): TagDictionary {
  const common = [
    ...[...TOPICS.keys()].map(topicMeaning),
    ...RESOURCE_TYPES.map((value): TagMeaning => {
      return { kind: 'type', system: RESOURCE_TYPE_SYSTEM, value }
    }),
  ]
  const byTag = new Map(common.map((meaning) => [toHex(tags.tagOf(meaning)), meaning]))
  return { ...tags, meaningOf: (tag) => tags.meaningOf(tag) ?? byTag.get(toHex(tag)) }
}

function codingsOf(condition: Condition, tags: TagDictionary): Coding[] {
  const codings = condition.tags.map((tag): Coding => {
    const meaning = tags.meaningOf(tag)
    return meaning === undefined
      ? { system: CONSENT_URIS.tag, code: toHex(tag), display: UNKNOWN }
      : { system: meaning.system, code: meaning.value }
  })
  const name = ({ system, code }: Coding): string => `${system}|${code}`
  return [
    ...condition.levels.map((code) => ({ system: SYSTEMS.confidentiality, code })),
    ...condition.classes.map((code) => ({ system: CONSENT_URIS.class, code })),
    ...codings.sort((a, b) => (name(a) < name(b) ? -1 : 1)),
  ]
}

function dataOf(condition: Condition, tags: TagDictionary): NonNullable<Filters['data']> {
  const known = condition.tags.flatMap((tag) => tags.meaningOf(tag) ?? [])
  const encounters = new Set(known.flatMap((each) => (each.kind === 'encounter' ? each.value : [])))
  const named = known
    .filter(({ kind, value }) => kind !== 'instance' || !encounters.has(value))
    .sort((a, b) => (a.value < b.value ? -1 : 1))
    .map(({ kind, value }) => ({
      meaning: DATA_MEANINGS.get(kind) ?? 'instance',
      reference: { reference: value },
    }))
  // With several kinds, nothing tells which one an unknown tag has.
  const unknown = (condition.kinds.length > 1 ? [] : condition.tags)
    .filter((tag) => tags.meaningOf(tag) === undefined)
    .map((tag) => ({
      meaning: DATA_MEANINGS.get(condition.kinds[0]!) ?? 'instance',
      reference: { identifier: { system: CONSENT_URIS.tag, value: toHex(tag) }, display: UNKNOWN },
    }))
  return [...named, ...unknown]
}

function extensionOf(url: string, condition: Condition, tags: TagDictionary): Extension {
  const codes = (name: string, values: readonly string[]): Extension[] =>
    values.map((valueCode) => ({ url: name, valueCode }))
  const opaque = (name: string, values: readonly Uint8Array[]): Extension[] =>
    values.map((tag) => {
      const meaning = tags.meaningOf(tag)
      const display = meaning ? `${meaning.kind} ${meaning.system}|${meaning.value}` : UNKNOWN
      return { url: name, valueCoding: { system: CONSENT_URIS.tag, code: toHex(tag), display } }
    })
  const extension = [
    ...codes('level', condition.levels),
    ...codes('class', condition.classes),
    ...codes('kind', condition.kinds),
    ...opaque('tag', condition.tags),
    ...opaque('doubtful', condition.doubtful),
  ]
  return { url, extension }
}

export function writeConditions(rule: Rule, tags: TagDictionary): WrittenConditions {
  const reading: ProvisionContext = { tagOf: (meaning) => tags.tagOf(meaning), warn: () => {} }
  /** `json`, if `read` gives the condition back for it. */
  const exact = <Json>(
    condition: Condition,
    json: Json,
    read: (at: Element, reading: ProvisionContext) => Condition,
  ): Json | undefined => {
    if (json === undefined) return undefined
    const bytesOf = (each: Condition): Uint8Array =>
      encode(conditionSchema, canonicalCondition(each))
    try {
      const readBack = read(new Element(json, 'Consent'), reading)
      return equalBytes(bytesOf(readBack), bytesOf(condition)) ? json : undefined
    } catch (error) {
      if (error instanceof SteleError && error.code === 'CLIENT_CONSENT_UNSUPPORTED')
        return undefined
      throw error
    }
  }

  const modifierExtension: Extension[] = []
  const { labels } = rule
  const securityLabel = labels ? exact(labels, codingsOf(labels, tags), readLabels) : undefined
  if (labels !== null && securityLabel === undefined)
    modifierExtension.push(extensionOf(CONSENT_URIS.labels, labels, tags))

  const filters: { -readonly [Name in keyof Filters]: Filters[Name] } = {}
  let authors: Reference[] = []
  for (const each of rule.filters) {
    const place = <Name extends keyof Filters>(
      name: Name,
      write: () => Filters[Name] | undefined,
      read: (at: Element, reading: ProvisionContext) => Condition,
    ): boolean => {
      const json = filters[name] === undefined ? exact(each, write(), read) : undefined
      if (json !== undefined) filters[name] = json
      return json !== undefined
    }
    const concepts = (): Filters['code'] => codingsOf(each, tags).map((one) => ({ coding: [one] }))
    const isPlaced =
      place('class', () => codingsOf(each, tags), readClasses) ||
      place('code', concepts, readCodes) ||
      place('data', () => dataOf(each, tags), readData) ||
      place('dataPeriod', () => guessDataPeriod(each, tags), readDates)
    if (isPlaced) continue
    const mayBeActors = authors.length === 0 && each.kinds.join() === 'author'
    const authored = mayBeActors ? exact(each, dataOf(each, tags), readData) : undefined
    if (authored !== undefined) authors = authored.map(({ reference }) => reference)
    else modifierExtension.push(extensionOf(CONSENT_URIS.filter, each, tags))
  }
  return { modifierExtension, securityLabel, filters, authors }
}
