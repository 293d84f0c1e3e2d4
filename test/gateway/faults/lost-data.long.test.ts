// A production gateway loses its folder and then its database, and comes back from scheduled backups.
// In between, both go back in time.
import { cpSync, readdirSync, readFileSync, renameSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { checkBackup } from '../../../cli/commands/doctor/backup.ts'
import { startChild } from '../../../cli/devnet/children.ts'
import { writeRecovery } from '../../../cli/setup/offline.ts'
import { listFhirClients } from '../../../client/portal/clients.ts'
import { createInvitation, listInvitations } from '../../../client/portal/invitations.ts'
import { setYamlValue } from '../../../host/yaml-writer.ts'
import { loadConfig } from '../../../node/config/config.ts'
import { CommandLine } from '../../helpers/command-lines.ts'
import { eventually } from '../../helpers/dev.ts'
import { testDirectory } from '../../helpers/directory.ts'
import { startPostgres } from '../../helpers/networks/postgres.ts'
import { startProduction } from '../../helpers/networks/production.ts'
import { AfreshScene, configureSignIn } from './afresh-scene.ts'
import { RollbackScene } from './rollback-scene.ts'

t.setTimeout(0)
const LONG = { timeout: 600_000 }
const WAIT_MS = 120_000
const backup = { to: 'backups', stateDir: 'backup-state', passphraseFile: 'passphrase' }
async function configure(net) {
  await setYamlValue(net.configOf(1, 'node'), ['backup'], backup)
  await configureSignIn(net)
}
const isHere = (_member, role) => role !== 'gateway'
const [net, postgres] = await Promise.all([
  startProduction(t, testDirectory(t), { members: 1, configure, isHere }),
  startPostgres(t),
])
const at = (name) => join(net.folderOf(1), name)
const commands = new CommandLine(at('.'), net.env)
t.teardown(() => commands.stop())

const stele = async (line) => JSON.parse((await commands.run(...line.split(' '), '--json')).stdout)
const ONCE = 'backup run --config config.yaml --once'
const RESTORE = 'backup restore-gateway backups --config gateway.yaml --passphrase-file passphrase'
const doctor = async () => (await checkBackup({ node: loadConfig(at('config.yaml')) }))[0]
const start = () => net.start(1, 'gateway').then(() => net.ready(1, 'gateway'))
const reportsLoss = () =>
  eventually(
    () => net.probe(1, 'gateway'),
    ({ text }) => text.includes('GATEWAY_DATA_LOST'),
    WAIT_MS,
  )
const accounts = async () =>
  (await listFhirClients(net.institution().client, net.gateway())).map(({ account }) => account)
const invite = (name) =>
  createInvitation(net.institution().client, net.gateway(), { kind: 'staff', name, role: 'nurse' })
const invited = async () =>
  (await listInvitations(net.institution().client, net.gateway()))
    .filter(({ kind }) => kind === 'staff')
    .map(({ name }) => name)
const statusOf = async (path) => (await net.fhir(1, 'GET', path)).status
const put = async (body) =>
  (await net.fhir(1, 'PUT', `${body.resourceType}/${body.id}`, body)).status
const patient = (id, birthDate) => ({
  resourceType: 'Patient',
  id,
  birthDate,
  name: [{ family: id }],
  identifier: [{ system: 'urn:example:mrn', value: id }],
})
/** How often a gateway has found at its start that it went back in time. */
const alarms = () =>
  readFileSync(at('gateway.log'), 'utf8').split('data went back in time"').length - 1

t.test('an older copy of the folder, after a crash that raises no alarm', LONG, async (t) => {
  const scene = new RollbackScene(net, 'copy')
  await scene.before()
  t.equal(await put(patient('first', '1975-01-02')), 201)
  await net.kill(1, 'gateway')
  cpSync(at('gateway'), at('older'), { recursive: true })
  await start()
  await scene.since()
  await net.kill(1, 'gateway')
  t.equal(alarms(), 0)
  rmSync(at('gateway'), { recursive: true })
  renameSync(at('older'), at('gateway'))
  await net.start(1, 'gateway')
  await scene.check(t)
  t.equal(alarms(), 1)
})

t.test('a lost folder', LONG, async (t) => {
  t.equal(await put(patient('early', '1980-01-02')), 201)
  const scene = new RollbackScene(net, 'backup')
  await scene.before()
  await invite('Before')
  t.match(await doctor(), { status: 'warn', text: 'no backup' })
  const args = ['backup', 'run', '--config', at('config.yaml'), '--json']
  const service = await startChild('backup', args, at('.'), { tied: true })
  await eventually(doctor, ({ text }) => text.startsWith('verified'), WAIT_MS).finally(service.stop)
  t.equal(await service.exited, 0)

  await scene.since()

  rmSync(at('gateway'), { recursive: true, maxRetries: 5 })
  await reportsLoss()
  t.equal(await statusOf('Patient/early'), 503)
  await net.kill(1, 'gateway')
  t.match(await stele('gateway --config gateway.yaml'), { error: { code: 'GATEWAY_DATA_LOST' } })
  t.match(await stele(ONCE), { error: { code: 'BACKUP_GATEWAY_EMPTY' } })
  t.match(await doctor(), { status: 'warn', text: 'BACKUP_GATEWAY_EMPTY' })
  t.equal(readdirSync(at('backups')).length, 1)

  t.match(await stele(RESTORE), { location: /-full$/ })
  await start()
  t.equal(await statusOf('Patient/early'), 200)
  await invite('After')
  t.same(await invited(), ['After'], 'a staff link may have been used since the backup')
  await scene.check(t)
  await net.kill(1, 'gateway')
  t.match(await stele(RESTORE), { error: { message: /--replace/ } })
})

t.test('a database that goes back in time, and is then emptied', LONG, async (t) => {
  const { database, sql } = postgres
  await setYamlValue(at('gateway.yaml'), ['database'], database)
  t.match(await stele('gateway move --config gateway.yaml'), { rows: Number })
  rmSync(at('gateway'), { recursive: true })
  await start()
  t.same(await invited(), ['After'], 'a move and a restart end no invitation')
  for (const name of ['running', 'restarted']) {
    const scene = new RollbackScene(net, name)
    const before = alarms()
    await sql(`CREATE TABLE ${name} AS TABLE stele_rows`)
    await scene.writeLate()
    await sql(`TRUNCATE stele_rows; INSERT INTO stele_rows TABLE ${name}`)
    if (name === 'restarted') await postgres.stop().then(postgres.start)
    await scene.checkLate(t)
    // That answer can come from a cache, before the gateway has noticed its database's restart.
    t.equal(await eventually(alarms, (count) => count > before, WAIT_MS), before + 1)
    await scene.checkLate(t)
    t.equal(await statusOf(`Observation/${name}`), 200, 'also with empty caches')
  }
  t.equal(await put(patient('third', '1990-05-06')), 201)
  t.match(await stele(ONCE), { location: /-incr$/ })
  await sql('TRUNCATE stele_rows')
  await reportsLoss()
  t.match(await stele(RESTORE), { error: { message: /stop every gateway/ } })
  // After a kill, the next one would wait for the lease as a standby.
  await net.child(1, 'gateway').stop()
  t.match(await stele('gateway --config gateway.yaml'), { error: { message: /restore-gateway/ } })
  t.match(await stele(RESTORE), { location: /-incr$/ })
  await start()
  t.equal(await statusOf('Patient/third'), 200)
  t.same(await invited(), [])
})

t.test('a start afresh opens nothing that was closed to a member of staff', LONG, async (t) => {
  const { sql } = postgres
  const scene = new AfreshScene(net)
  await net.kill(1, 'gateway')
  // The data is whole, so this changes nothing, and nobody has to be matched.
  await stele('gateway --config gateway.yaml --start-afresh')
  await start()
  await scene.before(t)
  await net.kill(1, 'gateway')
  await sql('TRUNCATE stele_rows')
  t.same(await stele('gateway --config gateway.yaml --start-afresh'), { member: 1 })
  await start()
  t.same(await accounts(), [undefined])
  await scene.check(t, stele, () => net.child(1, 'gateway').stop().then(start))
  await net.kill(1, 'gateway')
})

t.test('with fewer than four members, a restore without a backup stops early', LONG, async (t) => {
  const { name, portal, passphrase } = net.site()
  const site = { name, urls: { node: portal, portal, fhir: portal } }
  await writeRecovery(at('.'), { site, passphrases: {} }, passphrase)
  const { error } = await stele(
    [
      'restore --dir rebuilt --without-backup --offline . --governance-passphrase-file passphrase',
      `--rpc ${net.site().rpc} --rpc-ca tls/ca.pem`,
      '--certificate tls/chain.pem --key tls/key.pem --ca tls/ca.pem',
    ].join(' '),
  )
  t.match(error, { code: 'RESTORE_NEEDS_BACKUP', message: /needs 4 members.* has 1/ })
  const written = readdirSync(at('rebuilt')).filter((file) => !file.startsWith('restore.lock'))
  t.strictSame(written, [])
})
