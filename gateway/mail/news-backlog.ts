/**
 * Keeps the charts that have changed and whose reader has not been told yet. A reader has one entry
 * for each chart, however often that changes. The entries stay out of `MailQueue`, so that their
 * number cannot slow a warning down.
 */
import { DAY_MS } from '../../primitives/time.ts'
import type { GatewayContext } from '../core/context.ts'
import type { Store } from '../core/store.ts'
import { once } from '../rollback/once.ts'

export interface ChartReader {
  /** The account of this hospital that has asked for news, in hex. */
  readonly account: string
  /** The chart: her own, or that of someone for whom she acts. */
  readonly subject: string
}

export interface WaitingChart extends ChartReader {
  /** Only blocks above this height can hold news for her. */
  readonly after: number
  /** When the entry is next looked at. */
  readonly dueMs: number
  readonly untilMs: number
}

/** Returns the entry that is to wait on, or undefined if the matter is settled. */
export type Settle = (waiting: WaitingChart) => Promise<WaitingChart | undefined>

const KEPT_MS = 30 * DAY_MS

export class NewsBacklog {
  readonly #context: GatewayContext
  readonly #dueMsByKey = new Map<string, number>()

  readonly #load = once(async (): Promise<void> => {
    const onDamaged = (): void => this.#context.logger.error({}, 'a queued e-mail is damaged')
    const store = await this.store()
    for await (const [key, { dueMs }] of store.entries(onDamaged)) this.#dueMsByKey.set(key, dueMs)
  })

  constructor(context: GatewayContext) {
    this.#context = context
  }

  /** Notes a change above block `after`. An entry that waits already covers it. */
  async add({ account, subject }: ChartReader, after: number): Promise<void> {
    await this.#load()
    const key = `${account} ${subject}`
    const store = await this.store()
    await store.exclusive(key, async () => {
      if (this.#dueMsByKey.has(key)) return
      const dueMs = Date.now()
      await this.#write(key, { account, subject, after, dueMs, untilMs: dueMs + KEPT_MS })
    })
  }

  /** Lists the keys of the entries that are due, the longest waiting first. */
  async listDue(): Promise<string[]> {
    await this.#load()
    const nowMs = Date.now()
    return [...this.#dueMsByKey]
      .filter(([, dueMs]) => dueMs <= nowMs)
      .sort(([, a], [, b]) => a - b)
      .map(([key]) => key)
  }

  /** Handles an entry under its lock, so that a change during that time makes a new entry. */
  async settle(key: string, settle: Settle): Promise<void> {
    const store = await this.store()
    await store.exclusive(key, async () => {
      const waiting = await store.get(key)
      const isLive = waiting !== undefined && waiting.untilMs > Date.now()
      await this.#write(key, isLive ? await settle(waiting) : undefined)
    })
  }

  /** Puts off an entry that could not be handled. A restart ends this wait. */
  postpone(key: string, waitMs: number): void {
    if (this.#dueMsByKey.has(key)) this.#dueMsByKey.set(key, Date.now() + waitMs)
  }

  /** Returns the time for which the most overdue entry has been due. */
  delayMs(): number {
    const nowMs = Date.now()
    return [...this.#dueMsByKey.values()].reduce((most, dueMs) => Math.max(most, nowMs - dueMs), 0)
  }

  store(): Promise<Store<WaitingChart>> {
    return this.#context.store<WaitingChart>('mail-news', {
      patientsOf: ({ account, subject }) => [account, subject],
      expiresAt: ({ untilMs }) => untilMs,
      remove: (key) => this.settle(key, async () => undefined),
    })
  }

  async #write(key: string, waiting: WaitingChart | undefined): Promise<void> {
    const store = await this.store()
    if (waiting === undefined) {
      await store.delete(key)
      this.#dueMsByKey.delete(key)
    } else {
      await store.put(key, waiting)
      this.#dueMsByKey.set(key, waiting.dueMs)
    }
  }
}
