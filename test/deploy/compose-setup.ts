// Two hospitals found a network from the image, as docs/operators/deployment.md says. `town` runs
// under ops/compose-setup.yaml, and `hill` under `stele run` in a single container.
import * as fs from 'node:fs'
import { join } from 'node:path'
import { setDefaultCACertificates } from 'node:tls'
import { portsOf } from '../../cli/setup/site.ts'
import { eventually } from '../helpers/dev.ts'
import { freePortBase, PASSPHRASE } from '../helpers/networks/site.ts'
import { GUIDE } from './chart.ts'
import { composeProject, giveToUser, readCompose } from './compose.ts'
import { ROOT } from './processes.ts'
import { connectSystem } from './record-system.ts'

const text = (...path) => fs.readFileSync(join(...path), 'utf8')
const untilFound = (lines, phrase) =>
  eventually(
    async () => lines.find((line) => line.includes(phrase)),
    (line) => line !== undefined,
  )

/** Returns the output of a command that must succeed. */
export async function output({ ended }) {
  const { code, stdout, stderr } = await ended
  if (code !== 0) throw new Error(`ended with ${code}: ${stdout}\n${stderr}`)
  return stdout
}

/**
 * Runs `stele setup`. The returned `alone` is the guide's shell function `stele`, which starts a
 * container for each command. The commands of the returned `stele` share one such container.
 */
async function setUp(t, image, home, name) {
  const dir = join(home, name)
  const mounts = [
    { source: dir, target: '/data' },
    { source: join(home, `${name}-offline`), target: '/offline' },
    { source: join(home, 'desk'), target: '/desk' },
  ]
  for (const { source } of mounts) {
    fs.mkdirSync(source, { recursive: true, mode: 0o700 })
    giveToUser(source)
  }
  const environment = { STELE_PASSPHRASE: PASSPHRASE, STELE_TLS_CA: '/data/tls/ca.pem' }
  const commandOf = (line) => [...image.config.Entrypoint, ...line.split(' ')]
  const alone = (line) => image.run(commandOf(line), { mounts, environment })
  const shared = image.run(['sh', '-c', 'echo; exec sleep infinity'], { mounts, environment })
  t.teardown(() => {
    shared.kill('SIGKILL')
    return shared.ended
  })
  await shared.ready()
  const stele = (line) => shared.exec(commandOf(line))
  const portBase = await freePortBase(10)
  const site = `--name ${name} --host localhost --port-base ${portBase} --administrator Kim`
  await output(alone(`setup --dir /data --offline /offline ${site} --private-authority`))
  return { dir, alone, stele, ports: portsOf({ portBase }) }
}

async function found(founder, other) {
  const founding = founder.stele('network found --dir /data --network two --members 2 --yes --json')
  await founding.ready()
  const { code } = JSON.parse(await untilFound(founding.stdout, '"code"'))
  await Promise.all([founding, other.stele(`network join ${code} --dir /data --yes`)].map(output))
}

/** A patient of `town` lets a physician of `hill` read her record. */
async function shareRecord(t, home, town, hill) {
  const institution = '--config /data/custodian.yaml'
  async function enrol({ stele, ports }, member, name, more) {
    const network = `--genesis /data/genesis.json --rpc https://localhost:${ports.rpc}`
    const wallet = `--wallet /desk/${name}.json`
    const card = `--card /desk/${name}.card`
    await output(
      stele(`wallet new ${wallet} ${card} --member ${member} --genesis /data/genesis.json`),
    )
    const account = await output(stele(`identity enrol ${institution} ${card} ${more}`))
    await output(stele(`wallet enrolled ${wallet} --account ${account}`))
    return { account, as: `${wallet} ${network}` }
  }
  fs.copyFileSync(join(ROOT, 'examples/patient.json'), join(home, 'desk/bundle.json'))
  const ana = await enrol(town, 1, 'ana', '--kind patient')
  const rao = await enrol(hill, 2, 'rao', '--kind clinician --name Rao')
  for (const attribute of ['role --value physician', 'licence --value active']) {
    const certified = `--account ${rao.account} --attribute ${attribute}`
    await output(hill.stele(`identity certify ${institution} ${certified}`))
  }
  await output(
    town.stele(`record put ${institution} --subject ${ana.account} --fhir /desk/bundle.json`),
  )

  const read = () => hill.stele(`chart ${rao.as} --subject ${ana.account} --reason visit --out -`)
  t.match(await read().ended, { code: 1, stderr: /CLIENT_ACCESS_DENIED/ }, 'not before a consent')
  const consent = `--account ${rao.account} --purpose TREAT --days 1`
  await output(town.stele(`consent grant ${ana.as} ${consent}`))
  t.match(await output(read()), /"birthDate": ?"1984-06-02"/, 'the other hospital reads the record')
  const found = await output(hill.stele(`search ${rao.as} --type Observation --json`))
  t.match(found, ana.account, 'and finds it by a search')
}

async function checkIsolation(t, project) {
  const shell = (name, script) => output(project.exec(name, ['sh', '-c', script]))
  const names = ['node', 'custodian', 'gateway', 'backup']
  const seen = {}
  for (const name of names) {
    const paths = '/data/secrets/* /data/link/* /data/custodian/*.sock'
    const listed = await shell(name, `for p in ${paths}; do [ ! -e $p ] || basename $p; done`)
    seen[name] = listed.split('\n').join(' ')
    const status = text(`/proc/${project.running[name].pid()}/status`)
    t.match(status, /^Uid:\t1000\t/m)
    // Buildah leaves in the bounding set the one capability with which it changed the user.
    t.match(status, /^CapEff:\t0+\nCapBnd:\t0+(?:80)?$/m)
  }
  t.same(seen, {
    node: 'node-passphrase status-token',
    custodian: 'master-passphrase operator-passphrase status-token authority.pem custodian.sock',
    gateway: 'operator-passphrase status-token custodian.sock',
    backup: 'backup-passphrase',
  })
  await shell('backup', 'test -e /data/custodian/data/keys/check')
  const write = project.exec('node', ['touch', '/data/config.yaml'])
  t.match(await write.ended, { code: 1, stderr: /Read-only file system/ })
}

async function checkFrozen(t, project, dir) {
  const services = Object.entries(project.running)
  for (const [, { kill }] of services) kill('SIGSTOP')
  // The test does not wait until the backup service's last heartbeat is old enough.
  const earlier = new Date(Date.now() - 60_000)
  fs.utimesSync(join(dir, 'backup-state/backup.alive'), earlier, earlier)
  const checks = await Promise.all(services.map(([name]) => project.check(name)))
  for (const [, { kill }] of services) kill('SIGCONT')
  for (const check of checks)
    t.match(check, { code: 1, stdout: /is down\n.*(?:gave no answer in|has been silent for)/ })
}

export async function runSetupFolder(t, image, home) {
  const town = await setUp(t, image, home, 'town')
  const hill = await setUp(t, image, home, 'hill')
  const { dir } = town
  const units = fs.globSync(join(dir, '**/*.service'))
  t.match(text(units[0]), /^ProtectSystem=/m, 'its units have the sandbox of the one in ops/')
  await found(town, hill)
  for (const name of /\$STELE_DIR\/\{(.*)\}/.exec(GUIDE)[1].split(','))
    fs.mkdirSync(join(dir, name))
  fs.mkdirSync(join(dir, /\} \$STELE_DIR\/(\S+)/.exec(GUIDE)[1]))
  fs.writeFileSync(join(dir, 'link/authority.pem'), 'only for the custodian')
  giveToUser(dir)

  const compose = await readCompose('compose-setup.yaml', { STELE_DIR: dir, HOME: home })
  for (const { logging } of Object.values(compose.services)) t.same(logging, { driver: 'local' })
  const project = composeProject(t, image, home, compose)
  await project.up('node')
  t.match(
    await project.check('node', '--ready'),
    { code: 3, stdout: /^node is not ready\n {2}\w+: / },
    'a node that waits for its quorum is healthy, but not ready',
  )
  const supervised = hill.alone('run --dir /data --json')
  t.teardown(() => supervised.kill('SIGKILL'))
  await supervised.ready()
  await project.up('custodian', 'gateway')
  await untilFound(supervised.stdout, '"event":"ready"')
  await eventually(
    () => fetch(`http://127.0.0.1:${town.ports.gatewayHealth}/readyz`),
    ({ ok }) => ok,
  )
  t.match(await project.check('gateway', '--ready'), { code: 0, stdout: 'gateway is ready' })
  const all = JSON.parse(await output(hill.stele('health --dir /data --json')))
  t.same(
    all.services.map(({ service, status }) => `${service} ${status}`),
    ['node alive', 'custodian alive', 'gateway alive', 'backup alive'],
  )

  await shareRecord(t, home, town, hill)
  setDefaultCACertificates([text(dir, 'tls/ca.pem')])
  const stele = (line) => town.stele(line).ended
  const system = await connectSystem(dir, stele, { dir: '/data', offline: '/offline' })
  t.match(await system.write('one', 'Okafor'), { status: 201 })
  t.match(await system.read('one'), { status: 200, body: { name: [{ family: 'Okafor' }] } })
  t.match(await system.search('family=Okafor'), { status: 200, body: { total: 1 } })

  await project.up('backup')
  await untilFound(project.running.backup.stderr, 'a backup was verified')
  t.equal(fs.globSync(join(dir, 'backups/*/backup.json')).length, 1)
  const { findings } = JSON.parse((await stele('doctor --config /data --json')).stdout)
  t.equal(findings.find(({ check }) => check === 'gateway').status, 'ok')

  await checkIsolation(t, project)
  await checkFrozen(t, project, dir)
  await project.down()
  supervised.kill()
  t.match(await supervised.ended, { code: 0 })
}
