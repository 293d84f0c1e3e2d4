/**
 * Works out what the search index lacks, and reports it on the ledger, so that searchers know when
 * an answer may be incomplete. A gap is a `backlog` of changes, or `records` that the index cannot
 * hold.
 */
import type { IndexGap } from '../../primitives/calls/search.ts'
import { KeyedLock } from '../../storage/keyed-lock.ts'
import type { ChangeFinder } from './change-finder.ts'
import type { IndexProgress } from './index-progress.ts'
import type { IndexWriter } from './index-writer.ts'

/** Searchers are told of a change that has waited this long. */
const LATE_MS = 30_000

const isLongAgo = (timeMs: number | undefined): boolean =>
  timeMs !== undefined && Date.now() - timeMs > LATE_MS

export interface GapReporterParts {
  readonly writer: IndexWriter
  readonly finder: ChangeFinder
  /** Whether the folder was compared with the ledger since the start. */
  readonly isSynced: () => boolean
  /** Whether inherited charts are still being restored. */
  readonly isInheriting: () => boolean
}

export class GapReporter {
  readonly #parts: GapReporterParts
  readonly #progress: IndexProgress
  readonly #lock = new KeyedLock()
  /** Every change before this time of day is indexed. */
  #flushedAsOfMs = 0
  /**
   * The gap on the ledger: null for none, and `unsupported` before protocol 3. Undefined if it must
   * be read again.
   */
  #reportedGap: IndexGap | null | 'unsupported' | undefined

  constructor(parts: GapReporterParts) {
    this.#parts = parts
    this.#progress = parts.writer.progress
  }

  /** Notes that every change before this time of day is indexed. */
  flushed(asOfMs: number): void {
    this.#flushedAsOfMs = asOfMs
  }

  /** Makes a report due, which reads the gap on the ledger again. */
  forgetReport(): void {
    this.#reportedGap = undefined
  }

  get isFarBehind(): boolean {
    return [this.#progress.waitingSinceMs, this.#parts.finder.behindSinceMs].some(isLongAgo)
  }

  /** A backlog ends only when what came in meanwhile is indexed too. */
  get isBacklogUnflushed(): boolean {
    return this.#reportedGap === 'backlog' && isLongAgo(this.#flushedAsOfMs)
  }

  /** What searchers must be told that the index lacks, or null if nothing. */
  get #currentGap(): IndexGap | null {
    if (this.#parts.isInheriting()) return 'backlog'
    const { kind, sinceMs } = this.#progress.noted('scan')!
    const needsScan = kind === 'needed'
    // A backlog that was reported lasts until the index has wholly caught up.
    const isCatchingUp = this.isBacklogUnflushed || !this.#parts.isSynced() || needsScan
    if (this.#reportedGap === 'backlog' && isCatchingUp) return 'backlog'
    const isScanOverdue = needsScan && isLongAgo(sinceMs)
    if (this.isFarBehind || isScanOverdue) return 'backlog'
    if (!this.#progress.hasGaps) return null
    // Only a backlog warns those who search by identifier.
    return this.#progress.lacksIdentities ? 'backlog' : 'records'
  }

  get isReportDue(): boolean {
    return this.#reportedGap !== 'unsupported' && this.#reportedGap !== this.#currentGap
  }

  /** Puts on the ledger what the index lacks, where every searcher sees it. */
  report(given?: IndexGap): Promise<void> {
    const { ledger } = this.#parts.writer
    return this.#lock.run('report', async () => {
      const { details } = await ledger.state()
      this.#reportedGap = details === undefined ? 'unsupported' : details.gap
      const gap = given ?? this.#currentGap
      if (details === undefined || gap === details.gap) return
      this.#reportedGap = undefined
      await ledger.send('report', { gap })
      this.#reportedGap = gap
    })
  }
}
