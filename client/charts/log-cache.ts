/**
 * Keeps the logs of the charts that a client works on, and fetches only their new rows.
 *
 * A row is one change of a chart, and the fold is the state that the rows add up to. The revision
 * counts the rows that are in force. Any rows after those belong to an import that is still
 * pending.
 */
import { compactEntry, compactRow } from '#compact-rows'
import { bytesToText } from '../../primitives/bytes.ts'
import { startFold } from '../../primitives/calls/charts/chart-log.ts'
import type { ChartFold } from '../../primitives/calls/charts/chart-log.ts'
import type { ChartRow } from '../../primitives/calls/charts/chart-row.ts'
import type { ChartLog } from '../actions/get-chart-log.ts'
import type { Client, SignedOptions } from '../create-client.ts'
import { bytesOf } from '../hex.ts'
import { fetchRows } from './log-pages.ts'
import type { FetchedRows } from './log-pages.ts'
import { SizedCache } from './sized-cache.ts'

/** Bytes of memory, as `estimateBytes` counts them. A service sets its own with `sizeLogCache`. */
const CACHE_BYTES = 256 * 1024 * 1024
/** A larger log counts as this share of the cache, so that it stays and leaves room for others. */
const COUNTED_SHARE_MAX = 0.25
/** These include a writer's index of the tags, which are most of an encoded row. */
const BYTES_PER_LOG = 4096
const BYTES_PER_ROW = 900
const BYTES_PER_ENTRY = 400
const BYTES_PER_ENCODED_BYTE = 2.5
/** The encoded rows that are decoded and folded without a pause. */
const SLICE_BYTES = 256 * 1024
/** Callers that fetch one chart's new rows at the same time. Each gets all of those rows. */
const CONCURRENT_FETCHES_MAX = 4

/** The cached log of one chart, and the chart state that its rows add up to. */
class FollowedLog {
  readonly #subject: Uint8Array
  #fold: ChartFold
  #rows: ChartRow[] = []
  #revision = 0
  /** The last row in force, as fetched. A ledger that was recovered without it has another. */
  #lastRowInForce: string | undefined
  #queue: Promise<unknown> = Promise.resolve()
  #callers = 0

  constructor(subject: Uint8Array) {
    this.#subject = subject
    this.#fold = startFold(subject, compactEntry)
  }

  /**
   * Fetches the new rows and returns the whole log. Each caller asks the node itself, which checks
   * that it may see the chart. Callers take turns to add their rows, but a few ask at once, so that
   * a write does not wait for a background read.
   */
  update(fetch: (from: number) => Promise<FetchedRows>): Promise<ChartLog> {
    // The last known row is fetched again, to check that the node's log still has it.
    const from = this.#revision - 1
    const asksEarly = from >= 0 && this.#callers > 0 && this.#callers < CONCURRENT_FETCHES_MAX
    const earlyFetch = asksEarly ? fetch(from) : undefined
    this.#callers++
    const turn = Promise.allSettled([this.#queue, earlyFetch])
      .then(async () => {
        if (earlyFetch === undefined) return this.#fetchAndAppend(fetch)
        const log = this.#appendEarly(from, await earlyFetch)
        return log ?? this.#fetchAndAppend(fetch)
      })
      .finally(() => this.#callers--)
    this.#queue = turn
    return turn
  }

  /**
   * Appends rows that were fetched while the caller was still queued. Returns undefined, and
   * appends nothing, if an earlier caller may have seen a newer or a different log.
   */
  #appendEarly(from: number, fetched: FetchedRows): ChartLog | undefined {
    const overlap = this.#revision - from
    const hasPendingRows = this.#rows.length > this.#revision
    if (hasPendingRows || overlap < 1 || fetched.head.revision < this.#revision) return undefined
    if (fetched.rows[overlap - 1] !== this.#lastRowInForce) return undefined
    return this.#append({ ...fetched, rows: fetched.rows.slice(overlap) })
  }

  /** Appends the rows after the last known one. If the node's log has diverged, it starts over. */
  async #fetchAndAppend(fetch: (from: number) => Promise<FetchedRows>): Promise<ChartLog> {
    if (this.#revision > 0) {
      const { head, rows, ...rest } = await fetch(this.#revision - 1)
      if (head.revision >= this.#revision && rows[0] === this.#lastRowInForce) {
        return this.#append({ head, rows: rows.slice(1), ...rest })
      }
      this.#fold = startFold(this.#subject, compactEntry)
      this.#rows = []
      this.#revision = 0
    }
    const whole = await fetch(0)
    await this.#foldInSlices(whole)
    return this.#append({ ...whole, rows: whole.rows.slice(this.#revision) })
  }

  /**
   * Starts with the rows in force of a long log, and pauses between slices of them. A service then
   * answers others meanwhile, and each pack is folded while it is still decoded.
   */
  async #foldInSlices({ head, rows: encoded }: FetchedRows): Promise<void> {
    if (head.bytes <= SLICE_BYTES || head.revision === 0) return
    let fold = startFold(this.#subject, compactEntry)
    const rows: ChartRow[] = []
    let wasFolded = true
    while (rows.length < head.revision) {
      const from = rows.length
      for (let bytes = 0; bytes < SLICE_BYTES && rows.length < head.revision;) {
        const row = bytesOf('rows', encoded[rows.length])
        bytes += row.length
        rows.push(compactRow(row))
      }
      wasFolded &&= fold.add(rows.slice(from))
      await new Promise((resolve) => setTimeout(resolve, 0))
    }
    if (!wasFolded) {
      fold = startFold(this.#subject, compactEntry)
      fold.add(rows)
    }
    this.#fold = fold
    this.#rows = rows
    this.#revision = head.revision
    this.#lastRowInForce = encoded[head.revision - 1]
  }

  /** Puts the fetched rows after those in force, updates the fold, and returns the whole log. */
  #append({ head, rows: encoded, ...rest }: FetchedRows): ChartLog {
    const added = encoded.map((row) => compactRow(bytesOf('rows', row)))
    const inForce = head.revision - this.#revision
    const rows = this.#rows
    rows.length = this.#revision
    for (const row of added) rows.push(row)
    // If the fold cannot take the new rows, as after an undo, it is built again from all.
    const wasFolded = this.#fold.add(added.slice(0, inForce))
    if (!wasFolded) {
      this.#fold = startFold(this.#subject, compactEntry)
      this.#fold.add(rows.slice(0, head.revision))
    }
    if (inForce > 0) this.#lastRowInForce = encoded[inForce - 1]
    this.#revision = head.revision
    return { head, rows, chart: this.#fold.chart, ...rest }
  }
}

const caches = new WeakMap<Client, SizedCache<string, FollowedLog>>()

/** Gives a client an empty cache of this many bytes. */
export function sizeLogCache(client: Client, bytes: number): void {
  caches.set(client, new SizedCache(bytes))
}

/** The memory that a cached log takes, on the heap and in buffers. */
export const estimateBytes = ({ head, rows, chart }: ChartLog): number =>
  BYTES_PER_LOG +
  head.bytes * BYTES_PER_ENCODED_BYTE +
  rows.length * BYTES_PER_ROW +
  chart.entries.length * BYTES_PER_ENTRY

/**
 * Returns a chart's log like `getChartLog`, but fetches only the rows that are not cached.
 *
 * `head` stays as it was fetched, while later calls advance `rows` and `chart` in place. So a plan
 * that names `head.revision` fails with `CHART_CHANGED` if it saw anything newer. After an undo or
 * a recovery, `chart` is a new object. Entries, packs and labels have getters: do not spread them.
 */
export function followChartLog(
  client: Client,
  subject: Uint8Array,
  signed: SignedOptions = {},
): Promise<ChartLog> {
  return followWith(client, subject, (from) => fetchRows(client, subject, from, signed))
}

/** As `followChartLog`, with another way to fetch the rows from a position on. */
export async function followWith(
  client: Client,
  subject: Uint8Array,
  fetch: (from: number) => Promise<FetchedRows>,
): Promise<ChartLog> {
  const cache = caches.get(client) ?? new SizedCache<string, FollowedLog>(CACHE_BYTES)
  caches.set(client, cache)
  const name = bytesToText(subject)
  const followed = cache.get(name) ?? cache.set(name, new FollowedLog(subject), BYTES_PER_LOG)
  const log = await followed.update(fetch)
  cache.set(name, followed, Math.min(estimateBytes(log), cache.sizeMax * COUNTED_SHARE_MAX))
  return log
}
