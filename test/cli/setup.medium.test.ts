// `stele setup` and `stele run`, without a network. test/package/ runs them on one.
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { text } from 'node:stream/consumers'
import t from 'tap'
import { LAUNCHER } from '../../cli/devnet/children.ts'
import { certificateFor } from '../../cli/setup/certificates.ts'
import { completeSite, siteKeys } from '../../cli/setup/complete.ts'
import { openOffline, writeRecovery } from '../../cli/setup/offline.ts'
import { savePassphrases } from '../../cli/setup/passphrases.ts'
import { loadConfigs } from '../../cli/setup/services.ts'
import { sitePaths } from '../../cli/setup/site.ts'
import { requireReachable } from '../../cli/setup/systemd.ts'
import { renewCertificate } from '../../cli/setup/upkeep.ts'
import { readKeyPair } from '../../host/tls.ts'
import { forbiddenModeOf } from '../../keystore/keystore.ts'
import { fromHex } from '../../primitives/bytes.ts'
import { outageSwitchBytes } from '../../primitives/calls/outages.ts'
import { verify } from '../../primitives/signature.ts'
import { createAuthority } from '../helpers/networks/certificates.ts'
import {
  freePortBase,
  loneSite,
  PASSPHRASE,
  setUp,
  siteParent,
  stele,
} from '../helpers/networks/site.ts'

t.setTimeout(290_000)
process.env.STELE_PASSPHRASE = PASSPHRASE

const parent = siteParent(t)
const dir = join(parent, 'city: #1')
const paths = sitePaths(dir)
const offline = join(dir, 'offline')
const portBase = await freePortBase(10)
const fhirUrl = `https://localhost:${portBase + 1}/Stele/v1`
const membership = await loneSite(dir, { portBase: String(portBase), fhirUrl: `${fhirUrl}/` })
const { ca, issue } = createAuthority(parent)
const given = { ...issue('given'), ca, privateAuthority: false }
const read = (path) => readFileSync(path, 'utf8')

t.test('a bad answer names its cause, and nothing is written', async (t) => {
  const fresh = join(parent, 'refused')
  for (const [answers, cause] of [
    [{ name: 'City Hospital' }, /--name: use/],
    [{ name: undefined }, /--name is missing/],
    [{ host: '127.0.0.1' }, /--host: give a host name/],
    [{ host: 'localhost:8600' }, /--host: give a host name/],
    [{ administrator: 'Kim\nAdler' }, /--administrator/],
    [{ administrator: ' ' }, /--administrator/],
    [{ portBase: '80' }, /--port-base/],
    [{ portalUrl: 'http://localhost' }, /--portal-url/],
    [{ fhirUrl: 'https://localhost/fhir' }, /--fhir-url: omit the last/],
    [{ fhirUrl: 'https://localhost/stele/fhir/' }, /--fhir-url: omit the last/],
    [{ fhirUrl: 'https://localhost/a b' }, /--fhir-url: give a path/],
    [{ fhirUrl: 'https://localhost/a//b' }, /--fhir-url: give a path/],
    [{ fhirUrl: 'https://localhost/a?b' }, /--fhir-url: .* no query/],
    [{ portalUrl: 'https://localhost/portal' }, /cannot have a path/],
    [{ portalUrl: 'https://localhost:8602' }, /port 8602/],
    [{ backups: 's3://bucket' }, /--backups: give a local path/],
    [{ dir: join(fresh, 'x'.repeat(80)) }, /too long/],
    [{ dir: parent }, /a --dir of its own/],
    [{ dir }, /set up here already/],
    [{ offline }, /set up here already/],
    [{ privateAuthority: false }, /or --private-authority/],
    [{ ...given, key: undefined }, /both --certificate and --key/],
    [{ ...given, key: paths.key }, /does not belong/],
    [{ ...given, ...issue('old', { from: -9, until: -2 }) }, /has expired/],
    [{ ...given, ...issue('early', { from: 2 }) }, /not valid yet/],
    [{ ...given, portalUrl: 'https://my.city.example' }, /callers of my.city.example/],
    [{ ...given, ca: undefined }, /root with --ca/],
    [{ ...given, ca: paths.ca }, /root with --ca/],
  ])
    await t.rejects(setUp(fresh, answers), cause, String(cause))
  t.notOk(existsSync(fresh))
})

t.test('the FHIR API may have a path', async (t) => {
  t.has(loadConfigs(dir).gateway.fhir, { url: fhirUrl, port: portBase + 1 })
})

t.test('every file is private, and the offline folder has every passphrase', async (t) => {
  const all = ['.', ...readdirSync(dir, { recursive: true })]
  t.strictSame(
    all.filter((name) => statSync(join(dir, name)).mode & 0o077),
    [],
  )
  const { passphrases } = await openOffline(offline, PASSPHRASE)
  t.equal(new Set(Object.values(passphrases)).size, 4)
  for (const [key, value] of Object.entries(passphrases))
    t.equal(read(paths[`${key}Passphrase`]), `${value}\n`)
})

t.test('an interrupted set-up can be repeated', async (t) => {
  const again = join(parent, 'again')
  const args = ['setup', '--dir', again, '--name', 'again', '--host', 'localhost']
  args.push('--administrator', 'Kim', '--private-authority')
  // This obstacle ends it at its last write.
  mkdirSync(join(again, 'site.json.next.new'), { recursive: true })
  writeFileSync(join(again, 'setup.partial'), '')
  t.equal(stele(...args).status, 1)
  t.ok(existsSync(sitePaths(again).operatorKeys))
  rmSync(join(again, 'site.json.next.new'), { recursive: true })
  t.equal(stele(...args).status, 0)
  await t.resolves(siteKeys(again))
  t.strictSame(readdirSync(join(again, 'offline')), ['governance.json', 'recovery.json'])
  t.throws(() => loadConfigs(again), /stele network found/)
  await t.rejects(renewCertificate({ dir: again, offline }), /belongs to city/)
})

t.test("the custodian has the governance key's signature for reading in an outage", async (t) => {
  const { outageReads } = loadConfigs(dir).custodian
  const publicKey = membership.genesis.members[0].governanceKey
  const message = outageSwitchBytes({ revision: 1, on: true })
  t.ok(verify(publicKey, message, fromHex(outageReads)))
  t.notOk(existsSync(paths.outageSwitch))
  t.notMatch(
    read(paths.site),
    outageReads,
    'a restore, which copies the site, cannot bring it back',
  )
})

t.test('completing twice keeps edits, and another network is refused', async (t) => {
  writeFileSync(paths.gateway, '# mine\n', { flag: 'a' })
  await completeSite(dir, membership)
  t.match(read(paths.gateway), '# mine')
  const genesis = { ...membership.genesis, network: 'another' }
  await t.rejects(completeSite(dir, { ...membership, genesis }), { code: 'OUTPUT_EXISTS' })
})

t.test('the private authority certifies its own names only, of any length', async (t) => {
  const { createAuthority } = await import('../../cli/setup/authority.ts')
  const siteAt = (name) => ({ urls: { node: `https://${name}` } })
  for (let labels = 1; labels < 20; labels++) {
    const name = `${'abcdefghi.'.repeat(labels)}example`
    const authority = await createAuthority('city', [name, `x${name}`])
    await t.resolves(certificateFor({ site: siteAt(name), authority }, {}))
    await t.rejects(certificateFor({ site: siteAt('lake.example'), authority }, {}), /subtree/)
  }
})

t.test('an authority that is a root, as in release 0.3.0, still renews', async (t) => {
  const old = join(parent, 'old-site')
  const root = createAuthority(parent, 'old-root')
  const site = await setUp(old, { ...root.issue('old-leaf'), ca: root.ca, privateAuthority: false })
  const authority = { cert: read(root.ca), key: read(join(parent, 'old-root.key')) }
  await writeRecovery(site.offline, { site, passphrases: {}, authority }, PASSPHRASE)
  t.match(await renewCertificate({ dir: old }), { authorityChanged: false })
  const { certificate, key } = sitePaths(old)
  t.equal(read(certificate).match(/BEGIN/g).length, 5)
  t.equal(readKeyPair(certificate, key).cert.match(/BEGIN/g).length, 1)
})

t.test('a renewal keeps the authority, unless a given certificate replaces it', async (t) => {
  const old = read(paths.certificate)
  t.match(await renewCertificate({ dir }), { authorityChanged: false })
  t.not(read(paths.certificate), old)
  const withKey = join(parent, 'with-key.pem')
  writeFileSync(withKey, read(join(parent, 'ca.key')) + read(ca))
  t.match(await renewCertificate({ dir, ...given, ca: withKey }), { authorityChanged: true })
  t.equal(read(paths.ca), read(ca), 'a key is not published with the authority')
  await t.rejects(renewCertificate({ dir }), /another authority/)
})

t.test('the offline folder follows changed passphrases', async (t) => {
  writeFileSync(paths.backupPassphrase, 'changed\n')
  await savePassphrases({ dir })
  const next = join(parent, 'next')
  writeFileSync(next, 'next words')
  stele(
    'key',
    'passphrase',
    'governance',
    join(offline, 'governance.json'),
    '--new-passphrase-file',
    next,
  )
  t.match(await openOffline(offline, 'next words'), { passphrases: { backup: 'changed' } })
})

t.test('only root can share a key file, and only for reading by a group', async (t) => {
  const allowed = (uid, gid) =>
    [0o600, 0o640, 0o660, 0o644].filter((mode) => !(mode & forbiddenModeOf({ uid, gid })))
  t.strictSame([allowed(0, 9), allowed(0, 0), allowed(9, 9)], [[0o600, 0o640], [0o600], [0o600]])
})

t.test("the backup service cannot read the authority of the gateways' certificates", async (t) => {
  const unit = readdirSync(paths.units).find((name) => name.endsWith('-backup.service'))
  const [hidden] = /^InaccessiblePaths=.*/m.exec(read(join(paths.units, unit)))
  t.match(hidden, `"-${join(dir, 'link')}"`)
})

t.test('a folder that the sandbox hides is refused', async (t) => {
  t.throws(() => requireReachable('/tmp/stele-site'), /cannot see/)
  t.throws(() => requireReachable(paths.nodeData), /cannot (see|enter)/)
})

t.test('run warns of the key, says why a service fails, backs off, and runs once', async (t) => {
  for (const path of [paths.nodePassphrase, paths.operatorPassphrase]) rmSync(path)
  const child = spawn(LAUNCHER, ['run', '--dir', dir, '--json'])
  t.teardown(() => child.kill())
  const said = text(child.stderr)
  const exited = once(child, 'exit')
  const ends = []
  for await (const line of createInterface(child.stdout)) {
    const event = JSON.parse(line)
    if (event.service === 'node' && ends.push(event) === 2) break
  }
  t.match(
    ends,
    [500, 1000].map((restartMs) => ({ restartMs, cause: /^PASSPHRASE_MISSING/ })),
  )
  t.match(stele('run', '--dir', dir).stderr, `pid=${child.pid}`)
  child.kill('SIGINT')
  t.strictSame(await exited, [0, null])
  t.match(await said, 'the governance key is still on this machine')
})
