// systemd's own checker reads the units. No systemd runs them.
import { spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import {
  chmodSync,
  copyFileSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  writeFileSync,
} from 'node:fs'
import { dirname, join } from 'node:path'
import { text } from 'node:stream/consumers'
import t from 'tap'
import { LAUNCHER, startChild } from '../../cli/devnet/children.ts'
import { argumentsOf, SERVICES } from '../../cli/setup/services.ts'
import { testDirectory } from '../helpers/directory.ts'
import { cannotHide, hiding } from '../helpers/hidden-folder.ts'
import { freePortBase, loneSite, siteParent, stele } from '../helpers/networks/site.ts'
import { ROOT } from './processes.ts'

t.setTimeout(600_000)

function analyze(...args) {
  const { error, status, stdout, stderr } = spawnSync('systemd-analyze', args, { encoding: 'utf8' })
  if (error)
    throw new Error('systemd-analyze is missing: see docs/contributors/testing.md', {
      cause: error,
    })
  return { status, said: stdout + stderr }
}

function checkUnits(t, units) {
  const { status, said } = analyze('verify', ...units)
  t.equal(status, 0, said)
  t.notMatch(said, 'stele', 'no warning either')
  for (const unit of units) {
    t.match(readFileSync(unit, 'utf8'), /^Environment=STELE_WATCHDOG_SEC=300\nNotifyAccess=all$/m)
    const { status, said } = analyze('security', '--offline=true', '--threshold=20', unit)
    t.equal(status, 0, said.trim().split('\n').at(-1))
  }
}

t.test('the units are valid, and their exposure is at most 2 of 10', async (t) => {
  const folder = testDirectory(t)
  const units = ['stele', 'stele-custodian', 'stele-gateway'].map((name) => {
    const unit = readFileSync(join(ROOT, `ops/systemd/${name}.service`), 'utf8')
    const path = join(folder, `${name}.service`)
    // The checker looks for the program.
    writeFileSync(path, unit.replace('/usr/local/bin/stele', join(ROOT, 'node/stele')))
    return path
  })
  checkUnits(t, units)
})

/** Prints the first two beats that reach a datagram socket, which Node cannot open. */
const RECEIVER = `import socket, sys
receiver = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
receiver.bind(sys.argv[1])
print('listening', file=sys.stderr, flush=True)
messages = iter(lambda: receiver.recv(999).decode(), None)
beats = (each for each in messages if each != 'BARRIER=1')
print(next(beats), next(beats))`

t.test('each service arms the watchdog, and keeps feeding it', async (t) => {
  const dir = join(siteParent(t), 'city')
  await loneSite(dir, { portBase: String(await freePortBase(10)) })
  const received = []
  for (const service of SERVICES) {
    const env = { NOTIFY_SOCKET: join(dir, `${service}.notify`), STELE_WATCHDOG_SEC: '5' }
    const receiver = spawn('python3', ['-c', RECEIVER, env.NOTIFY_SOCKET])
    t.teardown(() => receiver.kill())
    received.push(text(receiver.stdout))
    await once(receiver.stderr, 'data')
    const child = await startChild(service, [...argumentsOf(dir, service), '--json'], dir, { env })
    t.teardown(() => child.stop())
  }
  for (const beats of await Promise.all(received))
    t.match(beats, /^(WATCHDOG_USEC=5000000\nWATCHDOG=1\s){2}$/)
})

t.test(
  'a Node that the services cannot start, or that others can replace, is refused',
  { skip: cannotHide('/run') },
  async (t) => {
    const dir = join(siteParent(t), 'city')
    await loneSite(dir)
    const STELE_NODE = join(dirname(dir), '.nvm/versions/node/v26/bin/node')
    mkdirSync(dirname(STELE_NODE), { recursive: true })
    copyFileSync(process.execPath, STELE_NODE)
    // The folder is the sign that systemd runs.
    const script = 'mkdir -p /run/systemd/system && exec "$0" run --systemd --dir "$1"'
    const install = (line = script) =>
      spawnSync(...hiding('/run', 'sh', '-c', line, LAUNCHER, dir), {
        env: { ...process.env, STELE_NODE },
        encoding: 'utf8',
      }).stderr
    const hidden = install()
    t.match(hidden, `the services cannot see ${STELE_NODE}`)
    t.match(hidden, `install -D '${STELE_NODE}' /opt/node/bin/node`)
    chmodSync(STELE_NODE, 0o700)
    t.match(install(), `the services' users may not run ${STELE_NODE}`)

    const shared = 'install -D "$STELE_NODE" /run/nvm/bin/node && chmod o+w /run/nvm'
    const fromShared = `${shared} && export STELE_NODE=/run/nvm/bin/node && ${script}`
    t.match(install(fromShared), 'a user other than root may change /run/nvm.')
  },
)

const skip = process.getuid() !== 0 && 'only root can give files to other users'

t.test('stele run installs such units, and separates their users', { skip }, async (t) => {
  const parent = siteParent(t)
  const dir = join(parent, 'a 5% $HOME')
  const root = join(parent, 'root')
  await loneSite(dir, { portalUrl: 'https://localhost' })
  const install = () => stele('run', '--dir', dir, '--root', root, '--json').stdout
  const first = install()
  t.equal(install(), first, 'it can be repeated')
  const { units } = JSON.parse(first)
  const folder = join(root, 'etc/systemd/system')
  t.strictSame(readdirSync(join(folder, 'multi-user.target.wants')), units.toSorted())
  checkUnits(
    t,
    units.map((unit) => join(folder, unit)),
  )
  for (const unit of units) {
    const [, STELE_NODE] = /^Environment="STELE_NODE=(.*)"$/m.exec(readFileSync(join(folder, unit)))
    t.equal(STELE_NODE, process.execPath, 'the unit records where Node is')
  }
  const capabilityOf = (unit) =>
    /^AmbientCapabilities=(.*)/m.exec(readFileSync(join(folder, unit)))[1]
  t.strictSame(units.map(capabilityOf), ['', '', 'CAP_NET_BIND_SERVICE', 'CAP_DAC_READ_SEARCH'])
  t.match(stele('run', '--dir', dir).stderr, 'DATA_NOT_OWNED')

  // What root replaces must stay readable.
  t.equal(stele('setup', 'renew', '--dir', dir).status, 0)
  const change = [
    'operator',
    join(dir, 'custodian.yaml'),
    '--new-passphrase-file',
    join(dir, 'secrets/status-token'),
  ]
  t.equal(stele('key', 'passphrase', ...change).status, 0)

  const rows = (list) =>
    readFileSync(join(root, 'etc', list), 'utf8')
      .trim()
      .split('\n')
      .map((row) => row.split(':'))
  function found(service, ...tests) {
    const [user, , uid, gid] = rows('passwd').find(([name]) => name === `stele8600-${service}`)
    const groups = rows('group')
      .filter((row) => row[3].includes(user))
      .map((row) => row[2])
    const as = [`--reuid=${uid}`, `--regid=${gid}`, `--groups=${[gid, ...groups]}`]
    const { stdout } = spawnSync('setpriv', [...as, 'find', dir, ...tests, '-printf', '%f\n'])
    return String(stdout).trim().split('\n').sort()
  }
  const shared =
    'ca.pem chain.pem key.pem status-token site.json genesis.json config.yaml custodian.yaml gateway.yaml'
  for (const [service, reads, writes] of [
    ['node', 'node.json node-passphrase', 'data'],
    ['custodian', 'operator.json operator-passphrase master-passphrase', 'custodian'],
    ['gateway', 'operator.json operator-passphrase', 'gateway'],
    ['backup', 'backup-passphrase', 'backup-state backups'],
  ]) {
    t.strictSame(
      found(service, '-type', 'f', '-size', '+0', '-readable'),
      `${shared} ${reads}`.split(' ').sort(),
    )
    t.strictSame(found(service, '-type', 'd', '-writable'), writes.split(' '), service)
  }
})
