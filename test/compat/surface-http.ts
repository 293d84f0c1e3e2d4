/**
 * Lists the HTTP routes of a checkout, and its gateway's methods and configuration keys. It starts
 * the real listeners on loopback and records what they register. No ledger runs behind them.
 */
import { subscribe, unsubscribe } from 'node:diagnostics_channel'
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { mock } from 'node:test'
import type { FastifyInstance } from 'fastify'
import { configureGateways } from '../../cli/demo/sample-gateways.ts'
import { createNetwork } from '../../cli/devnet/create-network.ts'
import { createLogger } from '../../host/logger.ts'
import { systemClock } from '../../host/system.ts'
import { KEYSTORE_TEST_COST } from '../../keystore/keystore.ts'
import { noMetrics } from '../../primitives/ports.ts'
import { importFrom } from './release.ts'
import { input, path, present, schemaEntries, type Entry } from './surface-items.ts'

const logger = createLogger('error')
const UNSIGNED = new Error('the call has no signature')

export async function httpEntries(checkout: string): Promise<Entry[]> {
  const routes = new Map<FastifyInstance, string[]>()
  const record = ({ fastify }) => {
    routes.set(fastify, [])
    fastify.addHook('onRoute', ({ method, url }) => {
      for (const verb of [method].flat()) routes.get(fastify)!.push(`${verb} ${url}`)
    })
  }
  const routesAt = (listener: string, port: number): Entry[] =>
    [...routes]
      .filter(([app]) => (app.server.address() as AddressInfo | null)?.port === port)
      .flatMap(([, list]) => list)
      // Fastify adds a HEAD route to each GET route, and the names of assets change with each build.
      .filter((route) => !/^HEAD |^GET \/assets\//.test(route))
      // The name of a path parameter is private.
      .map((route) => present('http', listener, route.replaceAll(/:\w+/g, '{}')))

  subscribe('fastify.initialization', record)
  const servers = await nodeListeners(checkout)
  try {
    const rpc = Number(new URL(await servers.rpc.start()).port)
    const admin = Number(new URL(await servers.admin.start()).port)
    return [
      ...routesAt('node', rpc),
      ...routesAt('admin', admin),
      ...(await gatewayEntries(checkout, { rpc, admin }, routesAt)),
    ]
  } finally {
    unsubscribe('fastify.initialization', record)
    await Promise.all([servers.rpc.stop(), servers.admin.stop()])
  }
}

/** The node, the custodian and the gateway share the class of the admin listener. */
async function nodeListeners(checkout: string) {
  const { RpcServer } = await importFrom(checkout, 'rpc/server.ts')
  const { HealthServer } = await importFrom(checkout, 'rpc/health.ts')
  const { examplePorts } = await importFrom(checkout, 'test/rpc/example-ports.ts')
  const parts = { logger, metrics: noMetrics, clock: systemClock, version: '0' }
  return {
    rpc: new RpcServer({ port: 0 }, { ...parts, ports: examplePorts() }),
    admin: new HealthServer({ port: 0 }, { logger, probe: { checks: () => [] } }),
  }
}

async function gatewayEntries(
  checkout: string,
  ports: { rpc: number; admin: number },
  routesAt: (listener: string, port: number) => Entry[],
): Promise<Entry[]> {
  const { buildPortalIfChanged } = await importFrom(checkout, 'host/portal-build.ts')
  const { gatewayKeyOf, startGateway } = await importFrom(checkout, 'gateway/gateway.ts')
  const { gatewayConfigSchema, loadGatewayConfig } = await importFrom(
    checkout,
    'gateway/config/config.ts',
  )
  const { PortalApi } = await importFrom(checkout, 'gateway/core/api.ts')
  const { gatewayAddOns } = await importFrom(checkout, 'test/helpers/networks/add-ons.ts')
  await buildPortalIfChanged()
  const directory = mkdtempSync(join(tmpdir(), 'stele-surface-'))
  // `signed` also registers its method through `open`.
  const open = mock.method(PortalApi.prototype, 'open')
  mock.method(PortalApi.prototype, 'signerOf', () => Promise.reject(UNSIGNED))
  try {
    const { members } = await createNetwork({
      network: 'surface',
      kind: 'development',
      directory,
      members: [{ name: 'hospital', node: { host: '127.0.0.1', p2p: 1, ...ports } }],
      timeMs: Date.now(),
      cost: KEYSTORE_TEST_COST,
    })
    const { folder, passphraseFile } = members[0]!
    await configureGateways([folder], undefined)
    const config = loadGatewayConfig(join(folder, 'gateway.yaml'))
    mkdirSync(config.file(config.portal.samples))
    writeFileSync(join(config.file(config.portal.samples), 'people.json'), '[]')
    const passphrase = readFileSync(passphraseFile, 'utf8').trim()
    await gatewayKeyOf(config, passphrase, KEYSTORE_TEST_COST)
    const addOns = await gatewayAddOns()
    const gateway = await startGateway(config, { passphrase, logger, addOns })
    const routes = ['portal', 'fhir'].flatMap((name) => routesAt(name, config[name].port))
    const methods: Entry[] = []
    try {
      for (const {
        arguments: [name, schema, answer],
      } of open.mock.calls) {
        // A method needs a signature if an empty call gets as far as checking one.
        const error = await (async () => answer({}, { headers: {} }))().catch((cause) => cause)
        methods.push(
          present('gateway', name),
          input(path('gateway', name, 'signature'), error === UNSIGNED),
          ...schemaEntries(path('gateway', name, 'params'), schema, 'input'),
        )
      }
    } finally {
      await gateway.stop()
    }
    const keys = schemaEntries(path('config', 'gateway'), gatewayConfigSchema, 'input')
    return [...routes, ...methods, ...keys]
  } finally {
    mock.restoreAll()
    rmSync(directory, { recursive: true })
  }
}
