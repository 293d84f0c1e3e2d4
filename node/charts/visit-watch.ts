/** Watches one reader's rights to one chart, and the records that change under them. */
import { randomBytes } from 'node:crypto'
import { authorityFor, type ChartUse } from '../../contracts/access/authority.ts'
import { readRecords } from '../../contracts/charts/excerpt.ts'
import { heads } from '../../contracts/charts/tables.ts'
import { readerOf, sourcesAt } from '../../contracts/index.ts'
import type { StateView } from '../../contracts/runtime/ports.ts'
import { bytesToText, toHex } from '../../primitives/bytes.ts'
import { recordIdOf } from '../../primitives/calls/chart-log.ts'
import { keysOf, revisionOf, rowAt } from './chart-walk.ts'
import { RightsWatch } from './rights-watch.ts'

/** Beyond these, starting again is cheaper than following. */
const LIMITS = { keysPerCheck: 4096, changes: 20_000 } as const

export class VisitWatch {
  readonly id = randomBytes(16).toString('hex')
  /** Record ids in hex, oldest change first. */
  readonly changes: string[] = []
  readonly #use: ChartUse
  readonly #rights: RightsWatch
  /** The entry keys that permits have opened. Only their closing is told. */
  readonly #held = new Set<string>()
  #revision: number

  private constructor(use: ChartUse, rights: RightsWatch, revision: number) {
    this.#use = use
    this.#rights = rights
    this.#revision = revision
  }

  /** Undefined if a request would be denied, and in an emergency, where each request is decided. */
  static start(view: StateView, use: ChartUse, nowMs: bigint): VisitWatch | undefined {
    if (use.purpose === 'BTG') return undefined
    const rights = RightsWatch.start(view, use, nowMs)
    return rights && new VisitWatch(use, rights, revisionOf(readerOf(view), use.subject))
  }

  /** An estimate of its memory. */
  get bytes(): number {
    return this.#rights.bytes + 80 * this.#held.size + 100 * this.changes.length
  }

  hold(key: Uint8Array): void {
    this.#held.add(bytesToText(key))
  }

  /** Catches up with `view`. After false, the watch must be dropped. */
  advance(view: StateView, nowMs: bigint): boolean {
    if (!this.#rights.holds(view, nowMs)) return false
    const [reader, { subject }] = [readerOf(view), this.#use]
    const { revision = 0, erased = false } = reader.get(heads, subject) ?? {}
    if (erased || revision < this.#revision) return false
    if (revision === this.#revision) return true

    const keys: Uint8Array[] = []
    for (; this.#revision < revision; this.#revision++) {
      const named = keysOf(rowAt(reader, subject, this.#revision))
      if (named.length === 0 || keys.push(...named) > LIMITS.keysPerCheck) return false
    }
    const authority = authorityFor(sourcesAt(reader, nowMs), this.#use)
    if (typeof authority === 'string') return false
    for (const [name, history] of readRecords(reader, subject, keys).histories) {
      const entry = history.at(-1)!
      if (authority.groundFor(entry) !== undefined || this.#held.delete(name))
        this.changes.push(toHex(recordIdOf({ subject }, entry)))
    }
    return this.changes.length <= LIMITS.changes
  }
}
