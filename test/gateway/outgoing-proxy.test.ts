// Outgoing calls through a proxy. No name resolves, and the proxy leads each to one loopback server.
import { spawnSync } from 'node:child_process'
import dns from 'node:dns'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import http from 'node:http'
import https from 'node:https'
import { syncBuiltinESMExports } from 'node:module'
import { connect } from 'node:net'
import { join } from 'node:path'
import tls from 'node:tls'
import { exportJWK, generateKeyPair } from 'jose'
import t from 'tap'
import { WebSocketServer } from 'ws'
import { exchange } from '../../client/transports/exchange-native.ts'
import { remoteKeySet } from '../../gateway/auth/key-set.ts'
import { fetchPublic } from '../../gateway/clients/public-fetch.ts'
import { send } from '../../gateway/fhir/subscriptions/send.ts'
import { connectionOptions } from '../../host/node-access.ts'
import { createAuthority } from '../helpers/networks/certificates.ts'
import { testDirectory } from '../helpers/directory.ts'

t.setTimeout(300_000)
const text = (path) => readFileSync(path, 'utf8')
const { ca, issue } = createAuthority(testDirectory(t))
const own = issue('server', { hosts: ['*.far.test', 'inner.test'] })
const keys = [await exportJWK((await generateKeyPair('ES384')).publicKey)]

async function portOf(server) {
  await once(server.listen(0, '127.0.0.1'), 'listening')
  t.teardown(() => server.close().closeAllConnections())
  return server.address().port
}

const pem = { cert: text(own.certificate), key: text(own.key), ca: text(ca) }
const server = https.createServer(
  { ...pem, requestCert: true, rejectUnauthorized: false },
  ({ socket }, response) => response.end(JSON.stringify({ keys, isKnown: socket.authorized })),
)
new WebSocketServer({ server }).on('connection', (socket) => socket.close(4000))
const port = await portOf(server)

const tunnels = []
const proxy = http.createServer().on('connect', ({ url, headers }, socket) => {
  tunnels.push(url)
  t.teardown(() => void socket.destroy())
  if (url.startsWith('silent.')) return void proxy.emit('silent')
  if (url.startsWith('denied.') || headers['proxy-authorization'] !== `Basic ${btoa('stele:p@ss')}`)
    return void socket.end('HTTP/1.1 403 Forbidden\r\n\r\n')
  const onward = connect(port, '127.0.0.1').on('error', () => socket.destroy())
  socket.on('error', () => onward.destroy()).write('HTTP/1.1 200 OK\r\n\r\n')
  socket.pipe(onward).pipe(socket)
})
for (const name of Object.keys(process.env)) if (/_proxy$/i.test(name)) delete process.env[name]
process.env.HTTPS_PROXY = `http://stele:p%40ss@127.0.0.1:${await portOf(proxy)}`
process.env.NO_PROXY = '127.0.0.1,Near.test ar.test *.port.test:8443'
// What NODE_USE_ENV_PROXY=1 does at the start, when the proxy's port is not known yet.
http.setGlobalProxyFromEnv()
dns.lookup = (host, _options, done) =>
  host === 'inner.test'
    ? process.nextTick(done, null, [{ address: '127.0.0.1', family: 4 }])
    : process.nextTick(done, Object.assign(new Error(host), { code: 'ENOTFOUND' }))
syncBuiltinESMExports()

const keyAt = (host, get) =>
  remoteKeySet(new URL(`https://${host}/keys`), () => {}, get)({ alg: 'ES384' })

t.test('a node is reached with its private authority and the client certificate', async (t) => {
  const options = connectionOptions({ ca, ...issue('client') })
  const { signal } = new AbortController()
  const request = { method: 'GET', content: () => ({}), bytesMax: () => 4096, signal }
  for (const url of ['https://node.far.test/', `https://127.0.0.1:${port}/`]) {
    const { body } = await exchange({ ...request, url }, options.fetch)
    t.equal(JSON.parse(Buffer.from(body)).isKnown, true, url)
  }
  const [{ code }] = await once(new options.WebSocket('wss://events.far.test/'), 'close')
  t.equal(code, 4000)
  t.same(tunnels.splice(0), ['node.far.test:443', 'events.far.test:443'])
  await t.rejects(options.fetch('https://other.test/'))
})

t.test('key sets and notifications pass the proxy, and its refusal is named', async (t) => {
  await t.rejects(keyAt('app.far.test', fetchPublic), /not trusted/)
  tls.setDefaultCACertificates([text(ca)])
  tunnels.length = 0
  await keyAt('login.far.test')
  await keyAt('app.far.test', fetchPublic)
  const match = { type: 'Observation', json: { resourceType: 'Observation', id: 'one' } }
  await send(new URL('https://hook.far.test/'), { header: [] }, match, new AbortController().signal)
  t.same(tunnels, ['login.far.test:443', 'app.far.test:443', 'hook.far.test:443'])
  for (const get of [undefined, fetchPublic])
    await t.rejects(keyAt('denied.far.test', get), /the proxy answered with the status 403$/)
  await t.rejects(keyAt('other.test', fetchPublic), /ALTNAME/)
})

t.test('a registered address inside the network is not passed to the proxy', async (t) => {
  tunnels.length = 0
  for (const host of ['inner.test', '127.0.0.1'])
    await t.rejects(keyAt(`${host}:${port}`, fetchPublic), /is not public/)
  t.same(tunnels, [])
})

t.test('a silent proxy does not outlast the signal', async (t) => {
  const limit = new AbortController()
  proxy.once('silent', () => limit.abort(new Error('too late')))
  const init = { headers: {}, signal: limit.signal }
  await t.rejects(fetchPublic(new URL('https://silent.far.test/'), init), /too late/)
})

t.test('NO_PROXY means the same for a registered address as for any other', async (t) => {
  const direct = ['near.test', 'a.near.test', 'ar.test', 'a.port.test:8443']
  const proxied = ['denied.far.test:443', 'denied.port.test:443']
  for (const get of [undefined, fetchPublic]) {
    tunnels.length = 0
    for (const host of direct) await t.rejects(keyAt(host, get), /ENOTFOUND/, host)
    for (const host of proxied) await t.rejects(keyAt(host, get), /status 403/, host)
    t.same(tunnels, proxied)
  }
})

t.test('the launcher names a bad proxy variable, and does not show its value', async (t) => {
  const launch = (variables) =>
    spawnSync(join(import.meta.dirname, '../../node/stele'), ['--version'], {
      env: { ...process.env, NODE_USE_ENV_PROXY: '1', ...variables },
      encoding: 'utf8',
    })
  for (const [name, value] of [
    ['HTTPS_PROXY', '127.0.0.1:3128'],
    ['HTTP_PROXY', 'localhost:3128'],
    ['https_proxy', 'http://stele:secret#@127.0.0.1'],
    ['http_proxy', 'http://stele:secret%@127.0.0.1'],
    ['HTTPS_PROXY', 'http://127.0.0.1\n'],
  ]) {
    const { status, stderr } = launch({ [name]: value })
    t.equal(status, 1)
    t.match(stderr, new RegExp(`^stele: ${name} must be a URL.*\\n$`))
    t.notMatch(stderr, 'secret')
  }
  t.equal(launch({ http_proxy: '' }).status, 0)
  t.equal(launch({ NODE_USE_ENV_PROXY: '', HTTPS_PROXY: 'unused' }).status, 0)
})
