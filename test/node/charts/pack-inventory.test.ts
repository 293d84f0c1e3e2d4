// Which packs a node lists, which of its shares it finds lost, and when a pack needs repair.
import { randomBytes } from 'node:crypto'
import { statSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { ERASURE_TIMES } from '../../../contracts/charts/announce-erasure.ts'
import { PackDatabase } from '../../../node/records/pack-database.ts'
import { PackIndex, pageOf } from '../../../node/records/pack-index.ts'
import { ShareCheck } from '../../../node/charts/share-check.ts'
import { toHex } from '../../../primitives/bytes.ts'
import { SteleError } from '../../../primitives/error.ts'
import { isAtRisk, isRepairable } from '../../../primitives/custody/pack-health.ts'
import { silentLogger } from '../../../primitives/ports.ts'
import { ShareIndex } from '../../../vault/shares/share-index.ts'
import { ChartWorld } from '../../helpers/worlds/chart-world.ts'
import { testDirectory } from '../../helpers/directory.ts'
import { followedChain, packsIn } from '../../helpers/worlds/followed-chain.ts'
import { bySize } from '../../helpers/runner/size.ts'

const { signal } = new AbortController()

t.test(
  'a pack is repairable if a dealing helps, and at risk if it also has no spare',
  async (t) => {
    const nodes = (text) => [...text].map(Number)
    for (const [what, threshold, holders, live, voters, answering, expected] of [
      ['all is well', 3, '1234', '1234', '1234', '1234', [false, false]],
      ['a holder is down', 3, '1234', '123', '1234', '123', [false, false]],
      ['a node is back', 3, '123', '123', '1234', '1234', [true, true]],
      ['a holder lost its disk', 3, '1234', '124', '1234', '1234', [true, true]],
      ['one is back and another is down', 3, '123', '12', '1234', '124', [true, true]],
      ['too few answer to deal', 3, '123', '12', '1234', '14', [false, false]],
      ['a fifth member', 3, '1234', '1234', '12345', '12345', [true, false]],
      ['a member left five', 4, '12345', '1234', '1234', '1234', [true, true]],
      ['a member left four', 3, '1234', '123', '123', '123', [true, false]],
      ['three members', 3, '123', '123', '123', '123', [false, false]],
    ]) {
      const pack = { threshold, holders: nodes(holders), live: nodes(live) }
      const set = { voters: nodes(voters), answering: nodes(answering) }
      t.same([isRepairable(pack, set), isAtRisk(pack, set)], expected, what)
    }
  },
)

t.test('groups split by who lost what, and ignore reports on earlier dealings', async (t) => {
  const index = new PackIndex(new PackDatabase(':memory:'))
  const placement = { enroller: 1, number: 2, threshold: 3, holders: [1, 2, 3, 4] }
  for (const pack of ['aa', 'bb', 'cc', 'dd']) index.set(pack, placement)
  const lost = (object) => new Map(Object.entries(object))
  const answers = new Map([
    [1, lost({ aa: 2, bb: 2, cc: 1, ff: 2 })],
    [2, lost({ aa: 2 })],
    [3, lost({})],
  ])
  t.same(
    index.groups(answers).map(({ live, count, packs }) => [live, count, packs(0, 9)]),
    [
      [[3], 1, ['aa']],
      [[2, 3], 1, ['bb']],
      [[1, 2, 3], 2, ['cc', 'dd']],
    ],
  )
  index.set('ee', { ...placement, number: 3, threshold: 4, holders: [1, 4, 5, 6, 7] })
  index.set('aa', { ...placement, number: 3 })
  const order = ['ee', 'bb', 'cc', 'dd', 'aa']
  for (let skip = 0; skip <= order.length; skip++) {
    const page = pageOf(index.groups(answers), skip, 2).map(({ pack }) => pack)
    t.same(page, order.slice(skip, skip + 2), 'the most endangered come first')
  }
  index.set('ff', { ...placement, number: 1, holders: [1, 2, 3] })
  t.equal(pageOf(index.groups(answers), 0, 1)[0].pack, 'ff', 'but one that lacks a holder leads')
})

t.test('a large map counts and pages its packs without reading them all', async (t) => {
  const count = 2 * bySize({ usual: 5_000, full: 1_000_000 })
  const path = join(testDirectory(t), 'packs.db')
  const filled = new PackDatabase(path)
  const writer = new PackIndex(filled)
  const lost = new Map()
  for (let i = 0; i < count;) {
    filled.sql.transaction(() => {
      do {
        const pack = randomBytes(32).toString('hex')
        writer.set(pack, { enroller: 1 + (i % 4), number: 1, threshold: 3, holders: [1, 2, 3, 4] })
        if (i >= count - 100) lost.set(pack, 1)
      } while (++i % 10_000 > 0)
    })
  }
  filled.close()
  const start = performance.now()
  const db = new PackDatabase(path)
  t.teardown(() => db.close())
  const reads = t.capture(db.sql, 'all', db.sql.all)
  const index = new PackIndex(db)
  const groups = index.groups(
    new Map([1, 2, 3, 4].map((node) => [node, node > 1 ? new Map() : lost])),
  )
  const page = pageOf(groups, 0, 512).map(({ pack }) => pack)
  t.comment(
    `${count} packs: opened, counted and paged in ${Math.round(performance.now() - start)} ms`,
  )
  t.comment(`${statSync(path).size} bytes on disk, ${process.memoryUsage.rss()} in memory`)
  t.same([index.size, groups.reduce((sum, each) => sum + each.count, 0)], [count, count])
  t.same([new Set(page).size, page.slice(0, 100).sort()], [512, [...lost.keys()].sort()])
  t.equal(reads().flatMap(({ returned }) => returned).length, 4 + 412)
})

async function scene() {
  const world = new ChartWorld()
  const disk = { missing: new Set(), damaged: new Set(), deleted: [] }
  const store = {
    index: new ShareIndex(':memory:', ''),
    async find(pack) {
      if (disk.damaged.has(toHex(pack)))
        throw new SteleError({ code: 'KEY_STORE_DAMAGED', message: 'x' })
      return disk.missing.has(toHex(pack)) ? undefined : {}
    },
    delete: async (pack) => disk.deleted.push(toHex(pack)),
  }
  const chain = followedChain(world)
  const inventory = chain.open()
  await inventory.complete(signal)
  const check = new ShareCheck({ node: 1, inventory, store, logger: silentLogger })
  const call = (name, args) => {
    const receipt = world.call(world.hospital, 'charts', name, args)
    t.equal(receipt.code, 'OK')
    return args.pack ? toHex(args.pack) : receipt.tx
  }
  return { world, chain, disk, inventory, check, call }
}

t.test('the index follows imports and erasures, and equals a fresh scan', async (t) => {
  const { world, chain, inventory, call } = await scene()
  const listed = (of) => of.complete(signal).then(() => packsIn(of))
  const single = call('registerPack', world.packArgs(['a']))
  const id = world.fresh(16)
  const first = call(
    'registerPack',
    world.packArgs(['b'], { import: { id, part: 0, last: false } }),
  )
  t.same(await listed(chain.open()), [single])
  t.same(await listed(inventory), [single], 'an incomplete import does not count')
  const last = call('registerPack', world.packArgs(['c'], { import: { id, part: 1, last: true } }))
  t.same(await listed(inventory), [single, first, last].sort())
  const erasure = call('erase', { subject: world.patient.account, records: [world.recordId('a')] })
  t.same(
    await listed(inventory),
    [single, first, last].sort(),
    'its keys are kept during the delay',
  )
  world.block([], ERASURE_TIMES.developmentDelayMs)
  call('completeErasure', { erasure })
  t.same(await listed(inventory), [first, last].sort())
  t.same(await listed(chain.open()), await listed(inventory))
})

t.test('shares that vanish later are found, and a new dealing clears the report', async (t) => {
  const { world, disk, check, call } = await scene()
  const lost = () => check.lost(99).map(({ pack }) => toHex(pack))
  const args = Array.from({ length: 10 }, (_, i) => world.packArgs([`r${i}`], { revision: i }))
  const packs = args.map((each) => call('registerPack', each))
  await check.round(signal)
  t.same([check.isComplete, check.lostCount], [true, 0])
  disk.missing.add(packs[1]).add(packs[9])
  disk.damaged.add(packs[8])
  for (let round = 0; round < 4; round++) await check.round(signal)
  t.same(lost().sort(), [packs[1], packs[8], packs[9]].sort())
  t.same([...new Set(disk.deleted)], [packs[8]], 'a damaged file makes room for the next dealing')
  const { pack } = args[1]
  disk.missing.delete(packs[1])
  call('deal', { dealings: [{ pack, dealing: world.dealing(pack, 2) }] })
  await check.round(signal)
  t.same([lost().includes(packs[1]), check.lostCount], [false, 2])
})

t.test('a short report of losses has packs of every institution', async (t) => {
  const { world, disk, check, call } = await scene()
  for (const name of 'abcde') disk.missing.add(call('registerPack', world.packArgs([name])))
  const args = world.packArgs(['a'], { subject: world.enroll(2, 'patient', 'other').account })
  t.equal(world.call(world.institution(2), 'charts', 'registerPack', args).code, 'OK')
  disk.missing.add(toHex(args.pack))
  await check.round(signal)
  const report = check.lost(4).map(({ pack }) => toHex(pack))
  t.same([check.lostCount, report.length, report.includes(toHex(args.pack))], [6, 4, true])
})
