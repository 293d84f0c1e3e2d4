/**
 * The steps that change an index. Each begins from the ledger's row and ends with one transaction,
 * so a crash at any point only repeats a step. The caller runs one step at a time.
 */
import { join } from 'node:path'
import { setImmediate } from 'node:timers/promises'
import { followChartLog } from '../../client/charts/log-cache.ts'
import type { Client } from '../../client/create-client.ts'
import { forEachBounded } from '../../primitives/bounded.ts'
import { bytesToText, compareBytes, equalBytes, fromHex, toHex } from '../../primitives/bytes.ts'
import type { Chart, ChartEntry } from '../../primitives/calls/chart-log.ts'
import { SEARCH_FIELDS } from '../../primitives/calls/policy.ts'
import { SEARCH_LIMITS } from '../../primitives/calls/search.ts'
import type { SearchIndex } from '../../primitives/calls/search.ts'
import { errorCode, SteleError } from '../../primitives/error.ts'
import { groupBy } from '../../primitives/group-by.ts'
import type { Logger } from '../../primitives/ports.ts'
import { loadGroup } from '../../privacy/search/group.ts'
import { evaluate } from '../../privacy/search/oprf.ts'
import { buildSegment, PATIENT_KEY } from '../../privacy/search/segment.ts'
import type { IndexedItem } from '../../privacy/search/segment.ts'
import type { CustodianKeys } from '../master-key.ts'
import { IndexFiles } from './index-files.ts'
import { areKeysOf, IndexLedger } from './index-ledger.ts'
import { patientTerms, weightOf } from './item-terms.ts'
import { FULL_WEIGHT, planMerge, WEIGHT_MAX } from './merge-plan.ts'
import {
  blockOf,
  identityDigest,
  isPatientItem,
  itemsIn,
  versionName,
  versionNames,
} from './patient-block.ts'
import { currentEntries, isCurrent, readItems } from './read-items.ts'
import { TermStore } from './term-store.ts'
import type { Erasure, KeptSegment } from './term-store.ts'

const CHARTS_READ_AT_ONCE = 4
/** A larger backlog of one chart takes several segments. */
const RECORDS_PER_STEP = 20_000

export interface WriterOptions {
  readonly directory: string
  readonly member: number
  readonly masterKey: Uint8Array
}

export interface WriterParts {
  readonly client: Client
  readonly keys: Pick<CustodianKeys, 'packs' | 'patients'>
  readonly logger: Logger
  readonly signal: AbortSignal
  /** Called when segments were lost or dropped, so that every chart must be looked at again. */
  readonly onReset: () => void
}

/** Items of one patient, current at a revision of the chart. */
interface PatientItems {
  readonly subject: Uint8Array
  readonly revision: number
  readonly items: IndexedItem[]
}

interface Missing extends PatientItems {
  /** More records follow these items. */
  readonly isPartial: boolean
  /** How many entries of the chart were looked at. */
  readonly seen?: readonly [Chart, number]
}

export class IndexWriter {
  readonly ledger: IndexLedger
  /** Account → how many of its records could not be read at the last attempt. */
  readonly unreadable = new Map<string, number>()
  readonly #parts: WriterParts
  readonly #files: IndexFiles
  readonly #terms: TermStore
  #progress = new Map<string, number>()
  /** How many of a chart's entries are dealt with. An undo gives a new chart, which starts over. */
  readonly #cursors = new WeakMap<Chart, number>()
  #keys: bigint[] | undefined
  #row: SearchIndex | undefined

  constructor({ directory, member, masterKey }: WriterOptions, parts: WriterParts) {
    this.#parts = parts
    this.ledger = new IndexLedger(parts.client, member, parts.signal)
    this.#files = new IndexFiles(join(directory, 'search'), masterKey)
    this.#terms = new TermStore(join(directory, 'search'), masterKey)
  }

  async start(): Promise<void> {
    await this.#files.start()
    await this.#terms.start((error) =>
      this.#parts.logger.error({ error }, 'a file of search terms is damaged'),
    )
    this.#keys = await this.#files.keys()
    this.#progress = await this.#files.progress()
  }

  /** As of the last step. */
  get row(): SearchIndex | undefined {
    return this.#row
  }

  /** The published segments, oldest first. */
  get segments(): KeptSegment[] {
    return (this.#row?.segments ?? []).flatMap((id) => this.#terms.get(id) ?? [])
  }

  isIndexedAt(name: string, revision: number): boolean {
    return (this.#progress.get(name) ?? 0) === revision
  }

  saveProgress(): Promise<void> {
    return this.#files.saveProgress(this.#progress)
  }

  /** It needs no node, and may run during a step. */
  erase(erasures: readonly Erasure[]): Promise<void> {
    // An erasure that is applied again may take a later version along, which must come back.
    for (const { subject } of erasures) this.#progress.delete(toHex(subject))
    return this.#terms.erase(erasures)
  }

  /** Brings the folder and the ledger into agreement. */
  async sync(): Promise<void> {
    const row = (this.#row = await this.ledger.row())
    if (row !== undefined && !(this.#keys && (await areKeysOf(this.#keys, row)))) {
      this.#parts.logger.warn({}, 'the search index starts again under new keys')
      await this.#reset()
      await this.#deal()
    }
    // A recovery of the chain may have discarded the index.
    if (row === undefined && this.#terms.all().length > 0) await this.#reset()
    const listed = this.#row?.segments ?? []
    const unlisted = this.#terms.all().filter(({ id }) => !listed.some((x) => equalBytes(x, id)))
    const lost = listed.filter((id) => this.#terms.get(id) === undefined)
    if (lost.length > 0) await this.#reset()
    for (const { id } of unlisted) await this.#terms.delete(id)
    if (lost.length === 0) return
    this.#parts.logger.warn({ count: lost.length }, 'segments without terms are indexed again')
    await this.#replace(lost, [])
  }

  /** The next `sync` then starts an empty index. */
  async replaceKeys(): Promise<void> {
    this.#keys = await this.#files.newKeys(this.#parts.client.random)
  }

  /** Deals the same keys again, if that gives them better holders. Returns whether it did. */
  async redeal(helps: (holders: readonly number[]) => boolean): Promise<boolean> {
    await this.sync()
    if (this.#row === undefined) return false
    const args = await this.ledger.deliver(this.#keys!, this.#row.dealing.number + 1)
    if (!helps(args.receipts.map(({ node }) => node))) return false
    await this.ledger.deal(args)
    this.#row = await this.ledger.row()
    return true
  }

  /** Publishes what the index lacks of these accounts. Returns those that did not fit in. */
  async index(names: readonly string[]): Promise<string[]> {
    await this.sync()
    if (this.segments.length >= SEARCH_LIMITS.segmentsMax) await this.merge()
    const states = await this.ledger.charts(names)
    return this.#terms.reading(async () => {
      const [added, left]: [PatientItems[], string[]] = [[], []]
      const done = new Map<string, Missing>()
      let weight = 0
      await forEachBounded(names, CHARTS_READ_AT_ONCE, async (name) => {
        const state = states.get(name)
        if (!state) return void this.unreadable.delete(name)
        if (weight >= FULL_WEIGHT) return void left.push(name)
        const missing = await this.#missing(name, state.revision)
        const items = missing.items.filter((item) => (weight += weightOf(item)) <= WEIGHT_MAX)
        if (items.length > 0) added.push({ ...missing, items })
        if (missing.isPartial || items.length < missing.items.length) left.push(name)
        else if (!this.unreadable.has(name)) done.set(name, missing)
      })
      if (added.length > 0) await this.#replace([], added)
      for (const [name, { revision, seen }] of done) {
        this.#progress.set(name, revision)
        if (seen !== undefined) this.#cursors.set(...seen)
      }
      return left
    })
  }

  /** Carries out the next merge, if one is due. */
  async merge(): Promise<void> {
    await this.sync()
    await this.#terms.reading(async () => {
      const chosen = planMerge(this.segments).map(({ id }) => id)
      if (chosen.length === 0) return
      const merged = await this.#stillCurrent(chosen)
      await (merged === undefined ? this.sync() : this.#replace(chosen, merged))
    })
  }

  /** The patient item, if it differs from the newest one in the index. */
  async changedIdentity(name: string): Promise<IndexedItem | undefined> {
    const subject = fromHex(name)
    const identity = await this.#parts.keys.patients.identity(subject).catch((error: unknown) => {
      if (errorCode(error) !== 'KEY_STORE_DAMAGED') throw error
      this.#parts.logger.error({ error }, 'a damaged patient file is not indexed')
    })
    if (identity === undefined) return undefined
    const terms = patientTerms(identity)
    const held = this.#segmentWithIdentity(name)?.patients.get(name)!.identity
    const isSame = held ? equalBytes(held, identityDigest(terms)) : terms.terms.length === 0
    return isSame ? undefined : { subject, key: PATIENT_KEY, version: 0, ...terms }
  }

  #segmentWithIdentity(name: string): KeptSegment | undefined {
    return this.segments.findLast(({ patients }) => patients.get(name)?.identity)
  }

  async #missing(name: string, revision: number): Promise<Missing> {
    const { client, keys, signal } = this.#parts
    const subject = fromHex(name)
    const identity = await this.changedIdentity(name)
    const own = identity === undefined ? [] : [identity]
    if (this.isIndexedAt(name, revision)) return { subject, revision, items: own, isPartial: false }
    const { chart, head } = await followChartLog(client, subject, { signal })
    const seen = [chart, chart.entries.length] as const
    const entries = this.#unindexed(name, chart)
    const parts = { client, packs: keys.packs, signal }
    const items = await readItems(parts, subject, entries, RECORDS_PER_STEP)
    const isPartial = items.length === RECORDS_PER_STEP
    if (isPartial || items.length === entries.length) this.unreadable.delete(name)
    else this.unreadable.set(name, entries.length - items.length)
    return { subject, revision: head.revision, items: [...own, ...items], isPartial, seen }
  }

  #unindexed(name: string, chart: Chart): ChartEntry[] {
    const cursor = this.#progress.has(name) ? this.#cursors.get(chart) : undefined
    // A step that fails may still have published, so the next one compares with the segments.
    this.#cursors.delete(chart)
    if (cursor !== undefined) return chart.entries.slice(cursor).filter(isCurrent)
    const blocks = this.segments.flatMap(({ patients }) => patients.get(name) ?? [])
    const held = new Set(blocks.flatMap(versionNames))
    return currentEntries(chart).filter((entry) => !held.has(versionName(entry)))
  }

  /** The items of these segments that a search may still find. Undefined if a file is lost. */
  async #stillCurrent(ids: readonly Uint8Array[]): Promise<PatientItems[] | undefined> {
    const { client, signal } = this.#parts
    const files = await Promise.all(ids.map((id) => this.#terms.blocks(id)))
    if (files.includes(undefined)) return undefined
    const blocks = files.flatMap((file, i) => file!.map((block) => ({ block, id: ids[i]! })))
    const byPatient = groupBy(blocks, ({ block }) => toHex(block.subject))
    const result: PatientItems[] = []
    for (const [name, state] of await this.ledger.charts([...byPatient.keys()])) {
      if (state === null) continue
      const [subject, own] = [fromHex(name), byPatient.get(name)!]
      const isChanged = own.some(
        ({ block }) => block.versions.length > 0 && block.revision !== state.revision,
      )
      const log = isChanged ? await followChartLog(client, subject, { signal }) : undefined
      // The new segment will be the newest, so it must not bring back an older identity.
      const newest = this.#segmentWithIdentity(name)?.id
      const items = own.flatMap(({ block, id }) =>
        itemsIn(block).filter((item) =>
          isPatientItem(item)
            ? newest !== undefined && equalBytes(id, newest)
            : log === undefined || isCurrentIn(log.chart, item),
        ),
      )
      if (items.length > 0)
        result.push({ subject, revision: log?.head.revision ?? state.revision, items })
      await this.#pause()
    }
    return result
  }

  /** Retires segments and adds one with these items, in one transaction. */
  async #replace(retires: readonly Uint8Array[], patients: PatientItems[]): Promise<void> {
    if (this.#row === undefined) await this.#deal()
    const row = this.#row!
    const kept = row.segments.filter((id) => !retires.some((each) => equalBytes(each, id)))
    if (patients.length > 0 && kept.length >= SEARCH_LIMITS.segmentsMax) {
      const message = 'the search index has no room for another segment'
      throw new SteleError({ code: 'CUSTODIAN_INDEX_FULL', message })
    }
    const segment = patients.length === 0 ? null : await this.#store(patients)
    await this.ledger.publish({ revision: row.revision, segment, retires: [...retires] })
    const segments = segment === null ? kept : [...kept, segment.id]
    this.#row = { ...row, revision: row.revision + 1, segments }
    for (const id of retires) await this.#terms.delete(id)
  }

  async #store(patients: PatientItems[]): ReturnType<IndexLedger['upload']> {
    const { random } = this.#parts.client
    const [id, group, keys] = [random.bytes(16), await loadGroup(), this.#keys!]
    const blocks = []
    // In the segment's own order, so that it has nothing left to sort in one long step.
    patients.sort((a, b) => compareBytes(a.subject, b.subject))
    for (const { subject, revision, items } of patients) {
      items.sort((a, b) => compareBytes(a.key, b.key))
      blocks.push(blockOf(subject, revision, items))
      await this.#pause()
    }
    const bytes = await buildSegment(
      id,
      patients.flatMap(({ items }) => items),
      {
        outputOf: (field, input) => evaluate(group, keys[SEARCH_FIELDS.indexOf(field)]!, input),
        random,
        pause: () => this.#pause(),
      },
    )
    const segment = await this.ledger.upload(id, bytes)
    await this.#terms.add(id, blocks)
    return segment
  }

  async #deal(): Promise<void> {
    if (this.#keys === undefined) await this.replaceKeys()
    const number = (this.#row?.dealing.number ?? 0) + 1
    await this.ledger.deal(await this.ledger.deliver(this.#keys!, number))
    this.#row = await this.ledger.row()
  }

  /** Call it before the ledger forgets segments, so that a crash cannot hide the gap. */
  async #reset(): Promise<void> {
    this.#progress.clear()
    await this.saveProgress()
    this.#parts.onReset()
  }

  #pause(): Promise<void> {
    return setImmediate(undefined, { signal: this.#parts.signal })
  }
}

function isCurrentIn({ histories }: Chart, { key, version }: IndexedItem): boolean {
  const newest = histories.get(bytesToText(key))?.at(-1)
  return newest?.version === version && isCurrent(newest)
}
