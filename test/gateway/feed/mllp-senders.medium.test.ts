// Which certificates MLLP admits, and as which client. One root has two issuing authorities.
import { execFileSync } from 'node:child_process'
import { randomBytes, X509Certificate } from 'node:crypto'
import { once } from 'node:events'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { connect } from 'node:tls'
import * as fc from 'fast-check'
import t from 'tap'
import { freePorts } from '../../../cli/devnet/free-ports.ts'
import { GatewayContext } from '../../../gateway/core/context.ts'
import { answerFrames, forwardFrames } from '../../../gateway/failover/forward.ts'
import { createRelayServer, Relay } from '../../../gateway/failover/relay.ts'
import { SenderStatistics } from '../../../gateway/feed/statistics.ts'
import { clientsByCertificate } from '../../../gateway/mllp/certificates.ts'
import { serveMllp } from '../../../gateway/mllp/listener.ts'
import { anchorPem, lowestAuthorities } from '../../../host/trust-anchors.ts'
import { silentLogger } from '../../../primitives/ports.ts'
import { createAuthority } from '../../helpers/networks/certificates.ts'
import { testDirectory } from '../../helpers/directory.ts'
import { exchange, framed } from '../../helpers/clients/mllp.ts'

t.setTimeout(300_000)
const folder = testDirectory(t)
const text = (path) => readFileSync(path, 'utf8')
const root = createAuthority(folder, 'root')
const engines = createAuthority(folder, 'engines', 'root')
const desktops = createAuthority(folder, 'desktops', 'root')
const tls = root.issue('gateway')
const chain = join(folder, 'chain.pem')
writeFileSync(chain, text(engines.ca) + text(root.ca))

function sender(authority, name, dates) {
  const { certificate, key } = authority.issue(name, dates)
  return { cert: text(certificate) + text(authority.ca), key: text(key) }
}
const engine = sender(engines, 'engine')
const renewed = sender(engines, 'engine')
const expired = sender(engines, 'engine', { from: -9, until: -1 })
const lab = sender(engines, 'lab')
const namesake = sender(desktops, 'engine')
const fingerprintOf = ({ cert }) => new X509Certificate(cert).fingerprint256
const clients = ['engine', 'lab'].map((id) => ({ id, name: id, scopes: 'system/*.c' }))
const FOREIGN = 'UNABLE_TO_GET_ISSUER_CERT_LOCALLY'

/** `outcomes` gives, for each sender, the client that its message is counted for, or the log's code. */
async function listen(t, settings, answer) {
  const [port] = await freePorts(1)
  const mllp = { host: '127.0.0.1', port, client: 'engine', ...settings }
  let outcome
  const warn = ({ code }, message) => message.includes('MLLP sender') && outcome.resolve(code)
  const context = new GatewayContext(
    { clients, tls, mllp, dataDir: join(folder, String(port)), file: (path) => path },
    {
      institution: { senders: clients.map(({ id }) => ({ name: id, client: id })) },
      logger: { ...silentLogger, warn },
      masterKey: new Uint8Array(32),
    },
  )
  t.capture(context.service(SenderStatistics), 'count', ({ sender }) => outcome.resolve(sender))
  const close = await serveMllp(context, mllp, answer)
  t.teardown(() => close().then(() => context.stop()))
  async function outcomes(...senders) {
    const all = []
    for (const shown of senders) {
      outcome = Promise.withResolvers()
      const socket = connect({ host: '127.0.0.1', port, ca: text(root.ca), ...shown })
      // A refusal is an alert, a reset or a plain close.
      const acks = await exchange(port, framed('not HL7'), socket).catch(() => [])
      const result = await outcome.promise
      t.equal(acks.length, clients.filter(({ id }) => id === result).length, result)
      all.push(result)
    }
    return all
  }
  return { context, outcomes }
}

t.test('an issuing authority is the anchor, and the log names each cause', async (t) => {
  const { outcomes } = await listen(t, { clientCa: engines.ca })
  const alone = { ...engine, cert: String(new X509Certificate(engine.cert)) }
  t.same(await outcomes(engine, alone, namesake, expired, {}), [
    'engine',
    'engine',
    FOREIGN,
    'CERT_HAS_EXPIRED',
    'ERR_SSL_PEER_DID_NOT_RETURN_A_CERTIFICATE',
  ])
})

t.test('a configuration without the list admits whom it did', async (t) => {
  const { outcomes } = await listen(t, { clientCa: chain })
  t.same(await outcomes(engine, lab, namesake), ['engine', 'engine', 'engine'])
})

t.test('the list names the senders, and the root no longer admits a namesake', async (t) => {
  const certificates = [
    { subject: 'CN=engine' },
    { fingerprint: fingerprintOf(renewed).replaceAll(':', '').toLowerCase(), client: 'lab' },
    { fingerprint: fingerprintOf(expired) },
  ]
  const { outcomes } = await listen(t, { clientCa: chain, certificates })
  t.same(await outcomes(engine, renewed, lab, namesake, expired), [
    'engine',
    'lab',
    'MLLP_SENDER_UNLISTED',
    FOREIGN,
    'CERT_HAS_EXPIRED',
  ])
})

t.test('a chain with a gap is refused, because its root would admit a namesake', async (t) => {
  const clientCa = join(folder, 'gap.pem')
  writeFileSync(clientCa, text(createAuthority(folder, 'lower', 'engines').ca) + text(root.ca))
  await t.rejects(listen(t, { clientCa, certificates: [{ subject: 'CN=engine' }] }), /has a gap/)
  const lowestOf = (...all) => lowestAuthorities(all.map(({ ca }) => new X509Certificate(text(ca))))
  t.same(lowestOf(engines, createAuthority(folder, 'lowest', 'lower')), [], 'below an intermediate')
  t.equal(lowestOf(engines, desktops).length, 2, 'siblings need no root')
  const earlierRoot = createAuthority(testDirectory(t), 'root')
  t.equal(lowestOf(earlierRoot, root, engines).length, 1, 'the earlier key of a root is no anchor')
})

t.test('an authority is no anchor outside the dates and uses of its chain', async (t) => {
  const isAnchor = (at, name, value) => {
    const all = [engines, root].map(({ ca }) => new X509Certificate(text(ca)))
    Object.defineProperty(all[at], name, { value })
    return anchorPem(all[0], all).includes('TRUSTED')
  }
  for (const at of [0, 1]) {
    t.ok(isAnchor(at, 'keyUsage', ['1.3.6.1.5.5.7.3.2']))
    t.notOk(isAnchor(at, 'keyUsage', ['1.3.6.1.5.5.7.3.1']))
    t.notOk(isAnchor(at, 'validToDate', new Date(0)))
    t.notOk(isAnchor(at, 'validFromDate', new Date('9999')))
  }
})

t.test('the relay carries the client, in a service that an earlier release lacks', async (t) => {
  const psk = randomBytes(32)
  const services = []
  const active = createRelayServer(psk, async (_term, service) => {
    services.push(service)
    return answerFrames(context)
  })
  await once(active.listen(0, '127.0.0.1'), 'listening')
  const holder = { term: '1', host: '127.0.0.1', port: active.address().port }
  const relay = new Relay(psk, { view: { holder }, watchers: new Set() })
  t.teardown(() => active.close().closeAllConnections())
  const certificates = [{ subject: 'CN=engine' }, { subject: 'CN=lab', client: 'lab' }]
  const settings = { clientCa: root.ca, certificates }
  const { context, outcomes } = await listen(t, settings, forwardFrames(relay))
  t.same(await outcomes(engine, lab), ['engine', 'lab'])
  t.same(services, ['mllp', 'mllp-as'])
})

const listOf = (certificates, more) =>
  clientsByCertificate({ clients }, { client: 'engine', clientCa: chain, certificates, ...more })

t.test('a mistake in the list is named', async (t) => {
  const subject = 'CN=a,O=b'
  for (const [certificates, rule, more] of [
    [[{}], /either/],
    [[{ subject: 'EMAILADDRESS=a@b.example, CN=a' }], /`emailAddress=` for `EMAILADDRESS=`/],
    [[{ subject: 'E=a@b.example, CN=a' }], /`emailAddress=` for `E=`/],
    [[{ subject: 'CN=a, S=Ohio' }], /`ST=` for `S=`.*openssl x509/],
    [[{ subject: 'cn=a' }], /`CN=` for `cn=`/],
    [[{ subject: 'CN=a, OID.2.5.4.17=123' }], /without `OID.`/],
    [[{ subject: 'CN=a, O="City Hospital, Inc."' }], /no quotes/],
    [[{ subject: 'CN=a,O=City Hospital, Inc.' }], /a backslash before/],
    [[{ subject: 'OU=a + OU=b' }], /no blanks/],
    [[{ subject: 'L=K\\C3\\B6ln' }], /letters as they are/],
    [[{ subject: 'subject=CN=a' }], /leave out/],
    [[{ subject, fingerprint: fingerprintOf(lab) }], /either/],
    [[{ subject, client: 'other' }], /an id in/],
    [[{ subject }, { subject: 'CN=a, O=b', client: 'lab' }], /repeats/],
    [[{ subject }], /needs `mllp.clientCa`/, { clientCa: undefined }],
  ])
    t.throws(() => listOf(certificates, more), { code: 'CONFIG_INVALID', details: { rule } })
})

t.test('a subject matches as openssl prints it, and no value passes for two parts', async (t) => {
  const openssl = (line, last, input) =>
    execFileSync('openssl', [...line.split(' '), last], { cwd: folder, input, encoding: 'utf8' })
  const issue = (name) => openssl('req -x509 -utf8 -key root.key -subj', name)
  const unit = fc.constantFrom('a', 'ü', ' ', ',', ', ', ' \\+ ', '\\\\', '\n', '"', '#', 'O=')
  const value = fc.string({ unit, minLength: 1, maxLength: 4 })
  const property = fc.property(value, value, fc.constantFrom('/', '+'), (org, name, joint) => {
    const pem = issue(`/O=${org}${joint}CN=${name}`)
    const printed = openssl('x509 -noout -subject -nameopt', 'RFC2253,-esc_msb', pem)
    const clientOf = listOf([{ subject: printed.slice('subject='.length, -1) }])
    const others = [`/CN=${name},O=${org}`, `/O=${org}\nCN=${name}`].map(issue)
    const found = [pem, ...others].map((each) => clientOf(new X509Certificate(each)))
    return found.join() === 'engine,,'
  })
  await t.resolves(fc.assert(property, { seed: 63, numRuns: 15 }))
  t.equal(listOf([{ subject: 'CN=a' }])(new X509Certificate(issue('/'))), undefined)
})
