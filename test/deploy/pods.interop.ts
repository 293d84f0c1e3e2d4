// The chart's containers run as plain processes, from a folder of `stele setup` and with the Secrets
// and values of docs/operators/deployment.md. One gateway grows into two on PostgreSQL.
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import * as fs from 'node:fs'
import { connect, createServer } from 'node:net'
import { basename, join } from 'node:path'
import { setDefaultCACertificates } from 'node:tls'
import t from 'tap'
import { addGateway } from '../../cli/commands/custody/gateway-access.ts'
import { LAUNCHER } from '../../cli/devnet/children.ts'
import { freePorts } from '../../cli/devnet/free-ports.ts'
import { eventually } from '../helpers/dev.ts'
import { startPostgres } from '../helpers/networks/postgres.ts'
import { freePortBase, loneSite, PASSPHRASE, siteParent } from '../helpers/networks/site.ts'
import { startSeaweed } from '../outside/seaweed.ts'
import { GUIDE, printedFile, renderIn } from './chart.ts'
import { watch } from './processes.ts'
import { createPod } from './pod.ts'
import { connectSystem } from './record-system.ts'

t.setTimeout(0)
const SLOW = { timeout: 800_000 }
const folder = siteParent(t)
const dir = join(folder, 'city')
const text = (file) => fs.readFileSync(join(dir, file), 'utf8')
const portBase = await freePortBase(10)
const [postgres, seaweed] = await Promise.all([
  startPostgres(t),
  startSeaweed(),
  loneSite(dir, { portBase: String(portBase) }),
])
t.teardown(() => seaweed.stop())
setDefaultCACertificates([text('tls/ca.pem')])

fs.mkdirSync(join(dir, 'custodian/data'))
await addGateway(/add-gateway (\S+)/.exec(GUIDE)[1], {
  config: join(dir, 'custodian.yaml'),
  out: join(dir, 'gateways'),
  url: ['https://localhost:8549'],
})
fs.copyFileSync(seaweed.config.credentialsFile, join(dir, 's3-credentials'))
fs.copyFileSync(postgres.database.passwordFile, join(dir, 'password'))
fs.copyFileSync(postgres.database.ca, join(dir, 'database-ca.pem'))

const secrets = {
  'stele-tls': { 'tls.crt': text('tls/chain.pem'), 'tls.key': text('tls/key.pem') },
  'stele-vault': { credentials: text('s3-credentials') },
}
const commands = GUIDE.replaceAll('\\\n', '')
for (const [, name, rest] of commands.matchAll(/^kubectl create secret generic (\S+)(.*)/gm)) {
  const files = rest.match(/(?<=--from-file=)\S+/g)
  secrets[name] = Object.fromEntries(files.map((file) => [basename(file), text(file)]))
}

const { endpoint, bucket } = seaweed.config
const vault = {
  s3: { endpoint, bucket, credentialsFile: '/run/credentials/stele-vault/credentials' },
}
await seaweed.bucket('backups')
const local = { node: { config: { vault, backup: { s3: { endpoint } } } } }
fs.writeFileSync(join(dir, 'local.json'), JSON.stringify(local))
for (const name of ['city.yaml', 'gateways.yaml'])
  fs.writeFileSync(join(dir, name), printedFile(name))
const INSTALL = /^helm install city \S+ (.*)/m.exec(commands)[1].split(/ +/)
const render = (...more) => renderIn(dir, [...INSTALL, '-f', 'local.json', ...more])
const SEVERAL = [
  ...['-f', 'gateways.yaml'],
  ...['host', 'port', 'name'].map(
    (key) => `--set=gateway.config.database.${key}=${postgres.database[key]}`,
  ),
]

const running = new Set()
const [linkPort] = await freePorts(1)
function stop(container, signal) {
  running.delete(container)
  container.child.kill(signal)
  return container.ended
}
t.teardown(() => Promise.all([...running].map((container) => stop(container, 'SIGKILL'))))

async function podOf(of, kind) {
  const own = [portBase, portBase + 1, 8546, 8547, 8548, 8550]
  const free = await freePorts(own.length)
  const ports = { ...Object.fromEntries(own.map((port, at) => [port, free[at]])), 8549: linkPort }
  const start = createPod(folder, of, kind, { secrets, ports })
  return (name) => {
    const container = start(name)
    running.add(container)
    return container
  }
}

async function passesProbes({ ready, probes }) {
  await ready()
  if (probes.length < 2) throw new Error('a startup or liveness probe is missing')
  for (const probe of probes) await eventually(probe, ({ code }) => code === 0)
}

/** The gateway to which the Services of the portal and the FHIR API lead. */
let served
for (const [name, port] of Object.entries({ portal: portBase, fhir: portBase + 1 })) {
  const server = createServer((near) => {
    const far = connect(served.port(name), '127.0.0.1')
    far.on('error', () => near.destroy())
    near.on('error', () => far.destroy())
    near.pipe(far).pipe(near)
  })
  await once(server.listen(port, '127.0.0.1').unref(), 'listening')
}

const logs = ({ stderr }, phrase) =>
  eventually(
    async () => stderr.join('\n'),
    (all) => all.includes(phrase),
  )
const named = (family) => ({ status: 200, body: { name: [{ family }] } })
const credentialsOf = ({ root }) => fs.globSync('*/*', { cwd: `${root}/run/credentials` }).sort()

t.test('the chart runs what `stele setup` made', SLOW, async (t) => {
  const start = await podOf(render('--set=linkSecret=stele-link'), 'StatefulSet')
  const early = start('backup')
  const stopped = start('backup')
  for (const each of [early, stopped]) await logs(each, "waiting for the node's folder")
  t.match(await stop(stopped), { code: 0 }, 'a waiting backup can be stopped')
  const node = start('node')
  const custodian = start('custodian')
  const single = start('gateway')
  await passesProbes(early)
  t.match(await stop(early), { code: 0 }, 'a backup that starts first waits for the node')
  await Promise.all([node, custodian, single].map(passesProbes))

  served = single
  const env = { ...process.env, STELE_PASSPHRASE: PASSPHRASE }
  const stele = (line) => watch(spawn(LAUNCHER, line.split(' '), { env })).ended
  const system = await connectSystem(dir, stele, { dir, offline: join(dir, 'offline') })
  t.match(await system.write('one', 'Okafor'), { status: 201 })
  const invited = await stele(`invite --dir ${dir} --name Kim --role administrator`)
  t.match(invited, { code: 0 }, "the folder invites without the custodian's socket")
  t.match(await stop(single), { code: 0 })

  const moving = render(...SEVERAL, '--set=gateway.replicas=null,gateway.move=true')
  const mover = (await podOf(moving, 'StatefulSet'))('gateway')
  await mover.ready()
  t.match(await stop(mover), { code: 0, stderr: /copied and verified [1-9]/ })

  const several = render(...SEVERAL)
  t.equal(several('Deployment')[0].spec.replicas, 2)
  const gateways = []
  while (gateways.length < 2) {
    gateways.push((await podOf(several, 'Deployment'))('gateway'))
    await passesProbes(gateways.at(-1))
  }
  served = gateways[1]
  t.match(await system.read('one'), named('Okafor'), 'the token and the id were moved')
  t.match(await system.write('two', 'Weber'), { status: 201 }, 'the second gateway takes a write')
  await stop(gateways[0], 'SIGKILL')
  t.match(await system.read('two'), named('Weber'), 'and reads it when the first is gone')

  // The earlier container may have made this period's backup already.
  const later = render(...SEVERAL, '--set=node.config.backup.to=s3://backups/later')
  const backup = (await podOf(later, 'StatefulSet'))('backup')
  await logs(backup, 'a backup was verified')

  const database = ['stele-database/database-ca.pem', 'stele-database/password']
  t.same([node, custodian, served, backup].map(credentialsOf), [
    ['stele-vault/credentials'],
    ['stele-link/ca.pem', 'stele-link/custodian.pem'],
    [...database, 'stele-link/ca.pem', 'stele-link/gateway.pem'],
    [...database, 'stele-vault/credentials'],
  ])
  for (const each of [backup, served, custodian, node]) {
    t.match(await stop(each), { code: 0 })
    t.match(await each.probes[1](), { code: 1 }, 'a stopped service fails its liveness probe')
  }
})
