/**
 * Measures a service's stores and their disks, keeps the history, and warns before one is full.
 *
 * The days left need only a disk's free space and the size of a store that has a limit, which that
 * store counts itself. Neither costs more in a larger store. Walks through the other folders only
 * show which store grows, and get rarer as their files get more.
 */
import type { Logger, MetricsRegister } from '../../primitives/ports.ts'
import { DAY_MS } from '../../primitives/time.ts'
import { withMeasurement } from './estimate.ts'
import { DAYS_LEFT, forecastOf, freeBytesFor, NO_HISTORY } from './forecast.ts'
import { readHistory, writeHistory } from './forecast.ts'
import type { Forecast, History, ServiceStores, Store, StoreHistory } from './forecast.ts'
import { createStoreMetrics } from './metrics.ts'
import { walkFolder } from './walk.ts'

const PASS_MS = 10 * 60_000
/** The wait after a walk. A million files are thus measured every 14 hours. */
const WALK_PAUSE = { msMin: DAY_MS / 4, msPerEntry: 50, msMax: 7 * DAY_MS }
/** A warning that lasts is logged this often. */
const LOG_MS = DAY_MS / 24

export interface WatchParts {
  readonly logger: Logger
  readonly metrics: MetricsRegister
  readonly signal: AbortSignal
  /** The size of a store with a limit, or undefined while that store does not know it. */
  readonly countedBytes?: (store: Store) => number | undefined
  readonly nowMs?: () => number
  readonly freeBytes?: typeof freeBytesFor
}

/** Measures each store in turn, so that one failure hides no other store. Returns the failures. */
async function tryEach(
  stores: readonly Store[],
  measure: (store: Store) => Promise<void>,
): Promise<unknown[]> {
  const failures: unknown[] = []
  for (const store of stores) await measure(store).catch((error: unknown) => failures.push(error))
  return failures
}

export class GrowthWatch {
  readonly #watched: ServiceStores
  readonly #parts: Required<WatchParts>
  readonly #gauges: ReturnType<typeof createStoreMetrics>
  readonly #loggedAtMs = new Map<string, number>()
  #history: History | undefined

  constructor(watched: ServiceStores, parts: WatchParts) {
    this.#watched = watched
    this.#parts = { countedBytes: () => {}, nowMs: Date.now, freeBytes: freeBytesFor, ...parts }
    this.#gauges = createStoreMetrics(parts.metrics)
  }

  /** The tasks for the service's `Tasks`. A long walk must not delay the forecast. */
  get background() {
    const schedule = { firstMs: 0, intervalMs: PASS_MS, retryMs: PASS_MS }
    return [
      { schedule, pass: () => this.forecast(), failure: "the stores' growth was not recorded" },
      {
        schedule: { ...schedule, firstMs: PASS_MS / 2 },
        pass: () => this.walk(),
        failure: 'the size of a store was not measured',
      },
    ].map((task) => ({ ...task, level: 'warn' as const }))
  }

  /** Measures what is cheap, and reports each store's days. */
  async forecast(): Promise<void> {
    const { dataDir, stores } = this.#watched
    const { countedBytes, freeBytes, nowMs } = this.#parts
    const isFirst = this.#history === undefined
    const history = (this.#history ??= await readHistory(dataDir))
    const failures = await tryEach(stores, async (store) => {
      const free = await freeBytes(store)
      const before = history[store.name] ?? NO_HISTORY
      const disk = free === undefined ? [] : withMeasurement(before.disk, -free, nowMs())
      const bytes = store.limit && countedBytes(store)
      const after = { ...(bytes === undefined ? before : this.#withSize(before, bytes)), disk }
      history[store.name] = after
      this.#report(store, forecastOf(store, after, free, nowMs()))
    })
    // The file is written last, so that a full disk is still reported. A start writes none, because
    // the service may yet find that the folder is the wrong one.
    if (!isFirst) await writeHistory(dataDir, history)
    if (failures.length > 0) throw failures[0]
  }

  /** Measures the folders that are due. The next forecast saves their sizes. */
  async walk(): Promise<void> {
    const { nowMs, signal } = this.#parts
    const history = this.#history
    if (history === undefined) return
    const failures = await tryEach(this.#watched.stores, async ({ name, folder, limit }) => {
      if (limit !== undefined || folder === undefined) return
      const waitMs = (history[name]?.nextWalkMs ?? 0) - nowMs()
      // A longer wait than any pause comes from a clock that was wrong.
      if (waitMs > 0 && waitMs <= WALK_PAUSE.msMax) return
      // A walk that fails waits too.
      history[name] = { ...(history[name] ?? NO_HISTORY), nextWalkMs: nowMs() + WALK_PAUSE.msMin }
      const { bytes, entries } = await walkFolder(folder, signal)
      const pauseMs = Math.max(WALK_PAUSE.msMin, entries * WALK_PAUSE.msPerEntry)
      const nextWalkMs = nowMs() + Math.min(pauseMs, WALK_PAUSE.msMax)
      history[name] = { ...this.#withSize(history[name] ?? NO_HISTORY, bytes), nextWalkMs }
    })
    if (failures.length > 0) throw failures[0]
  }

  #withSize(before: StoreHistory, bytes: number): StoreHistory {
    return { ...before, bytes, sizes: withMeasurement(before.sizes, bytes, this.#parts.nowMs()) }
  }

  /** Sets a store's metrics, and logs if it is soon full. */
  #report({ name: store }: Store, { bytes, bytesPerDay, nearest }: Forecast): void {
    const labels = { service: this.#watched.service, store }
    this.#gauges.timeLeft.set((nearest.days ?? NaN) * (DAY_MS / 1000), labels)
    this.#gauges.bytes.set(bytes ?? NaN, labels)
    this.#gauges.growth.set(bytesPerDay ?? NaN, labels)

    if (nearest.days === undefined || nearest.days >= DAYS_LEFT.warn) return
    const nowMs = this.#parts.nowMs()
    if (Math.abs(nowMs - (this.#loggedAtMs.get(store) ?? -Infinity)) < LOG_MS) return
    this.#loggedAtMs.set(store, nowMs)
    const daysLeft = Math.floor(nearest.days)
    this.#parts.logger[nearest.days < DAYS_LEFT.urgent ? 'error' : 'warn'](
      { event: 'store-filling', store, daysLeft, bound: nearest.name },
      'this store will soon be full; run stele doctor',
    )
  }
}
