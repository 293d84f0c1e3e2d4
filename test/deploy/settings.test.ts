// Generated configuration, the proxy setting, and the Network page when status needs a token.
import { existsSync, mkdirSync, readFileSync, statSync } from 'node:fs'
import { join } from 'node:path'
import Fastify from 'fastify'
import t from 'tap'
import { createClient } from '../../client/create-client.ts'
import { NetworkMonitor } from '../../client/portal/network-monitor.ts'
import { fallback } from '../../client/transports/fallback.ts'
import { http } from '../../client/transports/http.ts'
import { loadCustodianConfig } from '../../custodian-api/config/config.ts'
import { serveClusterStatus } from '../../gateway/portal/staff/cluster-status.ts'
import { readToken } from '../../host/token.ts'
import { writeMemberConfigs } from '../../keystore/member-keys.ts'
import { loadConfig, parseConfig } from '../../node/config/config.ts'
import { listenerOptions } from '../../node/node-process.ts'
import { noMetrics, silentLogger } from '../../primitives/ports.ts'
import { RpcServer } from '../../rpc/server.ts'
import { testDirectory } from '../helpers/directory.ts'
import { clock, fakePorts, sampleOf } from '../rpc/support.ts'

t.setTimeout(300_000)
const root = testDirectory(t)

function generate(name, host, rpcName) {
  const folder = join(root, name)
  mkdirSync(folder)
  const rpc = { host, port: 8545 }
  const admin = { host, port: 8546 }
  const plan = { member: 1, node: 1, genesis: 'genesis.json', listen: ['/ip4/127.0.0.1/tcp/1'] }
  const files = writeMemberConfigs({ ...plan, folder, rpc, rpcName, admin })
  for (const path of Object.values(files)) t.notMatch(readFileSync(path, 'utf8'), root)
  return { node: loadConfig(files.config), custodian: loadCustodianConfig(files.custodian) }
}

t.test('a generated configuration has a token exactly when it is meant for others', async (t) => {
  t.equal(generate('local', '127.0.0.1').node.statusTokenFile, undefined)
  t.notOk(existsSync(join(root, 'local/status-token')))
  const open = generate('open', '192.0.2.1')
  const named = generate('named', '127.0.0.1', 'node.city.example')
  for (const { node, custodian } of [open, named]) {
    t.equal(custodian.statusTokenFile, node.statusTokenFile)
    t.equal(statSync(node.statusTokenFile).mode & 0o777, 0o600)
  }
  t.not(readToken(open.node.statusTokenFile), readToken(named.node.statusTokenFile))
  t.match(named.node.rpc, { host: '0.0.0.0', tls: { key: join(root, 'named/tls/key.pem') } })
  t.equal(named.custodian.rpc, 'https://node.city.example:8545')
})

t.test('trusted proxies are addresses or ranges, and bring the limits for strangers', async (t) => {
  const head = 'version: 1\nnode: 1\ngenesis: g\ndataDir: d\nkeystore: k\n'
  const rpcWith = (proxy) => parseConfig(`${head}rpc: { trustedProxies: ['${proxy}'] }`, 'c').rpc
  for (const proxy of ['127.0.0.1', '10.0.0.0/8', '::1', 'fd00::/64', '1:2:3:4:5:6:7:8'])
    t.match(listenerOptions(rpcWith(proxy)), { trustedProxies: [proxy], requestsPerSecond: 1_000 })
  for (const proxy of ['proxy.example', '0.0.0.0/0', '::/0', '10.0.0.256', '1:2:3', '::1/129', ''])
    t.throws(() => rpcWith(proxy), { code: 'CONFIG_INVALID' }, proxy)
})

t.test('the Network page works with nodes that demand their token', async (t) => {
  const [open, closed] = await Promise.all(
    [true, false].map(async (isOpen) => {
      const parts = { ports: fakePorts(), logger: silentLogger, metrics: noMetrics, clock }
      const server = new RpcServer({ port: 0 }, { ...parts, version: '0', hasToken: () => isOpen })
      t.teardown(() => server.stop())
      return server.start()
    }),
  )
  const { signal } = new AbortController()
  const measure = (urls, administrator) => {
    const client = createClient({ transport: fallback(urls.map((url) => http(url))), chain: {} })
    return new NetworkMonitor(client, administrator).measure(signal)
  }
  t.match(await measure([closed, open]), { status: { leader: 2 } })
  await t.rejects(measure([closed]), { code: 'RPC_TOKEN_REQUIRED' })

  let answer
  const status = { ...sampleOf('cluster_status'), leader: 3 }
  const institution = { client: { call: async () => status } }
  serveClusterStatus({ signed: (_name, _schema, given) => (answer = given) }, { institution })
  const administrator = { isOwn: true, kind: 'auditor', role: 'administrator' }
  for (const other of [{ isOwn: false }, { role: 'physician' }, { kind: 'patient' }])
    await t.rejects(answer({}, { ...administrator, ...other }), { code: 'GATEWAY_FORBIDDEN' })
  const gateway = Fastify().post('/api/clusterStatus', () => answer({}, administrator))
  t.teardown(() => gateway.close())
  const at = { member: 1, portal: await gateway.listen({ host: '127.0.0.1', port: 0 }) }
  const view = await measure([closed], { at, client: { signedHeaders: () => ({}) } })
  t.same([view.status.leader, view.roundTripMs.size], [3, 1])
})
