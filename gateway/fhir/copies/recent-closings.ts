/**
 * The gateway's copy of the network's recent withdrawals, erasures and undos, by chart (ADR 0149).
 * It covers all charts, because a read that is in progress notes its copies only later.
 * Reading the same blocks twice changes nothing, so the stored height may lag.
 *
 * Each of those is called a closing. Together with served-copies.ts, they tell a caller that a
 * record which it was served is gone.
 */
import { isDeepStrictEqual } from 'node:util'
import { errorCode } from '../../../primitives/error.ts'
import type { RpcChartClosings } from '../../../primitives/rpc-types.ts'
import { DAY_MS } from '../../../primitives/time.ts'
import { KeyedLock } from '../../../storage/keyed-lock.ts'
import type { GatewayContext } from '../../core/context.ts'
import { NO_PATIENTS } from '../../core/lifetime.ts'
import { Refusal } from '../../core/refusal.ts'
import type { Store } from '../../core/store.ts'
import { ServedCopies } from './served-copies.ts'

/** For so long after a record was closed, the gateway keeps who was served it. */
export const NOTICE_MS = 90 * DAY_MS
const FOLLOW_PAUSE_MS = 30_000
const CHART_BYTES_MAX = 256 * 1024 * 1024
/** The most that one `custody_closed` call names. */
const RECORDS_PER_CALL = 512
/** A start reads so many blocks again, since a recovery of the chain may have replaced the last. */
const REREAD_BLOCKS = 256

/** A withdrawal, an erasure or an undo, of some records or of a whole chart. */
export type Closing = RpcChartClosings['items'][number]
export type Moment = Pick<Closing, 'height' | 'timeMs'>

/** Returns a function that finds the newest closing of a record. `closings` are oldest first. */
export function newestClosingFinder(
  closings: readonly Closing[],
): (record: string) => Closing | undefined {
  const byRecord = new Map<string, Closing>()
  let ofChart: Closing | undefined
  for (const closing of closings) {
    // Null means the whole chart, so this closing replaces all earlier ones of single records.
    if (closing.records === null) {
      ofChart = closing
      byRecord.clear()
    } else for (const record of closing.records) byRecord.set(record, closing)
  }
  return (record) => byRecord.get(record) ?? ofChart
}

/**
 * Whether `next` only repeats a known closing, and is to be dropped. An announced erasure has a
 * second row when it becomes final. Keeping that would repeat its notice, and show that it was no
 * deletion.
 */
const isRepeatOf = (stored: Closing, next: Closing): boolean =>
  stored.transaction === next.transaction &&
  (stored.height < next.height || isDeepStrictEqual(stored, next))

function refuseOldNode(error: unknown): never {
  if (errorCode(error) !== 'RPC_METHOD_UNKNOWN') throw error
  throw new Refusal(
    503,
    'GATEWAY_UNAVAILABLE',
    "to report deletions, upgrade the institution's node",
  )
}

export class RecentClosings {
  readonly #context: GatewayContext
  readonly #locks = new KeyedLock()
  readonly #charts = new Map<string, { readonly oldestMs: number; readonly newest: Moment }>()
  /** Every closing up to this block is stored. Undefined until the store has been read. */
  #height: number | undefined

  constructor(context: GatewayContext) {
    this.#context = context
  }

  /** Starts to follow the ledger in the background. */
  start(): void {
    this.#context.every('following deletions', FOLLOW_PAUSE_MS, () => this.tend(Date.now()))
  }

  /** Catches up, and forgets what has expired. The node refuses the call if this clock is wrong. */
  async tend(nowMs: number): Promise<void> {
    await this.#context.service(ServedCopies).saveUnsaved()
    await this.catchUp()
    const cursor = await this.#cursor()
    if ((await this.#storedHeight()) !== this.#height) await cursor.put('height', this.#height!)
    const untilMs = nowMs - NOTICE_MS
    for (const [subject, { oldestMs }] of this.#charts)
      if (oldestMs <= untilMs) await this.#exclusive(() => this.#expire(subject, untilMs))
  }

  /** Reads the closings up to `height`, or else all that were committed before the call. */
  catchUp(height = Infinity): Promise<void> {
    return this.#exclusive(async () => {
      this.#height ??= await this.#load()
      const after = this.#height
      if (after >= height) return
      let page = await this.#fetchClosings(after)
      const newestHeight = page.height
      await this.#add(page.items)
      while (page.next !== null) {
        page = await this.#fetchClosings(after, page.next)
        await this.#add(page.items)
      }
      this.#height = newestHeight
    })
  }

  /** Lists the charts whose newest closing passes the test, in the order of their ids. */
  charts(isRecent: (moment: Moment) => boolean): string[] {
    return [...this.#charts]
      .filter(([, { newest }]) => isRecent(newest))
      .map(([subject]) => subject)
      .sort()
  }

  /** Lists a chart's closings, oldest first. */
  async inChart(subject: string): Promise<Closing[]> {
    if (!this.#charts.has(subject)) return []
    return (await this.#store()).get(subject).then(
      (closings) => closings ?? [],
      (error: unknown) => {
        // Forgetting the height makes the next `catchUp` load the store, and repair it.
        if (errorCode(error) === 'KEY_STORE_DAMAGED') this.#height = undefined
        throw error
      },
    )
  }

  /**
   * Asks the node which of these records are withdrawn or erased now. The stored closings cannot
   * tell, because such a record can get a new version.
   */
  async closedAmong(subject: string, records: readonly string[]): Promise<Set<string>> {
    const { institution, signal } = this.#context
    const unasked = [...new Set(records)]
    const closed = new Set<string>()
    while (unasked.length > 0) {
      const params = {
        subject,
        records: unasked.splice(0, RECORDS_PER_CALL),
        consistency: 'linearizable',
      } as const
      const answer = await institution.client.callSigned('custody_closed', params, { signal })
      for (const record of answer.records) closed.add(record)
    }
    return closed
  }

  /** Reads the store, and returns the height from which to go on. The ledger makes up for damage. */
  async #load(): Promise<number> {
    let isDamaged = false
    this.#charts.clear()
    const entries = (await this.#store()).entries(() => {
      isDamaged = true
    })
    for await (const [subject, closings] of entries) this.#index(subject, closings)
    if (isDamaged) return this.#logDamageAndRestart()
    // A first start begins near the newest block, whose height comes with an empty page.
    const height =
      (await this.#storedHeight()) ?? (await this.#fetchClosings(Number.MAX_SAFE_INTEGER)).height
    return Math.max(0, height - REREAD_BLOCKS)
  }

  async #storedHeight(): Promise<number | undefined> {
    return (await this.#cursor()).get('height').catch((error: unknown) => {
      if (errorCode(error) !== 'KEY_STORE_DAMAGED') throw error
      return this.#logDamageAndRestart()
    })
  }

  /** Logs the damage, and returns the height from which all is read again. */
  #logDamageAndRestart(): number {
    this.#context.logger.warn({}, 'the stored deletions are damaged, and are read again')
    return 0
  }

  #fetchClosings(after: number, from?: RpcChartClosings['next']): Promise<RpcChartClosings> {
    const { institution, signal } = this.#context
    const params = { after, ...(from && { from }), consistency: 'linearizable' } as const
    return institution.client
      .callSigned('custody_closings', params, { signal })
      .catch(refuseOldNode)
  }

  /** Stores the closings that are new, each with its chart. */
  async #add(items: readonly Closing[]): Promise<void> {
    for (const [subject, found] of Map.groupBy(items, (each) => each.subject)) {
      const before = await this.inChart(subject)
      const all = [...before]
      for (const next of found) if (!all.some((stored) => isRepeatOf(stored, next))) all.push(next)
      if (all.length > before.length)
        await this.#save(
          subject,
          all.sort((a, b) => a.height - b.height),
        )
    }
  }

  /**
   * Drops a chart's closings up to `untilMs`, and forgets who was served their records, if those
   * are still closed.
   */
  async #expire(subject: string, untilMs: number): Promise<void> {
    const closings = await this.inChart(subject)
    const findNewest = newestClosingFinder(closings)
    const hasExpired = (record: string): boolean => {
      const closing = findNewest(record)
      return closing !== undefined && closing.timeMs <= untilMs
    }
    await this.#context
      .service(ServedCopies)
      .forget(subject, (records) => this.closedAmong(subject, records.filter(hasExpired)))
    await this.#save(
      subject,
      closings.filter(({ timeMs }) => timeMs > untilMs),
    )
  }

  async #save(subject: string, closings: Closing[]): Promise<void> {
    const store = await this.#store()
    if (closings.length > 0) {
      await store.put(subject, closings)
      this.#index(subject, closings)
    } else {
      await store.delete(subject)
      this.#charts.delete(subject)
    }
  }

  #index(subject: string, closings: readonly Closing[]): void {
    const { height, timeMs } = closings.at(-1)!
    this.#charts.set(subject, { oldestMs: closings[0]!.timeMs, newest: { height, timeMs } })
  }

  #exclusive(task: () => Promise<void>): Promise<void> {
    return this.#locks.run('closings', task)
  }

  #store(): Promise<Store<Closing[]>> {
    return this.#context.store('mark-closings', { patientsOf: 'kept', bytesMax: CHART_BYTES_MAX })
  }

  #cursor(): Promise<Store<number>> {
    return this.#context.store('mark-closings-height', NO_PATIENTS)
  }
}
