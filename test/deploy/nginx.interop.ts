// Real nginx runs ops/nginx/stele.conf in front of the RPC listener and a gateway, which have the
// settings that docs/operators/tls.md gives. Only ports and paths are changed.
import { execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync, writeFileSync } from 'node:fs'
import { request as plainRequest } from 'node:http'
import { request as tlsRequest } from 'node:https'
import { join } from 'node:path'
import { text as textOf } from 'node:stream/consumers'
import t from 'tap'
import WebSocket from 'ws'
import { createNetwork } from '../../cli/devnet/create-network.ts'
import { freePorts } from '../../cli/devnet/free-ports.ts'
import { loadGatewayConfig } from '../../gateway/config/config.ts'
import { gatewayKeyOf, startGateway } from '../../gateway/gateway.ts'
import { buildPortalIfChanged } from '../../host/portal-build.ts'
import { KEYSTORE_TEST_COST as cost } from '../../keystore/keystore.ts'
import { parseConfig } from '../../node/config/config.ts'
import { listenerOptions } from '../../node/node-process.ts'
import { noMetrics, silentLogger as logger } from '../../primitives/ports.ts'
import { RpcServer } from '../../rpc/server.ts'
import { createAuthority } from '../helpers/networks/certificates.ts'
import { eventually } from '../helpers/dev.ts'
import { testDirectory } from '../helpers/directory.ts'
import { deployTool } from '../outside/deploy-tools.ts'
import { fakePorts } from '../rpc/support.ts'
import { ROOT } from './processes.ts'
import { gatewayAddOns } from '../helpers/networks/add-ons.ts'

t.setTimeout(0)
const read = (...path) => readFileSync(join(...path), 'utf8')
const [NODE, PORTAL, FHIR] = ['node', 'my', 'fhir'].map((name) => `${name}.city.example`)
const documented = (file) =>
  new RegExp(`# ${file}, behind nginx\n(.*?)\`\`\``, 's').exec(
    read(ROOT, 'docs/operators/tls.md'),
  )[1]

async function startStele(t, folder, ports) {
  const head = 'version: 1\nnode: 1\ngenesis: g\ndataDir: d\nkeystore: k\n'
  const { rpc } = parseConfig(head + documented('config.yaml'), 'config.yaml')
  // With a clock that stands still, each address gets exactly three heavy calls.
  const options = listenerOptions({ ...rpc, port: ports.rpc, requestsPerMinute: 1_800 })
  const clock = { nowMs: Date.now, monotonicMs: () => 0 }
  const parts = { ports: fakePorts(), logger, metrics: noMetrics, clock, version: '0' }
  const server = new RpcServer(options, parts)
  t.teardown(() => server.stop())
  await server.start()

  const members = [{ name: 'city', node: { host: '127.0.0.1', rpc: ports.rpc, admin: 0, p2p: 1 } }]
  const plan = { network: 'n', kind: 'development', timeMs: Date.now(), members, cost }
  const [member] = (await createNetwork({ ...plan, directory: join(folder, 'net') })).members
  const listeners = documented('gateway.yaml')
    .replace('8600', ports.portal)
    .replace('8601', ports.fhir)
  const path = join(member.folder, 'gateway.yaml')
  writeFileSync(path, `version: 1\ncustodian: custodian.yaml\n${listeners}`)
  const config = loadGatewayConfig(path)
  const passphrase = read(member.passphraseFile).trim()
  await Promise.all([buildPortalIfChanged(), gatewayKeyOf(config, passphrase, cost)])
  t.teardown(
    (await startGateway(config, { passphrase, logger, addOns: await gatewayAddOns() })).stop,
  )
}

async function startNginx(t, folder, ports, { certificate, key }) {
  const site = read(ROOT, 'ops/nginx/stele.conf')
    .replace('listen 443', `listen 127.0.0.1:${ports.nginx}`)
    .replace(':8545', `:${ports.rpc}`)
    .replace(':8600', `:${ports.portal}`)
    .replace(':8601', `:${ports.fhir}`)
    .replace('/etc/nginx/tls/chain.pem', certificate)
    .replace('/etc/nginx/tls/key.pem', key)
    .replaceAll('/var/log/nginx', folder)
  const listens = site.match(/^ *listen .*/gm)
  t.match(listens.join(), /^ *listen 127\.0\.0\.1:\d+ ssl;$/)
  if (!t.passing()) throw new Error('nginx would listen beyond loopback')
  const kinds = ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi']
  const temporary = kinds.map((kind) => `${kind}_temp_path ${folder}/${kind};`).join('\n')
  // As root, nginx would look for the group `nobody`, which Debian does not have.
  const user = process.getuid() === 0 ? 'user root;' : ''
  const main = `${user} daemon off; master_process off; pid ${folder}/pid; events {}`
  const path = join(folder, 'nginx.conf')
  writeFileSync(path, `${main}\nhttp { access_log off;\n${temporary}\n${site} }`)
  const program = await deployTool('nginx')
  const args = ['-p', folder, '-e', 'stderr', '-c', path]
  execFileSync(program, [...args, '-t', '-q'])
  const nginx = spawn(program, args, { stdio: 'ignore' })
  const ended = once(nginx, 'close')
  t.teardown(() => nginx.kill() && ended)
}

t.test('behind nginx', { timeout: 600_000 }, async (t) => {
  const folder = testDirectory(t)
  const [rpc, portal, fhir, nginx] = await freePorts(4)
  const ports = { rpc, portal, fhir, nginx }
  const { ca, issue } = createAuthority(folder)
  await startStele(t, folder, ports)
  await startNginx(t, folder, ports, issue('proxy', { hosts: [NODE, PORTAL, FHIR] }))

  /** `from` is the client's loopback address. With `port`, the request bypasses nginx. */
  async function send(host, path, { body, from = '127.0.0.2', claims, port, token } = {}) {
    const headers = { host, 'content-type': 'application/json' }
    if (claims !== undefined) headers['x-forwarded-for'] = claims
    if (token !== undefined) headers.authorization = `Bearer ${token}`
    const target = { host: '127.0.0.1', port: port ?? nginx, localAddress: from, path, headers }
    const options = { ...target, method: body ? 'POST' : 'GET', agent: false, ca: read(ca) }
    const sent = (port ? plainRequest : tlsRequest)(options).end(body && JSON.stringify(body))
    const [response] = await once(sent, 'response')
    return { status: response.statusCode, headers: response.headers, text: await textOf(response) }
  }
  await eventually(() => send(NODE, '/').catch(() => undefined), Boolean)
  const call = (method) => ({ jsonrpc: '2.0', id: 1, method })

  await t.test('RPC, the portal and FHIR answer, and no URL is logged', async (t) => {
    t.match(await send(NODE, '/rpc', { body: call('chain_head') }), { text: /"result"/ })
    const headers = { 'strict-transport-security': /max-age/ }
    t.match(await send(PORTAL, '/'), { status: 200, text: /assets\/.*\.js/, headers })
    t.match(await send(FHIR, '/fhir/Patient?name=Secret'), { status: 401 })
    t.match(await send('localhost', '/'), { status: 421 })
    const log = async () => read(folder, 'stele.log')
    t.notMatch(await eventually(log, (all) => all.includes(`${FHIR} GET 401`)), 'Secret')
  })

  await t.test('a token as large as one with 200 groups reaches the gateway', async (t) => {
    const answer = await send(FHIR, '/fhir/Patient/1', { token: 'a'.repeat(13_000) })
    t.match(answer, { status: 401, text: /OperationOutcome/ })
  })

  await t.test('RPC limits count the client, whatever address it claims', async (t) => {
    let claimed = 0
    const allowed = async (from, port) => {
      let count = 0
      for (let i = 0; i < 5; i++) {
        const options = { body: call('cluster_status'), from, port, claims: `192.0.2.${++claimed}` }
        const { text } = await send(NODE, '/rpc', options)
        if (!text.includes('RPC_RATE_LIMITED')) count++
      }
      return count
    }
    t.same([await allowed('127.0.0.3'), await allowed('127.0.0.4')], [3, 3])
    t.equal(await allowed('127.0.0.5', rpc), 3, 'a caller that is no trusted proxy')
  })

  await t.test("a portal's WebSocket passes, and counts as its client", async (t) => {
    const ask = async (localAddress) => {
      const options = { ca: read(ca), localAddress, origin: `https://${PORTAL}` }
      const url = `wss://127.0.0.1:${nginx}/ws`
      const socket = new WebSocket(url, { ...options, headers: { host: NODE } })
      await once(socket, 'open')
      socket.send(JSON.stringify(call('cluster_status')))
      const [answer] = await once(socket, 'message')
      socket.terminate()
      return String(answer)
    }
    t.match(await ask('127.0.0.6'), /"result"/)
    t.match(await ask('127.0.0.3'), /RPC_RATE_LIMITED/)
  })

  await t.test("the portal's limits count the client too", async (t) => {
    const left = async (options) => {
      const { headers } = await send(PORTAL, '/api/getWalletCopy', { body: {}, ...options })
      return headers['x-ratelimit-limit'] - headers['x-ratelimit-remaining']
    }
    const a = { from: '127.0.0.7' }
    const b = { from: '127.0.0.8' }
    t.same([await left(a), await left({ ...a, claims: b.from }), await left(b)], [1, 2, 1])
    t.equal(await left({ ...a, claims: '192.0.2.1', port: portal }), 3)
  })
})
