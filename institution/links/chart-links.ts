/**
 * Resolves the links of an input in one chart, and gives each resource its link tags (ADR 0107).
 * The ledger uses them to withdraw or erase linked records together.
 *
 * An "original" is a stored message or document, and is linked with the records made from it. Any
 * record is linked with the files and drugs that it cites. A link's target is `inside` if it is in
 * the same input, and else `outside`. A record's key is the first half of its id. An original has
 * the keys of its records among its tags, and a mark that says how many there are.
 */
import { CITED_TYPES, isClinicalType } from '../../interop/fhir/originals.ts'
import { bytesToText, equalBytes, fromHex } from '../../primitives/bytes.ts'
import { recordIdOf, tagsOf, type ChartEntry } from '../../primitives/calls/charts/chart-log.ts'
import { isLinkTag, linkTag, originalMark } from '../../primitives/calls/charts/link-tags.ts'
import { firstHalf } from '../../primitives/calls/charts/pack-labels.ts'
import { hasTag, linkedFold, madeFrom } from '../../primitives/calls/charts/record-links.ts'
import { RESOURCE_TYPES } from '../../primitives/terminology/resource-types.ts'
import { everTagged } from '../charts/log-index.ts'
import { secretOf, type RecordScope } from '../charts/record-lookup.ts'
import { recordIdIn } from '../charts/record-names.ts'
import { instanceOf, taggerOf, typeAndCodes, type Tagger } from '../charts/resource-entry.ts'
import type { StoredChart } from '../charts/stored-chart.ts'
import { citableNames, type InputLinks, type Linkable } from './input-links.ts'

/** How many tags one entry can have. A citation takes the space of five more tags. */
const ENTRY_LIMITS = { tags: 2000, perCitation: 5, citations: 300, names: 8 } as const

/** The common types come first, because a reference by UUID is tried with each. */
const CLINICAL_TYPES = [
  ...new Set(['Observation', 'DiagnosticReport', 'Encounter', 'Condition', ...RESOURCE_TYPES]),
].filter(isClinicalType)

/** The order in which an original lists its records if not all fit, the highest first. */
const LISTING_PRIORITY = { erased: 2, withdrawn: 1, live: 0 } as const
/** The most link tags that a file or drug takes over from its stored version. */
const STORED_LINK_TAGS_MAX = 4 * ENTRY_LIMITS.names

/** Whether one entry has room for these tags. */
export function fitsInEntry(tags: readonly Uint8Array[]): boolean {
  const citationCount = tags.filter((tag) => isLinkTag(tag, 'citation')).length
  return tags.length + ENTRY_LIMITS.perCitation * citationCount <= ENTRY_LIMITS.tags
}

/** Decides ambiguous names when linking stored resources, whose writer can no longer be asked. */
export interface StoredNameResolver<Resource extends Linkable> {
  /** Picks one of the entries that have the same name. */
  readonly choose: (named: readonly ChartEntry[]) => ChartEntry | undefined
  /** The same input in the accounts that are merged with the chart. */
  readonly merged: readonly ChartLinks<Resource>[]
}

export class ChartLinks<Resource extends Linkable> {
  readonly input: InputLinks<Resource>
  readonly #chart: Pick<StoredChart, 'log' | 'byId'>
  readonly #scope: RecordScope
  readonly #tagOf: Tagger
  readonly #recordOf: (resource: Resource) => Uint8Array
  readonly #storedResolver: StoredNameResolver<Resource> | undefined

  /** `recordOf` gives the record that a resource of the input is, or will be. */
  constructor(
    input: InputLinks<Resource>,
    chart: Pick<StoredChart, 'log' | 'byId'>,
    scope: RecordScope,
    recordOf: (resource: Resource) => Uint8Array,
    storedResolver?: StoredNameResolver<Resource>,
  ) {
    this.input = input
    this.#chart = chart
    this.#scope = scope
    this.#tagOf = taggerOf(scope.tags)
    this.#recordOf = recordOf
    this.#storedResolver = storedResolver
  }

  /** The stored records, in any state, that an original lists and the input does not have. */
  storedRecordsOf(original: Resource): Uint8Array[] {
    const names = this.input.made.get(original)?.outside ?? []
    return names.flatMap((name) => this.#find(name, CLINICAL_TYPES) ?? [])
  }

  /** What an original lists that is neither in the input nor a stored clinical record. */
  unknownNamesIn(original: Resource): string[] {
    const names = this.input.made.get(original)?.outside ?? []
    return names.filter((name) => this.#find(name, CLINICAL_TYPES) === undefined)
  }

  /**
   * Returns the `given` tags of a resource with its link tags, which replace any links among them.
   */
  withTags(resource: Resource, given: readonly Uint8Array[]): readonly Uint8Array[] {
    const citations = this.#citationTags(resource).slice(0, ENTRY_LIMITS.citations)
    const citableTags = this.#citableTags(resource)
    const keys = this.#repeatedKeys(resource)
    const hadLinks = given.some((tag) => isLinkTag(tag))
    if (!hadLinks && citations.length + citableTags.length + keys.length === 0) return given
    const { histories } = this.#chart.log.chart
    const ordinaryTags = given.filter((tag) => !isLinkTag(tag) && !histories.has(bytesToText(tag)))
    const tags = [...ordinaryTags, ...citableTags, ...citations]
    if (keys.length === 0) return tags
    const tagsLeft =
      ENTRY_LIMITS.tags - tags.length - ENTRY_LIMITS.perCitation * citations.length - 1
    // If not all keys fit, the mark shows that. Erased and then withdrawn records are listed first,
    // since they decide whether the original may still be read.
    const rank = (key: Uint8Array): number => {
      const history = histories.get(bytesToText(key))
      // A record that is not stored yet will be live.
      return LISTING_PRIORITY[history === undefined ? 'live' : history.at(-1)!.state]
    }
    const ranked = keys.length <= tagsLeft ? keys : keys.toSorted((a, b) => rank(b) - rank(a))
    const listed = ranked.slice(0, Math.max(tagsLeft, 0))
    return [...tags, originalMark(keys.length, listed), ...listed]
  }

  /** Lists the entry keys of the records whose content a resource repeats. */
  #repeatedKeys(resource: Resource): Uint8Array[] {
    const made = this.input.made.get(resource)
    const mayRepeat =
      ['Binary', 'DocumentReference'].includes(resource.resourceType) ||
      (resource.resourceType === 'Composition' && made?.inside.length === 0)
    if (made === undefined && !mayRepeat) return []
    const ownRecord = this.#recordOf(resource)
    const records = [...(made?.inside ?? []).map(this.#recordOf), ...this.storedRecordsOf(resource)]
    const keys = records.filter((record) => !equalBytes(record, ownRecord)).map(firstHalf)
    // A new status or title comes without the records, and the content still holds them. So the
    // keys of the stored version are kept.
    const entry = mayRepeat ? this.#chart.byId(ownRecord).packed.at(-1) : undefined
    if (entry?.state === 'live') {
      const chart = linkedFold(this.#chart.log.chart)
      for (const each of madeFrom({ chart, entry }, () => [])) keys.push(each.entry.key)
    }
    return distinct(keys)
  }

  /**
   * Makes the tags by which a file or a drug is cited: one for its key, and one for each name, for
   * records that cited it before it was stored.
   */
  #citableTags(resource: Resource): Uint8Array[] {
    if (!CITED_TYPES.has(resource.resourceType)) return []
    const kind = resource.resourceType === 'Binary' ? 'file' : 'drug'
    const record = this.#recordOf(resource)
    const isOwnId = (name: string): boolean => equalBytes(fromHex(recordIdIn(name) ?? ''), record)
    const names = citableNames(resource).filter((name) => !isOwnId(name))
    const values = [record, ...names.slice(0, ENTRY_LIMITS.names).map((name) => this.#hashOf(name))]
    const storedVersion = this.#chart.byId(record).packed.at(-1)
    const storedTags = storedVersion
      ? tagsOf(storedVersion).filter((tag) => isLinkTag(tag, kind))
      : []
    return distinct([
      ...storedTags.slice(0, STORED_LINK_TAGS_MAX),
      ...values.map((value) => linkTag(kind, value)),
    ])
  }

  /**
   * Makes a tag for each file or drug that a resource cites: by key if it is known, and else by
   * name.
   */
  #citationTags(resource: Resource): Uint8Array[] {
    const { inside, outside } = this.input.citedBy(resource)
    // A converter's original lists stored records by UUID and cites no stored file, so its outside
    // names give no citation.
    const isListing = resource.madeInto !== undefined && resource.resourceType !== 'Composition'
    const storedNames = isListing ? [] : outside
    const values = storedNames.flatMap((name) => {
      const record = this.#find(name, [...CITED_TYPES])
      if (record === undefined) return [this.#hashOf(name)]
      // If the file is another source's, this source's own file of that name may still come. So the
      // name is cited too.
      const entry = recordIdIn(name) ? undefined : this.#chart.byId(record).packed.at(-1)
      const source = this.#tagOf({ kind: 'source', ...this.#scope.source })
      const isOfOtherSource =
        entry !== undefined && resource.cites !== undefined && !hasTag(entry, source)
      return isOfOtherSource ? [record, this.#hashOf(name)] : [record]
    })
    return distinct(
      [...inside.map(this.#recordOf), ...values].map((value) => linkTag('citation', value)),
    )
  }

  /**
   * Picks one of the entries with the same name. The resolver of stored names decides first. Two
   * sources may both have a Condition/1, so this source's own comes next, and then the newest.
   */
  #chooseAmong(entries: readonly ChartEntry[], sourceTag: Uint8Array): ChartEntry | undefined {
    const chosen = this.#storedResolver?.choose(entries)
    if (chosen !== undefined) return chosen
    return entries.findLast((each) => hasTag(each, sourceTag)) ?? entries.at(-1)
  }

  #hashOf(name: string): Uint8Array {
    return this.#tagOf(secretOf('link', [name]))
  }

  /** Finds the packed record of one of the types that a name means. */
  #find(name: string, types: readonly string[]): Uint8Array | undefined {
    // A name is `urn:uuid:ID`, which may be of any type, or else `Type/ID` or `Type?search`.
    const id = /^urn:uuid:(.+)$/.exec(name)?.[1]
    const statedType = /^(\w+)[/?]/.exec(name)?.[1] ?? ''
    if (id === undefined && !types.includes(statedType)) return undefined
    const { log } = this.#chart
    const hex = recordIdIn(id === undefined ? name : `Resource/${id}`)
    // A record id ends with the first half of its account's id.
    const isInOtherAccount = (account: string): boolean =>
      hex?.endsWith(account.slice(0, 32)) === true &&
      !equalBytes(fromHex(account), log.chart.subject)
    if (log.merged?.some(isInOtherAccount)) return fromHex(hex!)
    const byId = hex === undefined ? undefined : this.#chart.byId(fromHex(hex)).packed.at(-1)
    const source = this.#tagOf({ kind: 'source', ...this.#scope.source })
    for (const type of id === undefined ? [statedType] : types) {
      const isOfType = (entry: ChartEntry): boolean =>
        hasTag(entry, this.#tagOf(typeAndCodes(type, [])[0]!))
      if (byId !== undefined && isOfType(byId)) return recordIdOf(log.chart, byId)
      const tagged = everTagged(log, this.#tagOf(instanceOf(id ? `${type}/${id}` : name)))
      const entry = this.#chooseAmong(tagged, source)
      if (entry !== undefined) return recordIdOf(log.chart, entry)
    }
    const mergedCharts = this.#storedResolver?.merged ?? []
    return mergedCharts.map((other) => other.#find(name, types)).find(Boolean)
  }
}

/** Drops the repeats from a list of tags. */
export const distinct = (tags: readonly Uint8Array[]): Uint8Array[] => [
  ...new Map(tags.map((tag) => [bytesToText(tag), tag])).values(),
]
