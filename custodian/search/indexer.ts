/** Decides when the custodian indexes, merges and deals its search keys (docs/operators/storage.md#the-search-index). */
import { setTimeout as sleep } from 'node:timers/promises'
import { causeOf } from '../../client/failed-call.ts'
import { repeat } from '../../host/repeat.ts'
import { toHex } from '../../primitives/bytes.ts'
import { SteleError } from '../../primitives/error.ts'
import type { RpcCustodySubjects } from '../../primitives/rpc-types.ts'
import { HOUR_MS } from '../../primitives/time.ts'
import { KeyedLock } from '../../vault/disk/keyed-lock.ts'
import { unlessBeforeUpgrade } from '../before-upgrade.ts'
import type { CustodianKeys } from '../master-key.ts'
import { countFormatOne } from './format-one.ts'
import { CHARTS_AT_ONCE } from './index-ledger.ts'
import { IndexWriter } from './index-writer.ts'
import type { WriterOptions, WriterParts } from './index-writer.ts'
import { planMerge } from './merge-plan.ts'
import type { IndexCommand, IndexStatus } from './status.ts'
import type { Erasure } from './term-store.ts'

const TIMES = {
  pollMs: 500,
  retryMs: 5_000,
  surveyMs: 10_000,
  /** An importer flushes at its end. The background task steps in after this much silence. */
  quietMs: 20_000,
  /** It steps in after this long even if there is no silence. */
  overdueMs: 120_000,
  /** A gateway's writes gather this long for one segment. */
  gatherMs: 500,
  gatherMaxMs: 10_000,
  /** How long a search waits for the writes before it. */
  searchWaitMs: 2_000,
  /** How long an importer waits for its flush. */
  flushWaitMs: 45_000,
  /** How long after its keys came a pack may still reach the ledger. */
  watchMs: 600_000,
  scanMs: HOUR_MS,
  /** The next scan comes this soon while records are unreadable. */
  rescanMs: 300_000,
} as const
/** A long import is indexed as it goes, after this many records, so that its flush is short. */
const BULK_RECORDS = 4_000
/** Under load, writes gather this many times as long as the last round took. */
const GATHER_FACTOR = 10
const PENDING = 'CUSTODIAN_INDEX_PENDING'
/** A holder that always claims to have lost its shares must not fill the ledger with dealings. */
const DEALINGS_PER_HOUR_MAX = 10

const failureOf = (error: unknown): string => (causeOf(error) ?? 'INTERNAL').slice(0, 64)

export interface IndexerParts extends Pick<WriterParts, 'client' | 'logger'> {
  readonly keys: CustodianKeys
  /** Resolves once the folder, which may be an old copy, has caught up with erasures. */
  readonly erasuresApplied: () => Promise<void>
}

export class Indexer {
  readonly #parts: IndexerParts
  readonly #writer: IndexWriter
  readonly #lock = new KeyedLock()
  readonly #stop = new AbortController()
  /** Accounts that the index may lack something of. Importers' changes go before a scan's. */
  readonly #due = { imported: new Set<string>(), scanned: new Set<string>() }
  /** Account → until when a pack of it may appear. */
  readonly #watched = new Map<string, number>()
  #imports = { atMs: -Infinity, records: 0 }
  #scan = { wanted: 1, done: 0, nextMs: 0, counts: false }
  #dealings: number[] = []
  #inStep = 0
  #flushAtMs = Infinity
  #gatherUntilMs = 0
  /** After a start or a reset, only a scan can tell what the index lacks. */
  #isScanned = false
  #isFlushing = false
  #restUntilMs = 0
  #formatOne: number | null = null
  #failure: string | null = null
  #running: Promise<unknown> | undefined

  constructor(options: WriterOptions, parts: IndexerParts) {
    this.#parts = parts
    const onReset = (): void => {
      this.#scan.wanted++
      this.#isScanned = false
    }
    this.#writer = new IndexWriter(options, { ...parts, signal: this.#stop.signal, onReset })
  }

  /** Has the indexer compare every chart with the index again. */
  rescan(): void {
    this.#scan.wanted++
  }

  /** Opens the folder. Call it before erasures are applied. */
  open(): Promise<void> {
    return this.#writer.start()
  }

  start(): void {
    const { pollMs, surveyMs, retryMs } = TIMES
    const run = (intervalMs: number, failure: string, pass: () => Promise<void>): Promise<void> =>
      repeat(
        { firstMs: intervalMs, intervalMs, retryMs },
        { signal: this.#stop.signal, logger: this.#parts.logger, failure },
        () =>
          pass().catch((error: unknown) => {
            unlessBeforeUpgrade(error)
            this.#restUntilMs = performance.now() + retryMs
          }),
      )
    this.#running ??= Promise.all([
      run(pollMs, 'the search index could not be updated', () => this.#pass()),
      run(pollMs, 'new records could not be indexed', () => this.#flushIfDue()),
      run(surveyMs, 'the search keys could not be dealt again', () => this.#checkHolders()),
    ])
  }

  async stop(): Promise<void> {
    this.#stop.abort()
    await this.#running
    await this.#lock.run('', () => Promise.resolve())
  }

  /** An importer has handed over the keys of a pack, which it is about to register. */
  packKept(subject: Uint8Array, records: number): void {
    this.#watched.set(toHex(subject), performance.now() + TIMES.watchMs)
    this.#imports = { atMs: performance.now(), records: this.#imports.records + records }
    this.#flushWithin(TIMES.overdueMs)
  }

  /** A write is about to be acknowledged. With `isSoon`, its writer will not flush. */
  written(subject: Uint8Array, isSoon: boolean): void {
    // Its keys may have come before a restart, and its commit after the scan.
    this.packKept(subject, 0)
    if (isSoon) this.#flushWithin(TIMES.gatherMs)
  }

  #flushWithin(ms: number): void {
    this.#flushAtMs = Math.min(this.#flushAtMs, performance.now() + ms)
  }

  identityChanged(subject: Uint8Array): void {
    this.#due.imported.add(toHex(subject))
    this.#imports.atMs = performance.now()
    this.#flushWithin(TIMES.overdueMs)
  }

  /** When this returns, the terms are destroyed. The segments are rewritten in the background. */
  async erase(erasures: readonly Erasure[]): Promise<void> {
    await this.#writer.erase(erasures)
    for (const { subject } of erasures) this.#due.scanned.add(toHex(subject))
  }

  async carryOut(command: IndexCommand): Promise<IndexStatus> {
    if (command === 'catchUp') {
      const failure = await this.#within(TIMES.searchWaitMs, () => this.#catchUp())
      return { ...this.#status(), failure }
    }
    if (command === 'flush') {
      this.#failure = await this.#within(TIMES.flushWaitMs, () => this.#noting(() => this.#flush()))
    } else if (command !== 'status') {
      if (command === 'rebuild') await this.#step(() => this.#writer.replaceKeys())
      this.#scan = { ...this.#scan, wanted: this.#scan.wanted + 1, counts: true }
      this.#imports.atMs = -Infinity
      this.#restUntilMs = 0
      this.#failure = null
    }
    return this.#status()
  }

  #status(): IndexStatus {
    const { row, segments, unreadable } = this.#writer
    return {
      segments: segments.length,
      records: segments.reduce((sum, { records }) => sum + records, 0),
      dealing: row?.dealing.number ?? 0,
      holders: [...(row?.holders ?? [])],
      busy: this.#scan.wanted > this.#scan.done || planMerge(segments).length > 0,
      waiting: this.#due.imported.size + this.#due.scanned.size + this.#inStep,
      unreadable: [...unreadable.values()].reduce((sum, count) => sum + count, 0),
      formatOne: this.#formatOne,
      failure: this.#failure,
    }
  }

  /** Returns the failure, if any. Late work goes on, for example while too few nodes can store it. */
  async #within(waitMs: number, work: () => Promise<void>): Promise<string | null> {
    const working = work().then(
      () => null,
      (error: unknown) => {
        if (!(error instanceof SteleError) && !this.#stop.signal.aborted)
          this.#parts.logger.error({ error }, 'the search index could not be updated')
        return failureOf(error)
      },
    )
    return Promise.race([working, sleep(waitMs, PENDING, { ref: false })])
  }

  async #catchUp(): Promise<void> {
    const deadline = performance.now() + TIMES.searchWaitMs
    await this.#checkWatched()
    // With nothing new, a search does not wait for a merge.
    if (this.#due.imported.size > 0 || this.#isFlushing) await this.#indexImported()
    while (!this.#isScanned) {
      if (performance.now() >= deadline)
        throw new SteleError({
          code: PENDING,
          message: 'the index is being compared with the charts',
        })
      await sleep(TIMES.pollMs / 10, undefined, { signal: this.#stop.signal })
    }
  }

  async #flush(): Promise<void> {
    await this.#checkWatched()
    await this.#indexImported()
  }

  /** Later changes are left to the next round, so that this ends under a steady feed. */
  async #indexImported(): Promise<void> {
    const { imported } = this.#due
    // The first round also waits for a step that is running, which may have these accounts.
    let names: string[] | undefined
    do {
      names = await this.#step(() =>
        this.#index(imported, names?.filter((name) => imported.has(name)) ?? [...imported]),
      )
    } while (names.length > 0)
  }

  async #flushIfDue(): Promise<void> {
    const now = performance.now()
    const isQuiet = now - this.#imports.atMs >= TIMES.quietMs
    const isDue =
      now >= Math.max(this.#flushAtMs, this.#gatherUntilMs) ||
      (isQuiet
        ? this.#watched.size + this.#due.imported.size > 0
        : this.#imports.records >= BULK_RECORDS)
    if (!isDue || now < this.#restUntilMs) return
    await this.#noting(() => this.#flush())
    const end = performance.now()
    this.#gatherUntilMs = end + Math.min(GATHER_FACTOR * (end - now), TIMES.gatherMaxMs)
    // Without new keys, the next look at the watched charts can wait.
    if (isQuiet) this.#imports.atMs = end
  }

  async #pass(): Promise<void> {
    const { scanned } = this.#due
    const now = performance.now()
    if (now < this.#restUntilMs) return
    const isScanDue = this.#scan.wanted > this.#scan.done || now >= this.#scan.nextMs
    const isMergeDue = (): boolean => planMerge(this.#writer.segments).length > 0
    if (!isScanDue && !isMergeDue() && scanned.size === 0 && this.#isScanned) return
    await this.#noting(async () => {
      if (isScanDue) await this.#scanAll()
      while (isMergeDue() || scanned.size > 0) {
        await this.#step<unknown>(() =>
          isMergeDue() ? this.#writer.merge() : this.#index(scanned, [...scanned]),
        )
      }
      this.#isScanned ||= this.#scan.wanted === this.#scan.done
      if (!isScanDue) return
      await this.#step(() => this.#writer.saveProgress())
      const { size } = this.#writer.unreadable
      this.#scan.nextMs = performance.now() + (size > 0 ? TIMES.rescanMs : TIMES.scanMs)
      const message = 'records without keys or blobs are not indexed; see stele custody status'
      if (size > 0) this.#parts.logger.warn({ patients: size }, message)
    })
  }

  /** Returns the accounts that did not fit in this step. */
  async #index(due: Set<string>, names: readonly string[]): Promise<string[]> {
    const batch = names.slice(0, CHARTS_AT_ONCE)
    if (batch.length === 0) return []
    // A change from here on marks the account again.
    for (const name of batch) due.delete(name)
    this.#inStep = batch.length
    this.#isFlushing = due === this.#due.imported
    let left = batch
    try {
      left = await this.#writer.index(batch)
    } finally {
      for (const name of left) due.add(name)
      this.#inStep = 0
      this.#isFlushing = false
    }
    return [...left, ...names.slice(CHARTS_AT_ONCE)]
  }

  async #checkWatched(): Promise<void> {
    const now = performance.now()
    this.#imports.records = 0
    this.#flushAtMs = Infinity
    for (const [name, state] of await this.#writer.ledger.charts([...this.#watched.keys()])) {
      if (state && !this.#writer.isIndexedAt(name, state.revision)) this.#due.imported.add(name)
      if ((this.#watched.get(name) ?? now) < now) this.#watched.delete(name)
    }
  }

  /** Finds what changed before a crash, a recovery or the upgrade, or without the custodian. */
  async #scanAll(): Promise<void> {
    const { client } = this.#parts
    await this.#step(() => this.#writer.sync())
    const { wanted, counts } = this.#scan
    let formatOne = 0
    for (const [name, state] of await this.#writer.ledger.charts(await this.#accounts())) {
      this.#stop.signal.throwIfAborted()
      if (state === null) continue
      const isChanged =
        !this.#writer.isIndexedAt(name, state.revision) ||
        (await this.#writer.changedIdentity(name)) !== undefined
      if (isChanged) this.#due.scanned.add(name)
      if (counts && state.originals > 0)
        formatOne += await countFormatOne(client, name, this.#stop.signal)
    }
    if (counts) this.#formatOne = formatOne
    this.#scan.done = wanted
    if (this.#scan.wanted === wanted) this.#scan.counts = false
  }

  /** Those with a chart, and those that have only a tag key yet. */
  async #accounts(): Promise<string[]> {
    const { client, keys, logger } = this.#parts
    const names = new Set<string>()
    const options = { signal: this.#stop.signal }
    for (let from: RpcCustodySubjects['next'] | undefined; from !== null;) {
      const page: RpcCustodySubjects = await client.callSigned(
        'custody_subjects',
        from === undefined ? {} : { from },
        options,
      )
      for (const name of page.items) names.add(name)
      from = page.next
    }
    const onDamaged = (error: unknown): void => logger.error({ error }, 'a tag key is damaged')
    for await (const { subject } of keys.tagKeys(onDamaged)) names.add(toHex(subject))
    return [...names]
  }

  async #checkHolders(): Promise<void> {
    const now = performance.now()
    this.#dealings = this.#dealings.filter((atMs) => now - atMs < HOUR_MS)
    if (this.#writer.row === undefined || this.#dealings.length >= DEALINGS_PER_HOUR_MAX) return
    const helps = await this.#writer.ledger.survey()
    if (helps === undefined || !(await this.#step(() => this.#writer.redeal(helps)))) return
    this.#dealings.push(now)
    this.#parts.logger.info({}, 'the search keys were dealt again')
  }

  async #step<T>(work: () => Promise<T>): Promise<T> {
    await this.#parts.erasuresApplied()
    return this.#lock.run('', () => {
      this.#stop.signal.throwIfAborted()
      return work()
    })
  }

  /** Keeps the outcome for the status. */
  async #noting(work: () => Promise<void>): Promise<void> {
    try {
      await work()
      this.#failure = null
    } catch (error) {
      this.#failure = failureOf(error)
      throw error
    }
  }
}
