/** Keeps the metric of recent alerts for the node's own institution up to date. */
import { readerOf } from '../../contracts/index.ts'
import { nodes } from '../../contracts/membership/tables.ts'
import type { Task } from '../../host/tasks.ts'
import { ALERT_KINDS } from '../../primitives/rows/access-alerts.ts'
import type { MetricsRegister } from '../../primitives/ports.ts'
import { HOUR_MS } from '../../primitives/time.ts'
import type { Alert } from '../../rpc/shapes/alert.ts'
import type { WorldState } from '../../state/world/world-state.ts'
import type { AlertLog } from './alert-log.ts'
import { createAlertMetrics } from './metrics.ts'

const SCHEDULE = { firstMs: 0, intervalMs: 10_000, retryMs: 10_000 }

export interface AlertParts {
  readonly world: Pick<WorldState, 'height' | 'view'>
  readonly clock: { nowMs(): number }
  readonly config: { readonly node: number }
}

export function alertMetricsTask(
  { world, config, clock }: AlertParts,
  log: AlertLog,
  metrics: MetricsRegister,
): Task {
  const { recent } = createAlertMetrics(metrics)

  async function pass(): Promise<void> {
    const member = readerOf(world.view()).get(nodes, config.node)?.member
    if (member === undefined) return
    const alerts: Alert[] = []
    let after = await log.heightBefore(member, clock.nowMs() - HOUR_MS)
    for (let more = true; more;) {
      const page = await log.page(member, after)
      alerts.push(...page.items)
      after = page.height
      more = page.more
    }
    for (const kind of ALERT_KINDS)
      recent.set(alerts.filter((each) => each.kind === kind).length, { kind })
  }

  const failure = 'the alerts for the privacy officer could not be counted'
  return { schedule: SCHEDULE, failure, pass }
}
