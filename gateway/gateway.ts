/** The gateway process: the portal and the FHIR API of one institution, on separate listeners. */
import { join } from 'node:path'
import { loadCustodianConfig } from '../custodian-api/config/config.ts'
import type { HealthCheck } from '../institution/core/health-checks.ts'
import { operatorKeyTask } from '../institution/core/operator-rotation.ts'
import { takeLock } from '../host/lock.ts'
import { sizeLogCache } from '../client/charts/log-cache.ts'
import { logCacheBytes } from '../institution/charts/log-cache-size.ts'
import { openInstitution } from '../institution/core/institution.ts'
import { SteleError } from '../primitives/error.ts'
import { noMetrics, type Logger, type MetricsRegister } from '../primitives/ports.ts'
import { retry } from '../primitives/async/retry.ts'
import type { GatewayConfig } from './config/config.ts'
import type { GatewayAddOn } from './core/add-on.ts'
import { GatewayContext } from './core/context.ts'
import { createListener, listen } from './core/listener.ts'
import { gatewayKeyOf } from './database/key.ts'
import { createGatewayMetrics } from './metrics.ts'
import { serveMllp } from './mllp/listener.ts'
import { servicesOf, startWork } from './work.ts'

export { gatewayKeyOf }

export interface Gateway {
  /**
   * The process's context. With a database, use none of its stores: each term has its own context.
   */
  readonly context: GatewayContext
  health(): Promise<HealthCheck[]>
  stop(): Promise<void>
}

export interface GatewayParts {
  readonly passphrase: string
  readonly logger: Logger
  readonly metrics?: MetricsRegister
  readonly addOns: readonly GatewayAddOn[]
}

/** Unlocks the master key, and waits for a database that is not running yet. */
const awaitKey = (config: GatewayConfig, passphrase: string, logger: Logger): Promise<Uint8Array> =>
  retry(() => gatewayKeyOf(config, passphrase), {
    pauseMs: 2_000,
    when(error) {
      const isTemporary = error instanceof SteleError && error.retryable
      if (!config.database || !isTemporary) return false
      logger.warn({ reason: error.message }, 'waiting for the database')
      return true
    },
  })

/**
 * Starts a gateway, and resolves once it listens. Its node and custodian need not be running yet.
 */
export async function startGateway(
  config: GatewayConfig,
  { passphrase, logger, metrics = noMetrics, addOns }: GatewayParts,
): Promise<Gateway> {
  const undo = new AsyncDisposableStack()
  const stop = (): Promise<void> => undo.disposeAsync()
  try {
    const custodian = loadCustodianConfig(config.file(config.custodian))
    const otherMembers = config.institutions.filter(({ member }) => member !== custodian.member)
    const nodes = otherMembers.map(({ node }) => node)
    const institution = await openInstitution(custodian, passphrase, nodes, { silenceMs: 6_000 })
    sizeLogCache(institution.client, logCacheBytes('gateway'))
    undo.defer(() => institution.close())
    const masterKey = await awaitKey(config, passphrase, logger)
    if (!config.database) undo.defer(await takeLock(join(config.file(config.dataDir), 'lock')))
    const parts = { institution, rpc: custodian.rpc, masterKey, logger }
    const context = new GatewayContext(config, parts)
    undo.defer(() => context.stop())
    const rotationContext = { client: institution.client, logger, signal: context.signal }
    context.repeat(operatorKeyTask({ config: custodian, passphrase }, rotationContext))
    const options = { metrics, addOns }
    if (config.database) {
      const { serveShared } = await import('./shared.ts')
      return { context, health: await serveShared(context, parts, options, undo), stop }
    }
    const health = await startWork(context, options, undo)
    const measureRequests = createGatewayMetrics(metrics)
    for (const { name, listener, errors, serve } of servicesOf(config, addOns)) {
      const app = createListener(config, listener, errors)
      undo.defer(() => app.close())
      measureRequests(app, name)
      await serve(app, context)
      await listen(app, listener)
    }
    if (config.mllp !== undefined) undo.defer(await serveMllp(context, config.mllp))
    return { context, health, stop }
  } catch (error) {
    await stop()
    throw error
  }
}
