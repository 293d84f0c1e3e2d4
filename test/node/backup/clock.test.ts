// Months of a schedule under a clock that jumps, judged by the true time, which only the test knows.
import * as fc from 'fast-check'
import t from 'tap'
import { KEYSTORE_TEST_COST, sealJson } from '../../../keystore/keystore.ts'
import { listBackups, nameOf, newestIn, nextStamp } from '../../../node/backup/catalogue.ts'
import { expired } from '../../../node/backup/retention.ts'
import { hasBackupSince, mayExtend } from '../../../node/backup/scheduled.ts'
import { DAY_MS } from '../../../primitives/time.ts'

const SEEDED = { seed: 1, numRuns: 100 }
const HOUR_MS = DAY_MS / 24
const START_MS = Date.UTC(2020, 0)
const WHO = { node: 1, owner: 'aaaaaaaa' }
const SEAL = JSON.parse(await sealJson('stele-backup', {}, {}, 'a passphrase', KEYSTORE_TEST_COST))

/** A folder in memory, whose backups have a `backup.json` and no content. */
function newFolder() {
  const backups = new Map()
  const at = (name) => ({
    at,
    location: name,
    get: async () => backups.get(name)?.seal,
    folders: async () => [...backups.keys()].sort(),
    parts: async () => new Map([['000001.part', 1]]),
  })
  function add(name, shown, trueMs) {
    const texts = Object.fromEntries(Object.entries(shown).map(([key, it]) => [key, String(it)]))
    backups.set(name, { trueMs, seal: Buffer.from(JSON.stringify({ ...SEAL, public: texts })) })
    return name
  }
  return { folder: at(''), backups, add }
}

/** Returns the broken rule, if any. The first `oldRuns` are those of release 0.3.0. */
async function play(runs, { keepDays, oldRuns = 0, daysMax = Infinity }) {
  const { folder, backups, add } = newFolder()
  const machine = { trueMs: START_MS, bootMs: START_MS, errorMs: 0, height: 0 }
  for (const [n, { hours, errorDays, restarts, blocks = 0 }] of runs.entries()) {
    machine.trueMs += hours * HOUR_MS + 1
    if (restarts) machine.bootMs = machine.trueMs
    if (errorDays !== undefined) machine.errorMs = errorDays * DAY_MS
    // At one height, only their dates tell the backups of release 0.3.0 apart.
    machine.height += n < oldRuns ? 1 : blocks
    const { trueMs, bootMs, errorMs, height } = machine
    const now = { timeMs: trueMs + errorMs, boot: `${bootMs}`, uptimeMs: trueMs - bootMs }

    const all = await listBackups(folder, WHO)
    const last = all.filter(({ series }) => series === all[0].series)
    const isFull = n === 0 || !mayExtend(last, now.timeMs, keepDays)
    const series = isFull ? String(n).padStart(8, '0') : last[0].series
    const made = { ...WHO, series, timeMs: now.timeMs }
    const shown = { height, ...(n >= oldRuns && nextStamp(all, now)) }
    const newest = add(nameOf(made, isFull), shown, trueMs)
    for (const old of expired(await listBackups(folder, WHO), made, now, keepDays * DAY_MS)) {
      const takenMs = backups.get(old.name).trueMs
      if (trueMs - takenMs <= keepDays * DAY_MS) return 'deleted within its retention'
      backups.delete(old.name)
      for (const [name, each] of backups)
        if (name.includes(`-${old.series}-`) && each.trueMs > takenMs) return 'a base was deleted'
    }
    if ((await newestIn(folder)).location !== newest) return 'an older backup was chosen'
    const isDoneAt = (ms) => hasBackupSince(folder, WHO, ms - HOUR_MS / 4, ms)
    if (!(await isDoneAt(now.timeMs))) return 'due again at once'
    if (errorMs !== 0 && (await isDoneAt(trueMs))) return 'not due once the clock is right'
  }
  const oldestMs = Math.min(...backups.values().map(({ trueMs }) => trueMs))
  return machine.trueMs - oldestMs > daysMax * DAY_MS ? 'kept for too long' : undefined
}

const daily = (length) => Array.from({ length }, () => ({ hours: 24 }))
const keepDays = fc.integer({ min: 1, max: 9 })
const runsWith = (more) =>
  fc.array(
    fc.record({ hours: fc.constantFrom(0, 1, 6, 24, 24, 170), blocks: fc.nat(1), ...more }),
    { minLength: 1, maxLength: 20, size: 'max' },
  )

function holds(title, arbitraries, run) {
  const property = fc.property(...arbitraries, async (...values) => {
    const broken = await run(...values.slice(0, arbitraries.length))
    if (broken) throw new Error(broken)
  })
  t.test(title, async (t) => t.resolves(fc.assert(property, SEEDED)))
}

const errorDays = fc.option(fc.constantFrom(0, 0, 2, 5, 30, 60, 9000, -2, -30, -9000), {
  freq: 2,
  nil: undefined,
})
holds(
  'long jumps delete nothing early, and hide no backup',
  [runsWith({ errorDays, restarts: fc.boolean() }), keepDays, fc.nat(6)],
  (runs, keepDays, oldRuns) => {
    const healed = [...runs, { hours: 1, errorDays: 0 }, ...daily(3)]
    return play(healed, { keepDays, oldRuns })
  },
)

holds(
  'one short jump deletes nothing early',
  [runsWith({}), fc.integer({ min: -30, max: 30 }), fc.nat(3), keepDays],
  (runs, hours, days, keepDays) =>
    play([...runs, { hours: 0, errorDays: hours / 24 }, ...daily(days)], { keepDays }),
)

holds(
  'with a right clock, backups expire in time at any interval',
  [runsWith({}), keepDays],
  (runs, keepDays) => play(runs, { keepDays, daysMax: keepDays + Math.min(keepDays, 7) }),
)

t.test('a backup with a wrong date expires in its turn', async (t) => {
  for (const errorDays of [9000, -9000]) {
    const runs = [{ hours: 1, errorDays }, { hours: 1, errorDays: 0, restarts: true }, ...daily(8)]
    t.equal(await play(runs, { keepDays: 3, oldRuns: 1, daysMax: 6 }), undefined)
  }
})

t.test('the greatest height is chosen and kept, and a doubtful choice is refused', async (t) => {
  const { folder, add } = newFolder()
  const named = (year) => nameOf({ ...WHO, series: `0000${year}`, timeMs: Date.UTC(year) }, true)
  add(named(2999), { height: 5 })
  const best = add(named(2020), { height: 5 })
  t.equal((await newestIn(folder)).location, best, 'release 0.3.0, at one height')
  add(best, { height: 6, sequence: 1, boot: 'b' })
  add(named(2021), { height: 2, sequence: 2, boot: 'b' })
  t.equal((await newestIn(folder)).location, best, 'the node went back')
  const all = await listBackups(folder)
  const now = { timeMs: Date.UTC(2022), boot: 'b', uptimeMs: 9 * DAY_MS }
  t.same(
    expired(all, all[0], now, DAY_MS).map(({ name }) => name),
    [named(2999)],
  )
  add('node1-20190101T000000Z-5f3a9c1e', { height: 900 })
  await t.rejects(newestIn(folder), { code: 'USAGE_CHOICE', message: /fewer blocks/ })
})
