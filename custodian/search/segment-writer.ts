/**
 * Adds, merges and rewrites the segments of the search index. A small segment is one blob. A large
 * one is built part by part, as a draft on the ledger, and is published with a head that lists its
 * parts.
 *
 * Each step handles about one part, and follows a `refresh` of the set. The caller runs one at a
 * time.
 *
 * An item is a record, or the patient herself, with the terms that find it, and a block has one
 * patient's items in one file. Weight is about the number of terms. A segment is stale while it has
 * terms of erased records. Before protocol 3, `state.details` is undefined, and segments have no
 * parts.
 */
import { LRUCache } from 'lru-cache'
import { entriesUpTo } from '../../primitives/collections/cache-limit.ts'
import { bytesToText, compareBytes, equalBytes, fromHex, toHex } from '../../primitives/bytes.ts'
import { SEARCH_LIMITS } from '../../primitives/calls/search.ts'
import type { StoredSegment } from '../../primitives/calls/search.ts'
import { errorCode, SteleError } from '../../primitives/error.ts'
import { byAccount } from '../../privacy/search/by-account.ts'
import { buildHead, buildPart } from '../../privacy/search/parts.ts'
import type { Part } from '../../privacy/search/parts.ts'
import { buildSegment } from '../../privacy/search/segment.ts'
import type { IndexedItem, SegmentSources } from '../../privacy/search/segment.ts'
import type { IndexLedger } from './index-ledger.ts'
import { weightOf } from './item-terms.ts'
import { planMerge, WEIGHT_MAX } from './merge-plan.ts'
import type { PartSizes } from './merge-plan.ts'
import {
  encodeBlock,
  isPatientItem,
  decodeItems,
  versionName,
  versionNames,
} from './patient-block.ts'
import type { PatientBlock } from './patient-block.ts'
import { readingAhead } from './read-ahead.ts'
import type { KeptSegment, SegmentSet } from './segment-set.ts'

/** Each patient has terms of their own, which take long to evaluate. */
const PATIENTS_PER_PART = 4_000
const OUTPUTS_REMEMBERED = 100_000
/** A search may wait for new items, so only a merge up to this weight goes along with them. */
const MERGED_WITH_NEW_WEIGHT_MAX = 10_000

/** Items of one patient, current at a revision of the chart. */
export interface PatientItems {
  readonly subject: Uint8Array
  readonly revision: number
  readonly items: IndexedItem[]
}

export interface SegmentWriterServices extends Required<SegmentSources> {
  readonly set: SegmentSet
  readonly ledger: Pick<IndexLedger, 'upload' | 'send' | 'charts'>
  /** Reads a chart that has changed since it was indexed. */
  readonly chartOf: (
    subject: Uint8Array,
  ) => Promise<{ readonly revision: number; readonly isCurrent: (item: IndexedItem) => boolean }>
}

type FiledBlock = PatientBlock & { readonly file: Uint8Array }

/** A merge into parts. It keeps no records between steps, so erasures can go on meanwhile. */
interface Draft {
  readonly id: Uint8Array
  /** The index's revision when the merge began. */
  readonly asOf: number
  /** The ids, in hex, of the segments that are being merged. */
  readonly inputs: Set<string>
  readonly parts: Part[]
  readonly outputOf: SegmentSources['outputOf']
  /** Accounts are merged in the order of their ids. Undefined before the first step. */
  lastMergedAccount: Uint8Array | undefined
}

/** Whether a running merge has already put this account into its new parts. */
function hasMergedAccount(draft: Draft | undefined, subject: Uint8Array): boolean {
  if (draft?.lastMergedAccount === undefined) return false
  return compareBytes(subject, draft.lastMergedAccount) <= 0
}

const fileLostError = (): Error =>
  new SteleError({ code: 'KEY_STORE_DAMAGED', message: 'a file of the search index is lost' })

export class SegmentWriter {
  readonly #sizes: PartSizes
  readonly #services: SegmentWriterServices
  #draft: Draft | undefined

  constructor(sizes: PartSizes, services: SegmentWriterServices) {
    this.#sizes = sizes
    this.#services = services
  }

  /** The weight up to which segments are merged into one blob. */
  get blobWeight(): number {
    return this.#services.set.state.details === undefined ? WEIGHT_MAX : this.#sizes.part
  }

  get isMergeDue(): boolean {
    return this.#nextStep() !== undefined
  }

  /** Carries out the next step of a merge or a rewrite, if one is due. */
  merge(): Promise<void> {
    this.#draft = this.#intactDraft()
    return this.#services.set.terms.reading(async () => this.#nextStep()?.())
  }

  /** Names the account's record versions that are in the index, and that a running merge keeps. */
  async versionsOf(subject: Uint8Array): Promise<Set<string>> {
    const { set } = this.#services
    const draft = this.#intactDraft()
    const isMerged = draft !== undefined && hasMergedAccount(draft, subject)
    // Published files count. For a merged account, the draft's parts count in place of its inputs.
    const isFileCounted = (file: Uint8Array): boolean => {
      const publishedIn = set.segmentOf(file)
      if (!isMerged) return publishedIn !== undefined
      if (publishedIn !== undefined) return !draft.inputs.has(toHex(publishedIn))
      return draft.parts.some(({ id }) => equalBytes(id, file))
    }
    const versionsByFile = await set.terms.held(subject, 'versions')
    const countedVersions = versionsByFile.filter(({ file }) => isFileCounted(file))
    return new Set(countedVersions.flatMap(({ value }) => versionNames({ versions: value })))
  }

  /**
   * Publishes new items. If their segment would be merged at once with a few small ones, it makes
   * that merge in the same transaction. Call it within `terms.reading`.
   */
  async add(patients: PatientItems[]): Promise<void> {
    const inputs = this.#smallSegmentsToMergeWith(patients)
    let blocks: FiledBlock[][]
    try {
      blocks = await this.#readBlocks(inputs)
    } catch (error) {
      if (errorCode(error) !== 'KEY_STORE_DAMAGED') throw error
      // The segment now counts as lost, and the next step indexes its records again.
      return void (await this.replace([], patients))
    }
    const earlier = blocks.length === 0 ? [] : await this.#selectCurrentItems(blocks)
    const retires = inputs.map(({ id }) => id)
    await this.replace(retires, joinByPatient([...earlier, ...patients]))
  }

  #smallSegmentsToMergeWith(patients: readonly PatientItems[]): KeptSegment[] {
    const draft = this.#intactDraft()
    const published = this.#services.set.kept.filter(({ id }) => !draft?.inputs.has(toHex(id)))
    const weight = patients.flatMap(({ items }) => items).reduce((n, item) => n + weightOf(item), 0)
    const added = { weight, stale: false }
    const plan = planMerge([...published, added], this.blobWeight)
    const planWeight = plan.reduce((sum, each) => sum + each.weight, 0)
    if (!plan.includes(added) || planWeight > MERGED_WITH_NEW_WEIGHT_MAX) return []
    return published.filter((each) => plan.includes(each))
  }

  /** Retires segments and adds one with these items, in one transaction. Returns its id, if any. */
  async replace(retires: Uint8Array[], patients: PatientItems[]): Promise<Uint8Array | undefined> {
    const { set, ledger, random } = this.#services
    let segment: StoredSegment | null = null
    if (patients.length > 0) {
      if (set.state.row!.segments.length - retires.length >= SEARCH_LIMITS.segmentsMax) {
        const message = 'the search index has no room for another segment'
        throw new SteleError({ code: 'CUSTODIAN_INDEX_FULL', message })
      }
      const id = random.bytes(16)
      const { blocks, items } = await this.#sortAndEncode(patients)
      segment = await ledger.upload(id, await buildSegment(id, items, this.#services))
      await set.terms.add(id, blocks)
    }
    await ledger.send('publish', { revision: this.#revision, segment, retires })
    await this.#refreshAndDropRetired()
    return segment?.id
  }

  get #revision(): number {
    return this.#services.set.state.row!.revision
  }

  async #refreshAndDropRetired(): Promise<void> {
    await this.#services.set.refresh()
    await this.#services.set.dropUnlisted(this.#draft?.parts ?? [])
  }

  /** Returns the running merge, unless the ledger differs from what it expects. */
  #intactDraft(): Draft | undefined {
    const { state } = this.#services.set
    const draft = this.#draft
    if (draft === undefined) return undefined
    const ledgerDraft = state.details?.draft
    // The ledger learns of a draft only with its first part.
    const matchesLedger = ledgerDraft
      ? ledgerDraft.id === toHex(draft.id) && ledgerDraft.parts === draft.parts.length
      : draft.parts.length === 0
    if (!matchesLedger || state.row === undefined) return undefined
    const publishedInputs = state.row.segments.filter((each) => draft.inputs.has(toHex(each)))
    return publishedInputs.length === draft.inputs.size ? draft : undefined
  }

  /**
   * Chooses the next step, if one is due. Erasures come first, and small merges go on during a
   * large one.
   */
  #nextStep(): (() => Promise<void>) | undefined {
    const { kept: publishedSegments, state } = this.#services.set
    const draft = this.#intactDraft()
    const ledgerDraft = state.details?.draft
    // The ledger has parts of a merge that this process cannot continue.
    if (ledgerDraft && draft === undefined) return () => this.#abandonDraft(fromHex(ledgerDraft.id))
    // The inputs of the running merge are left alone, unless an erasure has made one stale.
    const mergeableSegments = publishedSegments.filter(
      ({ id, stale }) => stale || !draft?.inputs.has(toHex(id)),
    )
    const smallMerge = planMerge(mergeableSegments, this.blobWeight)
    const [firstInput] = smallMerge
    // A stale segment that has a head, and so parts, is rewritten one part at a time.
    if (firstInput?.stale && firstInput.head !== undefined)
      return () => this.#rewriteStalePart(firstInput)
    if (smallMerge.length > 0) return () => this.#rewrite(smallMerge)
    if (draft !== undefined) return () => this.#extendDraft(draft)
    if (state.details === undefined) return undefined
    const largeMerge = planMerge(
      publishedSegments.filter(({ weight }) => weight >= this.blobWeight / 2),
      this.#sizes.segment,
    )
    return largeMerge.length === 0
      ? undefined
      : () => this.#extendDraft(this.#beginDraft(largeMerge))
  }

  async #abandonDraft(draft: Uint8Array): Promise<void> {
    this.#draft = undefined
    await this.#services.ledger.send('stage', { revision: this.#revision, draft, part: null })
    await this.#refreshAndDropRetired()
  }

  /** Replaces these segments by one blob with those of their items that are still current. */
  async #rewrite(inputSegments: readonly KeptSegment[]): Promise<void> {
    const ids = inputSegments.map(({ id }) => id)
    const draft = this.#intactDraft()
    const patients = await this.#selectCurrentItems(await this.#readBlocks(inputSegments))
    const added = await this.replace(ids, patients)
    if (!draft?.inputs.has(toHex(ids[0]!))) return
    // An erasure has met an input of the running merge, which goes on with what is left of it.
    draft.inputs.delete(toHex(ids[0]!))
    if (added !== undefined) draft.inputs.add(toHex(added))
  }

  /** Rewrites one part after an erasure. It only removes items, so old tokens open nothing new. */
  async #rewriteStalePart(segment: KeptSegment): Promise<void> {
    const { set, ledger, random, outputOf } = this.#services
    if (segment.files.length === 1) return this.#rewrite([segment])
    const parts = await set.heads.withFilters(segment.head!)
    if (parts === undefined) throw fileLostError()
    const staleAt = parts.findIndex(({ id }) => set.terms.get(id)?.stale)
    if (staleAt < 0) throw fileLostError()
    const stalePart = parts[staleAt]!
    const patients = await this.#selectCurrentItems(
      await this.#readBlocks([{ files: [stalePart] }]),
    )
    // A part with nothing left is dropped without a replacement.
    const replacement =
      patients.length > 0
        ? await this.#storePart({ id: segment.id, outputOf }, patients)
        : undefined
    if (replacement === undefined) parts.splice(staleAt, 1)
    else parts[staleAt] = replacement.part
    await ledger.send('amend', {
      revision: this.#revision,
      segment: await this.#storeHead(segment.id, parts),
      former: random.bytes(16),
      part: replacement?.stored ?? null,
      drops: stalePart.id,
    })
    await this.#refreshAndDropRetired()
  }

  /** Makes a merge of these segments the running one, with a cache for the terms that recur. */
  #beginDraft(inputSegments: readonly KeptSegment[]): Draft {
    const outputs = new LRUCache<string, Uint8Array>(entriesUpTo(OUTPUTS_REMEMBERED))
    const outputOf: Draft['outputOf'] = (field, input) => {
      const name = field + bytesToText(input)
      const output = outputs.get(name) ?? this.#services.outputOf(field, input)
      if (field !== 'identifier') outputs.set(name, output)
      return output
    }
    const id = this.#services.random.bytes(16)
    const inputs = new Set(inputSegments.map((each) => toHex(each.id)))
    this.#draft = {
      id,
      asOf: this.#revision,
      inputs,
      parts: [],
      outputOf,
      lastMergedAccount: undefined,
    }
    return this.#draft
  }

  /** Stages the next patients and advances `draft` past them, or publishes it after the last. */
  async #extendDraft(draft: Draft): Promise<void> {
    const { set, ledger } = this.#services
    const inputs = set.kept.filter(({ id }) => draft.inputs.has(toHex(id)))
    if (inputs.length < draft.inputs.size) throw fileLostError()
    const nextPatients = await this.#readBlocks(inputs, draft)
    if (nextPatients.length === 0) return this.#publishDraft(draft)
    const parts: Part[] = []
    for (const patients of divideIntoParts(
      await this.#selectCurrentItems(nextPatients),
      this.#sizes.part,
    )) {
      const { part, stored } = await this.#storePart(draft, patients)
      const revision = this.#revision + parts.length
      await ledger.send('stage', { revision, draft: draft.id, part: stored })
      parts.push(part)
    }
    draft.parts.push(...parts)
    draft.lastMergedAccount = Uint8Array.from(nextPatients.at(-1)![0]!.subject)
    await this.#refreshAndDropRetired()
  }

  /** Publishes a finished draft in place of its inputs. */
  async #publishDraft({ id, asOf, inputs, parts }: Draft): Promise<void> {
    const { set, ledger } = this.#services
    if (parts.some((part) => set.terms.get(part.id) === undefined)) return this.#abandonDraft(id)
    const change = { revision: this.#revision, retires: [...inputs].map(fromHex) }
    if (parts.length === 0) await ledger.send('publish', { ...change, segment: null })
    else
      await ledger.send('assemble', { ...change, asOf, segment: await this.#storeHead(id, parts) })
    this.#draft = undefined
    await this.#refreshAndDropRetired()
  }

  /**
   * Reads the blocks of each patient. For a draft, it reads only the next patients that fill a
   * part.
   */
  async #readBlocks(
    segments: readonly Pick<KeptSegment, 'files'>[],
    draft?: Draft,
  ): Promise<FiledBlock[][]> {
    const { terms } = this.#services.set
    async function* blocksOf({
      files,
    }: Pick<KeptSegment, 'files'>): AsyncGenerator<FiledBlock, undefined> {
      // Only a part names its last account. Any other file is always read.
      const unmergedFiles = files.filter(({ last }) => !last || !hasMergedAccount(draft, last))
      for (const { id } of unmergedFiles) {
        const blocks = await terms.blocks(id)
        if (blocks === undefined) throw fileLostError()
        for (const block of blocks)
          if (!hasMergedAccount(draft, block.subject)) yield { ...block, file: id }
      }
    }
    const patients: FiledBlock[][] = []
    let weight = 0
    for await (const patientBlocks of byAccount(segments.map(blocksOf))) {
      for (const block of patientBlocks) weight += block.weight
      const isFull = weight > this.#sizes.part || patients.length === PATIENTS_PER_PART
      if (draft !== undefined && isFull && patients.length > 0) break
      patients.push(patientBlocks)
    }
    return patients
  }

  /**
   * Selects the items that a search may still find: the newest identity, and the current versions
   * of records. It reads a chart only if that has changed since its blocks were written.
   */
  async #selectCurrentItems(patients: readonly FiledBlock[][]): Promise<PatientItems[]> {
    const { set, ledger, chartOf, pause } = this.#services
    const nameOf = (patientBlocks: readonly FiledBlock[]): string =>
      toHex(patientBlocks[0]!.subject)
    const states = await ledger.charts(patients.map(nameOf))
    const isChanged = (patientBlocks: readonly FiledBlock[]): boolean => {
      const state = states.get(nameOf(patientBlocks))
      if (!state) return false
      const blocksWithRecords = patientBlocks.filter(({ versions }) => versions.length > 0)
      return blocksWithRecords.some(({ revision }) => revision !== state.revision)
    }
    const readChart = readingAhead(patients.filter(isChanged).map(nameOf), (name) =>
      chartOf(fromHex(name)),
    )
    const currentPatients: PatientItems[] = []
    for (const patientBlocks of patients) {
      const { subject } = patientBlocks[0]!
      const state = states.get(toHex(subject))
      // An account without a state is no longer to be indexed, so all its items are dropped.
      if (!state) continue
      const chart = isChanged(patientBlocks) ? await readChart(nameOf(patientBlocks)) : undefined
      // The new segment ranks above the old ones, so it must not bring back an older identity.
      const newestIdentity = await set.identityOf(subject)
      const isCurrent = (item: IndexedItem, { file }: FiledBlock): boolean => {
        if (isPatientItem(item))
          return newestIdentity !== undefined && equalBytes(file, newestIdentity.file)
        // In an unchanged chart, every indexed record is still current.
        return chart === undefined || chart.isCurrent(item)
      }
      const current = patientBlocks.flatMap((block) =>
        decodeItems(block).filter((item) => isCurrent(item, block)),
      )
      const items = [...new Map(current.map((item) => [versionName(item), item])).values()]
      const revision = chart === undefined ? state.revision : chart.revision
      if (items.length > 0) currentPatients.push({ subject, revision, items })
      await pause()
    }
    return currentPatients
  }

  /** Encodes the patients' blocks in a segment's own order, so that building it needs no long sort. */
  async #sortAndEncode(
    patients: PatientItems[],
  ): Promise<{ blocks: PatientBlock[]; items: IndexedItem[] }> {
    const blocks: PatientBlock[] = []
    const lists: IndexedItem[][] = []
    const bySubject = patients.toSorted((a, b) => compareBytes(a.subject, b.subject))
    for (const { subject, revision, items } of bySubject) {
      const sorted = items.toSorted((a, b) => compareBytes(a.key, b.key))
      lists.push(sorted)
      blocks.push(encodeBlock(subject, revision, sorted))
      await this.#services.pause()
    }
    return { blocks, items: lists.flat() }
  }

  async #storePart(
    { id, outputOf }: Pick<Draft, 'id' | 'outputOf'>,
    patients: PatientItems[],
  ): Promise<{ part: Part; stored: StoredSegment }> {
    const { blocks, items } = await this.#sortAndEncode(patients)
    const { part, bytes } = await buildPart(id, items, { ...this.#services, outputOf })
    const stored = await this.#services.ledger.upload(part.id, bytes)
    await this.#services.set.terms.add(part.id, blocks)
    return { part, stored }
  }

  async #storeHead(id: Uint8Array, parts: readonly Part[]): Promise<StoredSegment> {
    const bytes = buildHead(parts)
    const stored = await this.#services.ledger.upload(id, bytes)
    await this.#services.set.heads.add(toHex(stored.blob), bytes)
    return stored
  }
}

/** Joins each patient's items. Of two with the same version, such as her identity, the later stays. */
function joinByPatient(all: readonly PatientItems[]): PatientItems[] {
  return [...Map.groupBy(all, ({ subject }) => toHex(subject)).values()].map((own) => {
    const items = own.flatMap((each) => each.items)
    return {
      subject: own[0]!.subject,
      // With the older revision, the next merge compares the items with the chart again.
      revision: Math.min(...own.map(({ revision }) => revision)),
      items: [...new Map(items.map((item) => [versionName(item), item])).values()],
    }
  })
}

/**
 * Divides items into parts. Several patients always fit in one, but a single large chart may need
 * more.
 */
function* divideIntoParts(patients: PatientItems[], weightMax: number): Generator<PatientItems[]> {
  if (patients.length > 1) yield patients
  else if (patients.length === 1) yield* divideChart(patients[0]!, weightMax)
}

/** Divides one patient's items into parts of at most `weightMax`, each with at least one item. */
function* divideChart(patient: PatientItems, weightMax: number): Generator<PatientItems[]> {
  let items: IndexedItem[] = []
  let weight = 0
  for (const item of patient.items) {
    weight += weightOf(item)
    if (weight > weightMax && items.length > 0) {
      yield [{ ...patient, items }]
      items = []
      weight = weightOf(item)
    }
    items.push(item)
  }
  yield [{ ...patient, items }]
}
