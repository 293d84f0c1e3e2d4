/** Metrics of the gateway. Paths can name a patient, so no label comes from the request. */
import type { FastifyInstance } from 'fastify'
import type { MetricsRegister } from '../primitives/ports.ts'

const DURATION_BUCKETS = [0.01, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 10, 60]

/** Returns the function that makes a listener count its responses. */
export function createGatewayMetrics(register: MetricsRegister) {
  const requests = register.counter(
    'stele_gateway_requests_total',
    'Responses of the portal and the FHIR API, by class of HTTP status',
    ['listener', 'status'],
  )
  const duration = register.histogram(
    'stele_gateway_request_duration_seconds',
    'Time from a request to the end of its response',
    DURATION_BUCKETS,
    ['listener'],
  )
  return (app: FastifyInstance, listener: 'portal' | 'fhir'): void => {
    // A series must exist at 0 for Prometheus to see its first increase.
    for (const status of ['2xx', '3xx', '4xx', '5xx']) requests.inc({ listener, status }, 0)
    app.addHook('onResponse', async (_request, reply) => {
      requests.inc({ listener, status: `${Math.floor(reply.statusCode / 100)}xx` })
      duration.observe(reply.elapsedTime / 1000, { listener })
    })
  }
}

export function createLeaseMetrics(register: MetricsRegister) {
  const active = register.gauge(
    'stele_gateway_active',
    '1 if this gateway holds the lease in the database',
  )
  const eligible = register.gauge(
    'stele_gateway_eligible',
    '1 if this gateway itself reaches a node and the custodian, as a takeover needs',
  )
  return ({ isActive, isHealthy }: { isActive: boolean; isHealthy: boolean }): void => {
    active.set(Number(isActive))
    eligible.set(Number(isHealthy))
  }
}

/**
 * Wraps a register so that gauges become NaN when `signal` aborts, and stale values raise no alert.
 */
export function gaugesUntil(register: MetricsRegister, signal: AbortSignal): MetricsRegister {
  const resets = new Map<string, () => void>()
  signal.addEventListener('abort', () => resets.forEach((reset) => reset()))
  return {
    counter: (...args) => register.counter(...args),
    histogram: (...args) => register.histogram(...args),
    gauge(name, ...rest) {
      const gauge = register.gauge(name, ...rest)
      return {
        set(value, labels) {
          resets.set(JSON.stringify([name, labels]), () => gauge.set(NaN, labels))
          if (!signal.aborted) gauge.set(value, labels)
        },
      }
    },
  }
}
