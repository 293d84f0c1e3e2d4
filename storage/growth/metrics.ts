/** The metrics of a service's stores. */
import type { MetricsRegister } from '../../primitives/ports.ts'

const LABELS = ['service', 'store']

export const createStoreMetrics = (metrics: MetricsRegister) => ({
  timeLeft: metrics.gauge(
    'stele_store_time_left_seconds',
    'Time until the store reaches its limit or its disk is full; NaN while not known, +Inf without growth',
    LABELS,
  ),
  bytes: metrics.gauge(
    'stele_store_size_bytes',
    'Size of the store when it was last measured; NaN before that',
    LABELS,
  ),
  growth: metrics.gauge(
    'stele_store_daily_growth_bytes',
    'Present growth of the store in a day; NaN while not known',
    LABELS,
  ),
})
