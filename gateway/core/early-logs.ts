/** The charts that one request reads before it has their locks, so that it need not ask again. */
import type { ChartLog } from '../../client/actions/get-chart-log.ts'
import { readLog } from '../../institution/charts/row-rounds.ts'
import { fromHex } from '../../primitives/bytes.ts'
import type { GatewayContext } from './context.ts'
import { chartLock } from './locks.ts'

/** Other programs take no lock. The ledger refuses a write that they have overtaken. */
const AGE_MS_MAX = 5_000

interface EarlyLog {
  readonly log: Promise<ChartLog | undefined>
  readonly isCurrent: () => boolean
}

export class EarlyLogs {
  /** By account. Undefined after a failure, as for `read`. */
  readonly tagKeys = new Map<string, Promise<Uint8Array | undefined>>()
  readonly #context: GatewayContext
  readonly #reads = new Map<string, EarlyLog>()

  constructor(context: GatewayContext) {
    this.#context = context
  }

  /** Asks the node and the custodian side by side, for a chart that the request is likely to need. */
  expect(account: string): void {
    const tagKey = this.#context.institution.door.tagKey(fromHex(account)).catch(() => undefined)
    this.tagKeys.set(account, tagKey)
    void this.read(account)
  }

  /** Undefined after a failure. The step that needs the chart then asks, and reports its error. */
  read(account: string): Promise<ChartLog | undefined> {
    const known = this.current(account)
    if (known !== undefined) return known
    const { locks, institution } = this.#context
    const isUndisturbed = locks.watch(chartLock(account))
    const untilMs = performance.now() + AGE_MS_MAX
    const log = readLog(institution.client, fromHex(account)).catch(() => undefined)
    const isCurrent = (): boolean => isUndisturbed() && performance.now() < untilMs
    this.#reads.set(account, { log, isCurrent })
    return log
  }

  /** The read, unless a holder of the chart's lock has finished since it began. */
  current(account: string): Promise<ChartLog | undefined> | undefined {
    const read = this.#reads.get(account)
    return read?.isCurrent() ? read.log : undefined
  }
}
