/**
 * Finds the current records of one account by the tags in its log. It opens no record.
 *
 * A withdrawn or erased record keeps its tags. A match key is a
 * value, such as an order number, by which the update rules recognize a record. A packed level is a
 * confidentiality and its topics as a set of bits, so `|` joins two, and 0 adds nothing.
 */
import { hasTagAt } from '../../client/charts/outlined-rows.ts'
import { topicFacets } from '../../interop/fhir/facets.ts'
import { parseWithDecimals } from '../../interop/fhir/decimals.ts'
import type { PlannedResource } from '../../interop/fhir/import/plan.ts'
import { REFERENCE_SYSTEM } from '../../interop/fhir/record.ts'
import { LEVEL_BY_SENSITIVITY, type Sensitivity } from '../../interop/fhir/sensitivity-table.ts'
import {
  isClosed as isRestricted,
  packLevel,
  unpackLevel,
} from '../../interop/fhir/import/spread.ts'
import { carriedCopy } from '../../interop/labels/stay-copy.ts'
import { topicsOf } from '../../interop/labels/verdict.ts'
import { isDocumentOnly } from '../../interop/fhir/originals.ts'
import { codingOfKey, keysOf } from '../../interop/updates/keys.ts'
import type { Resource } from '../../interop/updates/view.ts'
import { fromHex } from '../../primitives/bytes.ts'
import { newestOf } from '../../primitives/calls/charts/chart-log.ts'
import type { ChartEntry } from '../../primitives/calls/charts/chart-log.ts'
import type { TagMeaning } from '../../privacy/tags.ts'
import { everTagged } from './log-index.ts'
import type { RecordScope } from './record-lookup.ts'
import { instanceOf, taggerOf, typeAndCodes, type Tagger } from './resource-entry.ts'
import { levelOf, type StoredChart } from './stored-chart.ts'
import { hasTag } from '../../primitives/calls/charts/record-links.ts'

const AUTHOR_TYPES = ['Practitioner', 'PractitionerRole', 'Organization', 'Device', 'RelatedPerson']

/** A reference as the gateway shows it: the type, and the record id in hex. */
const REFERENCE_BY_RECORD_ID = /^(\w+)\/([\da-f]{64})$/

/**
 * The tag of a match key, by which a later HL7 message finds a record. It is part of the format: if
 * the keys change, so must the version in `system`, and older entries are then opened instead.
 */
export const keyed = (value: string): TagMeaning => ({
  kind: 'source',
  system: 'urn:stele:key:1',
  value,
})
/** Tags every entry that has tags for its match keys. */
export const HAS_KEYS = keyed('all')
const DOCUMENT_ONLY = keyed('document only')
/** The tag meaning of a resource type. */
export const typed = (type: string): TagMeaning => typeAndCodes(type, [])[0]!

/** Lists the tags that let a later message find the resource without opening any other. */
export const keyTagsOf = (resource: Resource): TagMeaning[] => [
  HAS_KEYS,
  ...(isDocumentOnly(resource) ? [DOCUMENT_ONLY] : []),
  ...keysOf(resource)
    .filter((key) => !codingOfKey(key))
    .map((key) => keyed(`${resource['resourceType']} ${key}`)),
]

/** The level and topics that the ledger shows for an entry in any state. Topics need `tagOf`. */
export function packedLevelOf(entry: ChartEntry, tagOf: Tagger | undefined): number {
  const sensitivities = (Object.keys(LEVEL_BY_SENSITIVITY) as Sensitivity[]).filter(
    (each) => tagOf !== undefined && hasTag(entry, tagOf(topicFacets([each])[0]!)),
  )
  return packLevel({ confidentiality: levelOf(entry), sensitivities })
}

export class TaggedChart {
  readonly stored: StoredChart
  readonly scope: RecordScope
  protected readonly tagOf: Tagger

  constructor(stored: StoredChart, scope: RecordScope, tagOf = taggerOf(scope.tags)) {
    this.stored = stored
    this.scope = scope
    this.tagOf = tagOf
  }

  /** Every version that was stored as `Type/id`, of any record and in any state. */
  storedAs(reference: string): readonly ChartEntry[] {
    return this.tagged(instanceOf(reference))
  }

  /** The live records that were stored as `Type/id`, or that the gateway shows so. */
  named(reference: string): ChartEntry[] {
    const [, type, id] = REFERENCE_BY_RECORD_ID.exec(reference) ?? []
    const byRecordId = id === undefined ? [] : this.stored.byId(fromHex(id)).packed.slice(-1)
    const ofStatedType = byRecordId.filter((entry) => this.has(entry, typed(type!)))
    return newest([this.tagged(instanceOf(reference)), ofStatedType], 1)
  }

  /**
   * Whether this id belongs to a withdrawn or erased record that the update rules made, and that
   * had none of these match keys.
   */
  isRetired(reference: string, keys: readonly string[]): boolean {
    const versions = this.tagged(instanceOf(reference))
    if (!versions.some((each) => newestOf(each).state !== 'live' && this.isMerged(each)))
      return false
    const meanings = keys.map((key) => keyed(`${reference.split('/')[0]} ${key}`))
    return !versions.some((entry) => meanings.some((each) => this.has(entry, each)))
  }

  /** Whether a withdrawn or erased record had this match key. */
  hasClosed(type: string, key: string): boolean {
    return this.tagged(keyed(`${type} ${key}`)).some((each) => newestOf(each).state !== 'live')
  }

  /** The packed level of the withdrawn and erased records that had all of these tags. */
  levelOfRemovedRecords([first, ...others]: readonly TagMeaning[]): number {
    return this.tagged(first!)
      .filter((entry) => newestOf(entry).state !== 'live')
      .filter((entry) => others.every((each) => this.has(entry, each)))
      .reduce((level, entry) => level | this.levelOf(newestOf(entry)), 0)
  }

  /** `Type/id` of an author whom a stored record cites by UUID. A refusal may name that tag. */
  authorOf(reference: string): string | undefined {
    if (!reference.startsWith('urn:uuid:')) return undefined
    return AUTHOR_TYPES.map((type) => reference.replace('urn:uuid:', `${type}/`)).find(
      (value) => this.tagged({ kind: 'author', system: REFERENCE_SYSTEM, value }).length > 0,
    )
  }

  /** The current versions of a type's live records, oldest first. Of Patients, only the newest. */
  ofType(type: string): ChartEntry[] {
    return newest([this.tagged(typed(type))], type === 'Patient' ? 1 : Infinity)
  }

  /**
   * Whether `Type/id` was stored, even if withdrawn or erased since. False if its key is lost, so
   * that it is stored again.
   */
  async wasStored(reference: string): Promise<boolean> {
    const entry = this.tagged(instanceOf(reference)).at(-1)
    if (entry === undefined) return false
    if (entry.state !== 'live') return true
    return (await this.stored.noteOf(entry)) !== undefined
  }

  /** The level and topics that the ledger shows now, packed. */
  levelOf(entry: ChartEntry): number {
    return packedLevelOf(entry, this.tagOf)
  }

  /**
   * The level of the live record that a name leads to, also if that cannot be opened. 0 if there is
   * none.
   */
  levelUnder(name: string): number {
    const { packed, original } = this.stored.byName(this.scope, name)
    const entry = packed.at(-1)
    if (entry !== undefined) return entry.state === 'live' ? this.levelOf(entry) : 0
    if (original?.state !== 'live') return 0
    return packLevel({ ...original.versions.at(-1)!, sensitivities: [] })
  }

  /** Whether this version is a message that its sender's scopes kept from making records. */
  isDocumentOnly(entry: ChartEntry): boolean {
    return this.has(entry, DOCUMENT_ONLY)
  }

  /** Whether the update rules made this version. */
  isMerged(entry: ChartEntry): boolean {
    return this.has(entry, HAS_KEYS)
  }

  protected has(entry: ChartEntry, meaning: TagMeaning): boolean {
    return hasTagAt(entry.labels, entry.at, this.tagOf(meaning))
  }

  protected tagged(meaning: TagMeaning): readonly ChartEntry[] {
    return everTagged(this.stored.log, this.tagOf(meaning))
  }
}

/** The current versions of the last so many live records, oldest first. */
export function newest(lists: readonly (readonly ChartEntry[])[], limit: number): ChartEntry[] {
  const found = new Set<ChartEntry>()
  for (const list of lists) {
    for (let at = list.length - 1; at >= 0 && found.size < limit; at--)
      if (newestOf(list[at]!).state === 'live') found.add(newestOf(list[at]!))
  }
  return [...found].reverse()
}

/** Parses a resource's bytes, and keeps its decimals as written. */
export const jsonOf = ({ bytes }: { readonly bytes: Uint8Array }): Resource =>
  parseWithDecimals(Buffer.from(bytes).toString()) as Resource

/**
 * Raises a resource to the packed level `floor`. If that restricts it, its `leaves` get the level
 * under each name by which it is cited, so that the custodian raises all that cites it.
 */
export function atLeast<T extends PlannedResource>(given: T, floor: number): T {
  // If the floor restricts a stay, its copy for studies keeps only the principal reason.
  const stayCopy = given.stayCopy && isRestricted(floor) ? carriedCopy(given.stayCopy) : undefined
  const resource = stayCopy ? { ...given, stayCopy } : given
  const raisedLevel = packLevel(resource) | floor
  if (raisedLevel === packLevel(resource)) return resource
  const level = unpackLevel(raisedLevel)
  const leaves = isRestricted(raisedLevel)
    ? resource.citedAs.map((name) => ({ name, ...level }))
    : []
  const topics = topicsOf(level.sensitivities)
  return { ...resource, ...level, topics, leaves: [...resource.leaves, ...leaves] }
}
