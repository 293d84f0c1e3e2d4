// Runs the services of ops/compose-setup.yaml from the image, on a folder that the image has set up.
import * as fs from 'node:fs'
import { join } from 'node:path'
import { setDefaultCACertificates } from 'node:tls'
import { portsOf } from '../../cli/setup/site.ts'
import { eventually } from '../helpers/dev.ts'
import { foundAlone, freePortBase, PASSPHRASE } from '../helpers/networks/site.ts'
import { GUIDE } from './chart.ts'
import { giveToUser, mount, runIn } from './image.ts'
import { connectSystem } from './record-system.ts'

const text = (...path) => fs.readFileSync(join(...path), 'utf8')

/** `compose` is the file as docker-compose resolves it for STELE_DIR = `home`/data. */
export async function runSetupFolder(t, image, home, compose) {
  const dir = join(home, 'data')
  const emptyFolder = () => {
    const path = fs.mkdtempSync(join(home, 'empty-'))
    giveToUser(path)
    return path
  }
  for (const path of [dir, join(home, 'tmp')]) fs.mkdirSync(path, { recursive: true })
  giveToUser(home)
  const stele = (line) =>
    runIn(image, home, ['stele', ...line.split(' ')], { STELE_PASSPHRASE: PASSPHRASE }).ended
  const portBase = await freePortBase(10)
  const site = `--name town --host localhost --port-base ${portBase} --administrator Kim`
  const made = await stele(`setup --dir /data --offline /tmp/offline ${site} --private-authority`)
  t.equal(made.code, 0, made.stderr)
  const units = fs.globSync(join(dir, '**/*.service'))
  t.match(text(units[0]), /^ProtectSystem=/m, 'its units have the sandbox of the one in ops/')
  await foundAlone(dir)
  for (const name of /\$STELE_DIR\/\{(.*)\}/.exec(GUIDE)[1].split(','))
    fs.mkdirSync(join(dir, name))
  fs.mkdirSync(join(dir, /\} \$STELE_DIR\/(\S+)/.exec(GUIDE)[1]))
  fs.writeFileSync(join(dir, 'link/authority.pem'), 'only for the custodian')
  giveToUser(home)

  const running = {}
  t.teardown(() => Promise.all(Object.values(running).map((p) => p.child.kill() && p.ended)))
  function start(name) {
    const { command, environment, volumes, tmpfs, secrets } = compose.services[name]
    const root = join(home, name)
    // Docker mounts a folder before the folders inside it.
    const mounts = [...volumes, ...tmpfs.map((each) => ({ target: each.split(':')[0] }))]
    for (const { type, source, target } of mounts.toSorted(
      (a, b) => a.target.length - b.target.length,
    ))
      mount(root, target, type === 'bind' ? source : emptyFolder())
    for (const { source, target } of secrets) mount(root, target, compose.secrets[source].file)
    running[name] = runIn(image, root, [...image.ENTRYPOINT, ...command], environment)
    return running[name].ready()
  }
  await Promise.all(['node', 'custodian', 'gateway'].map(start))
  await eventually(
    () => fetch(`http://127.0.0.1:${portsOf({ portBase }).gatewayHealth}/readyz`),
    ({ ok }) => ok,
  )
  setDefaultCACertificates([text(dir, 'tls/ca.pem')])
  const system = await connectSystem(dir, stele, { dir: '/data', offline: '/tmp/offline' })
  t.match(await system.write('one', 'Okafor'), { status: 201 })
  t.match(await system.read('one'), { status: 200, body: { name: [{ family: 'Okafor' }] } })

  await start('backup')
  await eventually(
    async () => running.backup.stderr.join('\n'),
    (log) => log.includes('a backup was verified'),
  )
  t.equal(fs.globSync(join(dir, 'backups/*/backup.json')).length, 1)
  for (const { logging } of Object.values(compose.services)) t.same(logging, { driver: 'local' })
  const seenBy = (name) =>
    ['secrets', 'link'].flatMap((each) => fs.readdirSync(join(home, name, 'data', each)))
  t.same(Object.fromEntries(Object.keys(compose.services).map((name) => [name, seenBy(name)])), {
    node: ['node-passphrase', 'status-token'],
    custodian: ['master-passphrase', 'operator-passphrase', 'status-token', 'authority.pem'],
    gateway: ['operator-passphrase', 'status-token'],
    backup: ['backup-passphrase'],
  })
  const hasSocket = (name) => fs.existsSync(join(home, name, 'data/custodian/custodian.sock'))
  t.same(['node', 'gateway', 'backup'].filter(hasSocket), ['gateway'])
  t.ok(fs.existsSync(join(home, 'backup/data/custodian/data/keys/check')))
  for (const { child } of Object.values(running)) child.kill('SIGTERM')
  for (const { ended } of Object.values(running)) t.match(await ended, { code: 0 })
}
