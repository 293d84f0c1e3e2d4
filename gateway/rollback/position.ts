/**
 * Notices that the gateway's folder or database is older than what the gateway has acknowledged.
 *
 * The position is a counter in the gateway's data, which rises soon after any change. It is always
 * stored here first and at the custodian second, so no crash or takeover leaves the custodian
 * ahead. At a start, a higher count at the custodian therefore proves a rollback. While the gateway
 * runs, it compares the stored count and the rows that it wrote since with its memory.
 */
import { toHex } from '../../primitives/bytes.ts'
import { errorCode } from '../../primitives/error.ts'
import type { GatewayContext } from '../core/context.ts'
import { NO_PATIENTS } from '../core/lifetime.ts'
import { Refusal } from '../core/refusal.ts'
import type { Table } from '../database/storage.ts'
import { finishesWithin, once } from './once.ts'

interface StoredPosition {
  readonly count: number
  /** When the last rollback was noticed. */
  readonly wentBackMs?: number
  /** What the rollback lost has yet to be restored from the network. */
  readonly isRebuilding?: boolean
}

/** A change to these stores is answered only after the custodian has the new position. */
const COUNTED_AT_ONCE = /^(?:oauth-grants|connections|invitations|wallet-copies|unsent-marks)$/
/** These stores hold the gateway's bookkeeping, and nothing that it has acknowledged. */
const NOT_COUNTED = /^(?:mark|addresses$|mail-(?:place|queue|outbox)$|served-copies$)/
const CUSTODIAN_WAIT_MS = 1_000
const RECENT_LIMITS = { rowsMax: 64, valueBytesMax: 65_536 } as const

const CODE = 'GATEWAY_DATA_OLD'
export const WENT_BACK = "the gateway's data went back in time"

export class Position {
  /** Set once the data has gone back under this context, whose caches no longer match it. */
  refusal: Refusal | undefined
  readonly #context: GatewayContext
  /** The first rows that were written since the count last rose, each with a way to read it. */
  readonly #recentRows = new Map<string, () => Promise<unknown>>()
  #stored: StoredPosition = { count: 0 }
  #hasChanged = false
  /** The count that the custodian has. Undefined before the comparison. */
  #reportedCount: number | undefined
  #compareOnce: (() => Promise<void>) | undefined

  constructor(context: GatewayContext) {
    this.#context = context
  }

  get wentBackMs(): number | undefined {
    return this.#stored.wentBackMs
  }

  get isRebuilding(): boolean {
    return this.#stored.isRebuilding === true
  }

  /** Reads the position, and begins to watch writes. Call it before any other store is opened. */
  async load(): Promise<void> {
    this.#context.watchTable = (name, table) =>
      NOT_COUNTED.test(name) ? table : this.#watchTable(name, table)
    this.#stored = await this.#read()
  }

  /**
   * Lets `require` compare the position with the custodian's. That registers this gateway there, so
   * call it only once the data is known to be the institution's.
   */
  allowComparison(): void {
    this.#compareOnce ??= once(async () => {
      const custodianCount = await this.#reportCount(this.#stored.count)
      if (custodianCount > this.#stored.count)
        await this.notice('the custodian has seen later changes')
      // Both sides continue from a count above any that either has had.
      await this.#save(() => ({ count: custodianCount + 1 }))
      this.#reportedCount = await this.#reportCount(custodianCount + 1)
    })
  }

  /**
   * Checks for a rollback, so that `wentBackMs` is up to date. The first call needs the custodian.
   */
  async require(): Promise<void> {
    await this.#compareOnce?.()
    await this.requireIntact()
  }

  /** Throws a 503 if the data has gone back since the start. It costs one read. */
  async requireIntact(): Promise<void> {
    const { count } = this.#stored
    if (this.refusal) throw this.#startRefusing()
    if (count === 0) return
    const hasCountFallen = (await this.#read()).count < count
    if (hasCountFallen) throw this.#startRefusing()
  }

  /** Reports a rollback, and remembers that the rebuilding is due. */
  async notice(reason: string): Promise<void> {
    this.#context.logger.error({ code: CODE, reason }, WENT_BACK)
    await this.#save(() => ({ wentBackMs: Date.now(), isRebuilding: true }))
  }

  endRebuilding(): Promise<void> {
    return this.#save(() => ({ isRebuilding: false }))
  }

  /** Checks the data, raises the count if the data has changed, and tells the custodian. */
  async advance(): Promise<void> {
    // Before the comparison, a rising count could overtake the custodian's and hide a rollback, so
    // until then we only check.
    if (this.#reportedCount === undefined) return this.requireIntact()
    await this.#context.locks.run('advancing the position', async () => {
      if (!this.#hasChanged) return this.requireIntact()
      this.#hasChanged = false
      const rows = [...this.#recentRows]
      await this.#save(({ count }) => ({ count: count + 1 }))
      for (const [row, read] of rows) {
        // The read throws if the row has vanished, which is a rollback.
        await read()
        if (this.#recentRows.get(row) === read) this.#recentRows.delete(row)
      }
    })
    if (this.#reportedCount < this.#stored.count)
      this.#reportedCount = await this.#reportCount(this.#stored.count)
  }

  /** Calls `advance`, but neither fails nor hangs while the custodian is down. */
  async tryToAdvance(): Promise<void> {
    await finishesWithin(CUSTODIAN_WAIT_MS, this.advance()).catch((error: unknown) =>
      this.#context.logger.debug({ code: errorCode(error) }, 'the position will be told later'),
    )
  }

  /**
   * Gives up after a rollback under a running gateway. Makes sure that the next start notices. With
   * a database, it ends this gateway's term as the active one, so that start follows at once.
   */
  async handOver(): Promise<void> {
    // A volume that was only away for a while has lost nothing, so we look again first.
    const rows = await Promise.allSettled([...this.#recentRows.values()].map((read) => read()))
    const { count } = this.#stored
    const hasLostRow = rows.some(({ status }) => status === 'rejected')
    // A higher count at the custodian is what makes the next start notice.
    if (hasLostRow || (await this.#read()).count < count) await this.#reportCount(count + 1)
    this.#context.term?.end(this.refusal)
  }

  /** Wraps a table, to note its changes and to detect a recent row that has vanished. */
  #watchTable(name: string, table: Table): Table {
    const rowName = (id: Uint8Array): string => `${name} ${toHex(id)}`
    const get = async (id: Uint8Array): Promise<Uint8Array | undefined> => {
      const entryBeforeRead = this.#recentRows.get(rowName(id))
      const found = await table.get(id)
      // A write during the read may have deleted the row, so only an unchanged entry counts.
      const mustExist =
        entryBeforeRead !== undefined && entryBeforeRead === this.#recentRows.get(rowName(id))
      if (mustExist && !found) throw this.#startRefusing()
      return found
    }
    /** Writes the row, or deletes it if there is no value, and notes that the data has changed. */
    const putOrDelete = async (id: Uint8Array, value?: Uint8Array): Promise<void> => {
      if (this.refusal) throw this.refusal
      this.#recentRows.delete(rowName(id))
      await (value ? table.put(id, value) : table.delete(id))
      if (value && this.#hasRoomToWatch(value)) this.#recentRows.set(rowName(id), () => get(id))
      this.#hasChanged = true
      if (COUNTED_AT_ONCE.test(name)) await this.tryToAdvance()
    }
    return {
      get,
      put: putOrDelete,
      delete: putOrDelete,
      entries: (onDamaged) => table.entries(onDamaged),
    }
  }

  /** Whether a new row is small enough, and the recent rows few enough, to read it again later. */
  #hasRoomToWatch(value: Uint8Array): boolean {
    return (
      value.length <= RECENT_LIMITS.valueBytesMax && this.#recentRows.size < RECENT_LIMITS.rowsMax
    )
  }

  /** Sets and logs `refusal`, unless it is set already, and returns it. */
  #startRefusing(): Refusal {
    const { term, logger } = this.#context
    const message = `${WENT_BACK} while it ran; ${term ? 'try again' : 'restart the gateway'}`
    if (this.refusal === undefined) logger.error({ code: CODE }, message)
    this.refusal ??= new Refusal(503, CODE, message)
    return this.refusal
  }

  /** Sends a count to the custodian, and returns the highest that it has received. */
  async #reportCount(count: number): Promise<number> {
    const gateway = this.#context.secret('position')
    const keep = [{ name: gateway, revision: count, value: new Uint8Array(0) }]
    const { custodian } = this.#context.institution
    // `newer` has the custodian's entry only if its revision is higher than the one that we sent.
    const { newer } = await custodian.gatewayMark({ gateway, keep })
    return newer[0]?.revision ?? count
  }

  async #read(): Promise<StoredPosition> {
    const store = await this.#context.store<StoredPosition>('mark', NO_PATIENTS)
    return (await store.get('position')) ?? { count: 0 }
  }

  /** Applies a change to the position, first in the store and then in memory. */
  #save(change: (stored: StoredPosition) => Partial<StoredPosition>): Promise<void> {
    return this.#context.locks.run('saving the position', async () => {
      // Writing over an older count would destroy the evidence of a rollback, so we check first.
      await this.requireIntact()
      const changed = { ...this.#stored, ...change(this.#stored) }
      const store = await this.#context.store<StoredPosition>('mark', NO_PATIENTS)
      await store.put('position', changed)
      this.#stored = changed
    })
  }
}
