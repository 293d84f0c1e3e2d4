/** Holds a node's alert log, and keeps the metric of its own institution up to date. */
import { readerOf } from '../../contracts/index.ts'
import { nodes } from '../../contracts/membership/tables.ts'
import { repeat } from '../../host/repeat.ts'
import { ALERT_KINDS } from '../../primitives/access-alerts.ts'
import type { Logger, MetricsRegister } from '../../primitives/ports.ts'
import { HOUR_MS } from '../../primitives/time.ts'
import type { Alert } from '../../rpc/shapes/alert.ts'
import type { WorldState } from '../../state/world/world-state.ts'
import type { TrailRows } from '../trail/trail-rows.ts'
import { AlertLog } from './alert-log.ts'
import { createAlertMetrics } from './metrics.ts'

const SCHEDULE = { firstMs: 0, intervalMs: 10_000, retryMs: 10_000 }

export interface AlertParts {
  readonly world: Pick<WorldState, 'height' | 'view'>
  readonly clock: { nowMs(): number }
  readonly config: { readonly node: number }
}

export class AlertService {
  readonly log: AlertLog
  readonly #parts: AlertParts
  readonly #logger: Logger
  readonly #metrics: ReturnType<typeof createAlertMetrics>
  readonly #stop = new AbortController()
  #running: Promise<void> | undefined

  constructor(
    parts: AlertParts,
    { rows, logger, metrics }: { rows: TrailRows; logger: Logger; metrics: MetricsRegister },
  ) {
    this.#logger = logger
    this.#parts = parts
    this.#metrics = createAlertMetrics(metrics)
    this.log = new AlertLog(parts.world, rows, this.#stop.signal)
  }

  start(): void {
    const failure = 'the alerts for the privacy officer could not be counted'
    const context = { signal: this.#stop.signal, logger: this.#logger, failure }
    this.#running ??= repeat(SCHEDULE, context, () => this.#measure())
  }

  async stop(): Promise<void> {
    this.#stop.abort()
    await this.#running
  }

  async #measure(): Promise<void> {
    const { world, config, clock } = this.#parts
    const member = readerOf(world.view()).get(nodes, config.node)?.member
    if (member === undefined) return
    const alerts: Alert[] = []
    let after = await this.log.heightBefore(member, clock.nowMs() - HOUR_MS)
    for (let more = true; more;) {
      const page = await this.log.page(member, after)
      alerts.push(...page.items)
      after = page.height
      more = page.more
    }
    for (const kind of ALERT_KINDS)
      this.#metrics.recent.set(alerts.filter((each) => each.kind === kind).length, { kind })
  }
}
