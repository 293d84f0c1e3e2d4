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

export function createAccountMetrics(register: MetricsRegister) {
  return {
    claims: register.gauge(
      'stele_account_claims',
      'Unclaimed patient accounts that this institution gave keys to in the last day, since the node started',
    ),
    claimsAlarm: register.gauge(
      'stele_account_claims_alarm',
      '1 while `stele_account_claims` is above `alarms.claimsPerDay`',
    ),
  }
}
