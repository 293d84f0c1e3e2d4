// `stele doctor` on an institution whose processes are down, or are played by small servers.
import { once } from 'node:events'
import { chmodSync, mkdirSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { join } from 'node:path'
import t from 'tap'
import { checkDurability } from '../../cli/commands/doctor/durability.ts'
import { examine } from '../../cli/commands/doctor/examine.ts'
import { judgeDisk } from '../../cli/commands/doctor/files.ts'
import { formatFindings } from '../../cli/commands/doctor/finding.ts'
import { checkPeers, checkVersions } from '../../cli/commands/doctor/network.ts'
import { createNetwork } from '../../cli/devnet/create-network.ts'
import { freePorts } from '../../cli/devnet/free-ports.ts'
import { startMonitored } from '../../cli/support/admin-listener.ts'
import { createCustodianMetrics } from '../../custodian/health/metrics.ts'
import { readGenesis } from '../../host/genesis-file.ts'
import { STELE_VERSION } from '../../host/version.ts'
import { setYamlValue } from '../../host/yaml-writer.ts'
import { KEYSTORE_TEST_COST } from '../../keystore/keystore.ts'
import { loadConfig } from '../../node/config/config.ts'
import { silentLogger } from '../../primitives/ports.ts'
import { checkAuthority } from '../../cli/commands/doctor/authority.ts'
import { NEWEST_PROTOCOL } from '../../primitives/protocol.ts'
import { createAuthority } from '../helpers/networks/certificates.ts'
import { shortFolder } from '../helpers/custodian-door.ts'

async function institution(t) {
  const ports = await freePorts(8)
  const members = ['a', 'b'].map((name, i) => {
    const [p2p, rpc, admin, custodianPort] = ports.slice(4 * i)
    return { name, custodianPort, node: { host: '127.0.0.1', p2p, rpc, admin } }
  })
  const plan = { network: 'test', kind: 'development', timeMs: Date.now(), members }
  const made = await createNetwork({ ...plan, directory: shortFolder(t), cost: KEYSTORE_TEST_COST })
  const [own] = made.members
  const all = async (check, ...others) =>
    (await examine([own.folder], others))
      .filter((each) => each.check === check)
      .map(({ status, text, next }) => `${status}: ${text} → ${next}`)
  return { ...own, custodianPort: members[0].custodianPort, all }
}

async function serve(t, shiftMs = 0, port = 0) {
  const server = createServer((_request, response) => {
    response.setHeader('date', new Date(Date.now() + shiftMs).toUTCString()).end('hello')
  }).listen(port, '127.0.0.1')
  t.teardown(() => server.close().closeAllConnections())
  await once(server, 'listening')
  return `http://127.0.0.1:${server.address().port}`
}

t.test('it needs no passphrase and no process, leaves no file, and gives next steps', async (t) => {
  const { folder, custodian, passphraseFile } = await institution(t)
  rmSync(passphraseFile)
  const before = readdirSync(folder)
  const findings = await examine([custodian])
  t.same(readdirSync(folder), before)
  t.same(
    [...new Set(findings.map(({ check }) => check))].join(' '),
    'config node custodian clock disk growth permissions certificates peers shares versions',
  )
  for (const { check, status, next } of findings) t.equal(next === null, status === 'ok', check)
  t.match(formatFindings(findings), /^fail +node +is not running .*\n +→ .*stele start --config /m)
  await t.rejects(examine([shortFolder(t)]), { code: 'USAGE_CHOICE' })
})

t.test('a broken file is a finding, and the other checks still run', async (t) => {
  const { config, all } = await institution(t)
  await setYamlValue(config, ['rpc', 'port'], 'none')
  t.match(await all('config'), [/^fail: CONFIG_INVALID.*rpc\.port/, /^ok/, /^ok/])
  t.match(await all('permissions'), [/^ok/])
})

t.test('permissions', async (t) => {
  const { folder, passphraseFile, all } = await institution(t)
  chmodSync(passphraseFile, 0o640)
  t.match(await all('permissions'), [/^ok/])
  chmodSync(passphraseFile, 0o644)
  chmodSync(join(folder, 'node.json'), 0o640)
  rmSync(join(folder, 'operator.json'))
  mkdirSync(join(folder, 'data'))
  chmodSync(join(folder, 'data'), 0o755)
  t.match(await all('permissions'), [
    /^fail: .*node.json \(mode 640\) → chmod go-rwx /,
    /^fail: cannot find .*operator.json/,
    /^warn: .*data \(mode 755\)/,
    /^fail: .*passphrase \(mode 644\) → chmod o-rwx /,
  ])
})

t.test('a missing passphrase fails, unless only its service can see it', async (t) => {
  const { config, custodian, passphraseFile, all } = await institution(t)
  rmSync(passphraseFile)
  t.match(await all('permissions'), [/^fail: cannot find .*passphrase.* → .*your own copy/])
  for (const path of [config, custodian])
    await setYamlValue(path, ['passphraseFile'], '/run/credentials/stele-test.service/none')
  t.match(await all('permissions'), [/^warn: cannot find/])
})

t.test('certificates that are good, about to expire, expired or damaged', async (t) => {
  const { folder, config, all } = await institution(t)
  const { issue } = createAuthority(folder)
  await setYamlValue(config, ['rpc', 'tls'], { certificate: 'rpc.pem', key: 'rpc.key' })
  for (const [days, expected] of [
    [{ until: 90 }, /^ok: .*rpc.pem expires on 20/],
    [{ until: 5 }, /^warn: .* → Renew it/],
    [{ from: -9, until: -1 }, /^fail: TLS_INVALID: the certificate has expired/],
  ]) {
    issue('rpc', days)
    t.match(await all('certificates'), [expected])
  }
  writeFileSync(join(folder, 'rpc.pem'), 'nothing')
  t.match(await all('certificates'), [/^fail: .*no PEM certificate/])
})

t.test('MLLP gets a warning until its senders are listed', async (t) => {
  const { folder, custodian, all } = await institution(t)
  const [port, mllpPort] = await freePorts(2)
  for (const [certificates, expected] of [
    [undefined, /^warn: any certificate .* as the client engine → .*mllp.certificates/],
    [[{ subject: 'CN=engine' }], /^ok: /],
    [[{ subject: 'CN=engine', client: 'lab' }], /^fail: .*mllp.certificates.0.client/],
  ]) {
    const gateway = {
      version: 1,
      custodian,
      fhir: { port, url: `http://127.0.0.1:${port}` },
      mllp: { port: mllpPort, client: 'engine', clientCa: 'ca.pem', certificates },
      clients: [{ id: 'engine', name: 'Engine', scopes: 'system/*.c' }],
    }
    writeFileSync(join(folder, 'gateway.yaml'), JSON.stringify(gateway))
    t.match(await all('mllp'), [expected])
  }
})

t.test('the clock is judged against the majority of the other nodes', async (t) => {
  const { all } = await institution(t)
  const [right, alsoRight, ahead, alsoAhead, behind] = await Promise.all(
    [0, 0, 120_000, 120_000, -120_000].map((shift) => serve(t, shift)),
  )
  t.match(await all('clock'), [/^skipped: .* --rpc/])
  t.match(await all('clock', right, alsoRight, ahead), [/^ok: within 5 s of 2 of 3/])
  t.match(await all('clock', right, ahead, alsoAhead), [/^fail: 1\d\d.\d s behind 2 of 3 .*NTP/])
  t.match(await all('clock', behind), [/^warn: 1\d\d.\d s ahead of 1 of 1 .*Either clock/])
})

t.test('a route takes the place of the address on the ledger', async (t) => {
  const { config, all } = await institution(t)
  t.match(await all('peers'), [/^fail: node 2 accepts no connection at \/ip4.*ECONNREFUSED/])
  const address = `/ip4/127.0.0.1/tcp/${new URL(await serve(t)).port}`
  await setYamlValue(config, ['p2p', 'routes'], [`2=${address}`])
  t.same(await all('peers'), [`ok: node 2 accepts connections at ${address} → null`])

  // A frozen process still has its port open, because the kernel accepts the connection.
  const node = loadConfig(config)
  const status = { nodes: [{ node: 2, name: 'lake', reachable: false, problems: [] }] }
  const [, frozen] = await checkPeers({ node, genesis: readGenesis(node.genesis) }, status)
  t.match(frozen, { status: /^fail$/, text: /^node 2 \(lake\)/, next: /^Call its operator/ })
})

t.test('it reads a probe over TLS, and is not fooled by another program', async (t) => {
  const { folder, custodian, custodianPort: port, node, all } = await institution(t)
  await serve(t, 0, node.admin)
  t.match(await all('node'), [/^fail: another program answers/])

  const { issue } = createAuthority(folder)
  const admin = { host: '127.0.0.1', port, tls: issue('admin') }
  await setYamlValue(custodian, ['admin'], admin)
  const settings = { name: 'custodian', admin, path: custodian, logger: silentLogger }
  const keys = { name: 'keys', ok: true, text: 'gone' }
  const start = async () => ({ health: async () => [keys], stop: async () => {} })
  t.teardown((await startMonitored(settings, start)).stop)
  t.match(await all('custodian'), [/^ok: is ready/])
  keys.ok = false
  t.match(await all('custodian'), [/^fail: is not ready: keys: gone/])
  issue('admin')
  t.match(await all('custodian'), [/^fail: gives no answer .*SIGHUP/])

  await t.rejects(startMonitored(settings, start), { details: { port, reason: 'EADDRINUSE' } })
  const open = { ...settings, admin: { host: '0.0.0.0', port: 0, allowInsecure: false } }
  await t.rejects(startMonitored(open, start), { code: 'RPC_BIND_REFUSED' })
})

t.test('thresholds of the disk, and versions', async (t) => {
  const statuses = (findings) => findings.map(({ status }) => status)
  t.same(statuses(judgeDisk('/data', 2 ** 40, 1)), ['ok', 'ok'])
  t.same(statuses(judgeDisk('/data', 2 ** 30, 80)), ['warn', 'warn'])
  t.same(statuses(judgeDisk('/data', 2 ** 20, 1)), ['fail', 'ok'])
  const node = { node: 1, reachable: true, version: STELE_VERSION, newestProtocol: NEWEST_PROTOCOL }
  const old = { ...node, node: 2, newestProtocol: 1 }
  const of = (protocol, ...nodes) => checkVersions({ value: { protocol, nodes } })
  t.match(of(NEWEST_PROTOCOL, node, { node: 2, reachable: false }), [{ status: /^ok$/ }])
  t.match(of(1, node, old), [{ status: 'warn', text: /^node 2 runs/ }])
  t.match(of(1, node), [{ status: 'warn', next: /stele member upgrade/ }])
})

t.test('rules that wait for the vote, and read-back accounts without an approval', async (t) => {
  const of = (protocol, unapprovedReadBack) =>
    checkAuthority({ value: { protocol, unapprovedReadBack } })
  t.match(of(2)[0], { status: 'warn', text: /operator key alone/, next: /stele member upgrade/ })
  t.same(
    of(3, []).map(({ status }) => status),
    ['ok'],
  )
  const findings = of(3, [
    { account: 'aa', standing: 'carried-over' },
    { account: 'bb', standing: 'unapproved' },
  ])
  t.match(findings[0], { status: 'warn', text: /aa reads every chart/, next: /member upgrade/ })
  t.match(findings[1], { status: 'warn', text: /bb is not approved/, next: /read-back approve/ })
})

t.test('a network that a lost machine can harm is told why', async (t) => {
  const of = (protocol, voters) => checkDurability({ value: { protocol, quorum: { voters } } })
  t.match(of(4, 4), [{ status: /^ok$/ }])
  t.match(of(3, 4), [{ status: /^warn$/, text: /until protocol 4/, next: /member upgrade/ }])
  t.match(of(4, 3), [{ status: /^warn$/, text: /fewer than four members/ }])
})

t.test(
  'it warns while the custodian has charts left to link, or identities to review',
  async (t) => {
    const { custodianPort: port, all } = await institution(t)
    const readings = {
      counts: { released: 0, ended: 0, waiting: 0, faults: 0 },
      repair: { dealt: 0, left: 0 },
      lookupsBuilt: 1,
      foreignCompactions: 0,
      keysMissing: false,
      unlinked: { waiting: 1_000_000, failed: 0, unlabelled: 7 },
      formatOneCount: 12,
      identity: { pendingReviews: 2, isFailing: true },
    }
    const settings = { name: 'custodian', admin: { host: '127.0.0.1', port }, logger: silentLogger }
    const running = await startMonitored(settings, async (metrics) => {
      createCustodianMetrics(metrics)(readings)
      return { health: async () => [], stop: async () => {} }
    })
    t.teardown(() => running.stop())
    t.match(
      (await all('links')).join('\n'),
      /^warn: charts left to link: 1000000;.*\nwarn: charts left to label again: 7;.*\nwarn: format 1 records that keep their old labels: 12;.*$/,
    )
    t.match(await all('identity'), [/^warn: .*wait for a review: 2/, /^warn: .*check failed/])
  },
)
