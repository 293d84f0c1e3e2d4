// Runs weeks of the schedule against a running node, with damage and interruptions.
import { cpSync, existsSync, mkdirSync, mkdtempSync, readdirSync } from 'node:fs'
import { renameSync, rmSync, symlinkSync, truncateSync } from 'node:fs'
import { basename, join } from 'node:path'
import t from 'tap'
import { collectPlan } from '../../../cli/commands/backup/gateway-data.ts'
import { openSchedule } from '../../../cli/commands/backup/schedule.ts'
import { checkBackup } from '../../../cli/commands/doctor/backup.ts'
import { IN_USE } from '../../../gateway/clients/mark.ts'
import { Store } from '../../../gateway/core/store.ts'
import { setYamlValue } from '../../../host/yaml-writer.ts'
import { KEYSTORE_TEST_COST as cost } from '../../../keystore/keystore.ts'
import { openBackup, readBackup } from '../../../node/backup/backup.ts'
import { listBackups } from '../../../node/backup/catalogue.ts'
import { watchBackupsTask } from '../../../node/backup/metrics.ts'
import { folderPlace } from '../../../node/backup/backup-storage.ts'
import { runScheduled } from '../../../node/backup/scheduled.ts'
import { verifyData } from '../../../node/verify/data.ts'
import { noMetrics, silentLogger } from '../../../primitives/ports.ts'
import { DAY_MS } from '../../../primitives/time.ts'
import { PrometheusRegister } from '../../../rpc/metrics-register.ts'
import { startInstitution } from './institution.ts'

t.setTimeout(0)
const LONG = { timeout: 600_000 }
const { root, cluster, at, store, gatewayKey, grow, putBlob, run } = await startInstitution(t)
const passphrase = 'of the backup'
const plan = {
  ...(await collectPlan({ config: at('config.yaml') })),
  hasVault: true,
  passphrase,
  cost,
}
const errors = []
const parts = { logger: { ...silentLogger, error: (each) => errors.push(each) }, progress() {} }
const placeOf = (name) => folderPlace(join(root, name))
function backUp(folder, day, { clockDay = day, ...changes } = {}) {
  const now = { timeMs: clockDay * DAY_MS, boot: 'one', uptimeMs: day * DAY_MS }
  return runScheduled(folder, { ...plan, ...changes }, { keepDays: 10, now }, parts)
}
const daysIn = async (folder) => (await listBackups(folder)).map(({ timeMs }) => timeMs / DAY_MS)

/** Verifies every complete backup, and returns how many there are. */
async function verifyAll(folder) {
  const all = (await listBackups(folder)).filter(({ isComplete }) => isComplete)
  for (const { name } of all)
    await readBackup(await openBackup(folder.at(name), async () => passphrase), '', () => {})
  return all.length
}

await grow(2)
await putBlob(1)

t.test('later backups write what changed, and restore the newest state', LONG, async (t) => {
  const folder = placeOf('weeks')
  const invitations = await store('invitations')
  for (const key of ['kept', 'changed', 'erased']) await invitations.put(key, 1)
  const full = await backUp(folder, 0)
  await Promise.all([grow(2), putBlob(), invitations.put('changed', 2)])
  const second = await backUp(folder, 1)
  t.ok(second.bytes < full.bytes / 50, `${second.bytes} of ${full.bytes} bytes`)
  await Promise.all([grow(1), invitations.delete('erased')])
  const { manifest } = await backUp(folder, 6)

  await run(t, 'restore weeks --out drill')
  const { genesis } = cluster.files
  const report = await verifyData({ dataDir: join(root, 'drill/data'), genesis, threads: 0 })
  t.match(report, {
    sound: true,
    vault: { blobs: 2 },
    certificates: { finalHeight: manifest.height },
  })
  const restored = await Store.open(
    { directory: join(root, 'drill/gateway/invitations') },
    gatewayKey,
  )
  t.same(Object.fromEntries(await Array.fromAsync(restored.entries())), { kept: 1, changed: 2 })

  t.ok((await backUp(folder, 7)).isFull)
  await backUp(folder, 16)
  t.same(await daysIn(folder), [16, 7, 6, 1, 0], 'day 6 needs the days before it')
  await backUp(folder, 17)
  t.same(await daysIn(folder), [17, 16, 7], 'the erased row has left')
  const config = { ...plan.config, dataDir: at('nowhere') }
  await t.rejects(backUp(folder, 400, { config }), { code: 'BACKUP_SOURCE_UNUSABLE' })
  t.same(await daysIn(folder), [17, 16], 'the last good backup stays, however old')
  t.equal(await verifyAll(folder), 2)
})

t.test('a damaged or missing base, or a new passphrase, starts a new series', LONG, async (t) => {
  const folder = placeOf('damaged')
  const first = await backUp(folder, 0)
  await backUp(folder, 1)
  truncateSync(join(first.location, '000001.part'), 500_000)
  const { error } = await run(t, 'backup verify damaged', 4)
  t.match(JSON.stringify(error), basename(first.location), 'the error names the base')
  const healed = await backUp(folder, 2)
  t.same([healed.isFull, (await backUp(folder, 3)).isFull], [true, false])
  rmSync(healed.location, { recursive: true })
  t.ok((await backUp(folder, 4)).isFull)
  t.ok((await backUp(folder, 5, { passphrase: 'another' })).isFull)
  t.equal(errors.length, 3)
})

t.test('a run that stops before any one write or deletion loses nothing', LONG, async (t) => {
  for (const day of [0, 1, 9]) await backUp(placeOf('start'), day)
  for (let steps = 0, isDone = false; !isDone; steps++) {
    const folder = placeOf(`stopped-${steps}`)
    cpSync(join(root, 'start'), folder.location, { recursive: true })
    const stopped = Promise.withResolvers()
    let left = steps
    // As after a kill, nothing more runs, not even a cleanup.
    const step =
      (task) =>
      (...args) =>
        left-- > 0 ? task(...args) : new Promise(() => stopped.resolve(false))
    const stopping = (place) => ({
      ...place,
      put: step(place.put),
      discard: step(place.discard),
      at: (name) => stopping(place.at(name)),
    })
    isDone = await Promise.race([stopped.promise, backUp(stopping(folder), 12)])
    t.ok((await verifyAll(folder)) > 0, `after ${steps} steps`)
    t.notOk((await backUp(folder, 13)).isFull)
    t.equal(await verifyAll(folder), readdirSync(folder.location).length, 'no remains')
  }
  t.ok(existsSync(join(root, 'stopped-4')), 'two deletions and two writes were interrupted')
})

t.test('a wrong clock deletes nothing, and the last backup stays the newest', LONG, async (t) => {
  const folder = placeOf('jumps')
  const clockDays = [100, 500, 501, 103, 3, 105, 106]
  const made = []
  for (const [day, clockDay] of clockDays.entries())
    made.push(await backUp(folder, day, { clockDay }))
  t.same(
    made.map(({ isFull }) => isFull),
    [true, true, false, true, true, true, false],
  )
  t.equal(await verifyAll(folder), clockDays.length)
  t.match((await run(t, 'backup verify jumps')).stderr, made.at(-1).location)
})

t.test('the doctor and the node say what is in the destination', LONG, async (t) => {
  // A link to another file system stands for a mounted share.
  const share = mkdtempSync('/dev/shm/stele-')
  t.teardown(() => rmSync(share, { recursive: true }))
  const mount = join(root, 'mount')
  const to = join(mount, 'stele')
  const { passphraseFile } = cluster.files.members[0]
  await setYamlValue(at('config.yaml'), ['backup'], { to, passphraseFile })
  await store(IN_USE)
  const schedule = await openSchedule(at('config.yaml'), () => {})
  const doctor = async () => (await checkBackup({ node: schedule.config }))[0]
  /** The node's warning, followed by its metrics. */
  async function node() {
    const register = new PrometheusRegister({ processMetrics: false })
    const { promise, resolve: warn } = Promise.withResolvers()
    await watchBackupsTask(schedule.config, register, { warn }).pass()
    const { fault } = await promise
    return `${fault}\n${await register.text()}`
  }
  async function shown(config = schedule.config) {
    const watch = watchBackupsTask(config, noMetrics, silentLogger)
    t.equal(watch.status(), null, 'nothing is known before the first look')
    await watch.pass()
    return watch.status().state
  }
  const MISSING = { code: 'BACKUP_DESTINATION_MISSING' }

  await t.rejects(schedule.run(), MISSING)
  t.notOk(existsSync(mount))
  t.match(await doctor(), { status: /^fail$/, text: 'is missing' })
  symlinkSync(share, mount)
  const series = [await schedule.run(), await schedule.run(), await schedule.run()]
  const needed = series.flatMap(({ location }) => [location, join(location, '000001.part')])
  for (const path of [...needed, join(series[2].location, 'backup.json'), to]) {
    t.match([await doctor(), await schedule.isDone(0)], [{ status: /^ok$/ }, true])
    renameSync(path, join(share, 'away'))
    t.match(await doctor(), { status: /warn|fail/, text: /missing|gone/ }, basename(path))
    t.match(await node(), /^stele_backup_failed 1$/m)
    renameSync(join(share, 'away'), path)
  }
  t.equal(await shown(), 'good')
  const dueAtOnce = { ...schedule.config.backup, everyHours: -6 }
  t.equal(await shown({ ...schedule.config, backup: dueAtOnce }), 'overdue')
  rmSync(mount)
  t.equal(await shown({ ...schedule.config, backup: undefined }), 'unchecked')
  symlinkSync(share, mount)
  truncateSync(join(series[0].location, '000001.part'), 100)
  t.equal(await shown(), 'failed')
  t.notOk(await schedule.isDone(0), 'a broken series is replaced')
  await schedule.report()

  rmSync(mount)
  t.match(
    await node(),
    /missing or damaged/,
    "without the mount, the node has the service's report",
  )
  rmSync(at('data/backups-seen.json'))
  for (const folder of [mount, to]) {
    mkdirSync(folder)
    await t.rejects(schedule.run(), MISSING, 'an empty mount point')
    t.same(readdirSync(folder), [])
  }
  t.match(await doctor(), { status: /^fail$/, text: 'not mounted' })

  rmSync(at('data/last-backup.json'))
  const local = await schedule.run()
  t.match(await doctor(), { status: 'warn', text: 'own disk' })
  t.equal(await shown(), 'onOwnDisk')
  t.match(await node(), /own disk[^]*^stele_backup_failed 0$[^]*^stele_backup_on_own_disk 1$/m)
  rmSync(local.location, { recursive: true })
  t.match(await doctor(), { status: 'warn', text: 'no backup is in' })
  t.match(await node(), /^stele_backup_last_timestamp_seconds 0$/m)
})
