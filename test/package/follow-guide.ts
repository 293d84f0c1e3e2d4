// Follows the installation guide with the installed package, and checks what it promises.
import { X509Certificate } from 'node:crypto'
import { once } from 'node:events'
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { connect, setDefaultCACertificates } from 'node:tls'
import { redeemInvitation } from '../../client/portal/invitations.ts'
import { parsePortalLink } from '../../client/portal/links.ts'
import { createWallet } from '../../client/index.ts'
import { poll } from '../../primitives/async/retry.ts'
import { newClientKeys, signInSystem } from '../helpers/clients/fhir-clients.ts'
import { checkExpiredNode, expireCertificates, losePassphrases } from './neglect-site.ts'
import { rebuildSite } from './rebuild-site.ts'
import { restoreSite } from './restore-site.ts'

const FOUNDERS = ['city', 'lake', 'hill', 'park']
const eventually = (ask) => poll(ask, { until: Boolean, pauseMs: 250, attempts: 480 })
const pidsOf = ({ output }) => [...output.matchAll(/ started, pid (\d+)/g)].map(([, pid]) => +pid)

export async function followGuide(t, guide, { restores = false } = {}) {
  t.teardown(() => guide.close())
  const read = (path) => readFileSync(join(guide.folder, path), 'utf8')
  const url = (printed) => `https://localhost:${guide.port(printed)}`
  const portal = url(8600)

  await guide.follow('Set up each institution')
  await guide.follow('Found the network')
  await guide.follow('Take the governance key offline')
  const fullLog = '\n'.repeat(10 * 2 ** 20)
  mkdirSync(join(guide.folder, 'park/logs'))
  writeFileSync(join(guide.folder, 'park/logs/node.log'), fullLog)
  const invitation = parsePortalLink(await guide.follow('Start'))
  const { city, park } = guide.running
  t.ok(read('park/logs/node.log.1').startsWith(fullLog), 'a full log is rotated')
  t.notMatch(city.output, 'warning')
  t.notMatch(city.output, invitation.token, 'the link stays out of what may be a log')
  setDefaultCACertificates(FOUNDERS.map((name) => read(`${name}/tls/ca.pem`)))

  const wallet = createWallet({ chain: new Uint8Array(32) })
  wallet.addRelation(1)
  const { token } = invitation
  const account = await redeemInvitation({ member: 1, portal }, { token }, wallet.keys(0))
  t.equal(account.length, 32, 'the first administrator joins')
  const [, script] = /src="\.(\/assets\/[^"]+\.js)"/.exec(await (await fetch(portal)).text())
  t.equal((await fetch(portal + script)).status, 200, 'the portal is shipped')
  t.equal((await fetch(`${portal}/assets/none.js`)).status, 404)

  t.match(await guide.follow('Share the first chart'), /Observation .* city/, 'the chart is shared')

  const pair = await newClientKeys()
  writeFileSync(join(guide.folder, 'ehr.json'), JSON.stringify(pair.keys))
  await guide.type(
    `stele client add ehr --dir city --name EHR --scopes 'system/*.cruds' --keys ehr.json`,
  )
  const fhir = `${url(8601)}/fhir`
  const created = await fetch(`${fhir}/Patient`, {
    method: 'POST',
    headers: {
      ...(await signInSystem({ fhir }, 'ehr', pair)),
      'content-type': 'application/fhir+json',
    },
    body: JSON.stringify({ resourceType: 'Patient', name: [{ family: 'Other' }] }),
  })
  t.equal(created.status, 201, await created.text())

  const founders = () =>
    FOUNDERS.map((name) => [
      guide.running[name].output,
      ...['config', 'custodian', 'gateway'].map((file) => read(`${name}/${file}.yaml`)),
    ])
  const before = founders()
  await guide.follow('Add a fifth institution')
  for (const port of [8600, 8610, 8620, 8630]) {
    const settings = async () => (await fetch(`${url(port)}/settings.json`)).text()
    t.ok(await eventually(async () => (await settings()).includes(url(8642))), 'a portal lists it')
  }
  const throughFifth = await guide.type(
    `STELE_TLS_CA=bay/tls/ca.pem stele chart --wallet rao.json --subject "$ana" --reason again \\
      --genesis bay/genesis.json --rpc https://localhost:8642`,
  )
  t.match(throughFifth, /Observation .* city/, 'the fifth serves the chart')
  t.strictSame(founders(), before, 'no founder restarted or changed a file')
  t.strictSame([...guide.unread.keys()], [], 'every block of the guide has run')

  await guide.type('stele setup renew --dir city --offline safe/city')
  city.child.kill('SIGHUP')
  const renewed = new X509Certificate(read('city/tls/chain.pem')).fingerprint256
  for (const port of [8600, 8601, 8602]) {
    const isRenewed = async () => (await servedAt(guide.port(port))) === renewed
    t.ok(await eventually(isRenewed), 'SIGHUP loads a renewed certificate')
  }

  if (restores) {
    await restoreSite(t, guide, FOUNDERS.slice(1))
    await rebuildSite(t, guide, FOUNDERS.slice(1))
  }

  await losePassphrases(t, guide, ['city', 'lake', 'hill', 'bay'])
  await expireCertificates(guide)
  const [node] = pidsOf(park)
  process.kill(node, 'SIGKILL')
  await park.shows(/node ended: SIGKILL.*node started/s)
  await checkExpiredNode(t, guide)
  park.child.kill('SIGTERM')
  await park.succeeds()
  for (const pid of pidsOf(park)) t.throws(() => process.kill(pid, 0), { code: 'ESRCH' })
}

async function servedAt(port) {
  const socket = connect({ host: 'localhost', port })
  await once(socket, 'secureConnect')
  const { fingerprint256 } = socket.getPeerCertificate()
  socket.destroy()
  return fingerprint256
}
