// Five years of the private authority's certificates, on real listeners that get no signal.
import { spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { createServer, get } from 'node:https'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import t from 'tap'
import { createAuthority, createLinkAuthority } from '../../cli/setup/authority.ts'
import { issueCertificates } from '../../cli/setup/authority.ts'
import { startMonitored } from '../../cli/support/admin-listener.ts'
import { CustodianLink } from '../../custodian-api/link.ts'
import { createListener } from '../../gateway/core/listener.ts'
import { connectionOptions } from '../../host/node-access.ts'
import { reloadOnHangup } from '../../host/reload.ts'
import { lastValidTo, readKeyPair } from '../../host/tls.ts'
import { silentLogger } from '../../primitives/ports.ts'
import { DAY_MS } from '../../primitives/time.ts'
import { atDay } from '../helpers/time/at-day.ts'
import { testDirectory } from '../helpers/directory.ts'

const LAST_DAY = 4 * 365 + 397
const folder = testDirectory(t)
const authority = await createAuthority('city', ['localhost'])
const ca = written('ca.pem', authority.root)
const daysUntil = (ms) => Math.round((ms - Date.now()) / DAY_MS)

function written(name, content) {
  writeFileSync(join(folder, name), content)
  return join(folder, name)
}

async function issue(name, day, by = authority, use = undefined) {
  const { cert, key } = await atDay(day, () => issueCertificates(by, ['localhost'], use))
  return { certificate: written(`${name}.pem`, cert), key: written(`${name}.key`, key) }
}

/** A gateway's listener and its health listener, which share a certificate as in the chart. */
async function serve(t, tls) {
  const admin = { host: '127.0.0.1', port: 0, tls }
  const settings = { name: 'gateway', admin, path: ca, logger: silentLogger }
  const running = await startMonitored(settings, async () => {
    const app = createListener({ file: (path) => path, tls }, { url: 'https://localhost' })
    const url = await app.get('/', async () => 'served').listen({ host: '127.0.0.1', port: 0 })
    return { url, health: async () => [], stop: () => app.close() }
  })
  t.teardown(() => running.stop())
  return { url: running.service.url, health: running.metrics }
}

/** By default it checks no certificate, like a kubelet. */
async function ask(url, rejectUnauthorized = false) {
  const options = { agent: false, ca: authority.root, servername: 'localhost', rejectUnauthorized }
  const [response] = await once(get(url, options), 'response')
  const leaf = response.socket.getPeerX509Certificate()
  return { status: response.statusCode, leaf, body: await text(response) }
}

function verifiesOn(day, leaf) {
  const time = String(Math.round((Date.now() + day * DAY_MS) / 1000))
  const sent = written('sent.pem', String(leaf.issuerCertificate))
  const args = ['verify', '-attime', time, '-CAfile', ca, '-untrusted', sent]
  return spawnSync('openssl', args, { input: String(leaf) }).status === 0
}

t.test('a listener presents five certificates in turn, and then closes', async (t) => {
  const { url, health } = await serve(t, await issue('server', 0))
  const serials = new Set()
  // At the end, a wrong clock is put back.
  for (const day of [0, 364.2, 365.1, 398, 731, 1096, 1461, LAST_DAY - 1, 0]) {
    const { leaf } = await atDay(day, () => ask(url))
    t.ok(verifiesOn(day, leaf), `valid on day ${day}`)
    t.ok(verifiesOn(day - 0.9, leaf), 'also for a caller whose clock is behind')
    const probe = await atDay(day, () => ask(`${health}/readyz`))
    t.match(probe, { status: 200, leaf: { serialNumber: leaf.serialNumber } })
    serials.add(leaf.serialNumber)
  }
  t.equal(serials.size, 5)
  await atDay(LAST_DAY + 1, async () => {
    await t.rejects(ask(url), { code: /ECONNRESET|EPIPE/ })
    t.match(await ask(`${health}/readyz`), { status: 503, body: /certificate has expired/ })
    t.match(await ask(`${health}/livez`), { status: 200 })
    t.match((await ask(`${health}/metrics`)).body, 'check="certificate"} 0')
  })
})

t.test('only the last certificate raises the alert', async (t) => {
  for (const [age, due] of [
    [390, 0],
    [LAST_DAY - 29, 1],
  ]) {
    const { url, health } = await serve(t, await issue('aged', -age))
    t.equal((await ask(url, true)).body, 'served')
    const { body } = await ask(`${health}/metrics`)
    const gauge = (name) => Number(new RegExp(`${name}{.*aged.pem"} (.*)`).exec(body)[1])
    t.equal(gauge('renewal_due'), due)
    t.equal(daysUntil(gauge('end_timestamp_seconds') * 1000), LAST_DAY - age)
  }
})

t.test('certificates after a gap do not count', async (t) => {
  const { cert } = await issueCertificates(authority, ['localhost'])
  const withoutThird = cert
    .split(/(?=-----BEGIN)/)
    .toSpliced(3, 1)
    .join('')
  t.equal(daysUntil(Date.parse(lastValidTo(withoutThird))), 365 + 397)
})

t.test('a caller switches to its next certificate too', async (t) => {
  const own = await issue('caller', 0, await createLinkAuthority(1), 'clientAuth')
  const { certificate, key } = await issue('called', 0)
  const options = { ...readKeyPair(certificate, key), requestCert: true, rejectUnauthorized: false }
  const ends = []
  const server = createServer(options, ({ socket }, response) => {
    ends.push(socket.getPeerX509Certificate().validToDate.getTime())
    response.setHeader('connection', 'close').end()
  }).listen(0, '127.0.0.1')
  t.teardown(() => server.close())
  await once(server, 'listening')
  const url = `https://localhost:${server.address().port}`
  const link = new CustodianLink({ socket: '', remote: { urls: [url], tls: { ...own, ca } } })
  t.teardown(() => link.close())
  const { fetch } = connectionOptions({ ...own, ca })
  for (const day of [0, 400]) {
    await atDay(day, () => link.post(new Uint8Array(1), 60_000))
    await atDay(day, () => fetch(url))
  }
  t.same(ends.map(daysUntil), [397, 397, 762, 762])
})

t.test('a service starts with an expired certificate, and a reload opens it', async (t) => {
  reloadOnHangup(silentLogger)
  const { url, health } = await serve(t, await issue('expired', -LAST_DAY - 1))
  await t.rejects(ask(url, true), { code: 'CERT_HAS_EXPIRED' }, 'the caller learns why')
  await t.rejects(ask(url), { code: /ECONNRESET|EPIPE/ })
  t.equal((await ask(`${health}/readyz`)).status, 503)
  await issue('expired', 0)
  process.emit('SIGHUP')
  t.equal((await ask(url, true)).body, 'served')
  t.equal((await ask(`${health}/readyz`)).status, 200)
})
