// What an address record can and cannot make us do, against servers that this file starts.
import { once } from 'node:events'
import { readFileSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:https'
import { join } from 'node:path'
import t from 'tap'
import { callPortal } from '../../client/gateway/call.ts'
import { fallback } from '../../client/transports/fallback.ts'
import { http } from '../../client/transports/http.ts'
import { webSocket } from '../../client/transports/web-socket.ts'
import { AddressBook } from '../../institution/core/address-book.ts'
import { checkAnnounce, recordOf } from '../../custodian-api/config/announce-config.ts'
import { nodeTransports } from '../../institution/core/node-transports.ts'
import { connectionOptions } from '../../host/node-access.ts'
import { toHex } from '../../primitives/bytes.ts'
import { addressRecord } from '../../primitives/calls/membership.ts'
import { array, encode, fixedBytes, struct, u32, u64 } from '../../primitives/codec.ts'
import { createAuthority } from '../helpers/networks/certificates.ts'
import { testDirectory } from '../helpers/directory.ts'

t.setTimeout(300_000)
const folder = testDirectory(t)
const [ours, theirs] = ['ours', 'theirs'].map((name) => createAuthority(folder, name))
const chain = new Uint8Array(32).fill(7)
const ONCE = { retries: 0, timeoutMs: 120_000 }
const written = (name, content) => (writeFileSync(join(folder, name), content), join(folder, name))
const ask = (transport) => transport.request('chain_head', {}, ONCE)

/** Answers as the node and the portal of `member`, until `respond` is set. */
async function serve(t, member, { certificate, key } = theirs.issue('server')) {
  const tls = { cert: readFileSync(certificate), key: readFileSync(key) }
  const state = { seen: [] }
  const server = createServer({ ...tls, requestCert: true, rejectUnauthorized: false })
  server.on('request', async (request, response) => {
    const { id, method = request.url } = JSON.parse((await request.toArray()).join('') || '{}')
    const client = request.socket.getPeerCertificate().subject?.CN
    state.seen.push([method, request.headers.authorization, client].join(' ').trim())
    if (state.respond) return state.respond(response)
    const result = { chain: toHex(chain), member }
    response.end(JSON.stringify(id === undefined ? result : { jsonrpc: '2.0', id, result }))
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  t.teardown(() => server.close().closeAllConnections())
  return Object.assign(state, { url: `https://127.0.0.1:${server.address().port}` })
}

const record = ({ url }, ca) => recordOf({ node: url, portal: url, ca })

/** Spelled out here, because later versions must read what gateways have stored. */
const items = array(struct({ member: u32, record: addressRecord }), { max: 64 })
const SAVED = struct({ chain: fixedBytes(32), epoch: u32, height: u64, items })

function load(records, book = new AddressBook({ chain, own: 1, ca: ours.ca })) {
  const all = Object.entries(records).map(([key, each]) => ({ member: Number(key), record: each }))
  book.load(toHex(encode(SAVED, { chain, epoch: 0, height: 1n, items: all })))
  return book
}

t.test("an authority counts for its member's addresses alone", async (t) => {
  const own = await serve(t, 1)
  const second = await serve(t, 2)
  const third = await serve(t, 3)
  const book = load({ 2: record(second, theirs.ca), 3: record(third) })
  const nodes = book.transport(nodeTransports([own.url]), fallback).nodes()
  t.match(await ask(nodes[1]), { member: 2 })
  t.match(await callPortal(book.list()[0], 'x', {}), { member: 2 })
  const untrusted = { details: { certificate: 'UNABLE_TO_VERIFY_LEAF_SIGNATURE' } }
  await t.rejects(ask(nodes[0]), untrusted)
  await t.rejects(ask(nodes[2]), untrusted)
  await t.rejects(callPortal(book.list()[1], 'x', {}), untrusted)
  await t.rejects(book.list()[0].fetch(third.url))
  t.same([own.seen, third.seen], [[], []])
})

t.test('an announced node gets neither our token nor our certificate', async (t) => {
  const own = await serve(t, 1, ours.issue('own'))
  const other = await serve(t, 2)
  const statusTokenFile = written('token', 'a'.repeat(32))
  const rpcTls = { ca: ours.ca, ...ours.issue('client') }
  const given = nodeTransports([own.url], { rpcTls, statusTokenFile })
  own.respond = (response) => response.writeHead(503).end()
  await ask(load({ 2: record(other, theirs.ca) }).transport(given, fallback))
  t.ok(own.seen.includes(`chain_head Bearer ${'a'.repeat(32)} client`))
  t.same([...new Set(other.seen)], ['node_info', 'chain_head'])
})

t.test("a server that is not the member's gets only the question whose it is", async (t) => {
  const server = await serve(t, 3, ours.issue('inner'))
  const book = load({ 2: record(server, ours.ca) })
  const [node] = book.transport([], fallback).nodes()
  const foreign = { retryable: true, details: { system: 'CUSTODIAN_ADDRESS_FOREIGN' } }
  const otherChain = JSON.stringify({ member: 2, result: { member: 2 } })
  for (const body of [undefined, otherChain, '<html>', 'null', ' '.repeat(300_000)]) {
    server.respond = body && ((response) => response.end(body))
    await t.rejects(ask(node), foreign)
    await t.rejects(callPortal(book.list()[0], 'x', {}), foreign)
  }
  t.same([...new Set(server.seen)], ['node_info', '/settings.json'])
})

t.test('a redirect is not followed', async (t) => {
  const inner = await serve(t, 2, ours.issue('inner'))
  const other = await serve(t, 2)
  const book = load({ 2: record(other, theirs.ca) })
  const [node] = book.transport([], fallback).nodes()
  const calls = [() => ask(node), () => callPortal(book.list()[0], 'x', {})]
  for (const call of calls) await call()
  other.respond = (response) => response.writeHead(307, { location: inner.url }).end()
  for (const call of calls) await t.rejects(call(), { code: 'CLIENT_UNREACHABLE' })
  t.same(inner.seen, [])
})

t.test("a damaged authority fails only its member's calls", async (t) => {
  const second = await serve(t, 2)
  const third = await serve(t, 3)
  const damaged = { ...record(second), authorities: [Uint8Array.of(0x30, 0x81, 0)] }
  const book = load({ 2: damaged, 3: record(third, theirs.ca) })
  t.match(await ask(book.transport([], fallback)), { member: 3 })
})

t.test('configured entries win, and a transport follows the records', async (t) => {
  const at = (host) => record({ url: `https://${host}` })
  const book = load({ 1: at('a.test'), 2: at('b.test'), 3: at('c.test'), 4: at('999.1.1.1') })
  book.configured = [{ member: 2, node: 'https://tunnel.test' }]
  const hosts = (urls) => urls.map((url) => new URL(url).host).join(' ')
  t.equal(hosts(book.list().map(({ node }) => node)), 'tunnel.test a.test c.test')
  const transport = book.transport([http('https://own.test')], fallback)
  const names = () => hosts(transport.nodes().map(({ name }) => name))
  t.equal(names(), 'own.test c.test')
  load({ 3: at('own.test'), 5: at('e.test') }, book)
  t.equal(names(), 'own.test e.test')
  t.same(load({ 2: at('b.test') }, new AddressBook({ chain: new Uint8Array(32) })).list(), [])
})

t.test('the settings are checked, and only certificates are published', async (t) => {
  const checked = (node) => checkAnnounce({ node }, 'custodian.yaml', String).node
  t.equal(checked('https://Klinik-Süd.example:443/'), 'https://xn--klinik-sd-x9a.example')
  for (const node of [
    '',
    'http://a',
    'https://a/rpc',
    'https://u:p@a',
    'https://*.a',
    'https://a?',
  ])
    t.throws(() => checked(node), { code: 'CONFIG_INVALID', details: { key: 'announce.node' } })
  const [pem, key] = [ours.ca, join(folder, 'ours.key')].map((path) => readFileSync(path, 'utf8'))
  const of = (text) => record({}, written('file.pem', text)).authorities
  t.same(of(`\ufeff${key}a note\n${pem}`.replaceAll('\n', '\r\n')), of(pem))
  for (const text of ['', key, pem.repeat(5)]) t.throws(() => of(text), { code: /^TLS_INVALID$/ })
})

t.test('the SDK says why a certificate cannot be verified', async (t) => {
  const cases = {
    UNABLE_TO_VERIFY_LEAF_SIGNATURE: theirs.issue('unknown'),
    CERT_HAS_EXPIRED: ours.issue('old', { from: -9, until: -2 }),
    ERR_TLS_CERT_ALTNAME_INVALID: { certificate: ours.ca, key: join(folder, 'ours.key') },
  }
  const options = connectionOptions({ ca: ours.ca })
  const down = await serve(t, 2, ours.issue('down'))
  down.respond = (response) => response.destroy()
  await t.rejects(ask(http(down.url, options)), /no node could be reached/)
  for (const [certificate, files] of Object.entries(cases)) {
    const { url } = await serve(t, 1, files)
    const transports = [
      http(url, options),
      webSocket(`${url.replace('http', 'ws')}/ws`, options),
      fallback([http(url, options), http(down.url, options)]),
    ]
    const shortMessage = `the server's TLS certificate cannot be verified (${certificate})`
    const expected = { code: 'CLIENT_UNREACHABLE', shortMessage, details: { certificate } }
    for (const transport of transports) await t.rejects(ask(transport), expected, transport.name)
  }
})
