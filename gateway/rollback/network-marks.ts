/**
 * Remembers on the network what no older copy of the gateway's data may undo, such as the end of an
 * invitation (ADR 0106). A mark has a name and may have a value, and is never changed or removed.
 *
 * Both its record id and its key are derived from the name, so a mark tells nothing to anyone who
 * lacks the name or the gateway's key. Features ask for a mark each time they use what it would
 * end. That holds even if the rollback itself goes unnoticed.
 */
import { resultOf } from '../../client/failed-call.ts'
import type { Institution } from '../../institution/core/institution.ts'
import { toHex, utf8Bytes } from '../../primitives/bytes.ts'
import { errorCode } from '../../primitives/error.ts'
import { sha256 } from '../../primitives/hash.ts'
import { hmacSha256 } from '../../primitives/hmac.ts'
import { retry } from '../../primitives/async/retry.ts'
import type { GatewayContext } from '../core/context.ts'
import { NO_PATIENTS } from '../core/lifetime.ts'
import { chartLock } from '../core/locks.ts'
import { Refusal } from '../core/refusal.ts'
import type { Store } from '../core/store.ts'
import { listMarks, markRecord, mayOpen, storeMarks, UNREAD_WAIT_MS } from './mark-entries.ts'
import { finishesWithin, once } from './once.ts'
import { seal, unseal } from './sealed.ts'

const SEND = { waitMs: 10_000, confirmMs: 5_000, pauseMs: 2_000, marksMax: 256 } as const
const VALUE_BYTES_MAX = 1024 * 1024
const OWN_CHART = { listMarks, mayOpen, storeMarks }

export class NetworkMarks {
  readonly #context: GatewayContext
  /**
   * The marks' record ids in hex. Only the active gateway adds marks, so the chart is listed once.
   */
  readonly #knownRecords = new Set<string>()
  /** Record id → sealed value, as in the store `unsent-marks`. */
  readonly #unsent = new Map<string, string>()
  /**
   * Loads `#knownRecords`. Undefined in a context that does none of a gateway's work, such as a
   * standby's.
   */
  #loadExisting: (() => Promise<void>) | undefined
  /** Record id → when its value first failed to open, oldest first, for those that still fail. */
  readonly #unreadSinceMs = new Map<string, number>()
  readonly #chart: typeof OWN_CHART

  constructor(context: GatewayContext, chart = OWN_CHART) {
    this.#context = context
    this.#chart = chart
  }

  /**
   * Prepares `has` and `read`. It opens no store, so a command can call it beside a running
   * gateway.
   */
  connect(): void {
    const { institution, signal } = this.#context
    this.#loadExisting = once(async () => {
      for (const record of await this.#chart.listMarks(institution, signal))
        this.#knownRecords.add(record)
    })
  }

  /** Reads the marks that were not sent before the last stop, and starts sending. */
  async start(): Promise<void> {
    this.connect()
    const store = await this.#store()
    for await (const [record, sealed] of store.entries()) {
      this.#knownRecords.add(record)
      this.#unsent.set(record, sealed)
    }
    this.#context.every('storing marks on the network', SEND.pauseMs, () => this.#sendUnsent())
  }

  /** Whether the mark exists. The first call needs a node, and no call needs the custodian. */
  async has(name: string): Promise<boolean> {
    await this.#loadExisting?.()
    return this.#knownRecords.size > 0 && this.#knownRecords.has(toHex(this.#deriveRecordId(name)))
  }

  /** Whether this institution's client finds the mark. Its node may be behind, so nothing is cached. */
  async isListedBy(institution: Institution, name: string): Promise<boolean> {
    const records = await this.#chart.listMarks(institution, this.#context.signal)
    return records.includes(toHex(this.#deriveRecordId(name)))
  }

  /** Reads a mark's value. Returns undefined if there is no such mark, or its value is lost. */
  async read<T>(name: string): Promise<T | undefined> {
    if (!(await this.has(name))) return undefined
    const record = this.#deriveRecordId(name)
    const sealed = this.#unsent.get(toHex(record)) ?? (await this.#fetchSealed(record))
    return unseal<T>(this.#deriveKey(name), record, sealed)
  }

  /** Fetches a sealed value, which is empty if it is lost. Throws a 503 while it may still turn up. */
  async #fetchSealed(record: Uint8Array): Promise<string> {
    const { institution } = this.#context
    const id = toHex(record)
    const { custodian } = institution
    const [found] = await custodian.readHeld({ records: [record], isContent: true })
    const mayBecomeReadable =
      found === undefined && (await this.#chart.mayOpen(institution, record))
    if (!mayBecomeReadable) {
      this.#unreadSinceMs.delete(id)
      return new TextDecoder().decode(found?.bytes)
    }
    if (!this.#unreadSinceMs.has(id)) this.#unreadSinceMs.set(id, performance.now())
    // The wait counts from the oldest failure of any mark. Otherwise each lost value would delay
    // the rebuilding after a rollback again.
    const [oldestMs] = this.#unreadSinceMs.values()
    if (performance.now() - oldestMs! < UNREAD_WAIT_MS)
      throw new Refusal(503, 'GATEWAY_UNAVAILABLE', 'newer data cannot be read yet; try again')
    return ''
  }

  /**
   * Adds a mark. The mark is in force when this returns, and as a rule on the network. In an outage
   * it is sent later, because ending somebody's access must not wait for the custodian. Call
   * `confirm` before telling a person that the ending is done.
   */
  async add(name: string, value: unknown = null): Promise<void> {
    if (this.#loadExisting === undefined) return
    const id = this.#deriveRecordId(name)
    const record = toHex(id)
    if (!this.#knownRecords.has(record)) {
      const sealed = seal(this.#deriveKey(name), id, value)
      const store = await this.#store()
      await store.put(record, sealed)
      this.#knownRecords.add(record)
      this.#unsent.set(record, sealed)
    }
    await this.#trySending(SEND.waitMs)
  }

  /**
   * Throws a 503 unless the marks added so far are on the network, or its protocol has no room for
   * them. It covers all marks, because a repeated request no longer finds what it has ended.
   */
  async confirm(): Promise<void> {
    const unsentBefore = [...this.#unsent.keys()]
    const hasFinished = await this.#trySending(SEND.confirmMs)
    if (hasFinished) return
    // Marks that were added during the wait are not this caller's concern.
    if (!unsentBefore.some((record) => this.#unsent.has(record))) return
    const message = 'the change is in force, but the network has not recorded it yet; try again'
    throw new Refusal(503, 'GATEWAY_UNAVAILABLE', message)
  }

  /** Sends the unsent marks, and returns whether that ended in time and without an error. */
  #trySending(waitMs: number): Promise<boolean> {
    return finishesWithin(waitMs, this.#sendUnsent()).catch((error: unknown) => {
      this.#context.logger.warn({ code: errorCode(error) }, 'a mark is not on the network yet')
      return false
    })
  }

  /** Stores the unsent marks on the network in batches. They stay queued if it has no room. */
  async #sendUnsent(): Promise<void> {
    if (this.#unsent.size === 0) return
    const { institution, locks, signal } = this.#context
    await locks.run(chartLock(toHex(institution.client.signer().id)), async () => {
      while (this.#unsent.size > 0) {
        const marks = [...this.#unsent].slice(0, SEND.marksMax)
        const isStored = await retry(() => this.#chart.storeMarks(institution, marks, signal), {
          when: (error) => resultOf(error) === 'CHART_CHANGED',
          attempts: 5,
        })
        if (!isStored) return
        for (const [record] of marks) {
          const store = await this.#store()
          await store.delete(record)
          this.#unsent.delete(record)
        }
      }
    })
  }

  #deriveRecordId(name: string): Uint8Array {
    const context = this.#context
    return markRecord(context.institution.client.signer().id, sha256(this.#deriveKey(name)))
  }

  #deriveKey(name: string): Uint8Array {
    return hmacSha256(this.#context.secret('network marks'), utf8Bytes(name))
  }

  #store(): Promise<Store<string>> {
    return this.#context.store('unsent-marks', { ...NO_PATIENTS, bytesMax: VALUE_BYTES_MAX })
  }
}
