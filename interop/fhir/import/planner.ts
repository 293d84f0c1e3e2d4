/**
 * Takes the resources of an import one bundle at a time. It then decides, across all files, which
 * patient each belongs to, which are duplicates or versions, and how confidential each must be.
 *
 * A row is a resource's number in the input, and its owner is the patient whose chart it goes into.
 * "Closed" means above confidentiality N, and a level is the result of `packLevel`. Memory holds a
 * few numbers for each row and each reference. The rest, including the row's `Head` (the facts
 * about it that planning needs), goes to the spool, which is temporary storage.
 */
import { SteleError } from '../../../primitives/error.ts'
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

/** So many hexadecimal digits of a digest fit exactly into a number. */
const HASH_HEX_DIGITS = 13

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
    for (const entries of Map.groupBy(resources, ({ bundle }) => bundle).values()) {
      const described = describeResources(entries, this.#options.labeller, this.#mentions)
      for (const each of described) this.#addRow(each)
    }
    if (resources[0]?.bundle !== undefined) this.#bundles.push({ start, end: this.count })
    this.#valueCount++
    const limits = this.#options.limits ?? IMPORT_LIMITS
    const requireWithin = (name: keyof ImportLimits, count: number): void => {
      if (count <= limits[name]) return
      throw new SteleError({
        code: 'FHIR_TOO_LARGE',
        message:
          'the import is larger than the limit; export fewer patients at a time, or use --first-load',
        details: { ...placeOf(resources[0] ?? {}), [name]: limits[name] },
      })
    }
    requireWithin('resourceCountMax', this.count)
    requireWithin('referenceCountMax', this.#graph.citationCount)
    requireWithin('patientCountMax', this.#mentions.all.length)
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
    // A message may correct a name, and the patient index judges each message by itself. So two
    // people under one id refuse only an import that has FHIR of its own and goes into charts.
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
    if (!isPart) this.#refusal ??= this.#nothingToRoute(owners)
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
      stayCopyOf: (row, head) => this.#usableStayCopy(row, head),
      refusal: this.#refusal,
    }
  }

  /** A stay's copy, unless the stay is closed as a whole in any row, or cites a closed provider. */
  #usableStayCopy(row: number, { stayCopy }: Head): StayCopy | undefined {
    if (stayCopy === undefined || this.#closedStays.has(this.#nameHashes.get(row))) return undefined
    return stayCopy.guards.some((name) => this.#closedProviders.has(name)) ? undefined : stayCopy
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
    // A missing time or number gives NaN, so that the next comparison decides.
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

  /** Spools one resource, and enters it in every index. */
  #addRow(described: Described): void {
    const { raw, description, naming, key, mentions, verdict, awaited } = described
    const { resourceType: type } = description
    const row = this.count
    const cites = [...described.cites.keys()]
    const head = headOf(described, cites, this.#options.showsConverted === true)
    this.#isAllConverted &&= head.order === 'converted'
    this.#store.add(head, { description, naming, cites }, raw.bytes)
    this.#graph.add(packLevel(verdict), described.cites)
    this.#valueIndexes.push(this.#valueCount)
    this.#nameHashes.push(hashText(naming.name))
    this.#contentHashes.push(Number.parseInt(naming.digest.slice(0, HASH_HEX_DIGITS), 16))
    this.#byKey.add(hashText(key), row)
    this.#firstMentions.push(mentions[0] ?? noMention(type))
    if (mentions.length > 1) this.#laterMentions.set(row, mentions.slice(1))
    if (raw.isLeftOut === true) this.#leftOut.add(row)
    if (this.#options.isCohort !== true && isCopyable(raw.json)) this.#copyable.add(row)
    if (awaited.length > 0) this.#awaitingBinary.push(row)
    if (head.labelled !== undefined) {
      this.#labelledBySender.push(row)
      if (DIRECTORY_TYPES.has(type))
        for (const name of head.labelled.names) this.#closedProviders.add(name)
    }
    if (type === 'Encounter' && !head.stayCopy && isClosed(packLevel(verdict)))
      this.#closedStays.add(this.#nameHashes.get(row))
  }

  /**
   * Returns, for each row, the first one with the same owner, name and content. Rows with the same
   * owner and name but other content are recorded as versions.
   */
  #findRepeats(owners: Int32Array): Int32Array {
    const byContent = new HashIndex()
    const byName = new HashIndex()
    const firstCopies = owners.map((_, row) => row)
    for (let row = 0; row < owners.length; row++) {
      if (this.#leftOut.has(row)) continue
      const name = combineHashes(this.#nameHashes.get(row), owners[row]!)
      const contentOf = (at: number): number => combineHashes(name, this.#contentHashes.get(at))
      const previous = byName.newest(name)
      if (previous !== undefined) {
        // Most names occur once, so a content is indexed only when its name comes again.
        if (byContent.newest(contentOf(previous)) !== previous)
          byContent.add(contentOf(previous), previous)
        const copy = this.#findCopy(row, previous, byContent.values(contentOf(row)), owners)
        if (copy !== undefined) {
          firstCopies[row] = copy
          continue
        }
        this.#recordVersion(previous, row)
      }
      byName.add(name, row)
    }
    this.#warnOfRepeats(owners, firstCopies)
    return firstCopies
  }

  /**
   * Finds the candidate that a row repeats. A row that goes back to content from before its
   * `previous` version may be a new version instead, and then repeats none.
   */
  #findCopy(
    row: number,
    previous: number,
    candidates: Iterable<number>,
    owners: Int32Array,
  ): number | undefined {
    for (const other of candidates) {
      const isSame = (column: Column): boolean => column.get(other) === column.get(row)
      const isCopy =
        owners[other] === owners[row] && isSame(this.#nameHashes) && isSame(this.#contentHashes)
      if (!isCopy) continue
      const isReversion = other !== previous && owners[row] !== OWNER.nobody && this.#mayRevert(row)
      return isReversion ? undefined : other
    }
    return undefined
  }

  /** Gives one warning for all repeated rows, except those that are about nobody. */
  #warnOfRepeats(owners: Int32Array, firstCopies: Int32Array): void {
    const isRepeat = (first: number, row: number): boolean =>
      first !== row && owners[row] !== OWNER.nobody
    const count = firstCopies.reduce((sum, first, row) => sum + Number(isRepeat(first, row)), 0)
    if (count === 0) return
    const { warn } = this.#options
    const head = this.#store.head(firstCopies.findIndex(isRepeat))
    const others = count > 1 ? `, as do ${count - 1} more resources` : ''
    const message = `${nameOf(head)} appears again with the same content${others}; each counts once`
    warn({ kind: 'duplicate', message, ...placeOf(head) })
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
    // Version marks, or the order of a history bundle, already say that these are versions.
    const differs = (field: 'versionId' | 'changedMs'): boolean =>
      earlier[field] !== undefined && later[field] !== undefined && earlier[field] !== later[field]
    if (differs('versionId') || differs('changedMs')) return
    const isOneValue = this.#valueIndexes.get(earlierRow) === this.#valueIndexes.get(laterRow)
    if (isOneValue && later.order === 'newest-first') return
    const isOneExport = isOneValue || (earlier.file === later.file && !this.#isInBundle(laterRow))
    if (isUpdate(earlier, later, { isOneValue, isOneExport })) {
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

  /** Whether a row is an entry of a bundle, by binary search. */
  #isInBundle(row: number): boolean {
    let low = 0
    let high = this.#bundles.length
    while (low < high) {
      const middle = (low + high) >> 1
      if (this.#bundles[middle]!.end <= row) low = middle + 1
      else high = middle
    }
    return low < this.#bundles.length && this.#bundles[low]!.start <= row
  }

  /** Spreads confidentiality along references. Returns a 1 for each row whose Binary is missing. */
  #spreadLevels(owners: Int32Array, firstCopies: Int32Array): Uint8Array {
    const lacksBinary = this.#raiseForMissingBinaries()
    const citers = new Citers(this.#graph, owners, (row) => this.#valueIndexes.get(row))
    this.#applySenderLabels(owners, citers)
    this.#raiseCiters(firstCopies, citers)
    return lacksBinary
  }

  /** Judges each attachment whose Binary is not in the import. Returns a 1 for each such row. */
  #raiseForMissingBinaries(): Uint8Array {
    const lacksBinary = new Uint8Array(this.count)
    for (const row of this.#awaitingBinary) {
      for (const { name, path } of this.#store.head(row).awaited!) {
        if (this.#byKey.newest(hashText(name)) !== undefined) continue
        lacksBinary[row] = 1
        if (this.#options.judgesOwnFiles?.(row)) continue
        this.#graph.raise(row, packLevel(this.#options.labeller.judgeMissingAttachment(path)))
      }
    }
    return lacksBinary
  }

  /** Passes a Patient's label on to her whole chart, and any other to the rows that cite its names. */
  #applySenderLabels(owners: Int32Array, citers: Citers): void {
    const labelledPatients = new Map<number, { readonly row: number; readonly level: number }>()
    for (const row of this.#labelledBySender) {
      const { type, labelled } = this.#store.head(row)
      const { names, level } = labelled!
      if (type === 'Patient') {
        const levelSoFar = labelledPatients.get(owners[row]!)?.level ?? 0
        labelledPatients.set(owners[row]!, { row, level: level | levelSoFar })
      } else {
        for (const name of names) citers.raise(name, level, row)
      }
    }
    owners.forEach((owner, row) => {
      const patient = labelledPatients.get(owner)
      if (patient !== undefined) this.#graph.raise(row, patient.level, patient.row)
    })
  }

  /** Passes each closed row's level to its first copy and to its citers, until no level rises. */
  #raiseCiters(firstCopies: Int32Array, citers: Citers): void {
    const graph = this.#graph
    const levelPassedOn = new Int32Array(this.count)
    graph.spread((row, level) => {
      const first = firstCopies[row]!
      graph.raise(first, level, graph.raisedBy(row) ?? row)
      // A copy outside a bundle has the same names as the first one, so once is enough.
      if (levelPassedOn[first] === level && !this.#isInBundle(row) && !this.#isInBundle(first))
        return
      if (row === first) levelPassedOn[first] = level
      for (const name of this.#store.head(row).citedAs) citers.raise(name, level, row)
    })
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

/** Collects the facts about a resource that planning needs. Empty ones are left out. */
function headOf(described: Described, cites: string[], showsConverted: boolean): Head {
  const { raw, description, key, mentions, verdict, senderVerdict, awaited } = described
  const { resourceType: type, id, entry, code, date, changedMs } = description
  const senderLevel = senderVerdict === undefined ? 0 : packLevel(senderVerdict)
  const versionId = asText(asObject(raw.json['meta'])?.['versionId'])
  const order = orderOf(raw)
  const isShown = order === 'converted' && showsConverted
  return {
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
    ...(isClosed(senderLevel) && { labelled: { names: described.labelledAs, level: senderLevel } }),
  }
}

/** Whether other content under the same id, without version marks, updates the earlier resource. */
function isUpdate(
  earlier: Head,
  later: Head,
  { isOneValue, isOneExport }: { isOneValue: boolean; isOneExport: boolean },
): boolean {
  if (later.type === 'Patient') return true
  const isFromLaterMessage = later.order === 'converted' && !isOneValue
  const isConditionalUpdate = later.order === 'oldest-first' && later.key.includes('?')
  if (isFromLaterMessage || isConditionalUpdate) return true
  if (isOneExport) return false
  const hasSameCodeAndDate = earlier.gist === later.gist
  return hasSameCodeAndDate || DIRECTORY_TYPES.has(later.type)
}

function positionOf(head: Head): object {
  return { ...placeOf(head), entry: head.entry }
}

function orderOf({ bundle, request, isConverted }: RawResource): Head['order'] {
  if (isConverted === true) return 'converted'
  if (bundle?.type === 'history') return 'newest-first'
  return request?.method === 'PUT' ? 'oldest-first' : undefined
}
