/** Bounds the records that one request opens without naming their patients (ADR 0177). */
import { toHex } from '../../../primitives/bytes.ts'
import { tooCostly } from '../read/permits.ts'
import type { Listed } from './list-permitted.ts'

export interface WorkLimits {
  readonly records: number
  /** Each chart costs a ledger decision, and an entry in its patient's trail. */
  readonly charts: number
  readonly bytes: number
}

const MIB = 2 ** 20

/** The limits for each kind of work. `scan` is for a page with a filter that no index covers. */
export const WORK_LIMITS = {
  /** A page whose filters are all indexed opens little but its matches, so `_count` bounds it. */
  indexed: { records: Infinity, charts: Infinity, bytes: 64 * MIB },
  scan: { records: 5_000, charts: 100, bytes: 64 * MIB },
  /**
   * For records that are opened but out of scope. Reaching it fails the page, and never shortens
   * it.
   */
  outOfScope: { records: 50_000, charts: 2_000, bytes: Infinity },
  /** For all conditions of a write request, which has no next page. */
  condition: { records: 20_000, charts: 500, bytes: 128 * MIB },
} as const satisfies Record<string, WorkLimits>

export const PAGE_PACE = {
  /** A page is refused after this long. To end it early would show where withheld versions lie. */
  msMax: 120_000,
  /** The cost of a join is known only afterwards, so it enters this many new charts at a time. */
  joinedCharts: 4,
} as const

/** Returns a check that throws once the page's time is up. */
export function startDeadline(): () => void {
  const deadline = performance.now() + PAGE_PACE.msMax
  return () => {
    if (performance.now() > deadline)
      throw tooCostly('the list took too long; narrow it by date or _lastUpdated')
  }
}

export type Item = Pick<Listed, 'subject' | 'bytes'>

/**
 * Counts records, charts and bytes against a limit. A counter that can end a page must be given
 * only permitted records, or the page's length would show where withheld ones lie.
 */
export class ListWork {
  readonly #limits: WorkLimits
  #charts = new Set<string>()
  #records = 0
  #bytes = 0

  constructor(limits: WorkLimits) {
    this.#limits = limits
  }

  get records(): number {
    return this.#records
  }

  get charts(): number {
    return this.#charts.size
  }

  /** Whether any of the limits has been reached. */
  get isSpent(): boolean {
    const { records, charts, bytes } = this.#limits
    return this.#records >= records || this.charts >= charts || this.#bytes >= bytes
  }

  add({ subject, bytes }: Item): void {
    this.#charts.add(toHex(subject))
    this.#records += 1
    this.#bytes += bytes
  }

  /** Returns a copy to which the items are added. */
  with(items: readonly Item[]): ListWork {
    const copy = new ListWork(this.#limits)
    copy.#charts = new Set(this.#charts)
    copy.#records = this.#records
    copy.#bytes = this.#bytes
    for (const item of items) copy.add(item)
    return copy
  }

  /** Counts how many of the first items could be added, up to the one that reaches a limit. */
  roomFor(items: readonly Item[], newChartsMax = Infinity): number {
    const trial = this.with([])
    for (const item of items) {
      if (trial.isSpent || trial.charts - this.charts >= newChartsMax) break
      trial.add(item)
    }
    return trial.#records - this.#records
  }
}
