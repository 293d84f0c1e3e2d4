// The rules of incremental backups, of retention and of the schedule, without a node.
import { mkdirSync, readdirSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import * as fc from 'fast-check'
import t from 'tap'
import { listBackups, nameOf, newestIn } from '../../../node/backup/catalogue.ts'
import { indexItems, withBases } from '../../../node/backup/changes.ts'
import { watchBackupsTask } from '../../../node/backup/metrics.ts'
import { folderPlace } from '../../../node/backup/backup-storage.ts'
import { expired } from '../../../node/backup/retention.ts'
import { lastDueMs } from '../../../node/backup/scheduled.ts'
import { faultOf, readLastRun, writeState } from '../../../node/backup/status.ts'
import { surveyForNode } from '../../../node/backup/survey.ts'
import { PrometheusRegister } from '../../../rpc/metrics-register.ts'
import { testDirectory } from '../../helpers/directory.ts'

const SEEDED = { seed: 1, numRuns: 200 }
const HOUR_MS = 3_600_000
const itemOf = (n) => ({ kind: 'chunk', value: Uint8Array.of(n) })
async function* streamOf(items) {
  yield* items
}

/** Adds a backup of `numbers` to `series`, and returns what a restore reads. */
async function add(series, numbers) {
  const index = await indexItems(series.map(streamOf))
  const stored = await Array.fromAsync(index.changesIn(streamOf(numbers.map(itemOf))))
  index.close()
  const read = await Array.fromAsync(withBases(streamOf(stored), series.map(streamOf)))
  series.push(stored)
  return read.map(({ value }) => value[0])
}

t.test('each backup of any series reads back as it was taken', async (t) => {
  const property = fc.property(fc.array(fc.array(fc.nat(12))), async (versions) => {
    const series = []
    for (const each of versions) if (`${await add(series, each)}` !== `${each}`) return false
    return true
  })
  await t.resolves(fc.assert(property, SEEDED))
})

t.test('items that keep their order are stored once', async (t) => {
  const property = fc.property(fc.array(fc.uniqueArray(fc.nat(20))), async (versions) => {
    const series = []
    for (const each of versions) await add(series, each.toSorted())
    const stored = series.flat().filter(({ kind }) => kind === 'chunk')
    return stored.length === new Set(versions.flat()).size
  })
  await t.resolves(fc.assert(property, SEEDED))
})

t.test('retention deletes exactly its own old series, but not the last good one', async (t) => {
  const owner = fc.constantFrom('own', 'other', undefined)
  const backups = fc.array(fc.record({ owner, series: fc.nat(3), timeMs: fc.nat(9) }))
  const property = fc.property(backups, fc.nat(10), (all, fromMs) => {
    const gone = expired(all, { owner: 'own', series: 0 }, { timeMs: 10 }, 10 - fromMs)
    const isNeeded = ({ series }) =>
      all.some((each) => each.owner === 'own' && each.series === series && each.timeMs >= fromMs)
    return all.every(
      (one) => gone.includes(one) === (one.owner === 'own' && one.series !== 0 && !isNeeded(one)),
    )
  })
  await t.resolves(fc.assert(property, SEEDED))
})

t.test('a folder gives its newest complete backup, and keeps what is not a backup', async (t) => {
  const root = testDirectory(t)
  const folder = folderPlace(root)
  const named = (node, timeMs, owner = 'aaaaaaaa') =>
    nameOf({ node, timeMs, owner, series: '00000000' }, true)
  const put = (name, file = 'backup.json') => folder.at(name).put(file, new Uint8Array(1))
  for (const name of [named(9, 1), named(10, 2), 'node9-19700101T000000Z-5f3a9c1e']) await put(name)
  await put(named(10, 3), '000001.part')
  mkdirSync(join(root, `${named(10, 4)} copy`))
  symlinkSync(join(root, named(9, 1)), join(root, named(10, 5)))
  t.equal((await listBackups(folder)).length, 4)
  t.equal((await newestIn(folder)).location, join(root, named(10, 2)))
  await put(named(2, 6, 'bbbbbbbb'))
  await t.rejects(newestIn(folder), { code: 'USAGE_CHOICE' })
  await put(named(9, 1), 'notes.txt')
  await folder.at(named(9, 1)).discard()
  t.same(readdirSync(join(root, named(9, 1))), ['notes.txt'])
})

t.test('a backup is due once a day, also when the clocks change', async (t) => {
  process.env.TZ = 'Europe/Berlin'
  const dueAt = (everyHours, time) =>
    new Date(lastDueMs({ everyHours, atHour: 2 }, Date.parse(time))).toJSON()
  t.equal(dueAt(24, '2027-01-04T00:59Z'), '2027-01-03T01:00:00.000Z')
  t.equal(dueAt(24, '2027-01-04T01:00Z'), '2027-01-04T01:00:00.000Z')
  t.equal(dueAt(6, '2027-01-04T00:59Z'), '2027-01-03T19:00:00.000Z')
  t.equal(dueAt(24, '2027-03-28T12:00Z'), '2027-03-28T01:00:00.000Z', 'the day without 02:00')
})

t.test('an absent, old, failed or unreadable status is a fault', async (t) => {
  const config = { dataDir: testDirectory(t) }
  async function fault() {
    const last = await readLastRun(config)
    return faultOf(config, last, await surveyForNode(config, last))
  }
  t.equal(await fault(), 'no backup is known')
  await writeState(config, 'last-backup', { lastMs: Date.now() - 29 * HOUR_MS })
  t.equal(await fault(), undefined)
  await writeState(config, 'last-backup', { lastMs: Date.now() - 31.5 * HOUR_MS })
  t.match(await fault(), '31 hours old')
  await writeState(config, 'last-backup', { lastMs: Date.now() + HOUR_MS })
  t.match(await fault(), 'the clock is or was wrong')
  writeFileSync(join(config.dataDir, 'last-backup.json'), 'null')
  t.match(await fault(), 'unreadable')
  await writeState(config, 'last-backup', { lastMs: 5_000, failure: 'ENOSPC' })
  const register = new PrometheusRegister({ processMetrics: false })
  const logged = await new Promise((warn, reject) =>
    watchBackupsTask(config, register, { warn }).pass().catch(reject),
  )
  t.match(logged.fault, 'ENOSPC')
  t.match(
    await register.text(),
    /^stele_backup_last_timestamp_seconds 5$[^]*^stele_backup_failed 1$/m,
  )
})
