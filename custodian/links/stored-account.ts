/**
 * Finds the stored resources of one account that may lack links, and reads them as inputs again.
 *
 * A link is a tag that ties a record to the original that it was made from, or to a file or drug
 * that it cites. Links are found among the resources that came together, so this reads one import
 * at a time.
 */
import type { ChartLog } from '../../client/actions/get-chart-log.ts'
import type { AccountToLink, OpenedRecord } from './link-plan.ts'
import { findCitations } from '../../interop/fhir/citations.ts'
import { asObject, type JsonObject } from '../../interop/fhir/json.ts'
import { linksOf } from '../../interop/fhir/links.ts'
import { CITED_TYPES, listedIn, ORIGINAL_TYPES } from '../../interop/fhir/originals.ts'
import { bytesToText, utf8Bytes } from '../../primitives/bytes.ts'
import {
  flagsOf,
  historyOf,
  newestOf,
  placeNumberOf,
} from '../../primitives/calls/charts/chart-log.ts'
import { recordIdOf, tagsOf, type ChartEntry } from '../../primitives/calls/charts/chart-log.ts'
import { isLinkTag } from '../../primitives/calls/charts/link-tags.ts'
import { isInternal } from '../../primitives/calls/charts/pack-labels.ts'
import { hasTag } from '../../primitives/calls/charts/record-links.ts'
import { memoize } from '../../primitives/collections/memoize.ts'
import { createTagDictionary, type TagDictionary } from '../../privacy/tags.ts'
import { everTagged } from '../../institution/charts/log-index.ts'
import { IMPORTER } from '../../institution/charts/record-lookup.ts'
import {
  taggerOf,
  typeAndCodes,
  writtenBy,
  type Tagger,
} from '../../institution/charts/resource-entry.ts'
import type { ChartRecord } from '../../institution/charts/stored-chart.ts'
import { ChartLinks } from '../../institution/links/chart-links.ts'
import { InputLinks, type Linkable } from '../../institution/links/input-links.ts'

/** Small imports are read together, because one compacted pack holds many. */
const ENTRIES_AT_ONCE = 64
/** Stands in for the content of a Binary that need not be downloaded. */
const SKIPPED_CONTENT = utf8Bytes('{}')
const LINKED_TYPES = [...ORIGINAL_TYPES, ...CITED_TYPES]

export interface StoredResource extends Linkable, Pick<OpenedRecord, 'entry' | 'descriptor'> {
  readonly isOriginal: boolean
}

/** Names the import that stored this entry, for use as a key in a map. */
export const importOf = ({ pack }: ChartEntry): string => bytesToText(pack.import)

const hasLinkTag = (tags: readonly Uint8Array[]): boolean => tags.some((tag) => isLinkTag(tag))

export class StoredAccount {
  readonly log: ChartLog
  readonly tagOf: Tagger
  /** The entries of the imports in which a record did not open. */
  readonly unread = new Set<ChartEntry>()
  readonly #tags: TagDictionary
  readonly #open: AccountToLink['open']
  readonly #typeTags = memoize(
    (types: Iterable<string>) =>
      new Set([...types].map((type) => bytesToText(this.tagOf(typeAndCodes(type, [])[0]!)))),
  )
  /** Whether a pack was stored with its links. One link shows that its writer has given all. */
  readonly #wasStoredLinked = memoize((pack: ChartEntry['pack']) => hasLinkTag(pack.labels.tags))
  #imports: Map<string, ChartEntry[]> | undefined

  constructor({ log, tagKey, open }: AccountToLink) {
    this.log = log
    this.#tags = createTagDictionary(tagKey)
    this.tagOf = taggerOf(this.#tags)
    this.#open = open
  }

  /** The versions that still have content and changed above a height. No types means all. */
  ofTypes(types: Iterable<string> | undefined, since: bigint): ChartEntry[] {
    const hasWantedType = (entry: ChartEntry): boolean => !types || this.isOf(types, entry)
    return this.log.chart.entries.filter(
      (each) => each.changedAt > since && this.isKept(each) && hasWantedType(each),
    )
  }

  /** The versions of those records that may lack links. One relabelling links all of a record's. */
  unlinked(since: bigint, types?: Iterable<string>): ChartEntry[] {
    const mayLackLinks = (entry: ChartEntry): boolean =>
      this.isKept(entry) && !this.#wasStoredLinked(entry.pack) && !hasLinkTag(tagsOf(entry))
    const records = new Set(this.ofTypes(types, since).filter(mayLackLinks).map(newestOf))
    // A record that was relabelled, and has a link now, is done.
    const isRelabelledWithLink = (newest: ChartEntry): boolean =>
      newest.labels !== newest.pack.labels && hasLinkTag(tagsOf(newest))
    return [...records]
      .filter((newest) => !isRelabelledWithLink(newest))
      .flatMap(({ history }) => history.filter(mayLackLinks))
  }

  /** Whether an entry that is not erased has, or once had, this tag. */
  hasTagged(tag: Uint8Array): boolean {
    return everTagged(this.log, tag).some(({ state }) => state !== 'erased')
  }

  /** Whether the chart has a record of one of these resource types that is not erased. */
  hasAny(types: Iterable<string>): boolean {
    return [...types].some((type) => this.hasTagged(this.tagOf(typeAndCodes(type, [])[0]!)))
  }

  /** Whether the chart has an erasure above this height. */
  hasErasure(since: bigint): boolean {
    const lastErasure = this.log.rows[this.log.chart.lastErasure]
    return lastErasure !== undefined && lastErasure.height > since
  }

  /** Whether the entry's tags show one of these resource types. */
  isOf(types: Iterable<string>, entry: ChartEntry): boolean {
    const typeTags = this.#typeTags(types)
    return tagsOf(entry).some((tag) => typeTags.has(bytesToText(tag)))
  }

  /** The entries of the same import, in any state. */
  storedWith(entry: ChartEntry): readonly ChartEntry[] {
    // The followed log grows in place, so the entries are grouped again for an unknown import.
    if (this.#imports?.has(importOf(entry)) !== true)
      this.#imports = Map.groupBy(this.log.chart.entries, importOf)
    return this.#imports.get(importOf(entry))!
  }

  /**
   * Opens these entries, with those of the same import that their links depend on. Yields one list
   * for each import.
   */
  async *inputsOf(entries: readonly ChartEntry[]): AsyncGenerator<StoredResource[]> {
    let batch: ChartEntry[] = []
    for (const importEntries of Map.groupBy(entries, importOf).values()) {
      const linked = this.storedWith(importEntries[0]!).filter((each) =>
        this.isOf(LINKED_TYPES, each),
      )
      batch = batch.concat([...new Set([...importEntries, ...linked])])
      if (batch.length >= ENTRIES_AT_ONCE) yield* this.#readImports(batch.splice(0))
    }
    if (batch.length > 0) yield* this.#readImports(batch)
  }

  /** The links of one import's resources. `merged` are the patient's other accounts. */
  linksOf(
    resources: readonly StoredResource[],
    merged: readonly StoredAccount[],
  ): ChartLinks<StoredResource> {
    const { log } = this
    const { entry, descriptor } = resources[0]!
    const source = { ...IMPORTER, value: descriptor.writer ?? IMPORTER.value }
    const { writerAccount } = descriptor
    const writer = this.tagOf(
      writerAccount ? writtenBy(writerAccount) : { kind: 'source', ...source },
    )
    // Of the records with one name, this prefers the same import, then the same writer, then one
    // that is not erased. In doubt a name means no erased record, because that link would destroy
    // the original.
    const chooseRecord = (named: readonly ChartEntry[]): ChartEntry | undefined =>
      named.find((each) => importOf(each) === importOf(entry)) ??
      named.findLast((each) => hasTag(each, writer)) ??
      named.findLast((each) => each.state !== 'erased')
    const byId = (record: Uint8Array): ChartRecord => ({
      record,
      original: undefined,
      packed: historyOf(log.chart, record),
    })
    return new ChartLinks(
      new InputLinks(resources),
      { log, byId },
      { subject: log.chart.subject, tags: this.#tags, source },
      (resource) => recordIdOf(log.chart, resource.entry),
      { choose: chooseRecord, merged: merged.map((other) => other.linksOf(resources, [])) },
    )
  }

  /**
   * Whether the entry is a FHIR resource that is neither erased nor lost. A plain file has no label
   * of the kind `instance`, and takes no links.
   */
  isKept(entry: ChartEntry): boolean {
    const isGone = entry.state === 'erased' || this.log.lost?.has(placeNumberOf(entry)) === true
    return !isGone && !isInternal(flagsOf(entry)) && entry.labels.kinds.includes('instance')
  }

  /** Yields the resources of each import, unless one of its records did not open. */
  async *#readImports(entries: readonly ChartEntry[]): AsyncGenerator<StoredResource[]> {
    const resources = await this.#read(entries, { withFiles: false })
    for (const openedResources of Map.groupBy(resources, ({ entry }) => importOf(entry)).values()) {
      const { entry } = openedResources[0]!
      const importResources = needsRecords(openedResources)
        ? await this.#read(this.storedWith(entry), { withFiles: true })
        : openedResources
      if (!this.unread.has(entry)) yield importResources
    }
  }

  /** Opens entries as resources. If one does not open, its whole import is added to `unread`. */
  async #read(
    entries: readonly ChartEntry[],
    { withFiles }: { withFiles: boolean },
  ): Promise<StoredResource[]> {
    const unopenedEntries = new Set(entries.filter((each) => this.isKept(each)))
    const resources: StoredResource[] = []
    for await (const opened of this.#open([...unopenedEntries])) {
      const isSkipped = opened.descriptor.resourceType === 'Binary' && !withFiles
      const bytes = isSkipped ? SKIPPED_CONTENT : await opened.content()
      if (bytes === undefined) continue
      unopenedEntries.delete(opened.entry)
      const json = parseObject(bytes)
      if (json !== undefined) resources.push(toStoredResource(opened, bytes, json))
    }
    for (const entry of unopenedEntries) {
      if (this.unread.has(entry)) continue
      for (const each of this.storedWith(entry)) this.unread.add(each)
    }
    return resources
  }
}

/**
 * Whether the links of an import's originals can be found only by opening all its records. A
 * converted message lists its records by ids that their tags show. Other originals take in parts of
 * their records or name them by `fullUrl`, and a letter beside an original may quote them.
 */
function needsRecords(resources: readonly StoredResource[]): boolean {
  const isOtherDocument = ({ resourceType, madeInto, reference, id }: StoredResource): boolean => {
    const isDocument = resourceType === 'Binary' || ORIGINAL_TYPES.has(resourceType)
    const isConvertedMessage = madeInto !== undefined && reference === `urn:uuid:${id}`
    return isDocument && !isConvertedMessage
  }
  return resources.some(({ isOriginal }) => isOriginal) && resources.some(isOtherDocument)
}

/**
 * Parses a JSON object, or returns undefined. A program may store any bytes under the labels of a
 * resource.
 */
function parseObject(bytes: Uint8Array): JsonObject | undefined {
  try {
    return asObject(JSON.parse(new TextDecoder().decode(bytes)))
  } catch (error) {
    if (error instanceof SyntaxError) return undefined
    throw error
  }
}

/** Describes an opened record as an import describes its input, so that links can be found. */
function toStoredResource(
  { entry, descriptor }: OpenedRecord,
  bytes: Uint8Array,
  json: JsonObject,
): StoredResource {
  const { resourceType = '', id, fullUrl } = descriptor
  // A resource without an id goes by its `fullUrl`, or else by its number in the log.
  const keyWithoutId = fullUrl ?? `#entry-${placeNumberOf(entry)}`
  const key = id === undefined ? keyWithoutId : `${resourceType}/${id}`
  const reference = fullUrl ?? key
  const links = linksOf(json)
  const item = { resourceType, resource: json, reference, id, key, links }
  const { citedAs, cites } = findCitations(item, () => undefined)
  const listedRecords = listedIn(json)
  const isInline = resourceType === 'DocumentReference' && !links.some(({ isUrl }) => isUrl)
  return {
    entry,
    descriptor,
    resourceType,
    ...(id !== undefined && { id }),
    reference,
    bytes,
    citedAs,
    cites: [...cites.keys()],
    isOriginal: listedRecords !== undefined,
    ...(isInline && listedRecords && { madeInto: listedRecords }),
  }
}
