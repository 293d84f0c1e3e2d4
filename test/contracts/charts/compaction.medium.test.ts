// Compaction on a chain in memory: its rules, and what nodes and custodians must keep throughout.
import assert from 'node:assert/strict'
import * as fc from 'fast-check'
import t from 'tap'
import { compactionQueues, origins } from '../../../contracts/charts/compaction-tables.ts'
import { originsRight } from '../../../contracts/charts/compaction.ts'
import { originsOf } from '../../../contracts/charts/placement.ts'
import { readChart } from '../../../contracts/charts/read.ts'
import { erasureCount, heads } from '../../../contracts/charts/tables.ts'
import { proveErasures } from '../../../custodian/erasure/proven-erasures.ts'
import { keysToDeal } from '../../../custodian/keys/proven-keys.ts'
import { RemoteState } from '../../../datasets/remote-state.ts'
import { packsErasedAt } from '../../../node/charts/erasure-state.ts'
import { PackDatabase } from '../../../node/records/pack-database.ts'
import { GATHERING, SmallPacks } from '../../../node/records/small-packs.ts'
import { toHex } from '../../../primitives/bytes.ts'
import { originsKey } from '../../../primitives/calls/charts/compactions.ts'
import { storageReceiptBytes } from '../../../primitives/calls/records.ts'
import { ChartWorld, DAY_MS } from '../../helpers/worlds/chart-world.ts'
import { followedChain, packsIn } from '../../helpers/worlds/followed-chain.ts'
import { signerOf } from '../../helpers/contract-world.ts'
import { keptPacks } from '../../helpers/worlds/kept-packs.ts'

const names = (prefix, length) => Array.from({ length }, (_, i) => prefix + i)

function scene(...packs) {
  const world = new ChartWorld()
  const subject = world.patient.account
  for (const entries of packs) world.store(entries)
  world.grant()
  const send = (name, args, by = world.hospital) => world.call(by, 'charts', name, args).code
  const erase = (name) => send('erase', { subject, records: [world.recordId(name)] }, world.patient)
  const fetched = []
  const rows = () =>
    new RemoteState(async (keys, onProven) => {
      fetched.push(keys.length)
      for (const key of keys) onProven(key, world.state.get(key), world)
    })
  const proven = { rows, values: async (keys) => keys.map((key) => world.state.get(key)) }
  return { world, subject, send, erase, proven, fetched }
}

t.test('readers get the new pack from its activation until an undo', async (t) => {
  const { world, subject, send } = scene(['a', { name: 'closed', confidentiality: 'R' }], ['b'])
  const head = world.reader.get(heads, subject)
  const before = world.ask().opened.packs
  const plan = world.planArgs()
  const { pack } = plan
  t.equal(send('planCompaction', plan), 'OK')
  t.same(world.ask().opened.packs, before)
  const args = world.activationArgs(pack)
  t.equal(send('activateCompaction', args), 'OK')
  const { packs } = world.ask().opened
  t.same(
    packs.map((each) => [each.pack, each.root, each.slots]),
    [[pack, args.root, [509, 511]]],
  )
  t.same(world.reader.get(heads, subject), head)
  t.equal(send('undoCompaction', { pack }), 'OK')
  t.same(world.ask().opened.packs, before)
  t.same(originsOf(world.reader, pack).of(509), { position: 1, slot: 0 })
  t.equal(send('activateCompaction', args), 'COMPACTION_STATE_WRONG')
  t.equal(send('planCompaction', plan), 'PACK_INVALID', 'an id is used once')
  t.ok(world.compact(), 'the packs can move again')
})

t.test('the old packs go only after the delay, and for good', async (t) => {
  const { world, subject, send } = scene(['a'], ['b'])
  const pack = world.compact()
  world.block([], 290_000n)
  t.equal(send('completeCompaction', { pack }), 'COMPACTION_NOT_DUE', 'a permit may be in force')
  world.block([], 10_000n)
  t.equal(send('completeCompaction', { pack }, world.institution(2)), 'NOT_CUSTODIAN')
  t.equal(send('completeCompaction', { pack }), 'OK')
  t.equal(send('undoCompaction', { pack }), 'COMPACTION_STATE_WRONG')
  t.same(world.reader.get(compactionQueues, 1), { first: 1, count: 1 })
  const deal = (id) => send('deal', { dealings: [{ pack: id, dealing: world.dealing(id, 2) }] })
  t.same([deal(keptPacks(world.reader, subject)[0].pack), deal(pack)], ['DEALING_INVALID', 'OK'])
})

t.test('the largest plan that a node offers takes less than a block', async (t) => {
  const single = (name) => [{ name, tags: names('tag', 60) }]
  const { world, subject } = scene(...names('r', 512).map(single))
  const small = new SmallPacks(new PackDatabase(':memory:'))
  for (let at = 0; at < 512; at++) small.add({ subject, enroller: 1 }, at, 1, false)
  const { positions } = small.take(world.reader, 1)
  const { code, cost } = world.call(
    world.hospital,
    'charts',
    'planCompaction',
    world.planArgs(positions),
  )
  t.same([code, positions.length > 450], ['OK', true])
  t.ok(cost < 2_000_000, `it costs ${cost}`)
})

t.test('bad plans and activations are refused', async (t) => {
  const { world, subject, send, erase } = scene(['a'], ['b'], names('many', 65), [
    { name: 'own', internal: true },
  ])
  const file = { slot: 0, blob: world.fresh(), size: 100n }
  for (const changes of [{ size: 131_073n }, { files: [file] }]) {
    const args = world.packArgs(['large'], changes)
    const message = storageReceiptBytes(world.chain, args.pack, 1, [args, ...args.files])
    for (const each of args.receipts) each.signature = signerOf(`node ${each.node}`).sign(message)
    t.equal(send('registerPack', args), 'OK')
  }
  erase('many0')
  world.store(['pending'], { import: { id: world.fresh(16), part: 0, last: false } })
  const plan = world.planArgs()
  const planned = (changes) => send('planCompaction', { ...plan, ...changes })
  for (const other of [0, 2, 3, 4, 5, 6, 7, 8])
    t.equal(planned({ positions: [0, other] }), 'PACK_NOT_MOVABLE', `row ${other}`)
  for (const more of [[1], [512], [2, 3]]) t.equal(planned({ slots: [1, ...more] }), 'PACK_INVALID')
  t.equal(planned({ pack: world.fresh() }), 'PACK_INVALID')
  t.equal(planned({}), 'OK')
  t.equal(send('planCompaction', world.planArgs([0, 1])), 'PACK_NOT_MOVABLE')

  const { pack } = plan
  const dealing = world.dealing(pack, 2)
  t.equal(world.store(['c'], { pack }), 'PACK_INVALID')
  t.equal(send('deal', { dealings: [{ pack, dealing }] }), 'DEALING_INVALID')
  t.equal(send('completeCompaction', { pack }), 'COMPACTION_STATE_WRONG')
  const activated = (changes) =>
    send('activateCompaction', { ...world.activationArgs(pack), ...changes })
  t.equal(activated({ blob: world.fresh() }), 'PACK_NOT_STORED')
  t.equal(activated({ dealing }), 'DEALING_INVALID')
  send('eraseAll', { subject }, world.patient)
  t.equal(activated({}), 'CHART_ERASED')
})

t.test('the patient can prove where the slots came from, and a reader cannot', async (t) => {
  const { world } = scene(['a'], ['b'])
  const pack = world.compact()
  const may = ({ account }, kind, member) =>
    originsRight.allows(world.reader, pack, { account, kind, member }, world.timeMs)
  t.same(originsKey(pack), origins.keyOf(pack))
  t.ok(may(world.patient, 'patient', 1) && may(world.doctor, 'auditor', 1))
  t.notOk(may(world.doctor, 'clinician', 1) || may(world.doctor, 'auditor', 2))
})

t.test('every copy of an entry is kept until its erasure, and no longer', async () => {
  const kinds = ['store', 'store', 'store', 'erase', 'plan', 'next', 'next', 'undo']
  const step = fc.tuple(fc.constantFrom(...kinds), fc.subarray(names('r', 6), { minLength: 1 }))
  const holds = async (steps) => {
    const { world, subject, send, erase, proven } = scene(['r0', 'r1'], ['r2'])
    send('advanceIndex', { subject, volumeBytes: 4096 })
    const chain = followedChain(world)
    const inventory = chain.open()
    const late = chain.open()
    const fresh = chain.open()
    const { signal } = new AbortController()
    await inventory.complete(signal)
    await late.complete(signal)
    let plans = []
    let before = new Map()
    for (const [kind, some] of steps) {
      const erasures = world.reader.get(erasureCount) ?? 0
      const open = plans.find(({ state }) => state !== 'final')
      const must = (name, args = { pack: open.pack }) => assert.equal(send(name, args), 'OK')
      if (kind === 'store') world.store(some)
      else if (kind === 'erase') erase(some[0])
      else if (kind === 'plan' && world.planArgs().positions.length > 1) {
        const plan = world.planArgs()
        must('planCompaction', plan)
        plans.push({ ...plan, state: 'planned' })
      } else if (kind === 'undo' && open) {
        must('undoCompaction')
        plans = plans.filter((each) => each !== open)
      } else if (kind === 'next' && open?.state === 'planned') {
        must('activateCompaction', world.activationArgs(open.pack))
        open.state = 'active'
      } else if (kind === 'next' && open) {
        world.block([], DAY_MS)
        must('completeCompaction')
        open.state = 'final'
      }

      // Here the key of an entry is its number in the chart.
      const { entries } = readChart(world.reader, subject)
      const logged = new Map()
      const held = new Map()
      const add = (map, pack, slot, key) =>
        map.set(
          toHex(pack),
          [...(map.get(toHex(pack)) ?? []), { slot, key }].sort((a, b) => a.slot - b.slot),
        )
      for (const [key, entry] of entries.entries()) {
        if (entry.state === 'erased') continue
        const plan = plans.find(({ positions }) => positions.includes(entry.position))
        const moved = entries.filter(({ position }) => plan?.positions.includes(position))
        add(logged, entry.pack.pack, entry.slot, key)
        if (plan?.state !== 'final') add(held, entry.pack.pack, entry.slot, key)
        if (plan) add(held, plan.pack, plan.slots[moved.indexOf(entry)], key)
      }
      const slotsIn = (map, name) => map.get(name)?.map(({ slot }) => slot) ?? []
      const kept = keptPacks(world.reader, subject)
      const store = { getIntact: async (pack) => ({ entries: logged.get(toHex(pack)) }) }
      const dealt = await keysToDeal(
        proven.rows(),
        store,
        kept.map(({ pack }) => pack),
      )
      for (const [i, { pack, slots }] of kept.entries()) {
        assert.deepEqual(slots, slotsIn(held, toHex(pack)))
        assert.deepEqual(dealt[i].entries, held.get(toHex(pack)))
      }
      await inventory.catchUp()
      const unmade = plans.filter(({ state }) => state === 'planned').map(({ pack }) => toHex(pack))
      assert.deepEqual(
        new Set(packsIn(inventory)),
        new Set(held.keys()).difference(new Set(unmade)),
      )
      if ((world.reader.get(erasureCount) ?? 0) > erasures && before.size > 0) {
        const atNode = [...packsErasedAt(() => world.reader, erasures)].flat()
        const [{ packs: atCustodian }] = await proveErasures(proven, erasures, erasures + 1)
        for (const [who, now, touched] of [
          ['node', held, atNode],
          ['custodian', logged, atCustodian],
        ]) {
          for (const name of before.get(who).keys()) {
            const left = touched.find(({ pack }) => toHex(pack) === name)?.slots
            assert.deepEqual(left ?? slotsIn(before.get(who), name), slotsIn(now, name))
          }
        }
      }
      before = new Map(Object.entries({ node: held, custodian: logged }))
    }
    const mapOf = (each) => [packsIn(each), each.db.sql.all('SELECT position FROM small')]
    for (const other of [late, fresh]) {
      await other.complete(signal)
      assert.deepEqual(mapOf(other), mapOf(inventory))
    }
  }
  const steps = fc.array(step, { minLength: 25, maxLength: 35 })
  await fc.assert(fc.property(steps, holds), { seed: 61, numRuns: 8 })
})

t.test(
  'the proofs for an erasure do not grow with the chart, nor their rounds with the versions',
  async (t) => {
    const { world, subject, send, erase, proven, fetched } = scene(['first'])
    send('advanceIndex', { subject, volumeBytes: 4096 })
    for (const name of names('r', 80)) world.store([name, 'often'])
    erase('first')
    await proveErasures(proven, 0, 1)
    t.ok(fetched.splice(0).reduce((sum, count) => sum + count) < 25)
    erase('often')
    t.equal((await proveErasures(proven, 1, 2))[0].packs.length, 80)
    t.ok(fetched.length < 15)
  },
)

t.test(
  'small packs are due when enough are quiet or fill a pack, and not again at once',
  async (t) => {
    const { world, subject } = scene(...names('r', 41).map((name) => [name]))
    let nowMs = 0
    const small = new SmallPacks(new PackDatabase(':memory:'), () => nowMs)
    const due = (member = 1) => small.take(world.reader, member)?.positions.length
    for (let at = 0; at < 31; at++) small.add({ subject, enroller: 1 }, at, 1, false)
    nowMs += GATHERING.quietMs
    t.equal(due(), undefined)
    small.add({ subject, enroller: 1 }, 31, 1, false)
    t.equal(due(), undefined)
    nowMs += GATHERING.quietMs
    t.same([due(2), due(), due()], [undefined, 32, undefined])
    for (let at = 32; at < 41; at++) small.add({ subject, enroller: 1 }, at, 60, false)
    t.equal(due(), 8)
    for (let at = 32; at < 40; at++) small.delete(subject, at)
    nowMs += GATHERING.retryMs
    small.add({ subject, enroller: 1 }, 32, 1, true)
    nowMs += GATHERING.quietMs
    t.equal(due(), 33, 'without the one that was just undone')
  },
)
