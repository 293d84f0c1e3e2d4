// The dealings of replaced packs leave the state in steps, and no other dealing does.
import assert from 'node:assert/strict'
import * as fc from 'fast-check'
import t from 'tap'
import { dropCursors } from '../../../contracts/charts/compaction-tables.ts'
import { areKeysLost } from '../../../contracts/charts/losses.ts'
import { readRows } from '../../../contracts/charts/read.ts'
import { dealings } from '../../../contracts/charts/tables.ts'
import { toHex } from '../../../primitives/bytes.ts'
import { DEFAULT_PARAMETERS } from '../../../primitives/genesis.ts'
import { ChartWorld, DAY_MS } from '../../helpers/worlds/chart-world.ts'
import { followedChain, packsIn } from '../../helpers/worlds/followed-chain.ts'
import { voteForProtocol } from '../../helpers/worlds/protocol-vote.ts'

const { signal } = new AbortController()

function scene(genesis) {
  const world = new ChartWorld(genesis)
  const subject = world.patient.account
  world.grant({ until: world.timeMs + 300n * DAY_MS })
  const send = (name, args, by = world.hospital) => world.call(by, 'charts', name, args)
  let stored = 0

  /** Stores `count` packs and compacts them. Returns the new pack and the old ones. */
  function compact(count) {
    const first = world.revision
    for (let i = 0; i < count; i++) world.store([`record ${stored++}`])
    const rows = readRows(world.reader, subject, first, first + count)
    const pack = world.compact(rows.map((_, i) => first + i))
    return { pack, old: rows.map(({ change }) => change.value.pack) }
  }

  function complete({ pack }) {
    world.block([], DAY_MS)
    return send('completeCompaction', { pack })
  }
  const isDealt = (pack) => world.reader.get(dealings, pack) !== undefined
  const drop = (by) => send('dropDealings', { enroller: 1 }, by)
  return { world, send, compact, complete, isDealt, drop }
}

t.test(
  'completing a compaction drops the old dealings, and the chart opens as before',
  async (t) => {
    const { world, send, compact, complete, isDealt, drop } = scene()
    const made = compact(32)
    const before = world.ask().opened.packs
    t.equal(drop().code, 'COMPACTION_STATE_WRONG', 'a permit may still name the old packs')
    t.ok(made.old.every(isDealt))
    t.equal(complete(made).code, 'OK')
    t.same([made.old.filter(isDealt), isDealt(made.pack)], [[], true])
    t.same(world.ask().opened.packs, before)
    t.equal(drop().code, 'COMPACTION_STATE_WRONG', 'nothing is left')
    const [pack] = made.old
    t.equal(
      send('deal', { dealings: [{ pack, dealing: world.dealing(pack, 2) }] }).code,
      'DEALING_INVALID',
    )
    t.equal(send('acceptLoss', { pack, dealing: 1, slots: [] }).code, 'DEALING_INVALID')
    t.equal(world.store(['again'], { pack }), 'PACK_INVALID', 'its id stays taken')
  },
)

t.test('a node that is behind follows the blocks of a pack whose dealing has gone', async (t) => {
  const { world, send, compact, complete } = scene()
  const inventory = followedChain(world).open()
  const made = compact(2)
  await inventory.complete(signal)
  const [pack] = made.old
  t.equal(send('deal', { dealings: [{ pack, dealing: world.dealing(pack, 2) }] }).code, 'OK')
  t.equal(send('acceptLoss', { pack, dealing: 2, slots: [] }).code, 'OK')
  complete(made)
  await inventory.catchUp()
  t.same(packsIn(inventory), [toHex(made.pack)])
  t.equal(areKeysLost(world.reader, pack), false)
})

t.test('the packs replaced before the vote lose their dealings in bounded steps', async (t) => {
  const parameters = { ...DEFAULT_PARAMETERS, blockCostMax: 400_000 }
  const { world, compact, complete, isDealt, drop } = scene({ v: 5, parameters })
  const made = [compact(60), compact(30)]
  for (const each of made) complete(each)
  const old = made.flatMap((each) => each.old)
  t.equal(drop().code, 'CALL_UNKNOWN')
  t.ok(old.every(isDealt), 'protocol 5 keeps them')
  voteForProtocol(world, 6)
  t.equal(drop(world.institution(2)).code, 'NOT_CUSTODIAN')
  const costs = []
  for (let receipt = drop(); receipt.code === 'OK'; receipt = drop()) costs.push(receipt.cost)
  t.ok(costs.length >= 3, 'a step can end inside a compaction')
  t.ok(Math.max(...costs) < parameters.blockCostMax / 6, `the steps cost ${costs}`)
  t.same(old.filter(isDealt), [])
  t.same(world.reader.get(dropCursors, 1), { position: 2, packs: 0 })
})

t.test(
  'in any order of steps, only replaced packs lose a dealing, and in the end all do',
  async () => {
    const kinds = fc.constantFrom(
      'compact',
      'compact',
      'complete',
      'complete',
      'undo',
      'drop',
      'vote',
    )
    const steps = fc.array(fc.tuple(kinds, fc.nat(3)), { minLength: 12, maxLength: 20 })
    const holds = (list) => {
      const { world, send, compact, complete, isDealt, drop } = scene({ v: 5 })
      const made = []
      let hasVoted = false
      function vote() {
        if (!hasVoted) voteForProtocol(world, 6)
        hasVoted = true
      }
      function settle(compaction, state) {
        const { pack } = compaction
        const { code } = state === 'final' ? complete(compaction) : send('undoCompaction', { pack })
        assert.equal(code, 'OK')
        compaction.state = state
      }
      const open = () => made.filter(({ state }) => state === 'active')
      const needed = ({ state, pack, old }) =>
        ({ active: [pack, ...old], final: [pack], undone: old })[state]
      for (const [kind, number] of list) {
        const chosen = open()[number % open().length]
        if (kind === 'compact') made.push({ ...compact(2 + number), state: 'active' })
        else if (kind === 'vote') vote()
        else if (kind === 'drop') drop()
        else if (chosen) settle(chosen, kind === 'undo' ? 'undone' : 'final')
        assert.ok(made.flatMap(needed).every(isDealt))
        assert.ok(hasVoted || made.flatMap(({ old }) => old).every(isDealt))
      }
      vote()
      for (const each of open()) settle(each, 'final')
      drop()
      for (const { state, old } of made)
        assert.deepEqual(old.filter(isDealt), state === 'final' ? [] : old)
    }
    await fc.assert(fc.property(steps, holds), { seed: 102, numRuns: 6 })
  },
)
