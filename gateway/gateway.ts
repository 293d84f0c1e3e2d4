/** The gateway process: the portal and the FHIR API of one institution, on separate listeners. */
import { existsSync, mkdirSync } from 'node:fs'
import { join } from 'node:path'
import type { FastifyInstance } from 'fastify'
import { loadCustodianConfig } from '../custodian/config.ts'
import type { HealthCheck } from '../custodian/health/checks.ts'
import { openMasterKey } from '../custodian/master-key.ts'
import { followOperatorKey } from '../custodian/operator-rotation.ts'
import { takeLock } from '../host/lock.ts'
import { openInstitution } from '../institution/institution.ts'
import type { KdfParameters } from '../keystore/format.ts'
import { noMetrics, type Logger, type MetricsRegister } from '../primitives/ports.ts'
import { Clients } from './clients/clients.ts'
import type { GatewayConfig } from './config/config.ts'
import { followAddresses } from './core/addresses.ts'
import { Availability } from './core/availability.ts'
import { GatewayContext } from './core/context.ts'
import { watchFeed } from './feed/statistics.ts'
import { serveFhir } from './fhir-routes.ts'
import { EARLY_ERRORS } from './fhir/http.ts'
import { gatewayHealth } from './health.ts'
import { createListener, listen } from './core/listener.ts'
import { createGatewayMetrics } from './metrics.ts'
import { serveMllp } from './mllp/listener.ts'
import { servePortal } from './portal-routes.ts'
import { StaffRenewals } from './portal/staff-renewals.ts'

export interface Gateway {
  readonly context: GatewayContext
  health(): Promise<HealthCheck[]>
  stop(): Promise<void>
}

export interface GatewayParts {
  readonly passphrase: string
  readonly logger: Logger
  readonly metrics?: MetricsRegister
}

/** Creates the key file on the first start. */
export function gatewayKeyOf(
  config: GatewayConfig,
  passphrase: string,
  cost?: KdfParameters,
): Promise<Uint8Array> {
  const folder = config.file(config.dataDir)
  if (!existsSync(folder)) mkdirSync(folder, { recursive: true, mode: 0o700 })
  return openMasterKey(join(folder, 'key.json'), passphrase, cost)
}

/** Resolves once it listens. The node and the custodian need not be running yet. */
export async function startGateway(
  config: GatewayConfig,
  { passphrase, logger, metrics = noMetrics }: GatewayParts,
): Promise<Gateway> {
  const undo: (() => Promise<unknown>)[] = []
  const stop = async (): Promise<void> => {
    for (const step of undo.splice(0).reverse()) await step()
  }
  try {
    const custodian = loadCustodianConfig(config.file(config.custodian))
    const others = config.institutions.filter(({ member }) => member !== custodian.member)
    const nodes = others.map(({ node }) => node)
    const institution = await openInstitution(custodian, passphrase, nodes, { silenceMs: 6_000 })
    undo.push(() => institution.close())
    const masterKey = await gatewayKeyOf(config, passphrase)
    undo.push(await takeLock(join(config.file(config.dataDir), 'lock')))
    const parts = { institution, rpc: custodian.rpc, masterKey, logger }
    const context = new GatewayContext(config, parts)
    undo.push(() => context.stop())
    const own = { client: institution.client, logger, signal: context.signal }
    context.spawn('operator key', () => followOperatorKey({ config: custodian, passphrase }, own))
    await followAddresses(context)
    await context.service(Clients).load()
    // A broken list must stop the start. Without lists, the labeller loads on first use.
    if (config.labelLists.length > 0) (await import('./core/labeller.ts')).labellerOf(context)

    context.service(Availability).start(config.file(config.dataDir))
    context.service(StaffRenewals).watch(metrics)
    undo.push(await watchFeed(context, metrics))
    const services = [
      ['portal', config.portal, servePortal],
      ['fhir', config.fhir, serveFhir],
    ] as const
    const measure = createGatewayMetrics(metrics)
    for (const [name, listener, serve] of services) {
      if (listener === undefined) continue
      const app: FastifyInstance = createListener(
        config,
        listener,
        name === 'fhir' ? EARLY_ERRORS : {},
      )
      undo.push(() => app.close())
      measure(app, name)
      await serve(app, context)
      await listen(app, listener)
    }
    if (config.mllp !== undefined) undo.push(await serveMllp(context, config.mllp))
    return { context, health: () => gatewayHealth(context), stop }
  } catch (error) {
    await stop()
    throw error
  }
}
