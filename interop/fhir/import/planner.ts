/**
 * Takes the resources of an import one bundle at a time. It then decides, across all files, which
 * patient each belongs to, which are duplicates or versions, and how confidential each must be.
 *
 * A row is a resource's number in the input, and "closed" means above confidentiality N. Memory
 * holds a few numbers for each row and each reference; everything else goes to the spool.
 */
import { SteleError } from '../../../primitives/error.ts'
import { groupBy } from '../../../primitives/collections/group-by.ts'
import type { Labeller } from '../../labels/labeller.ts'
import type { StayCopy } from '../../labels/stay-copy.ts'
import { describeResources, MentionList, type Described } from './describe.ts'
import { Citers } from '../citers.ts'
import { isCopyable } from '../copyable.ts'
import { Column, combineHashes, HashIndex, hashText } from './hash-index.ts'
import { asObject, asText } from '../json.ts'
import { findOwners, noMention, OWNER } from './owners.ts'
import { resolvePatients, type PlannedPatient } from './patients.ts'
import { ResourceStore, type Head, type Spool } from './resource-store.ts'
import { DIRECTORY_TYPES } from '../sensitivity.ts'
import { placeOf, type RawResource } from './source.ts'
import { CitationGraph, isClosed, packLevel } from './spread.ts'
import type { Warn } from './warnings.ts'

export { OWNER }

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
  readonly #valueIndexes = new Column()
  readonly #nameHashes = new Column(Float64Array)
  readonly #contentHashes = new Column(Float64Array)
  readonly #byKey = new HashIndex()
  readonly #bundles: { readonly start: number; readonly end: number }[] = []
  readonly #awaitingBinary: number[] = []
  readonly #labelledBySender: number[] = []
  readonly #leftOut = new Set<number>()
  readonly #fromOtherParts: number[] = []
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
    return this.#valueIndexes.length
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

  /** Adds a line of another part of the export. It only passes on its labels, unless patients share it. */
  addForeign(resources: readonly RawResource[]): void {
    const start = this.count
    this.add(resources)
    for (let row = start; row < this.count; row++) this.#fromOtherParts.push(row)
  }

  /** Resolves the patients, assigns owners, finds duplicates, and spreads confidentiality. */
  finish(): Decisions {
    const { warn, isPart = false } = this.#options
    const resolved = resolvePatients(this.#mentions.all, warn, isPart)
    // A message may correct a name, and the patient index judges each message by itself.
    if (this.#options.isCohort !== true && !this.#isAllConverted) this.#refusal = resolved.conflict
    const patientsOf = (row: number): number[] => {
      const mentions = [this.#firstMentions.get(row), ...(this.#laterMentions.get(row) ?? [])]
      return [...new Set(mentions.flatMap((mention) => resolved.patientOf[mention] ?? []))]
    }
    const { owners, firstMixedRow } = findOwners({
      store: this.#store,
      graph: this.#graph,
      firstMentions: this.#firstMentions,
      contents: this.#contentHashes,
      byKey: this.#byKey,
      bundles: this.#bundles,
      copyable: this.#copyable,
      patientsOf,
      hasOnePatient: resolved.patients.length === 1 && !isPart,
    })
    if (firstMixedRow !== undefined && this.#options.isCohort !== true)
      this.#refusal ??= severalPatients(this.#store.head(firstMixedRow))
    for (const row of this.#fromOtherParts) if (owners[row] !== OWNER.nobody) this.#leftOut.add(row)
    const firstCopies = this.#findRepeats(owners)
    const lacksBinary = this.#spreadLevels(owners, firstCopies)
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
        return isAtClosedPlace || this.#closedStays.has(this.#nameHashes.get(row))
          ? undefined
          : stayCopy
      },
      refusal: this.#refusal ?? (isPart ? undefined : this.#nothingToRoute(owners)),
    }
  }

  /**
   * Sorts versions by time or number. Failing that, a later file or entry is newer, except in a
   * history.
   */
  #newestFirst(rows: readonly number[]): number[] {
    const versions = rows.map((row) => {
      const { changedMs, versionId, order } = this.#store.head(row)
      return { row, changedMs, versionId, order }
    })
    versions.sort(
      (a, b) =>
        Number(b.changedMs) - Number(a.changedMs) ||
        Number(b.versionId) - Number(a.versionId) ||
        this.#valueIndexes.get(b.row) - this.#valueIndexes.get(a.row) ||
        (a.order === 'newest-first' ? a.row - b.row : b.row - a.row),
    )
    return versions.map(({ row }) => row)
  }

  /** Refuses an input in which a resource, such as a Group, has several patients and none has just one. */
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
    this.#valueIndexes.push(this.#valueCount)
    this.#nameHashes.push(hashText(naming.name))
    this.#contentHashes.push(Number.parseInt(naming.digest.slice(0, 13), 16))
    this.#byKey.add(hashText(key), row)
    this.#firstMentions.push(mentions[0] ?? noMention(type))
    if (mentions.length > 1) this.#laterMentions.set(row, mentions.slice(1))
    if (raw.isLeftOut === true) this.#leftOut.add(row)
    if (this.#options.isCohort !== true && isCopyable(raw.json)) this.#copyable.add(row)
    if (awaited.length > 0) this.#awaitingBinary.push(row)
    if (isClosed(senderLevel)) this.#labelledBySender.push(row)
    if (isClosed(senderLevel) && DIRECTORY_TYPES.has(type))
      for (const name of described.labelledAs) this.#closedProviders.add(name)
    if (type === 'Encounter' && !head.stayCopy && isClosed(packLevel(verdict)))
      this.#closedStays.add(this.#nameHashes.get(row))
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
      const name = combineHashes(this.#nameHashes.get(row), owner)
      const contentOf = (at: number): number => combineHashes(name, this.#contentHashes.get(at))
      const earlier = byName.newest(name)
      if (earlier !== undefined) {
        // Most names occur once, so a content is indexed only when its name comes again.
        if (byContent.newest(contentOf(earlier)) !== earlier)
          byContent.add(contentOf(earlier), earlier)
        for (const other of byContent.values(contentOf(row))) {
          const isSame = (column: Column): boolean => column.get(other) === column.get(row)
          if (owners[other] !== owner || !isSame(this.#nameHashes) || !isSame(this.#contentHashes))
            continue
          if (other !== earlier && owner !== OWNER.nobody && this.#mayRevert(row)) break
          if (owner !== OWNER.nobody) {
            if (repeatCount === 0) firstRepeat = row
            repeatCount++
          }
          return other
        }
        this.#recordVersion(earlier, row)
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

  /** Whether a row has no version marks, so that repeating older content makes it the newest version. */
  #mayRevert(row: number): boolean {
    const { versionId, changedMs, order } = this.#store.head(row)
    return versionId === undefined && changedMs === undefined && order !== 'newest-first'
  }

  /** Records two contents under one name as versions, and refuses the import if they cannot be. */
  #recordVersion(earlierRow: number, laterRow: number): void {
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
    const isOneValue = this.#valueIndexes.get(earlierRow) === this.#valueIndexes.get(laterRow)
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

  /** Spreads confidentiality along references. Returns a 1 for each row whose Binary is missing. */
  #spreadLevels(owners: Int32Array, firstCopies: Int32Array): Uint8Array {
    const graph = this.#graph
    const lacksBinary = new Uint8Array(this.count)
    for (const row of this.#awaitingBinary) {
      for (const { name, path } of this.#store.head(row).awaited!) {
        if (this.#byKey.newest(hashText(name)) !== undefined) continue
        lacksBinary[row] = 1
        if (this.#options.judgesOwnFiles?.(row)) continue
        graph.raise(row, packLevel(this.#options.labeller.judgeMissingAttachment(path)))
      }
    }
    const citers = new Citers(graph, owners, (row) => this.#valueIndexes.get(row))
    const passOn = (from: number, names: readonly string[], level: number): void => {
      for (const name of names) citers.raise(name, level, from)
    }
    const labelledPatients = new Map<number, { readonly row: number; readonly level: number }>()
    for (const row of this.#labelledBySender) {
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

function orderOf({ bundle, request, isConverted }: RawResource): Head['order'] {
  if (isConverted === true) return 'converted'
  if (bundle?.type === 'history') return 'newest-first'
  return request?.method === 'PUT' ? 'oldest-first' : undefined
}
