/** Numbers the packed records of recently listed charts, so that a page costs only its records. */
import { LRUCache } from 'lru-cache'
import { readRecords } from '../../contracts/charts/excerpt.ts'
import { marks } from '../../contracts/charts/tables.ts'
import type { Reader } from '../../contracts/index.ts'
import { invariant } from '../../primitives/assert.ts'
import { bisect } from '../../primitives/collections/bisect.ts'
import { bytesToText } from '../../primitives/bytes.ts'
import { undoneIn } from '../../primitives/calls/charts/announcements.ts'
import { flagsOf, newestOf } from '../../primitives/calls/charts/chart-log.ts'
import type { ChartRow } from '../../primitives/calls/charts/chart-row.ts'
import type { WithdrawalReason } from '../../primitives/calls/charts/charts.ts'
import { isInternal, PACK_LIMITS } from '../../primitives/calls/charts/pack-labels.ts'
import { revisionOf, rowAt, stepAt } from './chart-walk.ts'

/** A list takes 8 bytes for each record. */
const CHARTS_MAX = 32
const { slots: SLOTS } = PACK_LIMITS

export class RecordList {
  readonly #subject: Uint8Array
  /** For each record that began in a pack, `position * SLOTS + slot` of its first version. Sorted. */
  readonly #places: number[] = []
  /** The withdrawals of format 1 records, oldest first. */
  readonly #withdrawals = new Map<string, { id: string; reason: WithdrawalReason }[]>()
  readonly #undone = new Set<string>()
  #revision = 0

  constructor(subject: Uint8Array) {
    this.#subject = subject
  }

  get length(): number {
    return this.#places.length
  }

  /** How many of the records began before a row. */
  countBefore(position: number): number {
    return this.#indexOf(position * SLOTS)
  }

  keyAt(reader: Reader, index: number): Uint8Array {
    const place = this.#places[index]!
    const { change } = rowAt(reader, this.#subject, Math.floor(place / SLOTS))
    invariant(change.kind === 'pack', 'a record begins in a pack')
    return change.value.labels.keys[change.value.slots.indexOf(place % SLOTS)]!
  }

  /** Why a format 1 record was withdrawn. */
  reasonOf(record: Uint8Array): WithdrawalReason | undefined {
    return this.#withdrawals.get(bytesToText(record))?.find(({ id }) => !this.#undone.has(id))
      ?.reason
  }

  /** Takes in one step of new rows. Returns whether more are left. */
  advance(reader: Reader): boolean {
    const revision = revisionOf(reader, this.#subject)
    if (this.#revision === revision) return false
    const { rows, keys } = stepAt(reader, this.#subject, this.#revision, revision)
    const { histories } = readRecords(reader, this.#subject, keys)
    for (const key of keys) {
      const first = histories.get(bytesToText(key))?.[0]
      if (first === undefined || first.original !== undefined) continue
      const place = first.position * SLOTS + first.slot
      const at = this.#indexOf(place)
      const listed = isInternal(flagsOf(newestOf(first))) ? [] : [place]
      this.#places.splice(at, Number(this.#places[at] === place), ...listed)
    }
    this.#noteWithdrawals(reader, rows)
    this.#revision += rows.length
    return this.#revision < revision
  }

  #indexOf(place: number): number {
    return bisect(this.length, (at) => this.#places[at]! >= place)
  }

  #noteWithdrawals(reader: Reader, rows: readonly ChartRow[]): void {
    for (const id of undoneIn(rows)) this.#undone.add(id)
    for (const { change, transaction } of rows) {
      if (change.kind !== 'withdrawal') continue
      const withdrawal = { id: bytesToText(transaction), reason: change.value.reason }
      for (const record of change.value.records) {
        if (reader.get(marks, record) === undefined) continue
        const name = bytesToText(record)
        this.#withdrawals.set(name, [...(this.#withdrawals.get(name) ?? []), withdrawal])
      }
    }
  }
}

export class RecordLists {
  readonly #lists = new LRUCache<string, RecordList>({ max: CHARTS_MAX })
  readonly #pause: () => Promise<void>

  constructor(pause: () => Promise<void>) {
    this.#pause = pause
  }

  /** Up to date with `reader`, which must follow the committed state. Callers share the work. */
  async of(reader: Reader, subject: Uint8Array): Promise<RecordList> {
    const name = bytesToText(subject)
    const list = this.#lists.get(name) ?? new RecordList(subject)
    this.#lists.set(name, list)
    while (list.advance(reader)) await this.#pause()
    return list
  }
}
