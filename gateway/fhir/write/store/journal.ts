/** Remembers a transaction that changes several charts until all of them have changed. */
import { randomUUID } from 'node:crypto'
import type { Authorship } from '../../../../client/packs/descriptor.ts'
import type { PlannedResource } from '../../../../interop/fhir/import/plan.ts'
import { DAY_MS } from '../../../../primitives/time.ts'
import type { GatewayContext } from '../../../core/context.ts'
import type { Store } from '../../../core/store.ts'

export interface ChartChange {
  /** In hex. */
  readonly account: string
  readonly resources: readonly PlannedResource[]
  /** Absent in the entries of release 0.2.0. */
  readonly by?: Authorship
}

/** Stores what a chart still lacks of a change. */
type Replay = (change: ChartChange) => Promise<void>

interface Entry {
  readonly atMs: number
  readonly charts: readonly (Omit<ChartChange, 'resources'> & {
    readonly resources: readonly (Omit<PlannedResource, 'bytes'> & { readonly text: string })[]
  })[]
}

const ENTRY_BYTES_MAX = 400 * 1024 * 1024
/** An entry holds patient data, so it is not kept for ever. */
const RETENTION_MS = 7 * DAY_MS

export class Journal {
  readonly #context: GatewayContext
  /** Entries whose request is still at work. */
  readonly #running = new Set<string>()
  /** Whether the store may hold an interrupted transaction. It is true at the start. */
  #mayHaveWork = true

  constructor(context: GatewayContext) {
    this.#context = context
  }

  /**
   * Keeps the changes on disk while `task` stores them. If `task` fails or the process ends,
   * `replayInterrupted` stores the changes later.
   */
  async runJournalled<T>(changes: readonly ChartChange[], task: () => Promise<T>): Promise<T> {
    const store = await this.#open()
    const key = randomUUID()
    const charts = changes.map(({ resources, ...chart }) => ({
      ...chart,
      resources: resources.map(({ bytes, ...rest }) => {
        return { ...rest, text: Buffer.from(bytes).toString() }
      }),
    }))
    this.#running.add(key)
    try {
      await store.put(key, { atMs: Date.now(), charts })
      const result = await task()
      await store.delete(key)
      return result
    } catch (error) {
      this.#mayHaveWork = true
      throw error
    } finally {
      this.#running.delete(key)
    }
  }

  /** Stores what is left of interrupted transactions. Throws if one must be tried again. */
  async replayInterrupted(replay: Replay): Promise<void> {
    if (!this.#mayHaveWork) return
    this.#mayHaveWork = false
    const failures: unknown[] = []
    const recordFailure = (error: unknown): void => {
      failures.push(error)
    }
    try {
      const store = await this.#open()
      for await (const [key, entry] of store.entries()) {
        if (!this.#running.has(key))
          await this.#replay(store, key, entry, replay).catch(recordFailure)
      }
    } catch (error) {
      recordFailure(error)
    }
    if (failures.length === 0) return
    this.#mayHaveWork = true
    throw failures[0]
  }

  /**
   * Replays one entry and deletes it. If a chart fails, its change stays, and the error is thrown.
   */
  async #replay(
    store: Store<Entry>,
    key: string,
    { atMs, charts }: Entry,
    replay: Replay,
  ): Promise<void> {
    if (Date.now() - atMs > RETENTION_MS) {
      this.#context.logger.error({}, 'an interrupted FHIR transaction was given up after a week')
      return store.delete(key)
    }
    const changes = charts.map(({ resources, ...chart }) => ({
      ...chart,
      resources: resources.map(({ text, ...rest }) => {
        return { ...rest, bytes: new TextEncoder().encode(text) }
      }),
    }))
    const failures = new Map<number, unknown>()
    for (const [at, change] of changes.entries())
      await replay(change).catch((error: unknown) => failures.set(at, error))
    if (failures.size > 0) {
      // What is in a chart by now can be erased there, so keep only the failed changes here.
      const failedCharts = charts.filter((_, at) => failures.has(at))
      if (failedCharts.length < charts.length) await store.put(key, { atMs, charts: failedCharts })
      throw [...failures.values()][0]
    }
    await store.delete(key)
    this.#context.logger.info({ charts: charts.length }, 'finished an interrupted FHIR transaction')
  }

  #open(): Promise<Store<Entry>> {
    return this.#context.store<Entry>('transactions', {
      bytesMax: ENTRY_BYTES_MAX,
      patientsOf: ({ charts }) => charts.map(({ account }) => account),
      without: (entry, ended) => ({
        ...entry,
        charts: entry.charts.filter(({ account }) => !ended.hasPatient(account)),
      }),
    })
  }
}
