/**
 * Proposes the versions for lists, worklists and polls across the institution's patients (ADR 0127).
 *
 * The timeline follows the ledger, so no writer has to keep it in step. It answers only once it has
 * every chart's log up to the block in the question, and it proposes an entry that does not open for
 * every type. So an old, damaged or missing file costs time, and never a version. It knows nothing
 * of consents, labels or withdrawals: the node judges those for each page.
 *
 * A version's facts are its types and the terms that find it (`version-facts.ts`). Its place is its
 * time and its entry's number in the chart's log. A round indexes all charts that have changed.
 */
import { setImmediate, setTimeout as sleep } from 'node:timers/promises'
import type { ChartLog } from '../../client/actions/get-chart-log.ts'
import type { Client } from '../../client/create-client.ts'
import { TIMELINE_LIMITS } from '../../custodian-api/messages/timeline.ts'
import type { TimelinePage, TimelineQuestion } from '../../custodian-api/messages/timeline.ts'
import { Changes } from '../../host/changes.ts'
import type { Task } from '../../host/tasks.ts'
import { rethrowUnlessBeforeUpgrade } from '../../institution/core/before-upgrade.ts'
import { forEachBounded } from '../../primitives/bounded.ts'
import { fromHex, toHex } from '../../primitives/bytes.ts'
import {
  isStoredAsInternal,
  placeNumberOf,
  recordIdOf,
  visibleHeights,
} from '../../primitives/calls/charts/chart-log.ts'
import type { ChartEntry } from '../../primitives/calls/charts/chart-log.ts'
import type { ChartRow } from '../../primitives/calls/charts/chart-row.ts'
import type { RpcCustodySubjects } from '../../primitives/rpc-types.ts'
import { KeyedLock } from '../../storage/keyed-lock.ts'
import type { ReadEntry } from '../../institution/charts/read-entries.ts'
import type { IndexedChart, NewVersion, TimelinePosition, TimelineStore } from './timeline-store.ts'
import { UNOPENED, extractVersionFacts, type VersionFacts } from './version-facts.ts'

const SCHEDULE = { firstMs: 5_000, intervalMs: 5_000, retryMs: 5_000 } as const
/** A question that has waited this long gets no answer, and the work goes on. */
const WAIT_MS = 20_000
/** An entry that did not open is tried again after this long. */
const RETRY_MS = 300_000
const AT_ONCE = { due: 256, retried: 16, charts: 8, read: 2_048, stored: 64 } as const
const LINEARIZABLE = { consistency: 'linearizable' } as const
/** The facts of an entry whose loss the operator has accepted. No question finds its empty type. */
const LOST_ENTRY_FACTS: VersionFacts = { ...UNOPENED, types: [''] }

export interface TimelineParts {
  readonly client: Pick<Client, 'callSigned'>
  readonly openStore: () => TimelineStore
  /** Reads a chart's log at a linearizable state. */
  readonly logOf: (subject: Uint8Array) => Promise<ChartLog>
  /** Opens entries, and leaves out those that do not open. */
  readonly read: (entries: readonly ChartEntry[]) => AsyncIterable<ReadEntry>
  readonly erasuresApplied: () => Promise<void>
  readonly signal: AbortSignal
}

/** Identifies a row of a log, also across a recovery of the chain. Empty for an empty log. */
const rowIdentity = (row: ChartRow | undefined): string =>
  row ? `${toHex(row.transaction)} ${row.timeMs}` : ''

/** Gives a version's time as reads serve it: that of the block in which it became visible. */
function createPositionFinder(
  rows: readonly ChartRow[],
): (entry: ChartEntry | undefined) => TimelinePosition | undefined {
  const timeAt = new Map(rows.map(({ height, timeMs }) => [height, Number(timeMs)]))
  const heights = visibleHeights(rows)
  return (entry) => {
    if (entry === undefined || entry.position >= rows.length) return undefined
    return { timeMs: timeAt.get(heights[entry.position]!)!, number: placeNumberOf(entry) }
  }
}

/**
 * Returns the position in the log from which to index. An earlier release may have applied an
 * erasure, or the file may be an old copy. So a chart is indexed from its start if its log differs,
 * or has an erasure since it was last indexed.
 */
function firstUnindexedPosition(
  indexed: IndexedChart | undefined,
  rows: readonly ChartRow[],
  lastErasure: number,
): number {
  if (indexed === undefined) return 0
  const isSameLog = rowIdentity(rows[indexed.revision - 1]) === indexed.lastRow
  return isSameLog && lastErasure < indexed.revision ? indexed.revision : 0
}

export class Timeline {
  readonly background: readonly Task[]
  readonly #services: TimelineParts
  readonly #lock = new KeyedLock()
  readonly #changes = new Changes()
  /** The charts with an erasure since the present batch began. What was read of them is dropped. */
  readonly #erasedDuringBatch = new Set<string>()
  /** The facts of entries that were opened for another purpose, until they are stored. */
  #learnedFacts = new WeakMap<ChartEntry, VersionFacts>()
  #openStore: TimelineStore | undefined
  /** The store has every version up to this block. It is -1 while that is not known of any. */
  #indexedHeight = -1
  /** The round that has not begun yet. All who ask meanwhile share it. */
  #nextRound: Promise<void> | undefined

  constructor(services: TimelineParts) {
    this.#services = services
    const failure = 'the index for lists and polling could not be updated'
    const pass = (): Promise<void> => this.maintain(Date.now()).catch(rethrowUnlessBeforeUpgrade)
    this.background = [{ schedule: SCHEDULE, failure, pass, changes: this.#changes }]
  }

  /**
   * Wakes the background task, and returns a callback for entries that were opened for another
   * purpose, so that they are not fetched again. What the callback gets after an erasure is not
   * used.
   */
  learner(): (read: ReadEntry) => void {
    const learned = this.#learnedFacts
    this.#changes.notify()
    return (read) => {
      learned.set(read.entry, extractVersionFacts(read))
    }
  }

  /** Queues an inherited chart, whose entries open now that its keys have arrived. */
  restored(subject: Uint8Array): void {
    this.#store().markDue([toHex(subject)])
    this.#changes.notify()
  }

  /**
   * Returns a page of the versions that may fit. Undefined while the timeline is behind the
   * question's block.
   */
  async propose(question: TimelineQuestion): Promise<TimelinePage | undefined> {
    const isBehind = (): boolean =>
      this.#openStore?.isDamaged || this.#indexedHeight < question.height
    // A recovery of the chain uses heights again, so a new list always looks at the ledger.
    if (question.after === null || isBehind()) {
      const hasTimedOut = await Promise.race([
        this.#catchUp(),
        sleep(WAIT_MS, true, { ref: false }),
      ])
      if (hasTimedOut || isBehind()) return undefined
    }
    return this.#store().page(question)
  }

  /**
   * Destroys these charts' versions, and queues the charts. Call it once the erased records' keys
   * are destroyed, so that their facts cannot come back.
   */
  erase(subjects: readonly Uint8Array[]): void {
    if (subjects.length === 0) return
    const names = subjects.map((subject) => toHex(subject))
    for (const name of names) this.#erasedDuringBatch.add(name)
    this.#learnedFacts = new WeakMap()
    this.#indexedHeight = -1
    this.#store().destroy(names)
    this.#changes.notify()
  }

  /** Catches up, tries entries again that did not open, and prunes. */
  async maintain(nowMs: number): Promise<void> {
    const { signal } = this.#services
    await this.#catchUp()
    const retry = async (): Promise<boolean> => {
      const store = this.#store()
      const dueCharts = store.due(nowMs, AT_ONCE.retried)
      if (dueCharts.length > 0) await this.#indexCharts(store, dueCharts, nowMs)
      return dueCharts.length === AT_ONCE.retried
    }
    for (;;) {
      const hasMoreDue = await this.#lock.run('', retry)
      if (!hasMoreDue) break
      signal.throwIfAborted()
    }
    for (;;) {
      // Versions are kept twice as long as needed, because the gateway has another clock.
      const hasMoreToPrune = this.#store().prune(nowMs - 2 * TIMELINE_LIMITS.pastMs)
      if (!hasMoreToPrune) break
      await setImmediate(undefined, { signal })
    }
  }

  /**
   * Closes the store. Call it once the signal has aborted. A round may outlive the question that
   * began it.
   */
  close(): Promise<void> {
    return this.#lock.run('', async () => this.#openStore?.close())
  }

  /**
   * Returns the store, and opens it anew if it is damaged. A round that still holds a damaged store
   * fails, and so notes no progress in the new one.
   */
  #store(): TimelineStore {
    if (this.#openStore?.isDamaged) {
      this.#openStore.close()
      this.#openStore = undefined
      this.#indexedHeight = -1
    }
    this.#openStore ??= this.#services.openStore()
    return this.#openStore
  }

  /** Indexes all that was committed before the call. */
  #catchUp(): Promise<void> {
    this.#nextRound ??= this.#lock.run('', async () => {
      await setImmediate()
      this.#nextRound = undefined
      this.#services.signal.throwIfAborted()
      await this.#services.erasuresApplied()
      const store = this.#store()
      const height = await this.#queueChangedCharts(store)
      for (;;) {
        const dueCharts = store.due(0, AT_ONCE.due)
        if (dueCharts.length === 0) break
        await this.#indexCharts(store, dueCharts)
      }
      this.#indexedHeight = height
    })
    return this.#nextRound
  }

  /** Queues the charts that have changed on the ledger. Returns the newest height. */
  async #queueChangedCharts(store: TimelineStore): Promise<number> {
    const { client, signal } = this.#services
    for (;;) {
      const feed = store.feed()
      const params = { ...(feed && { after: feed.height }), ...LINEARIZABLE }
      const changes = await client.callSigned('index_changes', params, { signal, retries: 1 })
      const { subjects, height, newest, inherited, epoch = 0 } = changes
      const origin = `${epoch} ${inherited}`
      // All charts are queued if the node cannot list the changes, if the chain was recovered, or
      // if the inherited charts have changed.
      if (subjects === null || origin !== feed?.origin) await this.#queueAllCharts(store)
      else store.markDue(subjects)
      if (height !== feed?.height || origin !== feed.origin) store.putFeed({ height, origin })
      if (height === newest) return height
    }
  }

  /** Queues every chart of the institution. No question is answered until they are indexed. */
  async #queueAllCharts(store: TimelineStore): Promise<void> {
    const { client, signal } = this.#services
    this.#indexedHeight = -1
    let from: RpcCustodySubjects['next'] = null
    do {
      const page: RpcCustodySubjects = await client.callSigned(
        'custody_subjects',
        { ...(from && { from }), ...LINEARIZABLE },
        { signal },
      )
      store.markDue(page.items)
      from = page.next
    } while (from !== null)
  }

  /** Indexes these charts, and drops those of which the node reports no state. */
  async #indexCharts(store: TimelineStore, subjects: string[], nowMs = 0): Promise<void> {
    const { client, signal } = this.#services
    this.#erasedDuringBatch.clear()
    const { items } = await client.callSigned(
      'index_charts',
      { subjects, ...LINEARIZABLE },
      { signal },
    )
    const ownCharts = new Set(subjects.filter((_, at) => items[at] !== null))
    await forEachBounded(subjects, AT_ONCE.charts, async (subject) => {
      if (ownCharts.has(subject)) return this.#indexChart(store, subject, nowMs)
      store.drop(subject)
      store.finish(subject)
    })
  }

  /** Adds a chart's new entries, and those that did not open before. */
  async #indexChart(store: TimelineStore, subject: string, nowMs: number): Promise<void> {
    const { logOf, signal } = this.#services
    const { chart, head, rows: followedRows, lost } = await logOf(fromHex(subject))
    // The log advances in place, and may end with an incomplete import, so only the rows up to its
    // revision are copied.
    const rows = followedRows.slice(0, head.revision)
    const indexedChart = store.chart(subject)
    const from = firstUnindexedPosition(indexedChart, rows, chart.lastErasure)
    if (from === 0) store.drop(subject)
    const unopened = store.unopened(subject)
    const isDue = (entry: ChartEntry): boolean => {
      const isNew = entry.position >= from
      if (isNew) return entry.position < rows.length
      return unopened.size > 0 && unopened.has(placeNumberOf(entry))
    }
    const entries = chart.entries.filter(
      (entry) => isDue(entry) && entry.state !== 'erased' && !isStoredAsInternal(entry),
    )
    const positionOf = createPositionFinder(rows)
    const isLost = (entry: ChartEntry): boolean => lost?.has(placeNumberOf(entry)) === true
    let hasUnopened = false
    while (entries.length > 0) {
      const batch = entries.splice(0, AT_ONCE.read)
      const factsByEntry = await this.#readFacts(batch.filter((entry) => !isLost(entry)))
      const versions = batch.map((entry): NewVersion => {
        const { version, history } = entry
        const at = version - history[0]!.version
        const factsIfUnread = isLost(entry) ? LOST_ENTRY_FACTS : UNOPENED
        return {
          record: recordIdOf(chart, entry),
          version,
          facts: factsByEntry.get(entry) ?? factsIfUnread,
          place: positionOf(entry)!,
          previous: positionOf(history[at - 1]),
          next: positionOf(history[at + 1]),
        }
      })
      if (versions.some(({ facts }) => facts === UNOPENED)) hasUnopened = true
      while (versions.length > 0) {
        if (this.#erasedDuringBatch.has(subject)) return
        store.put(subject, versions.splice(0, AT_ONCE.stored))
        await setImmediate(undefined, { signal })
      }
    }
    if (this.#erasedDuringBatch.has(subject)) return
    const retryAtMs = hasUnopened ? Math.max(nowMs, Date.now()) + RETRY_MS : undefined
    store.finish(subject, { revision: rows.length, lastRow: rowIdentity(rows.at(-1)) }, retryAtMs)
  }

  /** Takes the facts that were learned already, and opens the other entries. */
  async #readFacts(
    entries: readonly ChartEntry[],
  ): Promise<Map<ChartEntry, VersionFacts | undefined>> {
    const factsByEntry = new Map(entries.map((entry) => [entry, this.#learnedFacts.get(entry)]))
    for await (const read of this.#services.read(
      entries.filter((entry) => !factsByEntry.get(entry)),
    ))
      factsByEntry.set(read.entry, extractVersionFacts(read))
    for (const entry of entries) this.#learnedFacts.delete(entry)
    return factsByEntry
  }
}
