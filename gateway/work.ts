/** What only one of an institution's gateways does at a time: the services and the background jobs. */
import type { FastifyInstance } from 'fastify'
import type { HealthCheck } from '../institution/core/health-checks.ts'
import type { MetricsRegister } from '../primitives/ports.ts'
import { idleReadersTask } from './auth/idle-readers.ts'
import { NewKeys } from './auth/new-keys.ts'
import { Clients } from './clients/clients.ts'
import { GatewayMark } from './clients/mark.ts'
import type { GatewayConfig } from './config/config.ts'
import type { GatewayAddOn } from './core/add-on.ts'
import { followAddresses } from './core/addresses.ts'
import { Availability } from './core/availability.ts'
import type { GatewayContext } from './core/context.ts'
import { OutageReading } from './core/outage-reading.ts'
import { OwnDeparture } from './core/own-departure.ts'
import { Sweeper } from './core/sweeper.ts'
import { FeedQueue } from './feed/queue.ts'
import { watchFeed } from './feed/statistics.ts'
import { serveFhir } from './fhir-routes.ts'
import { AliasRecovery } from './fhir/alias-recovery.ts'
import { EARLY_ERRORS } from './fhir/http.ts'
import { gatewayHealth } from './health.ts'
import { startMail } from './mail/work.ts'
import { servePortal } from './portal-routes.ts'
import { Leaving } from './portal/handover/leaving.ts'
import { lastOpenedHeight } from './portal/openings/store.ts'
import { isAnnouncedRecovery } from './portal/recovery/announced.ts'
import { LockLog } from './portal/recovery/lock-log.ts'
import { StaffRenewals } from './portal/staff/staff-renewals.ts'
import { WalletCopyStore } from './portal/invitations/wallet-copy-store.ts'
import { NetworkMarks } from './rollback/network-marks.ts'
import { Position } from './rollback/position.ts'

const REBUILD_PAUSE_MS = 2_000

const SERVICES = [
  { name: 'portal', serve: servePortal, errors: {} },
  { name: 'fhir', serve: serveFhir, errors: EARLY_ERRORS },
] as const

/** Lists the HTTP services that are configured. Each refuses requests while the data is lost. */
export const servicesOf = (config: GatewayConfig, addOns: readonly GatewayAddOn[]) =>
  SERVICES.flatMap((service) => {
    const listener = config[service.name]
    const serve = (app: FastifyInstance, context: GatewayContext): Promise<void> => {
      app.addHook('preHandler', async () => context.service(GatewayMark).requireData())
      return service.serve(app, context, addOns)
    }
    return listener ? { ...service, serve, listener } : []
  })

export interface WorkOptions {
  readonly metrics: MetricsRegister
  readonly addOns: readonly GatewayAddOn[]
}

/**
 * Rebuilds from the network what a rollback has lost. Each step also runs when a request needs it.
 * The gateway is not ready until all are done.
 */
async function rebuild(context: GatewayContext): Promise<void> {
  const position = context.service(Position)
  const hasClients = context.service(Clients).registrations.size > 0
  if (hasClients || position.isRebuilding) await context.service(GatewayMark).followClientMarks()
  if (!position.isRebuilding) return
  await context.service(AliasRecovery).complete()
  await context.service(WalletCopyStore).rebuild()
  await position.endRebuilding()
  context.logger.info({}, 'the gateway has rebuilt its ids, clients and recovery codes')
}

/**
 * Starts the background work, and returns the function that checks its health. With a database, it
 * runs at each takeover, on a new context.
 */
export async function startWork(
  context: GatewayContext,
  { metrics }: WorkOptions,
  undo: AsyncDisposableStack,
): Promise<() => Promise<HealthCheck[]>> {
  const { config } = context
  const mark = context.service(GatewayMark)
  const position = context.service(Position)
  await mark.start()
  undo.defer(() => position.tryToAdvance())
  await context.service(NetworkMarks).start()
  context.service(AliasRecovery).start()
  context.every('rebuilding after a rollback', REBUILD_PAUSE_MS, () => rebuild(context))
  context.service(Sweeper).start()
  await followAddresses(context)
  await context.service(Leaving).start()
  await context.service(OwnDeparture).start()
  // A broken list must stop the start. Without lists, the labeller loads on first use.
  if (config.labelLists.length > 0) {
    const { labellerOf } = await import('./core/labeller.ts')
    labellerOf(context)
  }
  context.service(Availability).start(config.database ? undefined : config.file(config.dataDir))
  context.service(OutageReading).start()
  context.repeat(idleReadersTask(context))
  context.service(NewKeys).start()
  context.service(StaffRenewals).watch(metrics)
  startMail(context, metrics, {
    isAnnounced: (notice) => isAnnouncedRecovery(context, notice),
    announceLock: (notice) => context.service(LockLog).announce(notice),
    findSeenHeight: (account, subject, purpose) =>
      lastOpenedHeight(context, account, subject, purpose),
  })
  undo.defer(await watchFeed(context, metrics))
  context.service(FeedQueue).start(metrics)
  return async () => {
    // Only `writes` fails, so that a load balancer still lets patients see who keeps their records.
    const { refusal } = context.service(OwnDeparture)
    if (refusal !== undefined) return [{ name: 'writes', ok: false, text: refusal.message }]
    const [checks] = await Promise.all([gatewayHealth(context), position.tryToAdvance()])
    return [...checks, ...mark.faults()]
  }
}
