// Runs the services of ops/compose.yaml from the image, with mutual TLS, on a folder of `stele keygen`.
import { randomBytes, X509Certificate } from 'node:crypto'
import { once } from 'node:events'
import * as fs from 'node:fs'
import { join } from 'node:path'
import { connect, setDefaultCACertificates } from 'node:tls'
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
import { composeProject, giveToUser, readCompose } from './compose.ts'

const text = (path) => fs.readFileSync(path, 'utf8')

export async function runManualFolder(t, image, home) {
  const own = (name = '') => join(home, 'institution', name)
  const edit = (name, change) =>
    fs.writeFileSync(own(name), stringify(change(parse(text(own(name))))))
  const [peers, rpcPort, adminPort, custodianPort, portalPort, fhirPort] = await freePorts(6)
  const [rpc, portal, fhir] = [rpcPort, portalPort, fhirPort].map((n) => `https://127.0.0.1:${n}`)

  const keys = ['governance', 'node', 'operator', 'master']
  for (const name of [
    'secrets',
    'institution/data',
    'institution/custodian/keys',
    'institution/gateway',
  ])
    fs.mkdirSync(join(home, name), { recursive: true })
  for (const key of keys)
    fs.writeFileSync(join(home, `secrets/${key}-passphrase`), `the ${key} one`)
  giveToUser(home)
  const folders = [{ source: own(), target: '/data' }]
  const secrets = { source: join(home, 'secrets'), target: '/run/secrets' }
  const stele = (line, environment, mounts = folders) =>
    image.run(['stele', ...line.split(' ')], { mounts, environment }).ended
  const keygen = `keygen --member city --number 1 --address /ip4/127.0.0.1/tcp/${peers} --out /data`
  const credentials = { CREDENTIALS_DIRECTORY: '/run/secrets' }
  const named = `--rpc-name 127.0.0.1 --rpc-port ${rpcPort}`
  // One passphrase by its path and two as credentials, since both must work in another container.
  const file = '--node-passphrase-file /run/secrets/node-passphrase'
  t.match(await stele(`${keygen} ${named} ${file}`, credentials, [...folders, secrets]), {
    code: 0,
  })
  t.match(await stele('init --member /data/member.json --out /data/genesis.json'), { code: 0 })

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
  const compose = await readCompose('compose.yaml', { STELE_HOME: home, HOME: home })
  t.same(Object.keys(compose.services).sort(), ['custodian', 'gateway', 'node'])
  const project = composeProject(t, image, home, compose)
  await project.up('node', 'custodian', 'gateway')
  const { running } = project
  for (const { pid } of Object.values(running))
    t.match(text(`/proc/${pid()}/status`), /^Uid:\t1000\t/m, 'not root')

  await t.test('the portal is served to anyone, FHIR only with a certificate', async (t) => {
    const anyone = connectionOptions({ ca }).fetch
    const [, script] = /src="\.(\/assets\/[^"]+\.js)"/.exec(await (await anyone(portal)).text())
    t.match(await anyone(portal + script), { status: 200 })
    t.match(await anyone(`${portal}/docs/patients/`), { status: 200 }, 'and its guides')
    const discovery = `${fhir}/fhir/.well-known/smart-configuration`
    await t.rejects(anyone(discovery))
    t.match(await connectionOptions({ ca, ...client }).fetch(discovery), { status: 200 })
    const check = image.run(image.config.Healthcheck.Test.slice(1), { mounts: folders })
    t.match(await check.ended, { code: 0, stdout: 'node is alive' }, "the image's own check")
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
      const { kill, stderr } = running[name]
      stderr.length = 0
      kill('SIGHUP')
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

  await project.down()
  t.same(
    fs.readdirSync(own()).filter((name) => !before.includes(name)),
    ['custodian.key.json'],
    'the node and the gateway write only to their writable mounts',
  )
}
