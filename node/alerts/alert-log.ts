/**
 * Derives each institution's alerts from the index of its activity, one UTC day at a time. Nothing
 * is stored: what is kept in memory only saves reading the index again.
 */
import { LRUCache } from 'lru-cache'
import { decodeActivity } from '../../primitives/rows/access-alerts.ts'
import { u32Bytes, u64Bytes } from '../../primitives/bytes.ts'
import { DAY_MS } from '../../primitives/time.ts'
import type { Alert } from '../../rpc/shapes/alert.ts'
import { locationFrom, rowKey } from '../../state/db/keyspace.ts'
import type { TrailRows } from '../trail/trail-rows.ts'
import { Detector } from './detector.ts'

const DAYS_KEPT = 1_024
const ROWS_AT_ONCE = 500
/** A page ends with the block in which it reaches this many alerts. */
const PAGE_ALERTS = 200
/** Index byte and member number. */
const KEY_PREFIX_BYTES = 5

export interface ActivitySource {
  /** The height up to which the index is complete. */
  readonly height: number
}

export interface AlertPage {
  /** Oldest first. */
  readonly items: Alert[]
  /** The page is complete up to this height. */
  readonly height: number
  readonly more: boolean
}

interface Day {
  readonly alerts: Alert[]
  /** Undefined once the day is over. */
  detector: Detector | undefined
  /** The key from which to read on. */
  next: Uint8Array
  /** `alerts` is complete up to this height. */
  height: number
  /** Readers take turns, and each goes on where the last one ended. */
  reading: Promise<unknown>
}

const keyAt = (member: number, height: number): Uint8Array =>
  rowKey('activityByCustodian', u32Bytes(member), u64Bytes(height))

export class AlertLog {
  readonly #source: ActivitySource
  readonly #rows: TrailRows
  readonly #signal: AbortSignal
  readonly #days = new LRUCache<string, Day>({ max: DAYS_KEPT })

  /** Reading ends when `signal` aborts, not when a caller gives up: a retry finds the work done. */
  constructor(source: ActivitySource, rows: TrailRows, signal: AbortSignal) {
    this.#rows = rows
    this.#source = source
    this.#signal = signal
  }

  /** The height after which the member's activity at or after `timeMs` begins. */
  async heightBefore(member: number, timeMs: number): Promise<number> {
    // Starting at the right period keeps a search for recent alerts out of the archives.
    const before = (await this.#rows.catalog()).periods.findLast(({ endMs }) => endMs <= timeMs)
    const top = this.#source.height
    let low = (before?.end ?? 1) - 1
    let high = top
    while (low < high) {
      const middle = Math.floor((low + high) / 2)
      const first = await this.#firstAbove(member, middle, top)
      if (first === undefined || first.timeMs >= timeMs) high = middle
      else low = first.height
    }
    return low
  }

  /** The alerts above `after`, up to the end of the next day that has any activity. */
  async page(member: number, after: number): Promise<AlertPage> {
    const top = this.#source.height
    const first = await this.#firstAbove(member, after, top)
    if (first === undefined) return { items: [], height: Math.max(after, top), more: false }
    const day = await this.#read(member, Math.floor(first.timeMs / DAY_MS), top)
    const found = day.alerts.filter(({ height }) => height > after && height <= day.height)
    const height = found[PAGE_ALERTS - 1]?.height ?? day.height
    return { items: found.filter((each) => each.height <= height), height, more: height < top }
  }

  async #firstAbove(
    member: number,
    height: number,
    top: number,
  ): Promise<{ readonly height: number; readonly timeMs: number } | undefined> {
    if (height >= top) return undefined
    const range = { from: keyAt(member, height + 1), to: keyAt(member, top + 1), limit: 1 }
    for await (const { key, value } of this.#rows.range(range)) {
      const { timeMs } = decodeActivity(value)
      return { height: locationFrom(key, KEY_PREFIX_BYTES).height, timeMs }
    }
    return undefined
  }

  async #read(member: number, number: number, top: number): Promise<Day> {
    const name = `${member} ${number}`
    if (!this.#days.has(name)) {
      // The windows of the day's first acts reach back into the day before.
      const height = await this.heightBefore(member, (number - 1) * DAY_MS)
      const start = { next: keyAt(member, height + 1), height, reading: Promise.resolve() }
      if (!this.#days.has(name))
        this.#days.set(name, { alerts: [], detector: new Detector(), ...start })
    }
    const day = this.#days.get(name)!
    const readOn = (): Promise<void> => this.#readOn(day, member, number, top)
    // A failure has gone to the caller that met it.
    day.reading = day.reading.then(readOn, readOn)
    await day.reading
    return day
  }

  async #readOn(day: Day, member: number, number: number, top: number): Promise<void> {
    while (day.detector !== undefined && day.height < top) {
      this.#signal.throwIfAborted()
      const range = { from: day.next, to: keyAt(member, top + 1), limit: ROWS_AT_ONCE }
      let count = 0
      for await (const { key, value } of this.#rows.range(range)) {
        const activity = decodeActivity(value)
        const { height, position } = locationFrom(key, KEY_PREFIX_BYTES)
        if (activity.timeMs >= (number + 1) * DAY_MS) {
          day.detector = undefined
          day.height = height - 1
          return
        }
        const alert = day.detector.add(activity, height, position)
        if (alert !== undefined && alert.timeMs >= number * DAY_MS) day.alerts.push(alert)
        day.next = Uint8Array.of(...key, 0)
        count++
      }
      if (count < ROWS_AT_ONCE) day.height = top
    }
  }
}
