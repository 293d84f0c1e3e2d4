// The Dockerfile's result runs the services of both compose files as a user without rights: those of
// ops/compose.yaml with mutual TLS, on a folder as the releases made it. No isolation is tested.
import { execFileSync } from 'node:child_process'
import { randomBytes, X509Certificate } from 'node:crypto'
import { once } from 'node:events'
import * as fs from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { connect, setDefaultCACertificates } from 'node:tls'
import t from 'tap'
import { parse, stringify } from 'yaml'
import { freePorts } from '../../cli/devnet/free-ports.ts'
import { keysFromSeeds } from '../../client/account.ts'
import { callPortalSigned } from '../../client/gateway/call.ts'
import { redeemInvitation } from '../../client/portal/invitations.ts'
import { parsePortalLink } from '../../client/portal/links.ts'
import { getUpkeep } from '../../client/portal/upkeep.ts'
import { loadCustodianConfig } from '../../custodian-api/config/config.ts'
import { connectionOptions } from '../../host/node-access.ts'
import { openInstitution } from '../../institution/core/institution.ts'
import { createAuthority } from '../helpers/networks/certificates.ts'
import { eventually } from '../helpers/dev.ts'
import { bySize } from '../helpers/runner/size.ts'
import { deployTool } from '../outside/deploy-tools.ts'
import { runSetupFolder } from './compose-setup.ts'
import { buildImage, giveToUser, ROOT, runIn } from './image.ts'

t.setTimeout(0)
const SLOW = { timeout: 800_000 }
// The image's user must be able to enter it, so it is not below the checkout.
const folder = fs.mkdtempSync(join(tmpdir(), 'st-image-'))
fs.chmodSync(folder, 0o755)
process.once('exit', () => fs.rmSync(folder, { recursive: true, force: true }))
const home = join(folder, 'home')
const own = (name = '') => join(home, 'institution', name)
const text = (path) => fs.readFileSync(path, 'utf8')
const edit = (name, change) =>
  fs.writeFileSync(own(name), stringify(change(parse(text(own(name))))))

async function composeFile(name, variables = {}) {
  const args = ['-f', join(ROOT, 'ops', name), 'config', '--format', 'json']
  const env = {
    PATH: process.env.PATH,
    HOME: folder,
    STELE_HOME: home,
    STELE_DIR: join(folder, 'town/data'),
    ...variables,
  }
  return JSON.parse(execFileSync(await deployTool('docker-compose'), args, { env }))
}

/** The files of one container: the institution's folder, and these secrets alone. */
function container(name, secrets) {
  const root = join(folder, name)
  fs.mkdirSync(join(root, 'run/secrets'), { recursive: true })
  fs.symlinkSync(own(), join(root, 'data'))
  fs.symlinkSync(join(home, 'tmp'), join(root, 'tmp'))
  for (const secret of secrets)
    fs.symlinkSync(join(home, 'secrets', secret), join(root, 'run/secrets', secret))
  return root
}

t.test('the trial file is valid', SLOW, async (t) => {
  t.equal(Object.keys((await composeFile('compose-trial.yaml')).services).length, 5)
})

t.test('each service gets the proxy, and a temporary folder on disk', SLOW, async (t) => {
  const proxy = { NODE_USE_ENV_PROXY: '1', HTTPS_PROXY: 'http://proxy.example', NO_PROXY: 'own' }
  const derived = {
    https_proxy: proxy.HTTPS_PROXY,
    no_proxy: 'own',
    HTTP_PROXY: '',
    http_proxy: '',
  }
  const stray = { HTTP_PROXY: 'http://other.example', no_proxy: 'other' }
  const variables = { ...proxy, ...stray, COMPOSE_PROFILES: 'backup', STELE_BACKUPS: '/mnt/far' }
  for (const file of ['compose.yaml', 'compose-setup.yaml']) {
    const { services } = await composeFile(file, variables)
    const mountAt = (name, path) => services[name].volumes.find(({ target }) => target === path)
    for (const name of ['node', 'custodian', 'gateway', 'backup']) {
      t.hasStrict(services[name].environment, { ...proxy, ...derived })
      t.has(mountAt(name, '/tmp'), { type: 'volume', source: `${name}-tmp` })
    }
    t.match(services.backup.tmpfs.at(-1), /^\/data\/custodian:/, 'the socket is hidden')
    if (file === 'compose-setup.yaml') t.has(mountAt('backup', '/mnt/far'), { source: '/mnt/far' })
  }
})

t.test('the image runs node, custodian and gateway', SLOW, async (t) => {
  const building = buildImage(folder, { reusesPortal: bySize({ usual: true, full: false }) })
  const [image, { services }] = await Promise.all([building, composeFile('compose.yaml')])
  t.notOk(fs.existsSync(join(image.cwd, 'node_modules/vite')), 'build tools are pruned')
  const [peers, rpcPort, adminPort, custodianPort, portalPort, fhirPort] = await freePorts(6)
  const [rpc, portal, fhir] = [rpcPort, portalPort, fhirPort].map((n) => `https://127.0.0.1:${n}`)

  const keys = ['governance', 'node', 'operator', 'master']
  for (const name of [
    'secrets',
    'tmp',
    'institution/data',
    'institution/custodian/keys',
    'institution/gateway',
  ])
    fs.mkdirSync(join(home, name), { recursive: true })
  for (const key of keys)
    fs.writeFileSync(join(home, `secrets/${key}-passphrase`), `the ${key} one`)
  giveToUser(home)
  const setup = container(
    'setup',
    keys.map((key) => `${key}-passphrase`),
  )
  const stele = (line, env) => runIn(image, setup, ['stele', ...line.split(' ')], env).ended
  await t.test('the folder of `stele setup` runs', SLOW, async (t) =>
    runSetupFolder(t, image, join(folder, 'town'), await composeFile('compose-setup.yaml')),
  )
  const keygen = `keygen --member city --number 1 --address /ip4/127.0.0.1/tcp/${peers} --out /data`
  const credentials = { CREDENTIALS_DIRECTORY: '/run/secrets' }
  const named = `--rpc-name 127.0.0.1 --rpc-port ${rpcPort}`
  // One passphrase by its path and two as credentials, since both must work in another container.
  const file = '--node-passphrase-file /run/secrets/node-passphrase'
  t.match(await stele(`${keygen} ${named} ${file}`, credentials), { code: 0 })
  t.match(await stele('init --member /data/member.json --out /data/genesis.json'), { code: 0 })
  fs.rmSync(join(setup, 'run'), { recursive: true })

  const { ca, issue } = createAuthority(own('tls'))
  const renew = (validity) => {
    fs.renameSync(issue('chain', validity).key, own('tls/key.pem'))
    giveToUser(home)
  }
  const client = issue('client')
  const tls = { certificate: 'tls/chain.pem', key: 'tls/key.pem' }
  const mutual = { ...tls, clientCa: 'tls/ca.pem' }
  edit('config.yaml', (old) => ({
    ...old,
    rpc: { ...old.rpc, tls: mutual },
    admin: { port: adminPort },
  }))
  const rpcTls = { ca: 'tls/ca.pem', certificate: 'tls/client.pem', key: 'tls/client.key' }
  edit('custodian.yaml', (old) => ({ ...old, rpcTls, waitMs: 500, admin: { port: custodianPort } }))
  const gateway = {
    version: 1,
    custodian: 'custodian.yaml',
    tls,
    institutions: [{ member: 1, node: rpc, portal }],
    portal: { port: portalPort, url: portal },
    fhir: { port: fhirPort, url: fhir, tls: mutual },
  }
  fs.writeFileSync(own('gateway.yaml'), stringify(gateway))
  renew()

  const before = fs.readdirSync(own())
  const running = {}
  t.teardown(() => Promise.all(Object.values(running).map((p) => p.child.kill() && p.ended)))
  for (const [name, { command, environment, secrets }] of Object.entries(services)) {
    const root = container(
      name,
      secrets.map(({ source }) => source),
    )
    running[name] = runIn(image, root, [...image.ENTRYPOINT, ...command], environment)
  }
  await Promise.all(Object.values(running).map(({ ready }) => ready()))
  t.same(Object.keys(running).sort(), ['custodian', 'gateway', 'node'])
  for (const { child } of Object.values(running))
    t.match(text(`/proc/${child.pid}/status`), /^Uid:\t[1-9]/m, 'not root')

  await t.test('the portal is served to anyone, FHIR only with a certificate', async (t) => {
    const anyone = connectionOptions({ ca }).fetch
    const [, script] = /src="\.(\/assets\/[^"]+\.js)"/.exec(await (await anyone(portal)).text())
    t.match(await anyone(portal + script), { status: 200 })
    const discovery = `${fhir}/fhir/.well-known/smart-configuration`
    await t.rejects(anyone(discovery))
    t.match(await connectionOptions({ ca, ...client }).fetch(discovery), { status: 200 })
    const check = image.HEALTHCHECK.map((part) => part.replace('8546', adminPort))
    t.match(await runIn(image, setup, check).ended, { code: 0 })
  })

  await t.test('commands, the custodian and the gateway reach the node', async (t) => {
    const metrics = `http://127.0.0.1:${adminPort}/metrics`
    t.equal((await fetch(metrics)).status, 401)
    t.equal((await fetch(`http://127.0.0.1:${custodianPort}/metrics`)).status, 401)
    const scrape = connectionOptions({ statusTokenFile: own('status-token') }).fetch
    const polled = /^stele_rpc_requests_total\{method="access_permits",code="OK"\} [1-9]/m
    await eventually(
      async () => (await scrape(metrics)).text(),
      (all) => polled.test(all),
    )

    const status = (env) => stele(`status --cluster --rpc ${rpc}`, env)
    const env = {
      STELE_TLS_CA: '/data/tls/ca.pem',
      STELE_TLS_CERTIFICATE: '/data/tls/client.pem',
      STELE_TLS_KEY: '/data/tls/client.key',
    }
    t.match(await status({}), { code: 3, stderr: /STELE_TLS_CA/ })
    t.match(await status(env), { code: 1, stderr: /RPC_TOKEN_REQUIRED.*STELE_STATUS_TOKEN_FILE/ })
    t.match(await status({ ...env, STELE_STATUS_TOKEN_FILE: '/data/status-token' }), { code: 0 })

    const config = loadCustodianConfig(own('custodian.yaml'))
    const institution = await openInstitution(config, 'the operator one')
    t.teardown(() => institution.close())
    setDefaultCACertificates([text(ca)])
    const at = { member: 1, portal }
    const invite = 'invite --config /data/custodian.yaml --name Kim --role administrator --json'
    const secret = { STELE_PASSPHRASE: 'the operator one', STELE_TLS_CA: env.STELE_TLS_CA }
    const invited = await stele(invite, secret)
    t.equal(invited.code, 0, `a network without a block can invite ${invited.stderr}`)
    const keys = keysFromSeeds(randomBytes(32), randomBytes(32))
    const { token } = parsePortalLink(JSON.parse(invited.stdout).link)
    const account = { id: await redeemInvitation(at, { token }, keys), ...keys }
    const seen = await callPortalSigned(institution.client, at, 'clusterStatus', {}, { account })
    t.equal(seen.leader, 1, 'the administrator sees the status through the gateway')
    const endMs = new X509Certificate(text(own('tls/chain.pem'))).validToDate.getTime()
    const upkeep = await getUpkeep(institution.client, at, { account })
    t.equal(upkeep.packs.withoutSpare, upkeep.packs.total, 'a single node cannot be spared')
    t.hasStrict(upkeep, {
      backup: { lastMs: null, state: 'none' },
      nodeCertificate: { endMs },
      gatewayCertificate: { endMs },
    })
  })

  await t.test('SIGHUP renews every certificate, and a bad one harms nothing', async (t) => {
    const shown = { ca: text(ca), cert: text(client.certificate), key: text(client.key) }
    async function served(port) {
      const socket = connect({ host: '127.0.0.1', port, ...shown })
      await once(socket, 'secureConnect')
      const { serialNumber } = socket.getPeerCertificate()
      socket.destroy()
      return serialNumber
    }
    async function hangUp(name, count) {
      const { child, stderr } = running[name]
      stderr.length = 0
      child.kill('SIGHUP')
      const logged = async () => stderr.filter((line) => line.includes('tls-reload'))
      return (await eventually(logged, ({ length }) => length === count)).join('\n')
    }
    const ports = [rpcPort, portalPort, fhirPort]
    renew()
    const serial = new X509Certificate(text(own('tls/chain.pem'))).serialNumber
    t.match(await hangUp('node', 1), serial)
    t.match(await hangUp('gateway', 3), serial)
    t.match(await hangUp('custodian', 1), 'certificates reloaded')
    t.same(await Promise.all(ports.map(served)), [serial, serial, serial])

    fs.copyFileSync(client.key, own('tls/key.pem'))
    t.match(await hangUp('node', 1), 'the key does not belong to the certificate')
    t.match(await hangUp('gateway', 3), 'the old ones stay in use')
    t.same(await Promise.all(ports.map(served)), [serial, serial, serial])
    const old = connect({ host: '127.0.0.1', port: rpcPort, ...shown, maxVersion: 'TLSv1.2' })
    await t.rejects(once(old, 'secureConnect'), { code: /PROTOCOL_VERSION/ }, 'still TLS 1.3 only')
  })

  for (const { child } of Object.values(running)) child.kill('SIGTERM')
  for (const { ended } of Object.values(running)) t.match(await ended, { code: 0 })
  t.same(
    fs.readdirSync(own()).filter((name) => !before.includes(name)),
    ['custodian.key.json'],
    'the node and the gateway write only to their writable mounts',
  )
})
