/** Metrics of the alerts for the privacy officer. */
import type { MetricsRegister } from '../../primitives/ports.ts'

export function createAlertMetrics(register: MetricsRegister) {
  return {
    recent: register.gauge(
      'stele_access_alerts',
      "Alerts raised in the last hour about access to this institution's patients",
      ['kind'],
    ),
  }
}
