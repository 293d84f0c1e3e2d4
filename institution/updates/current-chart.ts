/**
 * Finds and opens the current resources of one account. It searches the tags in the chart's log,
 * which unlike the search index is never behind.
 *
 * An original is a stored message or document. A key tag stands for a lookup key of the update
 * rules, such as an order number, and only versions that those rules made have any (`isMerged`). A
 * fixed resource is one that the rules do not merge into.
 */
import { textAt } from '../../clinical/json.ts'
import { parseWithDecimals } from '../../interop/fhir/decimals.ts'
import { dateFacets } from '../../interop/fhir/facets.ts'
import { recordDate } from '../../interop/fhir/fields.ts'
import { isDocumentOnly } from '../../interop/fhir/originals.ts'
import { codingOfKey, DOCUMENTS_KEY, isNeverMerged, originOf } from '../../interop/updates/keys.ts'
import { citeAsBefore, restoreUpdateState } from '../../interop/updates/after-fhir-write.ts'
import type { Resource } from '../../interop/updates/view.ts'
import { bytesToText, equalBytes, toHex } from '../../primitives/bytes.ts'
import { newestOf, recordIdOf } from '../../primitives/calls/charts/chart-log.ts'
import type { Chart, ChartEntry } from '../../primitives/calls/charts/chart-log.ts'
import type { RecordScope } from '../charts/record-lookup.ts'
import { instanceOf, typeAndCodes, type Tagger } from '../charts/resource-entry.ts'
import type { StoredChart } from '../charts/stored-chart.ts'
import { keyed, keyTagsOf, newest, TaggedChart, typed } from '../charts/tagged-chart.ts'
import { readBodies, type BodyParts } from './bodies.ts'

const READ_AT_ONCE = 512
/** So many of one day's documents are opened to recognize a resend. */
const COMPARED_DOCUMENTS_MAX = 32

export interface CurrentRecord {
  readonly record: Uint8Array
  readonly entry: ChartEntry
  readonly resource: Resource
  readonly fullUrl: string | undefined
}

/**
 * Indexes the entries of one type that were stored without key tags, by the tags that they would
 * have.
 */
class LegacyKeyIndex {
  readonly byTag = new Map<string, ChartEntry[]>()
  /** The imports with a DocumentReference. No other holds a converted message or document. */
  readonly imports = new Set<string>()
  /** How many DocumentReferences, and how many entries of the type, have been scanned. */
  readonly scanned = { documents: 0, entries: 0 }
}

/**
 * The indexes of each chart, by type. They live as long as its followed log, and hold no content.
 */
const legacyIndexes = new WeakMap<Chart, Map<string, LegacyKeyIndex>>()

export class CurrentChart extends TaggedChart {
  readonly #parts: BodyParts
  /** A current version → the one that stands in for it during a resend, if there is one. */
  readonly #standIns = new Map<ChartEntry, ChartEntry | undefined>()
  readonly #scans = new Map<string, Promise<LegacyKeyIndex>>()

  constructor(parts: BodyParts, stored: StoredChart, scope: RecordScope, tagOf?: Tagger) {
    super(stored, scope, tagOf)
    this.#parts = parts
  }

  /** Finds the newest entries with one of the update rules' lookup keys. */
  async withKey(type: string, key: string, limit: number): Promise<ChartEntry[]> {
    const coding = codingOfKey(key)
    if (coding) {
      const coded = this.tagged(typeAndCodes(type, [coding])[1]!)
      return newest([coded.filter((entry) => this.has(entry, typed(type)))], limit)
    }
    const meaning = keyed(`${type} ${key}`)
    if (!this.#scans.has(type)) this.#scans.set(type, this.#updateLegacyIndex(type))
    const legacyEntries = (await this.#scans.get(type)!).byTag.get(bytesToText(this.tagOf(meaning)))
    return newest([this.tagged(meaning), legacyEntries ?? []], limit)
  }

  /**
   * Whether the chart has this original already. A message that stayed a document is new again when
   * it comes with the scopes for its records.
   */
  async isResend(original: Resource): Promise<boolean> {
    const name = `${original['resourceType']}/${original['id']}`
    const awaitsRecords = this.named(name).some((entry) => this.isDocumentOnly(entry))
    if (awaitsRecords && !isDocumentOnly(original)) return false
    return this.wasStored(name)
  }

  /** The live C-CDA original with the same bytes. Another release may have given it another id. */
  async sameDocument(original: Resource): Promise<Resource | undefined> {
    if (originOf(original) !== 'document') return undefined
    const date = recordDate('DocumentReference', original)
    const entries = (await this.withKey('DocumentReference', DOCUMENTS_KEY, Infinity))
      .filter((entry) => date === undefined || this.has(entry, dateFacets(date)[0]!))
      .slice(-COMPARED_DOCUMENTS_MAX)
    const dataOf = (each: Resource): string => textAt(each, 'content.attachment.data')
    const found = await this.read(entries)
    return found.find(({ resource }) => dataOf(resource) === dataOf(original))?.resource
  }

  /**
   * Prepares for the resend of a message or document, and returns whether some of what it stored is
   * lost. `read` then gives the last version before it that is not lost, so that the message is
   * merged as it was the first time. No other message builds on an outdated version.
   */
  rewindFor(original: string): boolean {
    const { stored } = this
    this.#standIns.clear()
    if (!stored.log.lost) return false
    const originalEntry = this.tagged(instanceOf(original))[0]
    if (originalEntry?.state !== 'live') return false
    const isOfSameImport = ({ pack }: ChartEntry): boolean =>
      equalBytes(pack.import, originalEntry.pack.import)
    const importEntries = stored.log.chart.entries.filter(
      (entry) => entry.state === 'live' && isOfSameImport(entry),
    )
    const isStillLost = (entry: ChartEntry): boolean =>
      stored.isLost(entry) && stored.isLost(newestOf(entry))
    if (!importEntries.some(isStillLost)) return false
    // A large message has several packs, and the rules would take what survived for another's
    // results. So its surviving versions are undone too. But if the import had other messages,
    // their versions cannot be told apart, and must stay.
    const isOnlyMessage =
      importEntries.filter((entry) => this.has(entry, typed('DocumentReference'))).length === 1
    const isUndone = (entry: ChartEntry): boolean =>
      stored.isLost(entry) || (isOnlyMessage && isOfSameImport(entry))
    for (const entry of importEntries.map(newestOf).filter(isUndone))
      this.#standIns.set(
        entry,
        entry.history.findLast((each) => !isUndone(each)),
      )
    return true
  }

  /**
   * Opens entries. A FHIR write over a converted record comes with the id and state that the record
   * had before.
   */
  async read(entries: readonly ChartEntry[]): Promise<CurrentRecord[]> {
    const found = await this.#open(entries)
    const earlierEntries = found.map((each) => this.#beforeFhirWrite(each))
    const opened = await this.#open(earlierEntries.filter((each) => each !== undefined))
    const byEntry = new Map(opened.map((each) => [each.entry, each]))
    return found.map((each, at) => {
      const { resource, fullUrl } = byEntry.get(earlierEntries[at]!) ?? {}
      if (resource === undefined) return each
      const hasUpdateState = originOf(resource) && !isNeverMerged(resource)
      if (!hasUpdateState) return each
      const recordOf = (name: string): string =>
        this.named(name)
          .map((entry) => toHex(recordIdOf(this.stored.log.chart, entry)))
          .join()
      return {
        ...each,
        fullUrl,
        resource: restoreUpdateState(citeAsBefore(each.resource, resource, recordOf), resource),
      }
    })
  }

  /**
   * If the current version is a FHIR write, finds the last version that the update rules made. A
   * file keeps the converter's id and has no key tags. The gateway gives an id of its own.
   */
  #beforeFhirWrite({ record, entry, resource }: CurrentRecord): ChartEntry | undefined {
    if (entry.version === 1 || isNeverMerged(resource)) return undefined
    const hasOwnId = resource['id'] === toHex(record)
    if (!hasOwnId && this.isMerged(entry)) return undefined
    const name = instanceOf(`${resource['resourceType']}/${toHex(record)}`)
    const isByUpdateRules = (each: ChartEntry): boolean =>
      !this.has(each, name) && (hasOwnId || this.isMerged(each))
    const { packed } = this.stored.byId(record)
    return packed.findLast((each) => each.version < entry.version && isByUpdateRules(each))
  }

  /**
   * Decrypts the entries, or their stand-ins during a resend. It skips any that gives no resource.
   */
  async #open(entries: readonly ChartEntry[]): Promise<CurrentRecord[]> {
    const { log } = this.stored
    const sourceOf = (entry: ChartEntry): ChartEntry | undefined =>
      this.#standIns.has(entry) ? this.#standIns.get(entry) : entry
    const bodies = await readBodies(
      this.#parts,
      log,
      entries.flatMap((entry) => sourceOf(entry) ?? []),
    )
    return entries.flatMap((entry) => {
      const { text, fullUrl } = bodies.get(sourceOf(entry)!) ?? {}
      const resource = text === undefined ? undefined : resourceIn(text)
      return resource ? { record: recordIdOf(log.chart, entry), entry, resource, fullUrl } : []
    })
  }

  /**
   * Brings a type's index up to date, and opens each entry only once. Two calls at once only repeat
   * work.
   */
  async #updateLegacyIndex(type: string): Promise<LegacyKeyIndex> {
    const { chart } = this.stored.log
    if (!legacyIndexes.has(chart)) legacyIndexes.set(chart, new Map())
    const indexesByType = legacyIndexes.get(chart)!
    if (!indexesByType.has(type)) indexesByType.set(type, new LegacyKeyIndex())
    const index = indexesByType.get(type)!
    const { byTag, imports, scanned } = index
    const importOf = ({ pack }: ChartEntry): string => bytesToText(pack.import)
    for (;;) {
      for (const entry of this.tagged(typed('DocumentReference')).slice(scanned.documents)) {
        if (!this.isMerged(entry)) imports.add(importOf(entry))
        scanned.documents++
      }
      const from = scanned.entries
      const page = this.tagged(typed(type)).slice(from, from + READ_AT_ONCE)
      if (page.length === 0) return index
      const fromConversions = page.filter((entry) => imports.has(importOf(entry))).map(newestOf)
      for (const { entry, resource } of await this.read(fromConversions)) {
        const tags = keyTagsOf(resource).slice(1).map(this.tagOf).map(bytesToText)
        for (const tag of tags) {
          if (!byTag.has(tag)) byTag.set(tag, [])
          byTag.get(tag)!.push(entry)
        }
      }
      scanned.entries = Math.max(scanned.entries, from + page.length)
    }
  }
}

/** Parses a resource, or gives undefined. A program may store any bytes under the tag of a type. */
function resourceIn(text: string): Resource | undefined {
  try {
    return parseWithDecimals(text) as Resource
  } catch (error) {
    if (error instanceof SyntaxError) return undefined
    throw error
  }
}
