/**
 * Keeps mail work on disk until it is done, so each item is done at least once.
 *
 * Each destination (the node, the SMTP server, another gateway) is served apart from the others. An
 * item that fails waits by itself, behind those that have failed less often, so it blocks no other.
 * While the SMTP server is paused, all of its items wait.
 */
import { LRUCache } from 'lru-cache'
import type { MailPreferences } from '../../client/portal/mail-terms.ts'
import { toHex, utf8Bytes } from '../../primitives/bytes.ts'
import { errorCode } from '../../primitives/error.ts'
import { hmacSha256 } from '../../primitives/hmac.ts'
import { DAY_MS } from '../../primitives/time.ts'
import type { GatewayContext } from '../core/context.ts'
import type { Store } from '../core/store.ts'
import { once } from '../rollback/once.ts'
import type { MailEvent } from './events.ts'
import { backoffMs, type Failure } from './failure.ts'
import { ServerPause } from './server-pause.ts'
import type { MessageKind } from './words.ts'

/** One e-mail to send. It holds the address as queued, so a later change cannot redirect it. */
export interface Letter extends MailPreferences {
  readonly account: string
  readonly address: string
  readonly kind: MessageKind
  readonly code?: string
  /** The name of the hospital that has taken over the account. */
  readonly keeper?: string
  /** The true start of a break-glass that was declared during an outage. */
  readonly outageAtMs?: number
}

export type Work =
  /** An event whose recipients must still be looked up. */
  | { readonly to: 'node'; readonly event: MailEvent }
  | { readonly to: 'member'; readonly event: MailEvent; readonly member: number }
  | { readonly to: 'server'; readonly letter: Letter }

export interface Item {
  readonly work: Work
  /** The erasure of any of these accounts deletes the item. */
  readonly accounts: readonly string[]
  readonly fromMs: number
  readonly untilMs: number
}

export type Perform = (item: Item, key: string) => Promise<Failure | undefined>

/** What is held in memory of an item. */
interface ScheduledItem {
  readonly destination: string
  readonly fromMs: number
  readonly dueMs: number
  readonly failures: number
  /** How many of the failures were 5xx replies to this item. */
  readonly refusals: number
  /** The keyed hash of its address, if the server refuses that. */
  readonly refused?: string | undefined
}

/** The waits of one item, by what has failed. */
export const MAIL_RETRY = {
  destination: { firstMs: 2_000, factor: 2, maxMs: 30_000 },
  item: { firstMs: 2_000, factor: 2, maxMs: 120_000 },
  /** After a 5xx reply to the item. RFC 5321, section 4.5.4.1, asks for at least 30 minutes. */
  refusal: { firstMs: 1_800_000, factor: 2, maxMs: DAY_MS / 2 },
}
const KEPT_MS = 30 * DAY_MS
const LOG_PAUSE_MS = 60_000

export class MailQueue {
  readonly #context: GatewayContext
  readonly #scheduled = new Map<string, ScheduledItem>()
  /** The destinations whose items are being performed now. */
  readonly #draining = new Set<string>()
  readonly #recentlyDone = new LRUCache<string, true>({ max: 4_096 })
  readonly #recentlyLogged = new LRUCache<string, true>({ max: 64, ttl: LOG_PAUSE_MS })
  #perform: Perform | undefined

  readonly #load = once(async (): Promise<void> => {
    const onDamaged = (): void => this.#context.logger.error({}, 'a queued e-mail is damaged')
    const store = await this.store()
    for await (const [key, item] of store.entries(onDamaged)) this.#schedule(key, item)
  })

  constructor(context: GatewayContext) {
    this.#context = context
  }

  /** Queues an item durably, unless one with the same `name` is waiting or was done recently. */
  async add(name: string, given: Pick<Item, 'work' | 'accounts'> & Partial<Item>): Promise<void> {
    const key = this.#keyedHash(name)
    const store = await this.store()
    await store.exclusive(key, async () => {
      if (this.has(name)) return
      const item = { fromMs: Date.now(), untilMs: Date.now() + KEPT_MS, ...given }
      await store.put(key, item)
      const destination = this.#schedule(key, item)
      this.#startDraining(destination)
    })
  }

  has(name: string): boolean {
    const key = this.#keyedHash(name)
    return this.#scheduled.has(key) || this.#recentlyDone.has(key)
  }

  /** Starts on the items that are due. From the first call on, a new item is started at once. */
  async work(perform: Perform): Promise<void> {
    await this.#load()
    this.#perform = perform
    for (const { destination, dueMs } of this.#scheduled.values())
      if (dueMs <= Date.now()) this.#startDraining(destination)
  }

  /** Whether an e-mail is being sent, or is due. */
  hasDueLetter(): boolean {
    return this.#draining.has('server') || this.#nextDue('server') !== undefined
  }

  /** Whether a queued e-mail waits because the server has no mailbox for this address. */
  isRefused(address: string): boolean {
    const hash = this.#keyedHash(address)
    return [...this.#scheduled.values()].some(({ refused }) => refused === hash)
  }

  /** Measures the backlog. Refused addresses are counted apart, as an operator cannot fix them. */
  measure(): { waiting: number; refused: number; oldestMs: number } {
    const deliverable = [...this.#scheduled.values()].filter(({ refused }) => refused === undefined)
    const oldestMs = deliverable.reduce(
      (most, { fromMs }) => Math.max(most, Date.now() - fromMs),
      0,
    )
    return {
      waiting: deliverable.length,
      refused: this.#scheduled.size - deliverable.length,
      oldestMs,
    }
  }

  store(): Promise<Store<Item>> {
    return this.#context.store<Item>('mail-queue', {
      patientsOf: ({ accounts }) => accounts,
      expiresAt: ({ untilMs }) => untilMs,
      remove: (key) => this.#remove(key),
    })
  }

  /** Adds an item to the schedule, and returns its destination. */
  #schedule(key: string, { work, fromMs }: Item): string {
    const destination = work.to === 'member' ? `member ${work.member}` : work.to
    this.#scheduled.set(key, { destination, fromMs, dueMs: fromMs, failures: 0, refusals: 0 })
    return destination
  }

  async #remove(key: string): Promise<void> {
    const store = await this.store()
    await store.delete(key)
    this.#recentlyDone.set(key, true)
    this.#scheduled.delete(key)
  }

  #startDraining(destination: string): void {
    const perform = this.#perform
    if (perform === undefined || this.#draining.has(destination)) return
    this.#draining.add(destination)
    this.#context.spawn('sending e-mail', () =>
      this.#drain(destination, perform).finally(() => this.#draining.delete(destination)),
    )
  }

  /** Performs a destination's items until none is due, or the destination is down or paused. */
  async #drain(destination: string, perform: Perform): Promise<void> {
    while (!this.#context.signal.aborted) {
      const key = this.#nextDue(destination)
      if (key === undefined) return
      let item: Item | undefined
      let failure: Failure | undefined
      try {
        if (await this.#isPaused(destination)) return
        const store = await this.store()
        item = await store.get(key)
        if (item !== undefined && item.untilMs > Date.now()) failure = await perform(item, key)
        if (failure === undefined) await this.#remove(key)
      } catch (error) {
        failure = { of: 'destination', reason: errorCode(error) ?? (error as Error).name }
      }
      if (failure === undefined || this.#context.signal.aborted) continue
      this.#postpone(key, item?.work, failure)
      if (failure.of === 'destination') return
    }
  }

  async #isPaused(destination: string): Promise<boolean> {
    if (destination !== 'server') return false
    return (await this.#context.service(ServerPause).remainingMs()) > 0
  }

  #nextDue(destination: string): string | undefined {
    const nowMs = Date.now()
    // The item that has failed least often goes first, and among equals the oldest.
    const [first] = [...this.#scheduled]
      .filter(([, each]) => each.destination === destination && each.dueMs <= nowMs)
      .sort(([, a], [, b]) => a.failures - b.failures || a.fromMs - b.fromMs)
    return first?.[0]
  }

  /** Schedules a failed item's next attempt, and logs each cause at most once a minute. */
  #postpone(key: string, work: Work | undefined, { of, reason, isPermanent }: Failure): void {
    const before = this.#scheduled.get(key)
    if (before === undefined) return
    const { destination } = before
    const isRefusal = isPermanent === true && of !== 'destination'
    const failures = before.failures + 1
    const refusals = before.refusals + (isRefusal ? 1 : 0)
    const temporary = of === 'destination' ? MAIL_RETRY.destination : MAIL_RETRY.item
    const waitMs = isRefusal
      ? backoffMs(MAIL_RETRY.refusal, refusals)
      : backoffMs(temporary, failures)
    const isBadAddress = of === 'address' && work?.to === 'server'
    const refused = isBadAddress ? this.#keyedHash(work.letter.address) : undefined
    this.#scheduled.set(key, { ...before, dueMs: Date.now() + waitMs, failures, refusals, refused })

    if (this.#recentlyLogged.has(`${destination} ${reason}`)) return
    this.#recentlyLogged.set(`${destination} ${reason}`, true)
    this.#context.logger.warn({ destination, reason }, 'an e-mail was not sent, and stays queued')
  }

  #keyedHash(text: string): string {
    return toHex(hmacSha256(this.#context.secret('mail queue keys'), utf8Bytes(text)))
  }
}
