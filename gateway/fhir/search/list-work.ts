/** Bounds the records that one request opens without naming their patients (ADR 0177). */
import { toHex } from '../../../primitives/bytes.ts'
import type { Listed } from './list-permitted.ts'

export interface WorkLimits {
  readonly records: number
  /** Each chart costs a ledger decision, and an entry in its patient's trail. */
  readonly charts: number
  readonly bytes: number
}

const MIB = 2 ** 20

export const WORK_LIMITS = {
  /** A page whose filters are all indexed opens little but its matches, so `_count` bounds it. */
  indexed: { records: Infinity, charts: Infinity, bytes: 64 * MIB },
  scan: { records: 5_000, charts: 100, bytes: 64 * MIB },
  /** A write's condition has no next page. */
  condition: { records: 20_000, charts: 500, bytes: 128 * MIB },
} as const satisfies Record<string, WorkLimits>

type Item = Pick<Listed, 'subject' | 'bytes'>

/** Add only permitted records. Otherwise the end of a page would show where withheld ones lie. */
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

  get isSpent(): boolean {
    const { records, charts, bytes } = this.#limits
    return this.#records >= records || this.charts >= charts || this.#bytes >= bytes
  }

  add({ subject, bytes }: Item): void {
    this.#charts.add(toHex(subject))
    this.#records += 1
    this.#bytes += bytes
  }

  /** Counts how many of the first items could be added, up to the one that reaches a limit. */
  roomFor(items: readonly Item[]): number {
    const trial = new ListWork(this.#limits)
    trial.#charts = new Set(this.#charts)
    trial.#records = this.#records
    trial.#bytes = this.#bytes
    for (const item of items) {
      if (trial.isSpent) break
      trial.add(item)
    }
    return trial.#records - this.#records
  }
}
