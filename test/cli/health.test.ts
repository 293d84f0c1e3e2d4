// `stele health` asks real health listeners, which this process runs. test/deploy/image.interop.ts
// runs the command against the services themselves, and freezes them.
import { mkdirSync, utimesSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { checkService } from '../../cli/commands/health/check.ts'
import { freePorts } from '../../cli/devnet/free-ports.ts'
import { createLogger } from '../../host/logger.ts'
import { ServerTls } from '../../host/tls.ts'
import { heartbeatTask, removeHeartbeat } from '../../node/backup/heartbeat.ts'
import { loadConfig } from '../../node/config/config.ts'
import { HealthServer } from '../../rpc/health.ts'
import { PrometheusRegister } from '../../rpc/metrics-register.ts'
import { createAuthority } from '../helpers/networks/certificates.ts'

const folder = t.testdir()
const { ca, issue } = createAuthority(folder)
const own = issue('server')
const NODE = { node: 1, genesis: 'genesis.json', dataDir: 'data', keystore: 'node.json' }
const FILES = {
  node: { ...NODE, p2p: { listen: ['/ip4/127.0.0.1/tcp/0'] } },
  backup: { ...NODE, p2p: { listen: ['/ip4/127.0.0.1/tcp/0'] } },
  custodian: { member: 1, genesis: 'g', rpc: 'http://127.0.0.1:1', operator: 'o', dataDir: 'd' },
  gateway: { custodian: 'absent.yaml', portal: { port: 1, url: 'https://portal.example' } },
}

/** The file names keys and other files that do not exist, because the check must not need them. */
function target(service, settings) {
  const path = join(folder, `${service}.yaml`)
  writeFileSync(path, JSON.stringify({ version: 1, ...FILES[service], ...settings }))
  return { service, path }
}

async function serve(t, tls) {
  const [port] = await freePorts(1)
  const checks = [
    { name: 'mode', ok: true, text: 'normal' },
    { name: 'writes', ok: false, text: 'no quorum' },
  ]
  const server = new HealthServer(
    { host: '127.0.0.1', port },
    {
      probe: { checks: () => checks, refresh() {} },
      register: new PrometheusRegister({ processMetrics: false }),
      logger: createLogger('error', {}),
      https: tls && new ServerTls('admin', tls).options,
    },
  )
  await server.start()
  t.teardown(() => server.stop())
  return { server, admin: { port, tls } }
}

const NOT_READY = { status: 'not ready', reasons: ['writes: no quorum'] }

for (const [name, tls] of Object.entries({ HTTP: undefined, TLS: own }))
  t.test(`alive, ready and down are told apart over ${name}`, async (t) => {
    const { server, admin } = await serve(t, tls)
    const targets = ['node', 'custodian', 'gateway'].map((each) => target(each, { admin }))
    for (const each of targets) {
      t.same(await checkService(each, {}), { service: each.service, status: 'alive', reasons: [] })
      t.has(await checkService(each, { ready: true }), NOT_READY)
      t.has(await checkService(each, { ready: true, exclude: ['writes'] }), { status: 'ready' })
    }
    await server.stop()
    const down = { status: 'down', reasons: [`127.0.0.1:${admin.port} refuses connections`] }
    for (const each of targets)
      for (const ready of [false, true]) t.has(await checkService(each, { ready }), down)
  })

t.test('only readiness needs a client certificate', async (t) => {
  const { server, admin } = await serve(t, { ...own, clientCa: ca })
  const node = target('node', { admin })
  t.has(await checkService(node, {}), { status: 'alive' })
  delete process.env.STELE_TLS_CERTIFICATE
  await t.rejects(checkService(node, { ready: true }), /STELE_TLS_CERTIFICATE/)
  const { certificate, key } = issue('client')
  Object.assign(process.env, { STELE_TLS_CERTIFICATE: certificate, STELE_TLS_KEY: key })
  t.has(await checkService(node, { ready: true }), NOT_READY)
  await server.stop()
  t.has(await checkService(node, {}), { status: 'down' })
})

t.test('without a health listener, another one shows only that the service lives', async (t) => {
  const { server, admin } = await serve(t)
  const gateway = target('gateway', { portal: { ...FILES.gateway.portal, port: admin.port } })
  t.has(await checkService(gateway, {}), { status: 'alive' })
  await t.rejects(checkService(gateway, { ready: true }), /set admin\.port/)
  await t.rejects(checkService(target('custodian'), {}), /set admin\.port/)
  await server.stop()
  t.has(await checkService(gateway, {}), { status: 'down' })
})

t.test('the backup service lives while its heartbeat is recent', async (t) => {
  await t.rejects(checkService(target('backup'), {}), /schedules no backups/)
  const backup = target('backup', { backup: { to: 'backups', stateDir: 'state' } })
  const config = loadConfig(backup.path)
  const stopped = { status: 'down', reasons: ['it is not running'] }
  t.has(await checkService(backup, {}), stopped)
  mkdirSync(join(folder, 'state'))
  await heartbeatTask(config).pass()
  t.has(await checkService(backup, {}), { status: 'alive' })
  utimesSync(join(folder, 'state/backup.alive'), 0, 0)
  t.match(await checkService(backup, {}), { status: 'down', reasons: [/silent/] })
  await heartbeatTask(config).pass()
  t.has(await checkService(backup, {}), { status: 'alive' }, 'a further beat renews it')
  await removeHeartbeat(config)
  t.has(await checkService(backup, {}), stopped)
})
