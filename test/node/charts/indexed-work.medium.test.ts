// What a restart and an erasure cost, and how a node's indexes cope with kills and swapped files.
import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { ErasureWorker } from '../../../node/charts/erasure-worker.ts'
import { ShareCheck } from '../../../node/charts/share-check.ts'
import { RecordCopies } from '../../../node/records/record-copies.ts'
import { toHex } from '../../../primitives/bytes.ts'
import { storageReceiptBytes } from '../../../primitives/calls/index.ts'
import { silentLogger as logger } from '../../../primitives/ports.ts'
import { rootsOf, splitKeys } from '../../../privacy/packs/key-shares.ts'
import { IndexDb } from '../../../storage/index-db.ts'
import { ObjectLog } from '../../../storage/object-log.ts'
import { ShareStore } from '../../../vault/shares/share-store.ts'
import { ChartWorld } from '../../helpers/worlds/chart-world.ts'
import { bytes32, signerOf } from '../../helpers/contract-world.ts'
import { testDirectory } from '../../helpers/directory.ts'
import { followedChain, packsIn } from '../../helpers/worlds/followed-chain.ts'
import { bySize } from '../../helpers/runner/size.ts'
import { random } from '../../vault/fixtures.ts'

const { signal } = new AbortController()
const root = testDirectory(t)
const nothing = async () => {}

class Site {
  world = new ChartWorld()
  chain = followedChain(this.world)
  blobs = new Set()
  charts = []

  static async with(patients) {
    const site = new Site()
    site.folder = mkdtempSync(join(root, 'site-'))
    site.directory = site.path('shares/0000000000000000')
    await site.start()
    await site.settle()
    for (let i = 0; i < patients; i++) await site.add()
    await site.settle()
    return site
  }

  path = (name) => join(this.folder, name)
  lost = () =>
    this.check
      .lost(1e6)
      .map(({ pack }) => toHex(pack))
      .sort()
  packs = () => this.charts.map(({ pack }) => toHex(pack)).sort()

  async start() {
    const { directory, blobs, chain } = this
    const inventory = chain.open(this.path('packs.db'))
    const shares = new ShareStore({ directory, indexPath: this.path('shares.db') }, bytes32('key'))
    const clock = { nowMs: () => Number(this.world.timeMs) }
    const store = { stat: async () => ({}), delete: async (blob) => blobs.delete(toHex(blob)) }
    const worker = new ErasureWorker(
      { directory, node: 1, chain: this.world.chain },
      {
        ...{ inventory, shares, clock, logger, signer: signerOf('node 1') },
        signal: new AbortController().signal,
        ledger: { reader: () => inventory.reader, catchUp: nothing, whenFinal: nothing },
        blobs: new RecordCopies({ world: chain.world, inventory, store, ...clock }),
        notes: { removeEnded: nothing },
        cache: { clear() {} },
      },
    )
    const check = new ShareCheck({ node: 1, inventory, store: shares, logger })
    Object.assign(this, { inventory, shares, worker, check })
    await shares.start()
  }

  async restart(meanwhile = () => {}, { killed = false } = {}) {
    await this.inventory.close()
    await (killed ? this.shares.index.close() : this.shares.stop())
    meanwhile()
    await this.start()
  }

  /** The background work that follows a start. */
  async settle() {
    await this.inventory.complete(signal)
    do await this.check.round(signal)
    while (!this.check.isComplete)
    await this.shares.completeIndex(nothing, t.error)
    await this.worker.cleanUp()
  }

  async stage(subject, changes = {}) {
    const args = this.world.packArgs(['a'], { subject, ...changes })
    const { pack, dealing } = args
    const keys = [{ slot: 0, key: random.bytes(32) }]
    const [set] = await splitKeys({ pack, number: 1, threshold: 3 }, keys, 4, random)
    const roots = { ...rootsOf(set), root: dealing.holders[0].root }
    const sets = [{ set, roots, storedAtMs: this.world.timeMs }]
    await this.shares.update(pack, () => ({ subject, sets }))
    return args
  }

  async add(changes) {
    const { world } = this
    const patient = world.enroll(1, 'patient', `patient ${this.charts.length}`)
    const args = await this.stage(patient.account, changes)
    const message = storageReceiptBytes(world.chain, args.pack, 1, [args])
    for (const each of args.receipts) each.signature = signerOf(`node ${each.node}`).sign(message)
    const { code } = world.call(world.hospital, 'charts', 'registerPack', args)
    if (code !== 'OK') throw new Error(code)
    this.blobs.add(toHex(args.blob))
    this.charts.push({ ...args, patient })
    return this.charts.at(-1)
  }

  erase({ patient, subject }) {
    return this.world.call(patient, 'charts', 'eraseAll', { subject }).tx
  }
}

const counts = { shares: 0, rows: 0 }
const scanned = new Set()
const { get } = ObjectLog.prototype
ObjectLog.prototype.get = function (key) {
  counts.shares++
  return get.call(this, key)
}
let isCounting = false
const { all } = IndexDb.prototype
for (const method of ['all', 'get', 'run']) {
  const original = IndexDb.prototype[method]
  IndexDb.prototype[method] = function (sql, ...values) {
    const result = original.call(this, sql, ...values)
    // How often cursors are saved depends on the clock.
    if (!isCounting || /cursors|^BEGIN|^COMMIT|^PRAGMA/.test(sql)) return result
    counts.rows += method === 'get' ? 1 : (result.length ?? result)
    for (const { detail } of all.call(this, `EXPLAIN QUERY PLAN ${sql}`, ...values))
      if (/^SCAN (packs|uses|held|small|lost|gathered)/.test(detail)) scanned.add(sql)
    return result
  }
}

async function workOf({ chain }, action) {
  Object.assign(chain.work, { state: 0, blocks: 0 })
  Object.assign(counts, { shares: 0, rows: 0 })
  isCounting = true
  await action()
  isCounting = false
  return { ...chain.work, ...counts }
}

t.test('a restart and an erasure do the same work at ten times the patients', async (t) => {
  const small = bySize({ usual: 15, full: 1_000 })
  const results = []
  for (const patients of [small, 10 * small]) {
    const site = await Site.with(patients)
    const work = {}
    for (const killed of [false, true]) {
      await site.add()
      site.inventory.db.setCursor('sample', undefined)
      const restart = () => site.restart(undefined, { killed }).then(() => site.settle())
      work[killed ? 'kill' : 'restart'] = await workOf(site, restart)
    }
    t.same([packsIn(site.inventory), site.lost()], [site.packs(), []])
    const [chart] = site.charts
    const staged = await site.stage(chart.subject)
    const erasure = site.erase(chart)
    work.erasure = await workOf(site, () => site.worker.applyNew())
    t.ok(await site.worker.receipt(erasure))
    for (const { pack } of [chart, staged]) t.equal(await site.shares.get(pack), undefined)
    t.same([site.blobs.has(toHex(chart.blob)), site.blobs.size], [false, patients + 1])
    t.comment(`${patients} patients: ${JSON.stringify(work)}`)
    results.push(work)
  }
  t.same(results[1], results[0])
  t.same([...scanned], [], 'no query reads a whole table')
})

t.test(
  'a first build resumes after kills, and no erasure is confirmed before its end',
  async (t) => {
    const site = await Site.with(70)
    const [first, second] = site.charts
    await site.add({ blob: second.blob })
    const staged = await site.stage(first.subject)
    await site.restart(() => ['packs.db', 'shares.db'].forEach((name) => rmSync(site.path(name))))
    const erasure = site.erase(first)
    site.erase(second)
    let kills = 0
    for (; ; kills++) {
      await site.inventory
        .complete(AbortSignal.abort())
        .catch(({ name }) => t.equal(name, 'AbortError'))
      if (site.inventory.isBuilt) break
      if (kills === 0) await site.add()
      await site.restart(undefined, { killed: true })
    }
    t.ok(kills >= 2)
    await site.worker.applyNew()
    t.equal(await site.shares.get(first.pack), undefined, 'registered keys do not wait')
    t.equal(await site.worker.receipt(erasure), undefined)
    for (kills = 0; site.shares.index.nextBucket !== undefined; kills++) {
      let steps = 0
      const pause = async () => ++steps === 100 && Promise.reject('killed')
      await site.shares.completeIndex(pause, t.error).catch((error) => t.equal(error, 'killed'))
      await site.restart(undefined, { killed: true })
    }
    t.equal(kills, 4)
    await site.settle()
    await site.worker.applyNew()
    t.ok(await site.worker.receipt(erasure))
    t.equal(await site.shares.get(staged.pack), undefined)
    t.same(
      [first, second].map(({ blob }) => site.blobs.has(toHex(blob))),
      [false, true],
    )
    site.charts.splice(0, 2)
    t.same([packsIn(site.inventory), site.lost()], [site.packs(), []])
  },
)

t.test('an incomplete import keeps the blob that it shares with an erased pack', async (t) => {
  const site = await Site.with(1)
  const [chart] = site.charts
  const other = await site.add({
    blob: chart.blob,
    import: { id: site.world.fresh(16), part: 0, last: false },
  })
  site.erase(chart)
  await site.worker.applyNew()
  t.equal(site.blobs.size, 1)
  site.erase(other)
  await site.worker.applyNew()
  t.equal(await site.shares.get(other.pack), undefined)
})

t.test('an older share folder, a lost one and a power cut are noticed at the start', async (t) => {
  const site = await Site.with(3)
  const isNoticed = () => site.shares.index.nextBucket === 0
  const remove = () => rmSync(site.directory, { recursive: true })
  cpSync(site.directory, site.path('old'), { recursive: true })
  const { pack } = await site.add()
  await site.settle()
  const restore = () => (remove(), cpSync(site.path('old'), site.directory, { recursive: true }))
  const stamp = join(site.directory, 'temporary', 'stamp')
  const reboot = () => writeFileSync(stamp, readFileSync(stamp, 'utf8').replace(/ .*/, ' earlier'))
  for (const [change, lost] of [
    [reboot, []],
    [restore, [toHex(pack)]],
    [remove, site.packs()],
  ]) {
    await site.restart(change, { killed: true })
    await site.inventory.catchUp()
    t.same([isNoticed(), site.check.isComplete], [true, false])
    await site.settle()
    await site.restart()
    t.same([isNoticed(), site.lost()], [false, lost])
  }
})

t.test('the map is built again if it is damaged, or does not match the chain', async (t) => {
  const site = await Site.with(2)
  const rebuilds = async (what, change) => {
    await site.restart(change)
    await site.inventory.catchUp()
    t.equal(site.inventory.isBuilt, false, what)
    await site.settle()
    t.same(packsIn(site.inventory), site.packs())
  }
  await rebuilds('damage', () => writeFileSync(site.path('packs.db'), 'noise'.repeat(999)))
  site.inventory.db.sql.run('DELETE FROM packs')
  site.inventory.db.sql.damaged()
  await site.settle()
  t.same(packsIn(site.inventory), site.packs(), 'damage that is met while it runs')
  for (const patients of [1, 2, 3]) {
    const other = await Site.with(0)
    other.world.fresh()
    for (let i = 0; i < patients; i++) await other.add()
    await other.settle()
    await other.inventory.close()
    await rebuilds('another history', () => cpSync(other.path('packs.db'), site.path('packs.db')))
  }
  const prune = () => (site.chain.store.floor = Number(site.world.height) + 1)
  await site.add()
  await rebuilds('a join from a snapshot', prune)
  await site.add()
  prune()
  await site.settle()
  t.same(packsIn(site.inventory), site.packs(), 'blocks were pruned before they were followed')
})
