/** Finds the current resources of one account by the tags in its log, which is never late. */
import { topicFacets } from '../../interop/fhir/facets.ts'
import { parseWithDecimals } from '../../interop/fhir/decimals.ts'
import type { PlannedResource } from '../../interop/fhir/plan.ts'
import { REFERENCE_SYSTEM } from '../../interop/fhir/record.ts'
import { LEVEL_BY_SENSITIVITY, type Sensitivity } from '../../interop/fhir/sensitivity-table.ts'
import { isClosed, packLevel, unpackLevel } from '../../interop/fhir/spread.ts'
import { topicsOf } from '../../interop/labels/verdict.ts'
import { isFixed, keysOf, originOf } from '../../interop/updates/keys.ts'
import { citeAsBefore, resume } from '../../interop/updates/resume.ts'
import type { Resource } from '../../interop/updates/view.ts'
import { bytesToText, equalBytes, fromHex, toHex } from '../../primitives/bytes.ts'
import { newestOf, recordIdOf, tagsOf } from '../../primitives/calls/chart-log.ts'
import type { Chart, ChartEntry } from '../../primitives/calls/chart-log.ts'
import type { TagMeaning } from '../../privacy/tags.ts'
import { everTagged } from '../../institution/charts/log-index.ts'
import type { RecordScope } from '../../institution/charts/record-lookup.ts'
import {
  instanceOf,
  taggerOf,
  typeAndCodes,
  type Tagger,
} from '../../institution/charts/resource-entry.ts'
import { levelOf, type StoredChart } from '../../institution/charts/stored-chart.ts'
import { readBodies, type BodyParts } from './bodies.ts'

const READ_AT_ONCE = 512
const AUTHOR_TYPES = ['Practitioner', 'PractitionerRole', 'Organization', 'Device', 'RelatedPerson']

/** Part of the format. If `keysOf` changes, so must the version: older entries are then opened. */
const keyed = (value: string): TagMeaning => ({ kind: 'source', system: 'urn:stele:key:1', value })
export const HAS_KEYS = keyed('all')
const typed = (type: string): TagMeaning => typeAndCodes(type, [])[0]!

/** What lets a later message find the resource without opening any other. */
export const keyTagsOf = (resource: Resource): TagMeaning[] => [
  HAS_KEYS,
  ...keysOf(resource).map((key) => keyed(`${resource['resourceType']} ${key}`)),
]

export interface Current {
  readonly record: Uint8Array
  readonly entry: ChartEntry
  readonly resource: Resource
  readonly fullUrl: string | undefined
}

/** The key tags that the entries of one type would have, if they were stored without. */
class Untagged {
  readonly byTag = new Map<string, ChartEntry[]>()
  /** The imports with a DocumentReference. No other holds a converted message or document. */
  readonly imports = new Set<string>()
  readonly done = { documents: 0, entries: 0 }
}

/** It lives as long as the followed log, and holds no content. */
const untagged = new WeakMap<Chart, Map<string, Untagged>>()

export class CurrentChart {
  readonly stored: StoredChart
  readonly scope: RecordScope
  readonly #parts: BodyParts
  readonly #tagOf: Tagger
  /** A current version → the one that stands in for it during a resend, if there is one. */
  readonly #rewound = new Map<ChartEntry, ChartEntry | undefined>()
  readonly #scans = new Map<string, Promise<Untagged>>()

  constructor(parts: BodyParts, stored: StoredChart, scope: RecordScope) {
    this.#parts = parts
    this.stored = stored
    this.scope = scope
    this.#tagOf = taggerOf(scope.tags)
  }

  /** The live records that were stored as `Type/id`, or that the gateway shows so. */
  named(reference: string): ChartEntry[] {
    const [, type, id] = /^(\w+)\/([\da-f]{64})$/.exec(reference) ?? []
    const byId = id === undefined ? [] : this.stored.byId(fromHex(id)).packed.slice(-1)
    const own = byId.filter((entry) => this.#has(entry, typed(type!)))
    return newest([this.#tagged(instanceOf(reference)), own], 1)
  }

  /** The tags of a closed record still tell whether it had one of the keys. */
  isRetired(reference: string, keys: readonly string[]): boolean {
    const versions = this.#tagged(instanceOf(reference))
    if (!versions.some((each) => newestOf(each).state !== 'live' && this.isMerged(each)))
      return false
    const meanings = keys.map((key) => keyed(`${reference.split('/')[0]} ${key}`))
    return !versions.some((entry) => meanings.some((each) => this.#has(entry, each)))
  }

  /** `Type/id` of an author whom a stored record cites by UUID. A refusal may name that tag. */
  authorOf(reference: string): string | undefined {
    if (!reference.startsWith('urn:uuid:')) return undefined
    return AUTHOR_TYPES.map((type) => reference.replace('urn:uuid:', `${type}/`)).find(
      (value) => this.#tagged({ kind: 'author', system: REFERENCE_SYSTEM, value }).length > 0,
    )
  }

  ofType(type: string): ChartEntry[] {
    return newest([this.#tagged(typed(type))], type === 'Patient' ? 1 : Infinity)
  }

  async withKey(type: string, key: string, limit: number): Promise<ChartEntry[]> {
    const meaning = keyed(`${type} ${key}`)
    if (!this.#scans.has(type)) this.#scans.set(type, this.#untagged(type))
    const older = (await this.#scans.get(type)!).byTag.get(bytesToText(this.#tagOf(meaning)))
    return newest([this.#tagged(meaning), older ?? []], limit)
  }

  /** Also if it was closed since. If its key is lost, it should be stored again. */
  async wasStored(reference: string): Promise<boolean> {
    const entry = this.#tagged(instanceOf(reference)).at(-1)
    if (entry?.state !== 'live') return entry !== undefined
    return (await this.stored.noteOf(entry)) !== undefined
  }

  /**
   * Prepares for the resend of a message or document, and returns whether some of what it stored is
   * lost. `read` then gives the last version before it that is not lost, so that the message is
   * merged as it was the first time. No other message builds on an outdated version.
   */
  rewindFor(original: string): boolean {
    const { stored } = this
    this.#rewound.clear()
    const first = stored.log.lost && this.#tagged(instanceOf(original))[0]
    if (first?.state !== 'live') return false
    const isOwn = ({ pack }: ChartEntry): boolean => equalBytes(pack.import, first.pack.import)
    const own = stored.log.chart.entries.filter((entry) => entry.state === 'live' && isOwn(entry))
    if (!own.some((entry) => stored.isLost(entry) && stored.isLost(newestOf(entry)))) return false
    // A large message has several packs. The rules would take what survived for another's results.
    // If the import had other messages too, their versions cannot be told apart, and must stay.
    const isAlone = own.filter((entry) => this.#has(entry, typed('DocumentReference'))).length === 1
    const isUndone = (entry: ChartEntry): boolean =>
      stored.isLost(entry) || (isAlone && isOwn(entry))
    for (const entry of own.map(newestOf).filter(isUndone))
      this.#rewound.set(
        entry,
        entry.history.findLast((each) => !isUndone(each)),
      )
    return true
  }

  /** A FHIR write over a converted record comes with the id and state that the record had before. */
  async read(entries: readonly ChartEntry[]): Promise<Current[]> {
    const found = await this.#open(entries)
    const bases = found.map((each) => this.#beforeFhirWrite(each))
    const opened = await this.#open(bases.filter((each) => each !== undefined))
    const byEntry = new Map(opened.map((each) => [each.entry, each]))
    return found.map((each, at) => {
      const { resource, fullUrl } = byEntry.get(bases[at]!) ?? {}
      if (resource === undefined || !originOf(resource) || isFixed(resource)) return each
      const recordOf = (name: string): string =>
        this.named(name)
          .map((entry) => toHex(recordIdOf(this.stored.log.chart, entry)))
          .join()
      return {
        ...each,
        fullUrl,
        resource: resume(citeAsBefore(each.resource, resource, recordOf), resource),
      }
    })
  }

  /** A file keeps the converter's id and has no key tags. The gateway gives an id of its own. */
  #beforeFhirWrite({ record, entry, resource }: Current): ChartEntry | undefined {
    if (entry.version === 1 || isFixed(resource)) return undefined
    const hasOwnId = resource['id'] === toHex(record)
    if (!hasOwnId && this.isMerged(entry)) return undefined
    const name = instanceOf(`${resource['resourceType']}/${toHex(record)}`)
    return this.stored
      .byId(record)
      .packed.findLast(
        (each) =>
          each.version < entry.version &&
          !this.#has(each, name) &&
          (hasOwnId || this.isMerged(each)),
      )
  }

  async #open(entries: readonly ChartEntry[]): Promise<Current[]> {
    const { log } = this.stored
    const sourceOf = (entry: ChartEntry): ChartEntry | undefined =>
      this.#rewound.has(entry) ? this.#rewound.get(entry) : entry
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

  /** The level and topics that the ledger shows now, packed. */
  levelOf(entry: ChartEntry): number {
    const sensitivities = (Object.keys(LEVEL_BY_SENSITIVITY) as Sensitivity[]).filter((each) =>
      this.#has(entry, topicFacets([each])[0]!),
    )
    return packLevel({ confidentiality: levelOf(entry), sensitivities })
  }

  /** The level of the live record that a name leads to, also if that cannot be opened. */
  levelUnder(name: string): number {
    const { packed, original } = this.stored.byName(this.scope, name)
    const entry = packed.at(-1)
    if (entry !== undefined) return entry.state === 'live' ? this.levelOf(entry) : 0
    if (original?.state !== 'live') return 0
    return packLevel({ ...original.versions.at(-1)!, sensitivities: [] })
  }

  /** Whether the update rules made this version. */
  isMerged(entry: ChartEntry): boolean {
    return this.#has(entry, HAS_KEYS)
  }

  #has(entry: ChartEntry, meaning: TagMeaning): boolean {
    const tag = this.#tagOf(meaning)
    return tagsOf(entry).some((each) => equalBytes(each, tag))
  }

  #tagged(meaning: TagMeaning): readonly ChartEntry[] {
    return everTagged(this.stored.log, this.#tagOf(meaning))
  }

  /** Opens each such entry once. Two calls at once only repeat work. */
  async #untagged(type: string): Promise<Untagged> {
    const { chart } = this.stored.log
    if (!untagged.has(chart)) untagged.set(chart, new Map())
    const index = untagged.get(chart)!.get(type) ?? new Untagged()
    untagged.get(chart)!.set(type, index)
    const { byTag, imports, done } = index
    const importOf = ({ pack }: ChartEntry): string => bytesToText(pack.import)
    for (;;) {
      for (const entry of this.#tagged(typed('DocumentReference')).slice(done.documents)) {
        if (!this.isMerged(entry)) imports.add(importOf(entry))
        done.documents++
      }
      const from = done.entries
      const page = this.#tagged(typed(type)).slice(from, from + READ_AT_ONCE)
      if (page.length === 0) return index
      const due = page.filter((entry) => imports.has(importOf(entry))).map(newestOf)
      for (const { entry, resource } of await this.read(due)) {
        for (const tag of keyTagsOf(resource).slice(1).map(this.#tagOf).map(bytesToText))
          (byTag.get(tag) ?? byTag.set(tag, []).get(tag)!).push(entry)
      }
      done.entries = Math.max(done.entries, from + page.length)
    }
  }
}

/** The current versions of the last so many live records, oldest first. */
function newest(lists: readonly (readonly ChartEntry[])[], limit: number): ChartEntry[] {
  const found = new Set<ChartEntry>()
  for (const list of lists) {
    for (let at = list.length - 1; at >= 0 && found.size < limit; at--)
      if (newestOf(list[at]!).state === 'live') found.add(newestOf(list[at]!))
  }
  return [...found].reverse()
}

export const jsonOf = ({ bytes }: { readonly bytes: Uint8Array }): Resource =>
  parseWithDecimals(Buffer.from(bytes).toString()) as Resource

/** A program may store any bytes under the tag of a type. */
function resourceIn(text: string): Resource | undefined {
  try {
    return parseWithDecimals(text) as Resource
  } catch (error) {
    if (error instanceof SyntaxError) return undefined
    throw error
  }
}

/** Raises a resource to a packed level, and through the custodian all that cites it. */
export function atLeast<T extends PlannedResource>(resource: T, floor: number): T {
  const bits = packLevel(resource) | floor
  if (bits === packLevel(resource)) return resource
  const level = unpackLevel(bits)
  const leaves = isClosed(bits) ? resource.citedAs.map((name) => ({ name, ...level })) : []
  const topics = topicsOf(level.sensitivities)
  return { ...resource, ...level, topics, leaves: [...resource.leaves, ...leaves] }
}
