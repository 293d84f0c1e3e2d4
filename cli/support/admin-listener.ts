/** The health and metrics listener of the custodian and the gateway. */
import { resolve } from 'node:path'
import { resolveFiles } from '../../host/tls-config.ts'
import type { AdminConfig } from '../../host/admin-config.ts'
import { watchCertificates } from '../../host/certificate-expiry.ts'
import { Tasks } from '../../host/tasks.ts'
import { certificateChecks, ServerTls } from '../../host/tls.ts'
import { tokenCheck } from '../../host/token.ts'
import { STELE_VERSION } from '../../host/version.ts'
import { noMetrics, type Logger, type MetricsRegister } from '../../primitives/ports.ts'
import type { Check } from '../../rpc/readiness.ts'
import { createServiceMetrics } from '../../rpc/service-metrics.ts'
import { singleStore } from '../../storage/growth/forecast.ts'
import { GrowthWatch } from '../../storage/growth/watch.ts'
import type { Running } from './lifecycle.ts'

export interface Service extends Running {
  health(): Promise<readonly Check[]>
}

export interface AdminSettings {
  readonly name: 'custodian' | 'gateway'
  /** Without it nothing listens. */
  readonly admin: AdminConfig | undefined
  /** The configuration file, to which the paths in `admin` are relative. */
  readonly path: string
  readonly statusTokenFile: string | undefined
  /** The folder whose growth is watched. A gateway with a database has none. */
  readonly dataDir?: string | undefined
  readonly logger: Logger
  /** It may wait for ever before it starts, which must raise no alert. */
  readonly standby?: boolean | undefined
}

/** Call it once the service holds the lock of its folder. */
function watchGrowth({ name, dataDir, logger }: AdminSettings, metrics: MetricsRegister): Tasks {
  const tasks = new Tasks(logger)
  if (dataDir === undefined) return tasks
  const parts = { logger, metrics, signal: tasks.signal }
  tasks.repeat(...new GrowthWatch(singleStore(name, dataDir), parts).background)
  return tasks
}

/**
 * Opens the listener, then starts the service, so that a taken port leaves nothing running. Checks
 * run only when a probe asks, and probes that overlap share one run.
 */
export async function startMonitored<S extends Service>(
  settings: AdminSettings,
  start: (metrics: MetricsRegister) => Promise<S>,
): Promise<{ readonly service: S; readonly metrics?: string } & Running> {
  const { name, admin, path, statusTokenFile, logger, standby } = settings
  if (admin === undefined) {
    watchCertificates(logger, noMetrics)
    const alone = await start(noMetrics)
    const growth = watchGrowth(settings, noMetrics)
    return { service: alone, stop: () => growth.stop().then(() => alone.stop()) }
  }
  const [{ HealthServer }, { PrometheusRegister }] = await Promise.all([
    import('../../rpc/health.ts'),
    import('../../rpc/metrics-register.ts'),
  ])
  const register = new PrometheusRegister({ processMetrics: 'basic' })
  watchCertificates(logger, register)
  const show = createServiceMetrics(register)
  let service: S | undefined
  let running: Promise<readonly Check[]> | undefined
  let phase: string | undefined = standby ? 'standing by' : 'starting'
  const checks = async (): Promise<readonly Check[]> => {
    const mode = { name: 'mode', ok: phase === undefined, text: phase ?? 'normal' }
    if (service === undefined || !mode.ok) return [mode]
    running ??= service.health().finally(() => (running = undefined))
    return [mode, ...certificateChecks(), ...(await running)]
  }
  const file = (relative: string): string => resolve(path, '..', relative)
  const tls = admin.tls && new ServerTls('admin', resolveFiles(admin.tls, file))
  const { host, port, allowInsecure } = admin
  const server = new HealthServer(
    { host, port, allowInsecure },
    {
      probe: {
        checks,
        refresh: async () => show(name, STELE_VERSION, standby && !service ? [] : await checks()),
      },
      register,
      logger,
      https: tls?.options,
      hasToken: tokenCheck(statusTokenFile),
    },
  )
  tls?.keepCurrent(server.app.server)
  const metrics = await server.start()
  const started = await start(register).catch(async (error: unknown) => {
    await server.stop()
    throw error
  })
  ;[service, phase] = [started, undefined]
  const growth = watchGrowth(settings, register)
  const stop = async (): Promise<void> => {
    phase = 'shutting down'
    await growth.stop()
    await started.stop()
    await server.stop()
  }
  return { service: started, metrics, stop }
}
