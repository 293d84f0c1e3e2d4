// Which packs a node lists, which of its shares it finds lost, and when a pack needs repair.
import t from 'tap'
import { ERASURE_TIMES } from '../../../contracts/charts/announce-erasure.ts'
import { PackIndex } from '../../../node/charts/pack-index.ts'
import { PackInventory } from '../../../node/charts/pack-inventory.ts'
import { toHex } from '../../../primitives/bytes.ts'
import { SteleError } from '../../../primitives/error.ts'
import { isAtRisk, isRepairable } from '../../../primitives/pack-health.ts'
import { silentLogger } from '../../../primitives/ports.ts'
import { ChartWorld } from '../../helpers/chart-world.ts'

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
  const index = new PackIndex()
  const placement = { enroller: 1, number: 2, threshold: 3, holders: [1, 2, 3, 4] }
  for (const pack of 'abcd') index.set(pack, placement)
  const lost = (object) => new Map(Object.entries(object))
  const answers = new Map([
    [1, lost({ a: 2, b: 2, c: 1, x: 2 })],
    [2, lost({ a: 2 })],
    [3, lost({})],
  ])
  t.same(
    index.groups(answers).map(({ live, count, packs }) => [live, count, [...packs()]]),
    [
      [[3], 1, ['a']],
      [[2, 3], 1, ['b']],
      [[1, 2, 3], 2, ['c', 'd']],
    ],
  )
})

function scene() {
  const world = new ChartWorld()
  const disk = { missing: new Set(), damaged: new Set(), deleted: [] }
  const store = {
    async find(pack) {
      if (disk.damaged.has(toHex(pack)))
        throw new SteleError({ code: 'KEY_STORE_DAMAGED', message: 'x' })
      return disk.missing.has(toHex(pack)) ? undefined : {}
    },
    delete: async (pack) => disk.deleted.push(toHex(pack)),
  }
  const height = () => Number(world.height)
  const inventory = new PackInventory({
    node: 1,
    reader: () => world.reader,
    height,
    store,
    logger: silentLogger,
  })
  const call = (name, args) => {
    const receipt = world.call(world.hospital, 'charts', name, args)
    t.equal(receipt.code, 'OK')
    inventory.committed(height(), [receipt])
    inventory.catchUp()
    return args.pack ? toHex(args.pack) : receipt.tx
  }
  return { world, disk, inventory, call }
}

t.test('the index follows imports and erasures, and equals a fresh scan', async (t) => {
  const { world, inventory, call } = scene()
  const listed = (of) => [...of.index.packs()].sort()
  const single = call('registerPack', world.packArgs(['a']))
  const id = world.fresh(16)
  const first = call(
    'registerPack',
    world.packArgs(['b'], { import: { id, part: 0, last: false } }),
  )
  await inventory.scan(signal)
  t.same(listed(inventory), [single], 'an incomplete import does not count')
  const last = call('registerPack', world.packArgs(['c'], { import: { id, part: 1, last: true } }))
  t.same(listed(inventory), [single, first, last].sort())
  const erasure = call('erase', { subject: world.patient.account, records: [world.recordId('a')] })
  t.same(listed(inventory), [single, first, last].sort(), 'its keys are kept during the delay')
  world.block([], ERASURE_TIMES.developmentDelayMs)
  call('completeErasure', { erasure })
  t.same(listed(inventory), [first, last].sort())
  const fresh = new PackInventory({ node: 1, reader: () => world.reader })
  await fresh.scan(signal)
  t.same(listed(fresh), listed(inventory))
})

t.test('shares that vanish later are found, and a new dealing clears the report', async (t) => {
  const { world, disk, inventory, call } = scene()
  const args = Array.from({ length: 10 }, (_, i) => world.packArgs([`r${i}`], { revision: i }))
  const packs = args.map((each) => call('registerPack', each))
  await inventory.scan(signal)
  await inventory.check(signal)
  t.same([inventory.isComplete, inventory.lost.size], [true, 0])
  disk.missing.add(packs[1]).add(packs[9])
  disk.damaged.add(packs[8])
  for (let round = 0; round < 4; round++) await inventory.check(signal)
  t.same([...inventory.lost.keys()].sort(), [packs[1], packs[8], packs[9]].sort())
  t.same([...new Set(disk.deleted)], [packs[8]], 'a damaged file makes room for the next dealing')
  const { pack } = args[1]
  disk.missing.delete(packs[1])
  call('deal', { dealings: [{ pack, dealing: world.dealing(pack, 2) }] })
  await inventory.check(signal)
  t.notOk(inventory.lost.has(packs[1]))
})
