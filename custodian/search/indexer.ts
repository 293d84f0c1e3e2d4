/**
 * Keeps the custodian's search index up to date with the charts
 * (docs/operators/storage.md#the-search-index).
 *
 * Changed charts wait in two queues. A flush indexes the urgent one, for which writers and searches
 * wait. The background task works off the other, and merges segments. `IndexWriter` does each step.
 * A chart's turn is its number in the order of queueing. A scan compares every chart with the
 * index, and a sweep is a slow, routine one.
 *
 * `FlushSchedule` says when a flush is due. A search of the own institution flushes sooner, and so
 * does a patient's new name or identifier (ADR 0226). The indexer also runs `GapReporter`, which
 * tells searchers what the index lacks, and `KeyDealer`, which keeps the nodes' key shares complete.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import { causeOf } from '../../client/failed-call.ts'
import type { Task } from '../../host/tasks.ts'
import { toHex } from '../../primitives/bytes.ts'
import type { ChartEntry } from '../../primitives/calls/charts/chart-log.ts'
import { SteleError } from '../../primitives/error.ts'
import { HOUR_MS } from '../../primitives/time.ts'
import { KeyedLock } from '../../storage/keyed-lock.ts'
import { rethrowUnlessBeforeUpgrade } from '../../institution/core/before-upgrade.ts'
import type { ReadEntry } from '../../institution/charts/read-entries.ts'
import type { CustodianKeys } from '../stores/master-key.ts'
import { ChangeFinder } from './change-finder.ts'
import { FlushSchedule } from './flush-schedule.ts'
import { GapReporter } from './gap-reporter.ts'
import { CHARTS_AT_ONCE } from './index-ledger.ts'
import { QUEUE, type IndexProgress } from './index-progress.ts'
import { IndexWriter } from './index-writer.ts'
import type { WriterOptions, WriterParts } from './index-writer.ts'
import { KeyDealer } from './key-dealer.ts'
import type { IndexCommand, IndexStatus } from '../../custodian-api/messages/index-status.ts'
import type { OpenPack } from '../../custodian-api/messages/pack-keys.ts'
import type { TokensRequest } from '../../custodian-api/messages/search-tokens.ts'
import type { Erasure } from './term-store.ts'

const TIMES = {
  pollMs: 500,
  retryMs: 5_000,
  surveyMs: 10_000,
  /** How long a search waits for the writes before it. */
  searchWaitMs: 2_000,
  /** How long an importer waits for its flush. */
  flushWaitMs: 45_000,
  /** One page of charts is compared this often, and one page of unreadable ones is tried again. */
  sweepMs: 300_000,
  /** The rest between two sweeps. */
  sweepRestMs: 24 * HOUR_MS,
} as const
const PENDING = 'CUSTODIAN_INDEX_PENDING'

const failureCode = (error: unknown): string => (causeOf(error) ?? 'INTERNAL').slice(0, 64)

export interface IndexerParts extends Pick<
  WriterParts,
  'client' | 'logger' | 'signal' | 'onChart'
> {
  readonly keys: CustodianKeys
  /** Resolves once the folder, which may be an old copy, has caught up with erasures. */
  readonly erasuresApplied: () => Promise<void>
  /** Whether inherited charts are still being restored. */
  readonly isInheriting?: () => boolean
}

export class Indexer {
  readonly background: readonly Task[] = this.#tasks()
  readonly #services: IndexerParts
  readonly #writer: IndexWriter
  readonly #lock = new KeyedLock()
  readonly #finder: ChangeFinder
  readonly #progress: IndexProgress
  readonly #schedule = new FlushSchedule()
  readonly #gaps: GapReporter
  readonly #dealer: KeyDealer
  /** The queued accounts whose identity may differ from the one in the index. */
  readonly #identitiesToCompare = new Set<string>()
  #sweepAtMs = 0
  /** Whether the folder was compared with the ledger since the start. */
  #isSynced = false
  /** Background work pauses until then, because the network lacks an upgrade. */
  #restUntilMs = 0
  #failure: string | null = null

  constructor(options: WriterOptions, services: IndexerParts) {
    const onReset = (): Promise<void> => this.#gaps.report('backlog')
    const writer = new IndexWriter(options, { ...services, onReset })
    this.#services = services
    this.#writer = writer
    this.#progress = writer.progress
    this.#finder = new ChangeFinder({ ...services, writer })
    this.#gaps = new GapReporter({
      writer,
      finder: this.#finder,
      isSynced: () => this.#isSynced,
      isInheriting: () => services.isInheriting?.() === true,
    })
    this.#dealer = new KeyDealer({
      writer,
      runStep: (work) => this.#runStep(work),
      logger: services.logger,
    })
  }

  /** Looks for changes at once, because charts have changed without an importer. */
  rescan(): void {
    this.#schedule.requestNow()
  }

  /** Opens the folder. Call it before erasures are applied. */
  open(): Promise<void> {
    return this.#writer.start()
  }

  #tasks(): Task[] {
    const { pollMs, surveyMs, retryMs } = TIMES
    const task = (intervalMs: number, failure: string, pass: () => Promise<void>): Task => ({
      schedule: { firstMs: intervalMs, intervalMs, retryMs },
      failure,
      pass: () =>
        pass().catch((error: unknown) => {
          rethrowUnlessBeforeUpgrade(error)
          this.#restUntilMs = performance.now() + retryMs
        }),
    })
    return [
      task(pollMs, 'the search index could not be updated', () => this.#pass()),
      task(pollMs, 'new records could not be indexed', () => this.#flushIfDue()),
      task(pollMs, 'identities could not be compared with the search index', () =>
        this.#compareIdentities(),
      ),
      task(pollMs, 'a gap in the search index could not be reported', () =>
        this.#reportIfChanged(),
      ),
      task(surveyMs, 'the search keys could not be dealt again', () => this.#dealer.checkHolders()),
    ]
  }

  /**
   * Closes the index's files. Call it once the background tasks have ended, and no erasure or
   * importer can come.
   */
  close(): Promise<void> {
    // A step may outlive the request that began it.
    return this.#lock.run('', () => this.#writer.close())
  }

  /**
   * Queues a chart whose importer has handed over the keys of a pack, which it is about to
   * register.
   */
  packKept(subject: Uint8Array, records: number): void {
    // The node may not list the change, if it is old or a recovery has made it use a height again.
    // So the chart is queued here.
    this.#progress.markWritten(toHex(subject))
    this.#schedule.addToBatch(records)
  }

  /** Holds the entries that came with a pack's keys. They are indexed once the ledger lists them. */
  expect(pack: OpenPack): void {
    this.#writer.fresh.add(pack)
  }

  /** Opens entries. It fetches only those that did not just come with their keys. */
  read(entries: readonly ChartEntry[]): AsyncIterable<ReadEntry> {
    return this.#writer.fresh.read({ ...this.#services, packs: this.#services.keys.packs }, entries)
  }

  tokens(request: TokensRequest): Promise<Uint8Array[][] | undefined> {
    return this.#writer.tokens(request)
  }

  /**
   * Queues a chart after a committed write. With `isSoon`, the writer will not flush, so the
   * indexer does: at once if the patient is new to the index or such writes are rare, and otherwise
   * with the batch.
   */
  written(subject: Uint8Array, isSoon: boolean): void {
    this.packKept(subject, 0)
    if (!isSoon) return
    const name = toHex(subject)
    if (this.#schedule.admitPromptFlush()) this.#schedule.requestSoon()
    else if (!this.#progress.revisionOf(name)) this.#identitiesToCompare.add(name)
  }

  /** Queues an inherited chart whose keys have arrived. No writer's flush waits for it. */
  restored(subject: Uint8Array): void {
    this.#progress.mark([toHex(subject)], QUEUE.background)
    this.#schedule.requestSoon()
  }

  /**
   * Queues an account after a claim of its identity. Nearly every message makes such a claim, so
   * only one that changes the indexed terms is flushed at once. A new patient waits for her first
   * write, because her importer may be loading thousands.
   */
  identityClaimed(subject: Uint8Array): void {
    this.packKept(subject, 0)
    const name = toHex(subject)
    if (this.#progress.revisionOf(name) !== undefined) this.#identitiesToCompare.add(name)
  }

  /** Brings the next flush forward if a patient has a name or an identifier that the index lacks. */
  async #compareIdentities(): Promise<void> {
    if (this.#identitiesToCompare.size > 0) await this.#services.erasuresApplied()
    // A set's iterator also yields what is added meanwhile, and a feed would never let it end.
    for (const name of Array.from(this.#identitiesToCompare)) {
      const isStillQueued = this.#identitiesToCompare.delete(name)
      if (isStillQueued && (await this.#writer.changedIdentity(name)))
        return this.#schedule.requestNow()
    }
  }

  /** Destroys the terms of erased records. Their segments are rewritten in the background. */
  async erase(erasures: readonly Erasure[]): Promise<void> {
    await this.#writer.erase(erasures)
  }

  /**
   * Carries out a command, and returns the status. All but `catchUp`, `flush` and `status` scan.
   */
  async carryOut(command: IndexCommand): Promise<IndexStatus> {
    if (command === 'catchUp') {
      const failure = await this.#awaitAtMost(TIMES.searchWaitMs, () => this.#catchUp())
      return { ...this.#status(), failure }
    }
    if (command === 'flush') {
      this.#failure = await this.#awaitAtMost(TIMES.flushWaitMs, () =>
        this.#recordOutcome(() => this.#flush()),
      )
    } else if (command !== 'status') {
      if (command === 'rebuild') await this.#runStep(() => this.#writer.replaceKeys())
      this.#progress.startScan('asked')
      this.#schedule.assumeQuiet()
      this.#restUntilMs = 0
      this.#failure = null
    }
    return this.#status()
  }

  #status(): IndexStatus {
    const { row, segments, isMergeDue } = this.#writer
    const isCatchingUp = !this.#isSynced || this.#isScanning || this.#gaps.isBacklogUnflushed
    return {
      segments: segments.length,
      records: segments.reduce((sum, { records }) => sum + records, 0),
      dealing: row?.dealing.number ?? 0,
      holders: [...(row?.holders ?? [])],
      busy: isCatchingUp || isMergeDue || this.#gaps.isReportDue,
      waiting: this.#progress.waiting,
      unreadable: this.#progress.recordsMissing('unreadable'),
      formatOne: this.#isScanning ? null : this.#progress.recordsMissing('formatOne'),
      failure: this.#failure,
    }
  }

  /**
   * Waits up to `waitMs` for `work`, and returns the code of its failure, if any. Late work goes
   * on, for example while too few nodes can store it.
   */
  async #awaitAtMost(waitMs: number, work: () => Promise<void>): Promise<string | null> {
    const working = work().then(
      () => null,
      (error: unknown) => {
        if (!(error instanceof SteleError) && !this.#services.signal.aborted)
          this.#services.logger.error({ error }, 'the search index could not be updated')
        return failureCode(error)
      },
    )
    return Promise.race([working, sleep(waitMs, PENDING, { ref: false })])
  }

  /** Indexes the writes that came before a search. Throws if the index is too far behind. */
  async #catchUp(): Promise<void> {
    const deadline = performance.now() + TIMES.searchWaitMs
    const indexBehindError = (): Error =>
      new SteleError({ code: PENDING, message: 'the index is behind' })
    if (this.#gaps.isFarBehind) throw indexBehindError()
    // With nothing new, a search does not wait for a merge.
    await this.#indexChanges()
    while (!this.#isSynced || this.#progress.noted('scan')!.kind === 'needed') {
      if (performance.now() >= deadline) throw indexBehindError()
      await sleep(TIMES.pollMs / 10, undefined, { signal: this.#services.signal })
    }
  }

  /** Indexes every change that came before this call, and updates the reported gap. */
  async #flush(): Promise<void> {
    await this.#indexChanges()
    await this.#reportIfChanged()
  }

  /** Indexes the batch, and whatever else has changed on the ledger. */
  async #indexChanges(): Promise<void> {
    const startMs = Date.now()
    this.#schedule.flushing()
    this.#identitiesToCompare.clear()
    try {
      await this.#finder.follow()
      await this.#indexUrgent()
    } catch (error) {
      // These changes may have waited for a whole batch already, so they wait for no other.
      this.#schedule.requestNow()
      throw error
    }
    this.#gaps.flushed(startMs)
  }

  /**
   * Indexes the urgent queue. Later changes are left to the next round, so that this ends under a
   * steady feed.
   */
  async #indexUrgent(): Promise<void> {
    let lastTurn: number | undefined
    const indexBatch = (): Promise<boolean> => {
      lastTurn ??= this.#progress.lastTurn(QUEUE.urgent)
      return this.#indexBatch(QUEUE.urgent, lastTurn)
    }
    let hasMore = this.#progress.lastTurn(QUEUE.urgent) > 0
    while (hasMore) hasMore = await this.#runStep(indexBatch)
  }

  async #flushIfDue(): Promise<void> {
    if (performance.now() < this.#restUntilMs) return
    await this.#schedule.runIfDue(() => this.#recordOutcome(() => this.#flush()))
  }

  get #isScanning(): boolean {
    return this.#progress.noted('scan')!.kind !== 'sweep'
  }

  /** Does background work until none is left. */
  async #pass(): Promise<void> {
    while (performance.now() >= this.#restUntilMs) {
      const work = this.#nextWork()
      if (work === undefined) return
      await this.#recordOutcome(work)
    }
  }

  /**
   * Chooses the next background work: a sweep, then merges and queued charts, then a scan's page.
   */
  #nextWork(): (() => Promise<unknown>) | undefined {
    if (performance.now() >= this.#sweepAtMs) return () => this.#sweep()
    const isMergeDue = this.#writer.isMergeDue
    const lastTurn = this.#progress.lastTurn(QUEUE.background)
    // Merging and indexing alternate, because a large merge is long.
    if (isMergeDue || lastTurn > 0)
      return async () => {
        if (isMergeDue) await this.#runStep(() => this.#writer.merge())
        if (lastTurn > 0) await this.#runStep(() => this.#indexBatch(QUEUE.background, lastTurn))
      }
    if (!this.#isScanning) return undefined
    return async () => {
      await this.#runStep(() => this.#writer.sync())
      await this.#indexUrgent()
      await this.#finder.scanPage()
    }
  }

  /**
   * Looks for what no change on the ledger announces: retries unreadable records, and scans a page.
   */
  async #sweep(): Promise<void> {
    await this.#runStep(() => this.#writer.sync())
    await this.#finder.follow()
    this.#schedule.requestNow()
    const unreadable = this.#progress.unreadable(CHARTS_AT_ONCE)
    this.#progress.mark(unreadable, QUEUE.background)
    const message = 'records without keys or blobs are not indexed; see stele custody status'
    if (unreadable.length > 0) this.#services.logger.warn({ patients: unreadable.length }, message)
    const { kind, sinceMs } = this.#progress.noted('scan')!
    if (kind === 'sweep' && Date.now() - sinceMs >= TIMES.sweepRestMs) await this.#finder.scanPage()
    // A recovery of the chain may have discarded a report.
    this.#gaps.forgetReport()
    this.#isSynced = true
    this.#sweepAtMs = performance.now() + TIMES.sweepMs
  }

  /** Indexes the first accounts in the queue. Returns whether any up to `lastTurn` may be left. */
  async #indexBatch(isUrgent: boolean, lastTurn: number): Promise<boolean> {
    const batch = this.#progress.due(isUrgent, lastTurn, CHARTS_AT_ONCE)
    if (batch.length === 0) return false
    const unfinished = new Set(await this.#writer.index(batch.map(({ name }) => name)))
    this.#progress.finish(batch.filter(({ name }) => !unfinished.has(name)))
    return unfinished.size > 0 || batch.length === CHARTS_AT_ONCE
  }

  async #reportIfChanged(): Promise<void> {
    if (this.#gaps.isReportDue && performance.now() >= this.#restUntilMs) await this.#gaps.report()
  }

  /** Deals the keys for a planned change of members. Returns what the change must still wait for. */
  prepareForPlan(): Promise<string | undefined> {
    return this.#dealer.prepareForPlan()
  }

  /** Runs one step of the writer at a time, once the erasures are applied. */
  async #runStep<T>(work: () => Promise<T>): Promise<T> {
    await this.#services.erasuresApplied()
    return this.#lock.run('', () => {
      this.#services.signal.throwIfAborted()
      return work()
    })
  }

  /** Runs `work`, and keeps its outcome for the status. */
  async #recordOutcome(work: () => Promise<unknown>): Promise<void> {
    try {
      await work()
      this.#failure = null
    } catch (error) {
      this.#failure = failureCode(error)
      throw error
    }
  }
}
