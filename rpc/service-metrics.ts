/** Metrics that the custodian and the gateway share. */
import type { MetricsRegister } from '../primitives/ports.ts'
import type { Check } from './readiness.ts'

/** Returns the function to call before each scrape. */
export function createServiceMetrics(register: MetricsRegister) {
  const info = register.gauge(
    'stele_service_info',
    'Always 1; the labels give the service, `custodian` or `gateway`, and its version',
    ['service', 'version'],
  )
  const passing = register.gauge(
    'stele_service_check_ok',
    "1 while this check of the service's /readyz passes",
    ['service', 'check'],
  )
  return (service: string, version: string, checks: readonly Check[]): void => {
    info.set(1, { service, version })
    for (const { name, ok } of checks) passing.set(Number(ok), { service, check: name })
  }
}
