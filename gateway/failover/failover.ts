/**
 * One of several gateways on a database: it relays every request, and works while it has the lease.
 *
 * A term is one unbroken time with the lease, during which this gateway is the active one.
 */
import { once } from 'node:events'
import type { RequestListener } from 'node:http'
import type { AddressInfo, Socket } from 'node:net'
import { json } from 'node:stream/consumers'
import type { Client } from 'pg'
import { PROBE_MS, type HealthCheck } from '../../institution/core/health-checks.ts'
import { errorCode, SteleError } from '../../primitives/error.ts'
import { poll } from '../../primitives/async/retry.ts'
import type { GatewayContext } from '../core/context.ts'
import { interruptOn, openPool, settingsOf } from '../database/connection.ts'
import { Lease, type Term } from '../database/lease.ts'
import { withDatabase } from '../database/rows.ts'
import { databaseStorage, type Storage } from '../database/storage.ts'
import { createRelayServer, Relay, type Service } from './relay.ts'

export type Handlers = Partial<Record<Service, RequestListener>>

/** Starts the work of one term, and leaves in `undo` what stops it. */
export type Activate = (
  parts: { term: Term; storage: Storage },
  undo: AsyncDisposableStack,
) => Promise<Handlers>

const HEALTH_MS_MAX = 2 * PROBE_MS
/** A full database still renews the lease, so a refused write counts for this long. */
const DISK_FULL = { state: '53100', shownMs: 30_000 } as const

/**
 * Opens the relay, competes for the lease, and calls `activate` for each term that this gateway
 * wins. It resolves once any gateway is active. The stores of `local` must not be used.
 */
export async function startFailover(
  local: GatewayContext,
  activate: Activate,
  undo: AsyncDisposableStack,
) {
  const { config, logger } = local
  const psk = local.secret('relay')
  const database = settingsOf(config)
  let ownTerm: { term: Term; handlers: Promise<Handlers> } | undefined
  const server = createRelayServer(psk, async (id, service) => {
    // A request is served only in the term that it names, and only while that term lasts.
    const { term, handlers } = ownTerm ?? {}
    const handle = term?.id === id ? (await handlers)![service] : undefined
    term?.require()
    return handle ?? Promise.reject(new Error('not served here'))
  })
  const { host = await addressTowardsDatabase(local), port = 0 } = config.relay ?? {}
  await once(server.listen({ host, port }), 'listening').catch((cause: unknown) => {
    const details = { host, port, reason: errorCode(cause) }
    const message = 'the gateway could not open the port of its relay'
    throw new SteleError({ code: 'GATEWAY_LISTEN_FAILED', message, details, cause })
  })
  undo.defer(() => server.close().closeAllConnections())

  let diskFullUntilMs = 0
  /** Starts the work of a term that this gateway has won, and stops it when the term ends. */
  function beginTerm(term: Term): void {
    const work = new AsyncDisposableStack()
    // Each term has its own connections, since those of the last may hang.
    const handlers = openPool(database).then((pool) => {
      work.defer(() => pool.end())
      // Otherwise a commit that hangs would keep the gateway from stopping.
      interruptOn(term.signal, pool)
      return activate({ term, storage: databaseStorage(pool, term) }, work)
    })
    ownTerm = { term, handlers }
    const started = handlers.then(
      () => logger.info({}, 'this gateway is now the active one'),
      (error: unknown) => {
        logger.error({ code: errorCode(error) }, 'this gateway could not take over')
        term.end(error)
      },
    )
    term.signal.addEventListener('abort', () => {
      // At once, so that no caller gets an answer from work that the fence has broken.
      server.closeAllConnections()
      const { message: reason, details } = term.signal.reason as SteleError
      if (details['reason'] === DISK_FULL.state) diskFullUntilMs = Date.now() + DISK_FULL.shownMs
      logger.warn({ reason }, 'this gateway is no longer the active one')
      local.spawn('ending a term', () => started.then(() => work.disposeAsync()))
    })
  }

  const isWildcard = host === '0.0.0.0' || host === '::'
  const address = {
    host: config.relay?.announce ?? (isWildcard ? await addressTowardsDatabase(local) : host),
    port: (server.address() as AddressInfo).port,
  }
  const lease = new Lease(
    { database, leaseMs: 1000 * (database.leaseSeconds ?? 3), ...address },
    beginTerm,
  )
  lease.watchers.add(() => {
    const { failure: reason } = lease.view
    if (reason !== undefined) logger.warn({ reason }, 'waiting for the database')
  })
  const relay = new Relay(psk, lease)
  undo.defer(() => lease.stop().finally(() => relay.close()))
  // Wait until some gateway is active. If it is this one and its work fails to start, the start
  // fails too, unless the cause was only a lost lease or database.
  await poll(async () => lease.view.holder, { until: Boolean, pauseMs: 20 })
  await ownTerm?.handlers.catch((error: unknown) => {
    if (!/^GATEWAY_(?:INTERRUPTED|DATABASE_UNAVAILABLE)$/.test(errorCode(error) ?? '')) throw error
  })
  return { lease, relay, health: () => checkHealth(lease, relay, Date.now() < diskFullUntilMs) }
}

const addressTowardsDatabase = ({ config }: GatewayContext): Promise<string> =>
  withDatabase(config, async ({ pool }) => {
    const client = await pool.connect()
    client.release()
    return ((client as unknown as Client).connection.stream as Socket).localAddress ?? '127.0.0.1'
  })

/** Checks the database, and fetches the active gateway's checks, since requests depend on those. */
async function checkHealth(
  lease: Lease,
  relay: Relay,
  isDiskFull: boolean,
): Promise<HealthCheck[]> {
  const requestOptions = { waitMs: PROBE_MS, signal: AbortSignal.timeout(HEALTH_MS_MAX) }
  const { checks, fault } = await relay
    .send('health', requestOptions)
    .then(async (response) => ({ checks: (await json(response)) as HealthCheck[], fault: '' }))
    .catch(({ message }: Error) => ({ checks: [], fault: `: ${message}` }))
  const { holder, deadline } = lease.view
  const failure = lease.view.failure ?? (isDiskFull ? 'its disk is full' : undefined)
  const holderAddress = holder ? `${holder.host} port ${holder.port}` : 'none'
  // Only the holder of the lease has a deadline.
  const active = deadline ? 'this gateway' : holderAddress
  return [
    { name: 'database', ok: failure === undefined, text: failure ?? 'responds' },
    { name: 'active', ok: fault === '', text: active + fault },
    ...checks,
  ]
}
