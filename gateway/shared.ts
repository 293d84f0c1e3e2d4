/**
 * Assembles a gateway that shares a database with others. Its listeners relay every request to the
 * gateway that has the lease, which may be this one.
 *
 * A term is one unbroken time with the lease. Each gets a new context and new services.
 */
import type { HealthCheck } from '../institution/core/health-checks.ts'
import { loadValidator } from '../interop/validation/validate.ts'
import { followAddresses } from './core/addresses.ts'
import { Availability } from './core/availability.ts'
import { GatewayContext, type ContextParts } from './core/context.ts'
import { labellerOf } from './core/labeller.ts'
import { createListener, createRelayedApp, listen } from './core/listener.ts'
import { OutageReading } from './core/outage-reading.ts'
import { Term } from './database/lease.ts'
import type { Table } from './database/storage.ts'
import { parametersOf } from './fhir/search/parameters.ts'
import { gatewayHealth } from './health.ts'
import { createGatewayMetrics, createLeaseMetrics, gaugesUntil } from './metrics.ts'
import { serveMllp } from './mllp/listener.ts'
import { servicesOf, startWork, type WorkOptions } from './work.ts'
import { startFailover, type Activate, type Handlers } from './failover/failover.ts'
import { fencedInstitution } from './core/fence.ts'
import { answerFrames, forwardFrames, forwardHttp } from './failover/forward.ts'

const STANDBY_CHECK_MS = 2_000
const doNothing = async (): Promise<undefined> => {}
const EMPTY_TABLE: Table = {
  get: doNothing,
  put: doNothing,
  delete: doNothing,
  async *entries() {},
}

/** Finds mistakes in the configuration and loads the large modules, before a takeover needs them. */
async function rehearseTerm(
  { config }: GatewayContext,
  parts: ContextParts,
  { addOns }: WorkOptions,
): Promise<void> {
  // A rehearsal, with no data and in a term that is over, so that it has no effect.
  const endedTerm = new Term('', BigInt64Array.of(0n))
  const institution = fencedInstitution(parts.institution, endedTerm)
  const storage = { has: async () => false, open: async () => EMPTY_TABLE }
  const context = new GatewayContext(config, { ...parts, institution, storage })
  await context.stop()
  await followAddresses(context)
  labellerOf(context)
  for (const { listener, errors, serve } of servicesOf(config, addOns))
    await serve(createRelayedApp(listener, errors), context)
  if (config.mllp) await import('./feed/pipeline.ts')
  if (config.fhir === undefined) return
  await Promise.all([
    loadValidator(),
    parametersOf('Patient'),
    import('./fhir/write/http/single.ts'),
  ])
}

/** Returns the function that starts the background work and the services for one term. */
function createActivator(
  config: GatewayContext['config'],
  parts: ContextParts,
  options: WorkOptions,
): Activate {
  const { metrics, addOns } = options
  return async ({ term, storage }, undoAtTermEnd) => {
    const institution = fencedInstitution(parts.institution, term)
    const context = new GatewayContext(config, { ...parts, institution, term, storage })
    undoAtTermEnd.defer(() => context.stop())
    const health = await startWork(
      context,
      { ...options, metrics: gaugesUntil(metrics, term.signal) },
      undoAtTermEnd,
    )
    const handlers: Handlers = {
      ...(config.mllp && { mllp: answerFrames(context), 'mllp-as': answerFrames(context) }),
      health: (_request, response) =>
        context.spawn('a probe', async () => {
          response.end(JSON.stringify(await health()))
        }),
    }
    for (const { name, listener, errors, serve } of servicesOf(config, addOns)) {
      const app = createRelayedApp(listener, errors)
      undoAtTermEnd.defer(() => app.close())
      await serve(app, context)
      await app.ready()
      handlers[name] = app.routing
    }
    return handlers
  }
}

/** Starts the listeners and the failover, and returns the function that checks the gateway's health. */
export async function serveShared(
  local: GatewayContext,
  parts: ContextParts,
  options: WorkOptions,
  undo: AsyncDisposableStack,
): Promise<() => Promise<HealthCheck[]>> {
  const { config } = local
  const { metrics, addOns } = options
  const activate = createActivator(config, parts, options)
  await rehearseTerm(local, parts, options)
  const { lease, relay, health } = await startFailover(local, activate, undo)
  const updateLeaseMetrics = createLeaseMetrics(metrics)
  const noDataFolder = undefined
  local.service(Availability).start(noDataFolder)
  local.service(OutageReading).start()
  local.every('checking this gateway', STANDBY_CHECK_MS, async () => {
    const failed = (await gatewayHealth(local)).filter(({ ok }) => !ok)
    if (lease.isHealthy && failed.length > 0) local.logger.warn({ failed }, 'checks have failed')
    lease.isHealthy = failed.length === 0
    updateLeaseMetrics({ isActive: lease.view.deadline !== undefined, isHealthy: lease.isHealthy })
  })
  const measureRequests = createGatewayMetrics(metrics)
  for (const { name, listener, errors } of servicesOf(config, addOns)) {
    const app = createListener(config, listener, errors)
    undo.defer(() => app.close())
    measureRequests(app, name)
    forwardHttp(app, name, relay, local)
    await listen(app, listener)
  }
  if (config.mllp) undo.defer(await serveMllp(local, config.mllp, forwardFrames(relay)))
  return health
}
