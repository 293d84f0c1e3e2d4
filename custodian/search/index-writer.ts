/**
 * Carries out the steps that change the search index. Each begins from the index's row on the
 * ledger and ends with one transaction, so a crash only repeats a step. The caller runs one step at
 * a time.
 *
 * The index consists of encrypted segments. An item is a record, or the patient herself, with the
 * terms that find it. Its weight is about the number of those terms. To deal the search keys is to
 * split them into shares for the nodes. A gap is something that the index lacks of a chart, and
 * that searchers are told of. In all methods, `name` is an account's id in hex.
 */
import { join } from 'node:path'
import { setImmediate } from 'node:timers/promises'
import type { ChartLog } from '../../client/actions/get-chart-log.ts'
import type { Client } from '../../client/create-client.ts'
import { readLog } from '../../institution/charts/row-rounds.ts'
import { forEachBounded } from '../../primitives/bounded.ts'
import { bytesToText, equalBytes, fromHex, toHex } from '../../primitives/bytes.ts'
import type { Chart, ChartEntry } from '../../primitives/calls/charts/chart-log.ts'
import { INDEX_FIELDS, SEARCH_LIMITS } from '../../primitives/calls/search.ts'
import type { SearchIndex } from '../../primitives/calls/search.ts'
import { errorCode } from '../../primitives/error.ts'
import type { Logger } from '../../primitives/ports.ts'
import { loadGroup } from '../../privacy/search/group.ts'
import type { Group } from '../../privacy/search/group.ts'
import { evaluate } from '../../privacy/search/oprf.ts'
import { PATIENT_KEY, termInput, tokenOf } from '../../privacy/search/segment.ts'
import type { IndexedItem } from '../../privacy/search/segment.ts'
import { mayHaveLostFile, restoreLostFile, type LostFileParts } from '../backup/lost-file.ts'
import type { TokensRequest } from '../../custodian-api/messages/search-tokens.ts'
import type { PatientIdentity } from '../../custodian-api/patients/patient-identity.ts'
import { rethrowUnlessDamaged, type ReadEntry } from '../../institution/charts/read-entries.ts'
import { countFormatOne } from '../../institution/charts/format-one.ts'
import { FreshEntries } from './fresh-entries.ts'
import { IndexFiles } from './index-files.ts'
import { keysMatchDealing, IndexLedger } from './index-ledger.ts'
import type { ChartState, DeliveredKeys } from './index-ledger.ts'
import { IndexProgress, QUEUE } from './index-progress.ts'
import { weightOf } from './item-terms.ts'
import type { KeySurvey } from './key-survey.ts'
import { PART_SIZES, WEIGHT_MAX } from './merge-plan.ts'
import type { PartSizes } from './merge-plan.ts'
import { identityDigest, versionName } from './patient-block.ts'
import { patientTerms } from './patient-terms.ts'
import { readingAhead } from './read-ahead.ts'
import { currentEntries, isCurrent, readItems } from './read-items.ts'
import { SegmentSet } from './segment-set.ts'
import type { KeptSegment } from './segment-set.ts'
import { SegmentWriter } from './segment-writer.ts'
import type { PatientItems } from './segment-writer.ts'
import type { Erasure } from './term-store.ts'

const CHARTS_READ_AT_ONCE = 4
/** A larger backlog of one chart takes several segments. */
const RECORDS_PER_STEP = 20_000
/** A step takes no further chart once its segment is this full. */
const FULL_RATIO = 0.9

export interface WriterOptions {
  readonly directory: string
  readonly member: number
  readonly masterKey: Uint8Array
  readonly sizes?: PartSizes
}

export interface WriterParts {
  readonly client: Client
  readonly keys: LostFileParts['keys']
  readonly logger: Logger
  readonly signal: AbortSignal
  /** Called before the ledger forgets segments, so that searchers are told first. */
  readonly onReset: () => Promise<void>
  /** Called for each chart that has changed. The result is then given each entry that is read. */
  readonly onChart?: (log: ChartLog) => ((read: ReadEntry) => void) | undefined
}

/** What the index lacks of one account. */
interface MissingItems extends PatientItems {
  /** More records follow these items. */
  readonly isPartial: boolean
  /** How many entries of the chart were looked at. */
  readonly examined?: { readonly chart: Chart; readonly entries: number }
}

export class IndexWriter {
  readonly ledger: IndexLedger
  readonly progress: IndexProgress
  readonly fresh = new FreshEntries()
  readonly #services: WriterParts
  readonly #member: number
  readonly #files: IndexFiles
  readonly #segmentSet: SegmentSet
  readonly #segmentWriter: SegmentWriter
  /** How many of a chart's entries are dealt with. An undo gives a new chart, which starts over. */
  readonly #cursors = new WeakMap<Chart, number>()
  /** Accounts with an erasure since `index` began. */
  #erasedDuringStep: Set<string> | undefined
  #group: Group | undefined
  #keys: bigint[] | undefined

  constructor(
    { directory, member, masterKey, sizes = PART_SIZES }: WriterOptions,
    services: WriterParts,
  ) {
    const { client, signal } = services
    const folder = join(directory, 'search')
    this.#services = services
    this.#member = member
    this.ledger = new IndexLedger(client, member, signal)
    this.progress = new IndexProgress(directory, masterKey)
    this.#files = new IndexFiles(folder, masterKey)
    this.#segmentSet = new SegmentSet(folder, masterKey, this.ledger)
    this.#segmentWriter = new SegmentWriter(sizes, {
      set: this.#segmentSet,
      ledger: this.ledger,
      random: client.random,
      outputOf: (field, input) =>
        evaluate(this.#group!, this.#keys![INDEX_FIELDS.indexOf(field)]!, input),
      pause: () => setImmediate(undefined, { signal }),
      async chartOf(subject) {
        const { chart, head } = await readLog(client, subject)
        return { revision: head.revision, isCurrent: (item) => isCurrentIn(chart, item) }
      },
    })
  }

  async start(): Promise<void> {
    await this.#files.start()
    await this.#segmentSet.start((error) =>
      this.#services.logger.error({ error }, 'a file of search terms is damaged'),
    )
    this.#keys = await this.#files.keys()
    if (this.progress.noted('scan') === undefined) this.progress.startScan('needed')
  }

  async close(): Promise<void> {
    this.fresh.clear()
    await this.#segmentSet.terms.close()
    this.progress.close()
  }

  /** The index's row on the ledger, as of the last step. */
  get row(): SearchIndex | undefined {
    return this.#segmentSet.state.row
  }

  /** The published segments, oldest first. */
  get segments(): KeptSegment[] {
    return this.#segmentSet.kept
  }

  get isMergeDue(): boolean {
    return this.#segmentSet.lost.length > 0 || this.#segmentWriter.isMergeDue
  }

  isIndexedAt(name: string, revision: number): boolean {
    return (this.progress.revisionOf(name) ?? 0) === revision
  }

  /**
   * Computes the tokens that the holders of the dealing would give a searcher. It may run during a
   * step. Undefined if the request names a retired segment, or other keys than those here.
   */
  async tokens(request: TokensRequest): Promise<Uint8Array[][] | undefined> {
    const keys = this.#keys
    // A copy of a retired segment may hold the terms of erased records.
    const current = new Set(this.row?.segments.map(toHex))
    if (!request.segments.every((id) => current.has(toHex(id)))) return undefined
    if (keys === undefined || !(await keysMatchDealing(keys, request))) return undefined
    const group = await loadGroup()
    const tokens: Uint8Array[][] = []
    for (const { field, value } of request.terms) {
      const key = keys[INDEX_FIELDS.indexOf(field)]!
      const outputs = request.segments.map((id) => evaluate(group, key, termInput(id, value)))
      tokens.push(outputs.map((output) => tokenOf(output, undefined).key))
      await setImmediate()
    }
    return tokens
  }

  /**
   * Destroys the terms of erased records, and queues their charts. It needs no node, and may run
   * during a step.
   */
  async erase(erasures: readonly Erasure[]): Promise<void> {
    if (erasures.length > 0) this.fresh.clear()
    await this.#segmentSet.terms.erase(erasures)
    // An erasure that is applied again may remove a later version too, so each chart is indexed
    // anew.
    const names = erasures.map(({ subject }) => toHex(subject))
    for (const name of names) {
      this.#erasedDuringStep?.add(name)
      this.progress.setRevision(name, undefined)
    }
    this.progress.mark(names, QUEUE.background)
  }

  /**
   * Brings the folder and the ledger into agreement. The index starts again if the folder's keys
   * are not those that were dealt. All charts are compared again if segments were rolled back or
   * lost.
   */
  async sync(): Promise<void> {
    await this.#segmentSet.refresh()
    const { row } = this
    // Before protocol 5, `hasNameKey` is undefined, and patients are indexed only by their numbers.
    const patients = this.#segmentSet.state.hasNameKey === undefined ? 'numbers' : 'names'
    if (this.progress.noted('patients') !== patients) {
      this.progress.startScan('asked')
      this.progress.note('patients', patients)
    }
    if (row !== undefined) this.#group ??= await loadGroup()
    if (row !== undefined && !(await this.#hasKeysOf(row))) {
      this.#services.logger.warn({}, 'the search index starts again under new keys')
      await this.#reset()
      await this.#deal()
      await this.#segmentSet.dropUnlisted([])
    }
    const { lost: lostSegments } = this.#segmentSet
    // A recovery of the chain may have discarded segments.
    const ledgerRevision = row?.revision ?? 0
    const lastSeenRevision = this.progress.noted('revision') ?? 0
    const isRolledBack = ledgerRevision < lastSeenRevision
    if (isRolledBack || lostSegments.length > 0) await this.#reset()
    this.progress.note('revision', this.row?.revision ?? 0)
    if (lostSegments.length === 0) return
    this.#services.logger.warn(
      { count: lostSegments.length },
      'segments without terms are indexed again',
    )
    await this.#segmentWriter.replace(lostSegments, [])
  }

  async #hasKeysOf(row: SearchIndex): Promise<boolean> {
    return this.#keys !== undefined && keysMatchDealing(this.#keys, row)
  }

  /** Draws new search keys. The next `sync` then starts an empty index. */
  async replaceKeys(): Promise<void> {
    this.#keys = await this.#files.newKeys(this.#services.client.random)
  }

  survey(): Promise<KeySurvey | undefined> {
    return this.ledger.survey(this.progress.noted('dealt'))
  }

  /** Deals the same keys again, if that gives them better holders. Returns whether it did. */
  async redeal({ helps }: KeySurvey): Promise<boolean> {
    await this.sync()
    if (this.row === undefined) return false
    const delivered = await this.#deliver(this.#segmentSet.state.hasNameKey === true)
    const signers = delivered.args.receipts.map(({ node }) => node)
    if (!helps(signers, delivered.recipients)) return false
    await this.#register(delivered)
    return true
  }

  /**
   * Deals the key for searches by name, once the scan has added all names. No such search then
   * misses a patient unawares.
   */
  async addNameKey(): Promise<void> {
    await this.sync()
    const isScanned = this.progress.noted('scan')!.kind === 'sweep'
    if (isScanned && this.#segmentSet.state.hasNameKey === false) await this.#deal()
  }

  /** Publishes what the index lacks of these accounts. Returns those that did not fit in. */
  async index(names: readonly string[]): Promise<string[]> {
    await this.sync()
    if (this.segments.length >= SEARCH_LIMITS.segmentsMax && this.isMergeDue) {
      await this.#segmentWriter.merge()
      return [...names]
    }
    const erased = new Set<string>()
    this.#erasedDuringStep = erased
    const states = await this.ledger.charts(names)
    const outdatedNames = names.filter((name) => {
      const state = states.get(name)
      return state && this.#isBehind(name, state.revision)
    })
    const logOf = readingAhead(outdatedNames, (name) =>
      readLog(this.#services.client, fromHex(name)),
    )
    return this.#segmentSet.terms.reading(async () => {
      const { added, unfinished, finished } = await this.#fillSegment(names, states, logOf)
      if (added.length > 0) {
        if (this.row === undefined) await this.#deal()
        await this.#segmentWriter.add(added)
        this.progress.note('revision', this.row!.revision)
      }
      for (const [name, { revision, examined }] of finished) {
        if (!erased.has(name)) this.progress.setRevision(name, revision)
        if (examined !== undefined) this.#cursors.set(examined.chart, examined.entries)
      }
      return unfinished
    })
  }

  /**
   * Collects the missing items of these accounts until a segment is full. `unfinished` has the
   * accounts that need another step, and `finished` those that are complete once `added` is
   * published. It also updates each account's gaps in `progress`.
   */
  async #fillSegment(
    names: readonly string[],
    states: ReadonlyMap<string, ChartState>,
    logOf: (name: string) => Promise<ChartLog>,
  ): Promise<{ added: PatientItems[]; unfinished: string[]; finished: Map<string, MissingItems> }> {
    const added: PatientItems[] = []
    const unfinished: string[] = []
    const finished = new Map<string, MissingItems>()
    let weight = 0
    await forEachBounded(names, CHARTS_READ_AT_ONCE, async (name) => {
      const state = states.get(name)
      if (weight >= this.#segmentWriter.blobWeight * FULL_RATIO) {
        unfinished.push(name)
        return
      }
      await this.#recordFormatOneGap(name, state)
      // An account without a state is not to be indexed, so nothing of it counts as missing.
      if (!state) {
        this.progress.setGap(name, 'identity', 0)
        this.progress.setGap(name, 'unreadable', 0)
        return
      }
      const missing = await this.#readMissingItems(name, state.revision, logOf)
      const items: IndexedItem[] = []
      for (const item of missing.items) {
        weight += weightOf(item)
        if (weight <= WEIGHT_MAX) items.push(item)
      }
      if (items.length > 0) added.push({ ...missing, items })
      if (missing.isPartial || items.length < missing.items.length) unfinished.push(name)
      else if (!this.progress.hasGap(name, 'unreadable')) finished.set(name, missing)
    })
    return { added, unfinished, finished }
  }

  /** Carries out the next merge, if one is due. */
  async merge(): Promise<void> {
    await this.sync()
    await this.#segmentWriter.merge()
  }

  /**
   * Returns the patient's own item if it differs from the newest one in the index. If her file
   * cannot be read and the index has nothing of her, this notes a gap.
   */
  async changedIdentity(name: string): Promise<IndexedItem | undefined> {
    const subject = fromHex(name)
    const indexedDigest = (await this.#segmentSet.identityOf(subject))?.value
    const identity = await this.#readIdentity(name, indexedDigest !== undefined).catch(
      (error: unknown) => {
        if (errorCode(error) === 'CHART_ERASED') return
        if (errorCode(error) !== 'KEY_STORE_DAMAGED') rethrowUnlessDamaged(error)
        this.#services.logger.error({ error }, 'a damaged or lost patient file is not indexed')
        if (indexedDigest === undefined) this.progress.setGap(name, 'identity', 1)
      },
    )
    if (!identity) return undefined
    const terms = patientTerms(identity, this.progress.noted('patients') === 'names')
    // If the index has nothing of her, an identity without terms changes nothing.
    const isSame = indexedDigest
      ? equalBytes(indexedDigest, identityDigest(terms))
      : terms.terms.length === 0
    return isSame ? undefined : { subject, key: PATIENT_KEY, version: 0, ...terms }
  }

  /**
   * Reads her identity, restoring a lost file first. Undefined without a file, and the index then
   * keeps what it has.
   */
  async #readIdentity(name: string, isIndexed: boolean): Promise<PatientIdentity | undefined> {
    const { patients } = this.#services.keys
    const subject = fromHex(name)
    // Without other evidence, assume a lost file if the index has her identity, or has never seen
    // her chart. A chart that was indexed without an identity had no file then either.
    const ifUnknown = isIndexed || !this.progress.revisionOf(name)
    const isInDoubt = this.progress.hasGap(name, 'identity')
    if (isInDoubt || (await mayHaveLostFile(this.#services.keys, subject, ifUnknown))) {
      const hasNoUnreadBackup = await restoreLostFile(
        { ...this.#services, member: this.#member },
        subject,
      )
      this.progress.setGap(name, 'identity', hasNoUnreadBackup ? 0 : 1)
    }
    return (await patients.hasFile(subject)) ? patients.identity(subject) : undefined
  }

  #isBehind(name: string, revision: number): boolean {
    return !this.isIndexedAt(name, revision) || this.progress.hasGap(name, 'unreadable')
  }

  /**
   * Reads the items that the index lacks of an account, and notes its unreadable records as a gap.
   */
  async #readMissingItems(
    name: string,
    revision: number,
    logOf: (name: string) => Promise<ChartLog>,
  ): Promise<MissingItems> {
    const { client, keys, signal } = this.#services
    const subject = fromHex(name)
    const identity = await this.changedIdentity(name)
    const identityItems = identity === undefined ? [] : [identity]
    if (!this.#isBehind(name, revision))
      return { subject, revision, items: identityItems, isPartial: false }
    const log = await logOf(name)
    const { chart, head } = log
    const onRead = this.#services.onChart?.(log)
    const examined = { chart, entries: chart.entries.length }
    const entries = await this.#takeUnindexedEntries(name, chart)
    const readServices = { client, packs: keys.packs, fresh: this.fresh, onRead, signal }
    const items = await readItems(readServices, subject, entries, RECORDS_PER_STEP)
    const isPartial = items.length === RECORDS_PER_STEP
    this.progress.setGap(name, 'unreadable', isPartial ? 0 : entries.length - items.length)
    return {
      subject,
      revision: head.revision,
      items: [...identityItems, ...items],
      isPartial,
      examined,
    }
  }

  /**
   * Lists the chart's current entries that the index lacks: from the cursor on, if there is one.
   * It takes the cursor away, and `index` sets the next one after a success.
   */
  async #takeUnindexedEntries(name: string, chart: Chart): Promise<ChartEntry[]> {
    const cursor = this.progress.revisionOf(name) ? this.#cursors.get(chart) : undefined
    // A step that fails may still have published, so the next one compares with the segments.
    this.#cursors.delete(chart)
    if (cursor !== undefined) return chart.entries.slice(cursor).filter(isCurrent)
    // The chart may grow during the wait.
    const entries = currentEntries(chart)
    const indexedVersions = await this.#segmentWriter.versionsOf(fromHex(name))
    return entries.filter((entry) => !indexedVersions.has(versionName(entry)))
  }

  /** Notes how many format 1 records the index lacks. A repack or an erasure lowers the count. */
  async #recordFormatOneGap(name: string, state: ChartState | undefined): Promise<void> {
    const { client, signal } = this.#services
    const wasIndexed = Boolean(this.progress.revisionOf(name))
    const isKnownEmpty = wasIndexed && !this.progress.hasGap(name, 'formatOne')
    const hasOriginals = Boolean(state?.originals)
    const count = hasOriginals && !isKnownEmpty ? await countFormatOne(client, name, signal) : 0
    this.progress.setGap(name, 'formatOne', count)
  }

  /** Deals the keys, first drawing them if there are none. From protocol 5 on, the name key too. */
  async #deal(): Promise<void> {
    if (this.#keys === undefined) await this.replaceKeys()
    this.#group ??= await loadGroup()
    await this.#register(await this.#deliver(this.#segmentSet.state.hasNameKey !== undefined))
  }

  /** Sends the nodes their shares of the next dealing. The last key is the one for names. */
  #deliver(withNames: boolean): Promise<DeliveredKeys> {
    const keys = withNames ? this.#keys! : this.#keys!.slice(0, -1)
    return this.ledger.deliver(keys, (this.row?.dealing.number ?? 0) + 1)
  }

  async #register({ args, recipients }: DeliveredKeys): Promise<void> {
    const withNames = args.dealing.commitments.length === INDEX_FIELDS.length
    await this.ledger.send(withNames ? 'dealWithNames' : 'deal', args)
    this.progress.note('dealt', { number: args.dealing.number, recipients })
    await this.#segmentSet.refresh()
  }

  /**
   * Forgets what is indexed, and tells searchers. Call it before the ledger forgets segments, so
   * that a crash cannot hide the gap.
   */
  async #reset(): Promise<void> {
    this.progress.reset()
    await this.#services.onReset()
  }
}

function isCurrentIn({ histories }: Chart, { key, version }: IndexedItem): boolean {
  const newest = histories.get(bytesToText(key))?.at(-1)
  return newest?.version === version && isCurrent(newest)
}
