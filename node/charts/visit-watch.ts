/** Watches one reader's rights to one chart, and the records that change under them. */
import { randomBytes } from 'node:crypto'
import { authorityFor, type ChartUse } from '../../contracts/access/authority.ts'
import { readRecords } from '../../contracts/charts/excerpt.ts'
import { readRows } from '../../contracts/charts/read.ts'
import { heads } from '../../contracts/charts/tables.ts'
import { readerOf, sourcesAt, type Reader } from '../../contracts/index.ts'
import { compile } from '../../contracts/policy/compiled.ts'
import { policyInForce } from '../../contracts/policy/in-force.ts'
import type { StateView } from '../../contracts/runtime/ports.ts'
import { bytesToText, equalBytes, toHex } from '../../primitives/bytes.ts'
import { announcedBy, undoneBy } from '../../primitives/calls/announcements.ts'
import { recordIdOf, type ChartRow } from '../../primitives/calls/chart-log.ts'
import { NO_END } from '../../primitives/calls/directives.ts'
import { firstHalf } from '../../primitives/calls/pack-labels.ts'

/** Beyond these, starting again is cheaper than following. */
const LIMITS = { keysPerCheck: 4096, changes: 20_000 } as const
const MINUTE_MS = 60_000n

/**
 * The rights are a function of the rows that deciding reads, and of the clock. So they are the same
 * while those rows are, and until the first time that one of them names.
 */
export class VisitWatch {
  readonly id = randomBytes(16).toString('hex')
  /** Record ids in hex, oldest change first. */
  readonly changes: string[] = []
  readonly #use: ChartUse
  readonly #rows = new Map<string, readonly [key: Uint8Array, value: Uint8Array | undefined]>()
  /** The entry keys that permits have opened. Only their closing is told. */
  readonly #held = new Set<string>()
  #untilMs: bigint = NO_END
  #revision = 0
  #rowBytes = 0

  private constructor(use: ChartUse) {
    this.#use = use
  }

  /** Undefined if a request would be denied, and in an emergency, where each request is decided. */
  static start(view: StateView, use: ChartUse, nowMs: bigint): VisitWatch | undefined {
    if (use.purpose === 'BTG') return undefined
    const watch = new VisitWatch(use)
    const sources = sourcesAt(watch.#recorder(view, nowMs), nowMs)
    const authority = authorityFor(sources, use)
    if (typeof authority === 'string') return undefined
    const { reader, parameters } = sources
    const asksPolicy = authority.policyVersion !== null
    // A policy sees the time in whole minutes.
    if (asksPolicy && compile(policyInForce(reader, parameters).policy).uses('time'))
      watch.#noteTimes(nowMs - (nowMs % MINUTE_MS) + MINUTE_MS, nowMs)
    watch.#revision = reader.get(heads, use.subject)?.revision ?? 0
    return watch
  }

  /** An estimate of its memory. */
  get bytes(): number {
    return this.#rowBytes + 80 * this.#held.size + 100 * this.changes.length
  }

  hold(key: Uint8Array): void {
    this.#held.add(bytesToText(key))
  }

  /** Catches up with `view`. After false, the watch must be dropped. */
  advance(view: StateView, nowMs: bigint): boolean {
    if (nowMs >= this.#untilMs) return false
    for (const [key, was] of this.#rows.values()) {
      const now = view.get(key)
      if (now !== was && !(now && was && equalBytes(now, was))) return false
    }
    const [reader, { subject }] = [readerOf(view), this.#use]
    const { revision = 0, erased = false } = reader.get(heads, subject) ?? {}
    if (erased || revision < this.#revision) return false
    if (revision === this.#revision) return true

    const keys: Uint8Array[] = []
    for (; this.#revision < revision; this.#revision++) {
      const named = keysIn(readRows(reader, subject, this.#revision, this.#revision + 1)[0]!)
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

  /** The chart's head changes with every write, so `advance` looks at it separately. */
  #recorder(view: StateView, nowMs: bigint): Reader {
    const plain = readerOf(view)
    return {
      get: (table, ...parts) => {
        const [key, value] = [table.keyOf(...parts), plain.get(table, ...parts)]
        const name = bytesToText(key)
        if (table.id === heads.id || this.#rows.has(name)) return value
        const bytes = view.get(key)
        this.#rows.set(name, [key, bytes])
        this.#rowBytes += 400 + 4 * (bytes?.length ?? 0)
        this.#noteTimes(value, nowMs)
        return value
      },
    }
  }

  /** Takes every 64-bit number for a time. One that is none can only end the watch early. */
  #noteTimes(value: unknown, nowMs: bigint): void {
    if (typeof value === 'bigint' && value > nowMs && value < this.#untilMs) this.#untilMs = value
    if (typeof value !== 'object' || value === null || value instanceof Uint8Array) return
    for (const each of Object.values(value)) this.#noteTimes(each, nowMs)
  }
}

/** Empty for a row that does not name its records: an undo, or an erasure of everything. */
function keysIn(row: ChartRow): readonly Uint8Array[] {
  const { change } = row
  if (change.kind === 'pack') return change.value.labels.keys
  if (change.kind === 'relabel') return change.value.keys
  return undoneBy(row) ? [] : (announcedBy(row) ?? change.value.records).map(firstHalf)
}
