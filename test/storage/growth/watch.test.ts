// A service's watch over its stores, with real folders, a fake clock and a disk whose space is set.
import { linkSync, mkdirSync, readdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { checkGrowth } from '../../../cli/commands/doctor/growth.ts'
import { startMonitored } from '../../../cli/support/admin-listener.ts'
import { nodeStores } from '../../../node/config/stores.ts'
import { silentLogger } from '../../../primitives/ports.ts'
import { DAY_MS } from '../../../primitives/time.ts'
import { PrometheusRegister } from '../../../rpc/metrics-register.ts'
import { walkFolder } from '../../../storage/growth/walk.ts'
import { GrowthWatch } from '../../../storage/growth/watch.ts'
import { eventually } from '../../helpers/dev.ts'

const GIB = 2 ** 30
const { signal } = new AbortController()

/** A node whose vault gains 1 GiB a day, on a disk that loses 4. It restarts every day. */
function hospital(t, vault, freeGiB) {
  const config = { dataDir: t.testdir({ ledger: {} }), vault }
  const site = { config, day: 0, logged: [], metrics: new PrometheusRegister({}) }
  const nowMs = () => Date.UTC(2027, 0, 4) + site.day * DAY_MS
  const log = (level) => (fields) => site.logged.push({ level, ...fields })
  const start = () =>
    new GrowthWatch(nodeStores(config), {
      logger: { ...silentLogger, warn: log('warn'), error: log('error') },
      metrics: site.metrics,
      signal,
      nowMs,
      countedBytes: () => site.day * GIB,
      freeBytes: async ({ folder }) => folder && (freeGiB + 0.5 - 4 * site.day) * GIB,
    })
  async function runUntil(lastDay) {
    for (; ; site.day++) {
      site.logged = []
      writeFileSync(join(config.dataDir, 'ledger', `${site.day}`), Buffer.alloc(65_536, 1))
      const watch = start()
      await watch.forecast()
      await watch.walk()
      await watch.forecast()
      if (site.day === lastDay) return
    }
  }
  const metric = async (name, store) =>
    new RegExp(`^stele_store_${name}{.*"${store}"} (.*)`, 'm').exec(await site.metrics.text())[1]
  const doctor = async (store) =>
    (await checkGrowth({ node: config }, nowMs())).find(({ growth }) => growth.store === store)
  return Object.assign(site, { start, runUntil, metric, doctor })
}

t.test('stores on one disk fill it together, and the history survives restarts', async (t) => {
  const site = hospital(t, { bytesMax: 1000 * GIB }, 160)
  await site.runUntil(7)
  t.match(await site.metric('time_left_seconds', 'vault'), /^nan$/i)
  t.match((await site.doctor('vault')).text, /not known yet, with 7 of 8 days measured/)
  await site.runUntil(10)
  for (const store of ['vault', 'ledger', 'snapshots'])
    t.equal(await site.metric('time_left_seconds', store), String(30 * 86_400), store)
  t.equal(await site.metric('daily_growth_bytes', 'ledger'), '65536')
  t.strictSame(site.logged, [])
  await site.runUntil(11)
  t.has(site.logged[0], { level: 'warn', store: 'ledger', daysLeft: 29, bound: 'disk' })
  t.equal(site.logged.length, 7, 'each store is logged once, not at each pass')
  await site.runUntil(34)
  t.has(site.logged[0], { level: 'error', daysLeft: 6 })
})

t.test('a limit counts if it is nearer than the disk, and alone in a bucket', async (t) => {
  for (const driver of ['disk', 's3'])
    await t.test(driver, async (t) => {
      const site = hospital(t, { bytesMax: 20 * GIB, driver }, 1000)
      await site.runUntil(8)
      t.equal(await site.metric('time_left_seconds', 'vault'), String(12 * 86_400))
      t.equal(await site.metric('time_left_seconds', 'ledger'), String(242 * 86_400))
      t.has(site.logged, [{ store: 'vault', daysLeft: 12, bound: 'vault.bytesMax' }])
    })
})

t.test('the doctor reads the history, and applies the present setting', async (t) => {
  const site = hospital(t, { bytesMax: 20 * GIB, driver: 's3' }, 1000)
  await site.runUntil(8)
  t.strictSame(await site.doctor('vault'), {
    check: 'growth',
    status: 'warn',
    text: 'vault (8.0 GiB, plus 1.0 GiB a day): 12 days left; 12.0 GiB below vault.bytesMax, less 1.0 GiB a day',
    next: 'Raise vault.bytesMax, and restart the node.',
    growth: {
      service: 'node',
      store: 'vault',
      bytes: 8 * GIB,
      bytesPerDay: GIB,
      bound: 'vault.bytesMax',
      roomBytes: 12 * GIB,
      boundBytesPerDay: GIB,
      daysLeft: 12,
    },
  })
  site.config.vault.bytesMax = 108 * GIB
  t.has(await site.doctor('vault'), { status: 'ok', growth: { daysLeft: 100 } })
  site.config.vault.bytesMax = GIB
  t.has(await site.doctor('vault'), { status: 'warn', growth: { daysLeft: 0 } })
  site.config.vault.bytesMax = 20 * GIB
  writeFileSync(join(site.config.dataDir, 'growth'), '{"vault":')
  t.match((await site.doctor('vault')).text, /not known yet, with 0 of 8/, 'a damaged history')
})

t.test('a start writes nothing, and repeats no walk that is not due', async (t) => {
  const site = hospital(t, { bytesMax: GIB }, 1000)
  await site.start().forecast()
  t.strictSame(readdirSync(site.config.dataDir), ['ledger'])
  await site.runUntil(0)
  writeFileSync(join(site.config.dataDir, 'ledger', 'more'), Buffer.alloc(65_536, 1))
  await site.runUntil(0)
  t.equal(await site.metric('size_bytes', 'ledger'), '65536')
})

t.test('a store that cannot be measured hides no other', async (t) => {
  const dataDir = t.testdir({ sound: { file: 'x' }, broken: t.fixture('symlink', 'broken') })
  const stores = ['broken', 'sound'].map((name) => ({ name, folder: join(dataDir, name) }))
  const metrics = new PrometheusRegister({})
  async function freeBytes({ name }) {
    if (name === 'broken') throw new Error('the disk does not answer')
    return GIB
  }
  const parts = { logger: silentLogger, metrics, signal, freeBytes }
  const watch = new GrowthWatch({ service: 'node', dataDir, stores }, parts)
  await t.rejects(watch.forecast(), /does not answer/)
  await t.rejects(watch.walk(), { code: 'ELOOP' })
  await t.resolves(watch.walk(), 'the failed walk is not repeated at once')
  await t.rejects(watch.forecast(), /does not answer/)
  t.match(await metrics.text(), /^stele_store_size_bytes{.*"sound"} [1-9]/m)
})

t.test("a custodian's metrics have its folder from the start", async (t) => {
  const dataDir = t.testdir()
  const admin = { host: '127.0.0.1', port: 0 }
  const settings = { name: 'custodian', admin, path: dataDir, dataDir, logger: silentLogger }
  const running = await startMonitored(settings, async () => ({
    health: async () => [],
    stop: async () => {},
  }))
  t.teardown(running.stop)
  const scrape = async () => (await fetch(`${running.metrics}/metrics`)).text()
  const text = await eventually(scrape, (each) => each.includes('stele_store_time_left_seconds{'))
  t.match(text, /^stele_store_time_left_seconds\{service="custodian",store="custodian"\} nan$/im)
})

t.test('a walk counts a linked file once, and ends when its service stops', async (t) => {
  const folder = t.testdir({ a: { part: 'x'.repeat(65_536) }, b: {} })
  linkSync(join(folder, 'a', 'part'), join(folder, 'b', 'part'))
  t.strictSame(await walkFolder(folder, signal), { bytes: 65_536, entries: 4 })
  t.strictSame(await walkFolder(join(folder, 'none'), signal), { bytes: 0, entries: 0 })
  for (let n = 0; n < 100; n++) mkdirSync(join(folder, `${n}`))
  await t.rejects(walkFolder(folder, AbortSignal.abort()), { name: 'AbortError' })
})
