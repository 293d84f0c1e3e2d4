// Certificates and tokens, on real listeners with the SDK as the client.
import { X509Certificate } from 'node:crypto'
import { once } from 'node:events'
import { readFileSync, writeFileSync } from 'node:fs'
import { Agent, request } from 'node:https'
import { join } from 'node:path'
import { connect } from 'node:tls'
import t from 'tap'
import { http } from '../../client/transports/http.ts'
import { webSocket } from '../../client/transports/web-socket.ts'
import { nodeTransports } from '../../institution/core/node-transports.ts'
import { createListener } from '../../gateway/core/listener.ts'
import { connectionOptions } from '../../host/node-access.ts'
import { reloadOnHangup } from '../../host/reload.ts'
import { ServerTls } from '../../host/tls.ts'
import { tokenCheck } from '../../host/token.ts'
import { noMetrics, silentLogger } from '../../primitives/ports.ts'
import { HealthServer } from '../../rpc/health.ts'
import { PrometheusRegister } from '../../rpc/metrics-register.ts'
import { RpcServer } from '../../rpc/server.ts'
import { createAuthority } from '../helpers/networks/certificates.ts'
import { testDirectory } from '../helpers/directory.ts'
import { keepingLogger } from '../helpers/log-lines.ts'
import { clock, fakePorts } from '../rpc/support.ts'

t.setTimeout(300_000)
const folder = testDirectory(t)
const { ca, issue } = createAuthority(folder)
const server = issue('server')
const client = issue('client')
const stranger = createAuthority(folder, 'other').issue('stranger')
const text = (path) => readFileSync(path, 'utf8')
const written = (name, content) => (writeFileSync(join(folder, name), content), join(folder, name))
const TOKEN = 'a'.repeat(32)
const statusTokenFile = written('token', `${TOKEN}\n`)
const ONCE = { retries: 0, timeoutMs: 120_000 }

async function startRpc(t) {
  const tls = { key: text(server.key), certificate: text(server.certificate) }
  const hasToken = tokenCheck(statusTokenFile)
  const parts = { ports: fakePorts(), logger: silentLogger, metrics: noMetrics, clock, hasToken }
  const options = { port: 0, tls: { ...tls, clientAuthority: text(ca) } }
  const rpc = new RpcServer(options, { ...parts, version: '0' })
  t.teardown(() => rpc.stop())
  return rpc.start()
}

async function startListener(t, config, own = {}) {
  const listener = { host: '127.0.0.1', port: 0, url: 'https://localhost', ...own }
  const app = createListener({ file: (path) => path, ...config }, listener)
  t.teardown(() => app.close())
  return app.get('/', async () => 'served').listen({ host: '127.0.0.1', port: 0 })
}

const outcome = (url, access) =>
  connectionOptions(access)
    .fetch(url)
    .then(
      (response) => response.text(),
      () => 'refused',
    )

t.test('a file that cannot be used is named, with the cause', async (t) => {
  const cut = written('cut.pem', text(ca) + text(ca).slice(0, 200))
  const cases = [
    [{ key: client.key }, /key does not belong/, server.certificate],
    [issue('early', { from: 2 }), /not valid yet/, 'early.pem'],
    [{ key: join(folder, 'none') }, /cannot be read/, 'none'],
    [{ key: ca }, /no unencrypted PEM private key/, ca],
    [{ certificate: server.key }, /no PEM certificate/, server.key],
    [{ clientCa: cut }, /damaged/, cut],
  ]
  for (const [files, message, path] of cases) {
    const expected = { code: 'TLS_INVALID', message, details: { path } }
    t.throws(() => new ServerTls('test', { ...server, ...files }), expected)
  }
  const expired = { code: 'TLS_INVALID', message: /has expired/, details: { path: 'old.pem' } }
  t.throws(() => connectionOptions(issue('old', { from: -9, until: -2 })), expired)
  t.throws(() => connectionOptions({ key: client.key }), /must both be given/)
  for (const path of [written('empty', ''), written('short', 'secret'), join(folder, 'none')])
    t.throws(() => tokenCheck(path), { code: 'TOKEN_INVALID', details: { path } })
})

t.test('only the exact bearer token passes', async (t) => {
  const check = tokenCheck(statusTokenFile)
  t.same([`Bearer ${TOKEN}`, `bearer ${TOKEN}`].map(check), [true, true])
  const wrong = [undefined, '', 'Bearer ', TOKEN, `Basic ${TOKEN}`, `Bearer ${TOKEN}a`, 'Bearer a']
  t.same(wrong.filter(check), [])
  t.ok(tokenCheck(undefined)(undefined))
})

t.test('the SDK passes certificates and the token, over HTTP and WebSocket', async (t) => {
  const url = await startRpc(t)
  const socket = (options) => webSocket(`${url.replace('http', 'ws')}/ws`, options)
  for (const open of [(options) => http(url, options), socket]) {
    const ask = async (access, method = 'chain_head') => {
      const transport = open(connectionOptions(access))
      const answer = transport.request(method, {}, ONCE).then(() => 'OK')
      return answer.catch(({ code }) => code).finally(() => transport.close())
    }
    const refused = open === socket ? 'CLIENT_UNREACHABLE' : 'RPC_CLIENT_CERTIFICATE_REQUIRED'
    t.equal(await ask({ ca, ...client }), 'OK')
    t.equal(await ask({ ca }), refused)
    t.equal(await ask({ ca, ...stranger }), refused)
    t.equal(await ask(client), 'CLIENT_UNREACHABLE', 'an unknown authority is not trusted')
    t.equal(await ask({ ca, ...client }, 'cluster_status'), 'RPC_TOKEN_REQUIRED')
    t.equal(await ask({ ca, ...client, statusTokenFile }, 'cluster_status'), 'OK')
  }
  const chunk = { verb: 'GET', path: '/openrpc.json', headers: () => ({}), bytesMax: 1e7 }
  t.ok((await socket(connectionOptions({ ca, ...client })).bytes(chunk, ONCE)).length > 0)

  const [own, other] = nodeTransports([url, url], { rpcTls: { ca, ...client }, statusTokenFile })
  await t.resolves(own.request('cluster_status', {}, ONCE))
  await t.rejects(other.request('cluster_status', {}, ONCE), { code: 'RPC_TOKEN_REQUIRED' })
})

t.test('a resumed session does not stand in for a client certificate', async (t) => {
  const url = await startRpc(t)
  const twice = async (pair) => {
    const agent = new Agent({ ca: text(ca), ...pair })
    const get = async () => {
      const [response] = await once(request(url, { agent }).end(), 'response')
      const answer = [response.statusCode, response.socket.isSessionReused()]
      await once(response.resume(), 'end')
      return answer
    }
    return [...(await get()), ...(await get())]
  }
  const shown = ({ certificate, key }) => ({ cert: text(certificate), key: text(key) })
  t.same(await twice({}), [401, false, 401, true])
  t.same(await twice(shown(stranger)), [401, false, 401, true])
  t.same(await twice(shown(client)), [200, false, 200, true])
})

t.test('one listener of the gateway can demand a certificate without the other', async (t) => {
  const portal = await startListener(t, { tls: server })
  const fhir = await startListener(t, { tls: server }, { tls: { ...server, clientCa: ca } })
  t.equal(await outcome(portal, { ca }), 'served')
  t.equal(await outcome(fhir, { ca }), 'refused')
  t.equal(await outcome(fhir, { ca, ...stranger }), 'refused')
  t.equal(await outcome(fhir, { ca, ...client }), 'served')
})

t.test('the health listener serves TLS, and metrics only with the token', async (t) => {
  const https = new ServerTls('admin', server).options
  const register = new PrometheusRegister({ processMetrics: false })
  const parts = { register, logger: silentLogger, build: { version: '0', node: '1' } }
  const health = new HealthServer(
    { port: 0 },
    { ...parts, https, hasToken: tokenCheck(statusTokenFile) },
  )
  t.teardown(() => health.stop())
  const url = await health.start()
  t.match(url, /^https:/)
  t.equal(await outcome(`${url}/livez`, { ca }), 'ok\n')
  t.match(await outcome(`${url}/metrics`, { ca }), 'token is required')
})

t.test('SIGHUP takes good certificates, and keeps the old ones over bad ones', async (t) => {
  const { logger, lines } = keepingLogger()
  reloadOnHangup(logger)
  const hangUp = () => (process.emit('SIGHUP'), lines.splice(0))
  t.match(hangUp(), [{ phrase: 'no certificates to reload' }])

  const tls = { ...issue('renewed'), clientCa: written('clients.pem', text(ca)) }
  const url = await startListener(t, { tls })
  const inFile = () => new X509Certificate(text(tls.certificate)).serialNumber
  async function served() {
    const socket = connect({ host: '127.0.0.1', port: new URL(url).port, ca: text(ca) })
    await once(socket, 'secureConnect')
    const { serialNumber } = socket.getPeerCertificate()
    socket.destroy()
    return serialNumber
  }
  const first = await served()
  issue('renewed')
  const serial = inFile()
  t.not(serial, first)
  t.match(hangUp(), [{ level: 'info', fields: { serial } }])
  t.equal(await served(), serial)

  issue('renewed', { from: -9, until: -2 })
  t.match(hangUp(), [{ level: 'error', fields: { error: { message: /has expired/ } } }])
  t.equal(await served(), serial)

  issue('renewed')
  const caller = connectionOptions({ ca, ...issue('caller') })
  t.ok((await caller.fetch(url)).ok)
  const next = createAuthority(folder, 'next')
  written('clients.pem', text(next.ca))
  next.issue('caller')
  t.match(hangUp(), [{ level: 'info' }, { level: 'info', fields: { name: 'rpcTls' } }])
  t.ok((await caller.fetch(url)).ok, 'the caller shows its new certificate')
  t.equal(await outcome(url, { ca, ...client }), 'refused', 'the old authority is gone')
})
