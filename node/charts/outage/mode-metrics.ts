/** Reports whether the hospital reads its own charts in an outage, for `stele doctor` and Prometheus. */
import type { Task } from '../../../host/tasks.ts'
import type { MetricsRegister } from '../../../primitives/ports.ts'
import type { OutageReads } from './outage-reads.ts'

const SCHEDULE = { firstMs: 0, intervalMs: 1_000, retryMs: 10_000 }

export function createOutageModeMetrics(register: MetricsRegister) {
  return {
    until: register.gauge(
      'stele_outage_reading_until_timestamp_seconds',
      "When the reading of this hospital's own charts ends, or has ended, in the present outage. 0 without an outage, and if it is off",
    ),
    open: register.gauge(
      'stele_outage_reading_open',
      '1 while the network is down and this hospital can read the charts that it keeps',
    ),
  }
}

export function outageMetricsTask(
  reads: Pick<OutageReads, 'status'>,
  metrics: MetricsRegister,
): Task {
  const { until, open } = createOutageModeMetrics(metrics)

  async function pass(): Promise<void> {
    const { reading, untilMs } = await reads.status()
    const isAllowed = reading !== 'off' && reading !== 'removed'
    until.set(isAllowed ? (untilMs ?? 0) / 1000 : 0)
    open.set(Number(reading === 'open'))
  }

  return {
    schedule: SCHEDULE,
    failure: 'the state of reading in an outage could not be reported',
    pass,
  }
}
