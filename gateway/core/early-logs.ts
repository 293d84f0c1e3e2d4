/**
 * Prefetches chart logs for one write request before it has the charts' locks. A prefetched log
 * stays valid until another holder of the lock finishes, so the write seldom has to ask again.
 */
import type { ChartLog } from '../../client/actions/get-chart-log.ts'
import { failureOf } from '../../client/failed-call.ts'
import type { TombstoneAnswer } from '../../custodian-api/messages/tombstones.ts'
import { readLog } from '../../institution/charts/row-rounds.ts'
import { fromHex } from '../../primitives/bytes.ts'
import type { GatewayContext } from './context.ts'
import { chartLock } from './locks.ts'

/**
 * How long a prefetched log is used. Other programs take no lock, but the ledger refuses a write
 * that they have overtaken.
 */
const AGE_MS_MAX = 5_000

interface EarlyLog {
  readonly log: Promise<ChartLog | undefined>
  tombstones?: Promise<TombstoneAnswer | undefined>
  readonly isCurrent: () => boolean
}

export class EarlyLogs {
  /** The prefetched tag keys, by account. */
  readonly tagKeys = new Map<string, Promise<Uint8Array | undefined>>()
  readonly #context: GatewayContext
  readonly #reads = new Map<string, EarlyLog>()

  constructor(context: GatewayContext) {
    this.#context = context
  }

  /** Asks the node and the custodian side by side, for a chart that the request is likely to need. */
  expect(account: string): void {
    const { custodian } = this.#context.institution
    const subject = fromHex(account)
    const read = this.#begin(account)
    read.tombstones = this.#optional(custodian.tombstones({ kind: 'accounts', value: [subject] }))
    this.tagKeys.set(account, this.#optional(custodian.tagKey(subject)))
  }

  read(account: string): Promise<ChartLog | undefined> {
    return (this.current(account) ?? this.#begin(account)).log
  }

  /**
   * Returns the prefetched read if it is recent, and no holder of the chart's lock has finished
   * since it began. For the present holder, it is then as good as a read under the lock.
   */
  current(account: string): EarlyLog | undefined {
    const read = this.#reads.get(account)
    return read?.isCurrent() ? read : undefined
  }

  #begin(account: string): EarlyLog {
    const { locks, institution } = this.#context
    const isUndisturbed = locks.watch(chartLock(account))
    const untilMs = performance.now() + AGE_MS_MAX
    const log = this.#optional(readLog(institution.client, fromHex(account)))
    const read = { log, isCurrent: () => isUndisturbed() && performance.now() < untilMs }
    this.#reads.set(account, read)
    return read
  }

  /**
   * Turns a failure into undefined. The step that needs the answer asks again, and reports its
   * error.
   */
  #optional<T>(answer: Promise<T>): Promise<T | undefined> {
    return answer.catch((error: unknown) => {
      this.#context.logger.debug(failureOf(error), 'an early read of a chart failed')
      return undefined
    })
  }
}
