/**
 * Takes the resources of an import one bundle at a time, and then decides across all files whose
 * each is, which are repetitions, and how closed each must be. Memory holds a few numbers for each
 * resource and each reference; everything else goes to the spool.
 */
import { SteleError } from '../../primitives/error.ts'
import { groupBy } from '../../primitives/group-by.ts'
import { SHARED_TYPES } from '../labels/elements.ts'
import type { Labeller } from '../labels/labeller.ts'
import type { StayCopy } from '../labels/stay-copy.ts'
import { describeResources, MentionList, type Described } from './describe.ts'
import { Citers } from './citers.ts'
import { isCopyable } from './copyable.ts'
import { Column, combineHashes, HashIndex, hashText } from './hash-index.ts'
import { asObject, asText } from './json.ts'
import { resolvePatients, type PlannedPatient, type ResolvedPatients } from './patients.ts'
import { ResourceStore, type Head, type Spool } from './resource-store.ts'
import { DIRECTORY_TYPES } from './sensitivity.ts'
import { placeOf, type RawResource } from './source.ts'
import { CitationGraph, isClosed, packLevel } from './spread.ts'
import type { Warn } from './warnings.ts'

export interface ImportLimits {
  readonly resourceCountMax: number
  readonly referenceCountMax: number
  /** Patient resources, and distinct references to patients. */
  readonly patientCountMax: number
}

export const IMPORT_LIMITS: ImportLimits = {
  resourceCountMax: 10_000_000,
  referenceCountMax: 50_000_000,
  patientCountMax: 1_000_000,
}

export interface PlannerOptions {
  readonly labeller: Labeller
  readonly spool: Spool
  readonly warn: Warn
  /** Keep only what a preview needs. */
  readonly isPreview?: boolean | undefined
  readonly showsConverted?: boolean | undefined
  /** See `PlanOptions`. */
  readonly isCohort?: boolean | undefined
  /** These are single resources of a larger export, so its only patient does not own them all. */
  readonly isPart?: boolean
  /** Whether the caller judges this row's missing Binary itself, because it may be stored already. */
  readonly judgesOwnFiles?: (row: number) => boolean
  readonly limits?: ImportLimits | undefined
}

/** Owners of a resource besides the patients, who count from 0. */
export const OWNER = {
  /** About nobody: a practitioner, a medication, or a device or file of several patients. */
  nobody: -1,
  /** Clinical, but the files do not say whose it is. */
  unknown: -2,
  /** Holds data of several patients. */
  several: -3,
} as const

/** In the column of mentions, for a resource that names no patient. */
const NO_MENTION = { provider: -1, shared: -2, clinical: -3 } as const

/** Bounds the search for the patients of a device that other devices cite. */
const DEVICE_PARTS_MAX = 256

/** What the planner has decided, by row. */
export interface Decisions {
  readonly count: number
  readonly store: ResourceStore
  readonly graph: CitationGraph
  readonly patients: readonly PlannedPatient[]
  /** The input, or the export that it is part of, has several patients. */
  readonly isOfSeveral: boolean
  readonly owners: Int32Array
  /** The patients of a row that names several; -1 for one that cannot be told. */
  readonly patientsOf: (row: number) => number[]
  /** The rows whose key may be this one; compare it, since only its hash is indexed. */
  readonly rowsWithKey: (key: string) => Iterable<number>
  /** Rows that repeat an earlier row exactly, or are left out, as 1. */
  readonly repeats: Uint8Array
  /** Rows that await a Binary which the import does not hold, as 1. */
  readonly lacksBinary: Uint8Array
  /** The rows of each resource that has several versions, newest first. */
  readonly versions: readonly (readonly number[])[]
  /** The copy of a stay for studies, unless another resource of the import rules it out. */
  readonly stayCopyOf: (row: number, head: Head) => StayCopy | undefined
  /** Why the files cannot be stored as they are. */
  readonly refusal: SteleError | undefined
}

export class Planner {
  readonly #options: PlannerOptions
  readonly #store: ResourceStore
  readonly #graph = new CitationGraph()
  readonly #mentions = new MentionList()
  readonly #firstMentions = new Column()
  readonly #laterMentions = new Map<number, readonly number[]>()
  /** The top-level JSON value that each row came from. */
  readonly #values = new Column()
  readonly #names = new Column(Float64Array)
  readonly #contents = new Column(Float64Array)
  readonly #byKey = new HashIndex()
  readonly #bundles: { readonly start: number; readonly end: number }[] = []
  readonly #awaiting: number[] = []
  readonly #labelled: number[] = []
  readonly #leftOut = new Set<number>()
  readonly #foreign: number[] = []
  readonly #copyable = new Set<number>()
  /** The rows of each resource that has several versions, under its last row. */
  readonly #versions = new Map<number, number[]>()
  /** The hashed names of the stays that are closed as a whole in any of their rows. */
  readonly #closedStays = new Set<number>()
  /** The names of the places and people that their sender has closed. No chart may know them. */
  readonly #closedProviders = new Set<string>()
  #valueCount = 0
  #isAllConverted = true
  #refusal: SteleError | undefined

  constructor(options: PlannerOptions) {
    this.#options = options
    this.#store = new ResourceStore(options.spool, options.isPreview !== true)
  }

  get count(): number {
    return this.#values.length
  }

  /** Adds the resources of one top-level JSON value. Throws `FHIR_TOO_LARGE`. */
  add(resources: readonly RawResource[]): void {
    const start = this.count
    for (const entries of groupBy(resources, ({ bundle }) => bundle).values()) {
      const described = describeResources(entries, this.#options.labeller, this.#mentions)
      for (const each of described) this.#addRow(each)
    }
    if (resources[0]?.bundle !== undefined) this.#bundles.push({ start, end: this.count })
    this.#valueCount++
    const limits = this.#options.limits ?? IMPORT_LIMITS
    const check = (name: keyof ImportLimits, count: number): void => {
      if (count <= limits[name]) return
      throw new SteleError({
        code: 'FHIR_TOO_LARGE',
        message:
          'the import is larger than the limit; export fewer patients at a time, or use --first-load',
        details: { ...placeOf(resources[0] ?? {}), [name]: limits[name] },
      })
    }
    check('resourceCountMax', this.count)
    check('referenceCountMax', this.#graph.citationCount)
    check('patientCountMax', this.#mentions.all.length)
  }

  /** As `add`, for a line of another part. It only passes on its labels, unless patients share it. */
  addForeign(resources: readonly RawResource[]): void {
    const start = this.count
    this.add(resources)
    for (let row = start; row < this.count; row++) this.#foreign.push(row)
  }

  finish(): Decisions {
    const { warn, isPart = false } = this.#options
    const resolved = resolvePatients(this.#mentions.all, warn, isPart)
    // A message may correct a name, and the patient index judges each message by itself.
    if (this.#options.isCohort !== true && !this.#isAllConverted) this.#refusal = resolved.conflict
    const patientsOf = (row: number): number[] => {
      const mentions = [this.#firstMentions.get(row), ...(this.#laterMentions.get(row) ?? [])]
      return [...new Set(mentions.flatMap((mention) => resolved.patientOf[mention] ?? []))]
    }
    const owners = this.#findOwners(resolved, patientsOf)
    for (const row of this.#foreign) if (owners[row] !== OWNER.nobody) this.#leftOut.add(row)
    const firstCopies = this.#findRepeats(owners)
    const lacksBinary = this.#spread(owners, firstCopies)
    return {
      count: this.count,
      store: this.#store,
      graph: this.#graph,
      patients: resolved.patients,
      isOfSeveral: isPart || resolved.patients.length > 1,
      owners,
      patientsOf,
      rowsWithKey: (key) => this.#byKey.values(hashText(key)),
      repeats: new Uint8Array(this.count).map((_, row) =>
        Number(firstCopies[row] !== row || this.#leftOut.has(row)),
      ),
      lacksBinary,
      versions: [...this.#versions.values()].map((rows) => this.#newestFirst(rows)),
      stayCopyOf: (row, { stayCopy }) => {
        const isAtClosedPlace = stayCopy?.guards.some((name) => this.#closedProviders.has(name))
        return isAtClosedPlace || this.#closedStays.has(this.#names.get(row)) ? undefined : stayCopy
      },
      refusal: this.#refusal ?? (isPart ? undefined : this.#nothingToRoute(owners)),
    }
  }

  /** By time or version number; else a later file or entry is newer, except within a history. */
  #newestFirst(rows: readonly number[]): number[] {
    const versions = rows.map((row) => {
      const { changedMs, versionId, order } = this.#store.head(row)
      return { row, changedMs, versionId, order }
    })
    versions.sort(
      (a, b) =>
        Number(b.changedMs) - Number(a.changedMs) ||
        Number(b.versionId) - Number(a.versionId) ||
        this.#values.get(b.row) - this.#values.get(a.row) ||
        (a.order === 'newest-first' ? a.row - b.row : b.row - a.row),
    )
    return versions.map(({ row }) => row)
  }

  /** A Group is left out of an export. On its own it is refused, as in a bundle. */
  #nothingToRoute(owners: Int32Array): SteleError | undefined {
    const row = owners.indexOf(OWNER.several)
    if (row < 0 || owners.some((owner) => owner >= 0)) return undefined
    return severalPatients(this.#store.head(row))
  }

  #addRow(described: Described): void {
    const { raw, description, naming, key, mentions, verdict, senderVerdict, awaited } = described
    const { resourceType: type, id, entry, code, date, changedMs } = description
    const row = this.count
    const cites = [...described.cites.keys()]
    const senderLevel = senderVerdict === undefined ? 0 : packLevel(senderVerdict)
    const versionId = asText(asObject(raw.json['meta'])?.['versionId'])
    const order = orderOf(raw)
    this.#isAllConverted &&= order === 'converted'
    const isShown = order === 'converted' && this.#options.showsConverted === true
    const head: Head = {
      type,
      entry,
      key,
      citedAs: described.citedAs,
      gist: hashText(`${code?.system} ${code?.code} ${date}`),
      ...placeOf(raw),
      ...(id && { id }),
      ...(order && { order }),
      ...(versionId && { versionId }),
      ...(changedMs && { changedMs }),
      ...(mentions.length === 0 && { cites }),
      ...(verdict.reasons.length > 0 && { reasons: verdict.reasons }),
      ...(verdict.unjudged.length > 0 && { unjudged: verdict.unjudged }),
      ...(awaited.length > 0 && { awaited }),
      ...(isShown && { converted: new TextDecoder().decode(raw.bytes) }),
      ...(described.stayCopy && { stayCopy: described.stayCopy }),
      ...(isClosed(senderLevel) && {
        labelled: { names: described.labelledAs, level: senderLevel },
      }),
    }
    this.#store.add(head, { description, naming, cites }, raw.bytes)
    this.#graph.add(packLevel(verdict), described.cites)
    this.#values.push(this.#valueCount)
    this.#names.push(hashText(naming.name))
    this.#contents.push(Number.parseInt(naming.digest.slice(0, 13), 16))
    this.#byKey.add(hashText(key), row)
    this.#firstMentions.push(mentions[0] ?? noMention(type))
    if (mentions.length > 1) this.#laterMentions.set(row, mentions.slice(1))
    if (raw.isLeftOut === true) this.#leftOut.add(row)
    if (this.#options.isCohort !== true && isCopyable(raw.json)) this.#copyable.add(row)
    if (awaited.length > 0) this.#awaiting.push(row)
    if (isClosed(senderLevel)) this.#labelled.push(row)
    if (isClosed(senderLevel) && DIRECTORY_TYPES.has(type))
      for (const name of described.labelledAs) this.#closedProviders.add(name)
    if (type === 'Encounter' && !head.stayCopy && isClosed(packLevel(verdict)))
      this.#closedStays.add(this.#names.get(row))
  }

  #findOwners({ patients }: ResolvedPatients, patientsOf: (row: number) => number[]): Int32Array {
    const owners = Int32Array.from({ length: this.count }, (_, row) => {
      const [first, second] = patientsOf(row)
      if (second !== undefined) return OWNER.several
      if (first !== undefined) return first < 0 ? OWNER.unknown : first
      return this.#firstMentions.get(row) === NO_MENTION.clinical ? OWNER.unknown : OWNER.nobody
    })
    const namesNobody = (row: number): boolean => this.#firstMentions.get(row) < NO_MENTION.provider
    for (const { start, end } of this.#bundles) {
      let patient: number | undefined
      let isMixed = false
      for (let row = start; row < end; row++) {
        const owner = owners[row]!
        if (owner >= 0) patient ??= owner
        if (owner === OWNER.several || (owner >= 0 && owner !== patient)) {
          isMixed ||= owner >= 0
          if (this.#options.isCohort !== true)
            this.#refusal ??= severalPatients(this.#store.head(row))
        }
      }
      if (patient === undefined || isMixed) continue
      for (let row = start; row < end; row++) if (namesNobody(row)) owners[row] = patient
    }
    const isOpen = (row: number): boolean => owners[row] === OWNER.unknown && namesNobody(row)
    for (const row of this.#copyable) {
      if (isOpen(row) && this.#isCitedBySeveral(row, owners) && !this.#hasNamesake(row))
        owners[row] = OWNER.nobody
    }
    for (let row = 0; row < this.count; row++) {
      if (isOpen(row))
        owners[row] =
          patients.length === 1 && !this.#options.isPart ? 0 : this.#ownerOfNeighbours(row, owners)
    }
    return owners
  }

  /** Whether records of several patients cite a row, be it through other devices. */
  #isCitedBySeveral(row: number, owners: Int32Array): boolean {
    const patients = new Set<number>()
    const reached = new Set([row])
    // The iteration also visits what it adds.
    for (const cited of reached) {
      for (const citer of this.#citersInOtherValues(cited)) {
        if (owners[citer]! >= 0) patients.add(owners[citer]!)
        else if (this.#copyable.has(citer) && reached.size < DEVICE_PARTS_MAX) reached.add(citer)
        if (patients.size > 1) return true
      }
    }
    return false
  }

  /** Two different files with one id may each be one patient's, and must not reach the other. */
  #hasNamesake(row: number): boolean {
    for (const other of this.#byKey.values(hashText(this.#store.head(row).key))) {
      if (this.#contents.get(other) !== this.#contents.get(row)) return true
    }
    return false
  }

  *#citersInOtherValues(row: number): Generator<number> {
    for (const name of this.#store.head(row).citedAs) {
      for (const citer of this.#graph.citersOf(name)) if (!citer.isLocal) yield citer.row
    }
  }

  /** A Binary belongs to the patient of its document, a Provenance to that of its targets. */
  #ownerOfNeighbours(row: number, owners: Int32Array): number {
    const { cites = [] } = this.#store.head(row)
    const found = new Set<number>()
    const isSettled = (other: number): boolean => {
      if (owners[other]! >= 0) found.add(owners[other]!)
      return found.size > 1
    }
    for (const citer of this.#citersInOtherValues(row)) if (isSettled(citer)) return OWNER.several
    for (const name of cites) {
      for (const cited of this.#byKey.values(hashText(name))) {
        if (isSettled(cited)) return OWNER.several
      }
    }
    return [...found][0] ?? OWNER.unknown
  }

  /** For each row the first one with the same owner, name and content. */
  #findRepeats(owners: Int32Array): Int32Array {
    const byContent = new HashIndex()
    const byName = new HashIndex()
    const { warn } = this.#options
    let repeatCount = 0
    let firstRepeat = 0
    const firstCopies = owners.map((owner, row) => {
      if (this.#leftOut.has(row)) return row
      const name = combineHashes(this.#names.get(row), owner)
      const contentOf = (at: number): number => combineHashes(name, this.#contents.get(at))
      const earlier = byName.newest(name)
      if (earlier !== undefined) {
        // Most names occur once, so a content is indexed only when its name comes again.
        if (byContent.newest(contentOf(earlier)) !== earlier)
          byContent.add(contentOf(earlier), earlier)
        for (const other of byContent.values(contentOf(row))) {
          const isSame = (column: Column): boolean => column.get(other) === column.get(row)
          if (owners[other] !== owner || !isSame(this.#names) || !isSame(this.#contents)) continue
          if (other !== earlier && owner !== OWNER.nobody && this.#mayRevert(row)) break
          if (owner !== OWNER.nobody && repeatCount++ === 0) firstRepeat = row
          return other
        }
        this.#compareVersions(earlier, row)
      }
      byName.add(name, row)
      return row
    })
    if (repeatCount > 0) {
      const head = this.#store.head(firstRepeat)
      const others = repeatCount > 1 ? `, as do ${repeatCount - 1} more resources` : ''
      const message = `${nameOf(head)} appears again with the same content${others}; each counts once`
      warn({ kind: 'duplicate', message, ...placeOf(head) })
    }
    return firstCopies
  }

  /** Without version marks, content that comes again after other content is the newest version. */
  #mayRevert(row: number): boolean {
    const { versionId, changedMs, order } = this.#store.head(row)
    return versionId === undefined && changedMs === undefined && order !== 'newest-first'
  }

  /** Two contents under one name must be versions of one resource. */
  #compareVersions(earlierRow: number, laterRow: number): void {
    const earlier = this.#store.head(earlierRow)
    const later = this.#store.head(laterRow)
    if (earlier.key !== later.key) return
    const versions = this.#versions.get(earlierRow) ?? [earlierRow]
    versions.push(laterRow)
    this.#versions.delete(earlierRow)
    this.#versions.set(laterRow, versions)
    const differs = (field: 'versionId' | 'changedMs'): boolean =>
      earlier[field] !== undefined && later[field] !== undefined && earlier[field] !== later[field]
    if (differs('versionId') || differs('changedMs')) return
    const isOneValue = this.#values.get(earlierRow) === this.#values.get(laterRow)
    if (isOneValue && later.order === 'newest-first') return
    const isInBundle = this.#isInBundle(laterRow)
    const isOneExport = isOneValue || (earlier.file === later.file && !isInBundle)
    const isUpdate =
      later.type === 'Patient' ||
      (later.order === 'converted' && !isOneValue) ||
      (later.order === 'oldest-first' && later.key.includes('?')) ||
      (!isOneExport && (earlier.gist === later.gist || DIRECTORY_TYPES.has(later.type)))
    if (isUpdate) {
      const message = `${nameOf(later)} differs from an earlier copy and becomes its next version`
      return this.#options.warn({ kind: 'replaced', message, ...placeOf(later) })
    }
    this.#refusal ??= new SteleError({
      code: 'FHIR_ID_CONFLICT',
      message:
        'two different resources have the same id, and nothing says that they are versions of one',
      details: { ...positionOf(later), type: later.type, other: positionOf(earlier) },
    })
  }

  #isInBundle(row: number): boolean {
    let low = 0
    let high = this.#bundles.length
    while (low < high) {
      const middle = (low + high) >> 1
      if (this.#bundles[middle]!.end <= row) low = middle + 1
      else high = middle
    }
    return (this.#bundles[low]?.start ?? Infinity) <= row
  }

  /** Returns the rows whose Binary is missing. */
  #spread(owners: Int32Array, firstCopies: Int32Array): Uint8Array {
    const graph = this.#graph
    const lacksBinary = new Uint8Array(this.count)
    for (const row of this.#awaiting) {
      for (const { name, path } of this.#store.head(row).awaited!) {
        if (this.#byKey.newest(hashText(name)) !== undefined) continue
        lacksBinary[row] = 1
        if (this.#options.judgesOwnFiles?.(row)) continue
        graph.raise(row, packLevel(this.#options.labeller.judgeMissingAttachment(path)))
      }
    }
    const citers = new Citers(graph, owners, (row) => this.#values.get(row))
    const passOn = (from: number, names: readonly string[], level: number): void => {
      for (const name of names) citers.raise(name, level, from)
    }
    const labelledPatients = new Map<number, { readonly row: number; readonly level: number }>()
    for (const row of this.#labelled) {
      const { type, labelled } = this.#store.head(row)
      const level = labelled!.level | (labelledPatients.get(owners[row]!)?.level ?? 0)
      if (type === 'Patient') labelledPatients.set(owners[row]!, { row, level })
      else passOn(row, labelled!.names, labelled!.level)
    }
    owners.forEach((owner, row) => {
      const patient = labelledPatients.get(owner)
      if (patient !== undefined) graph.raise(row, patient.level, patient.row)
    })
    const passedOn = new Int32Array(this.count)
    graph.spread((row, level) => {
      const first = firstCopies[row]!
      graph.raise(first, level, graph.raisedBy(row) ?? row)
      // A copy outside a bundle has the same names as the first one.
      if (passedOn[first] === level && !this.#isInBundle(row) && !this.#isInBundle(first)) return
      if (row === first) passedOn[first] = level
      passOn(row, this.#store.head(row).citedAs, level)
    })
    return lacksBinary
  }
}

/** For people: `Type/id`, or the type and position of a resource without an id. */
export function nameOf({ type, id, entry }: Pick<Head, 'type' | 'id' | 'entry'>): string {
  return id === undefined ? `${type} (entry ${entry})` : `${type}/${id}`
}

export function severalPatients(head: Head): SteleError {
  return new SteleError({
    code: 'FHIR_SEVERAL_PATIENTS',
    message: 'the resources are about more than one patient; nothing was stored',
    details: { ...positionOf(head), type: head.type },
  })
}

function positionOf(head: Head): object {
  return { ...placeOf(head), entry: head.entry }
}

function noMention(type: string): number {
  if (DIRECTORY_TYPES.has(type)) return NO_MENTION.provider
  return SHARED_TYPES.has(type) ? NO_MENTION.shared : NO_MENTION.clinical
}

function orderOf({ bundle, request, isConverted }: RawResource): Head['order'] {
  if (isConverted === true) return 'converted'
  if (bundle?.type === 'history') return 'newest-first'
  return request?.method === 'PUT' ? 'oldest-first' : undefined
}
