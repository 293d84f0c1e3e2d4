// The undo log gives the state of the newest final block, whatever has been committed since.
import t from 'tap'
import { UndoLog } from '../../../node/chain/undo-log.ts'
import { toHex, u32Bytes } from '../../../primitives/bytes.ts'
import { rowKey, spaceEnd } from '../../../state/db/keyspace.ts'
import { memoryDatabase } from '../../../state/db/memory.ts'
import { openWorldState } from '../../../state/world/world-state.ts'
import { SeededRandom } from '../../helpers/raft-random.ts'

const CHAIN = new Uint8Array(32)
const KEYS = Array.from({ length: 12 }, (_, n) => u32Bytes(n))
const valuesIn = (view) => KEYS.map((key) => view.get(key)?.join())

function startChain(seed) {
  const random = new SeededRandom(seed)
  const world = openWorldState(memoryDatabase(), { chain: CHAIN })
  const chain = {
    random,
    world,
    finalHeight: 0,
    /** By height. */
    states: [{ values: valuesIn(world.view()), root: toHex(world.root) }],
    newLog: () => new UndoLog(world, () => chain.finalHeight),
    async commit(log, count) {
      const blocks = []
      for (let height = world.height + 1; blocks.length < count; height++) {
        const layer = world.newLayer(blocks.at(-1)?.layer)
        const store = layer.store()
        for (const key of KEYS.filter(() => random.chance(0.3)))
          if (random.chance(0.3)) store.delete(key)
          else store.put(key, u32Bytes(height).subarray(random.below(5)))
        chain.states.push({ values: valuesIn(layer), root: toHex(layer.seal().root) })
        blocks.push({ height, layer, isPast: false })
      }
      const { height } = blocks.at(-1)
      const position = { height, appliedIndex: height, blockHash: CHAIN }
      const layers = blocks.map(({ layer }) => layer)
      await world.flush(layers, position, [], log?.operationsFor(blocks))
    },
  }
  return chain
}

t.test('it has the values and the root of the final block, also after a restart', async (t) => {
  for (let seed = 1; seed <= 20; seed++) {
    const chain = startChain(seed)
    const { random, world } = chain
    let log = chain.newLog()
    const wrong = []
    for (let step = 0; step < 30; step++) {
      await chain.commit(log, 1 + random.below(3))
      if (random.chance(0.3))
        chain.finalHeight += random.below(world.height - chain.finalHeight + 1)
      if (random.chance(0.2)) log = chain.newLog()
      const final = log.finalState()
      const found = { values: valuesIn(final), root: toHex(final.provable().root) }
      const isRight =
        final.height === chain.finalHeight &&
        JSON.stringify(found) === JSON.stringify(chain.states[final.height]) &&
        KEYS.every((key) => final.isWritten(key) || final.get(key) === world.view().get(key))
      if (!isRight) wrong.push(step)
    }
    t.strictSame(wrong, [], `seed ${seed}`)
  }
})

t.test('its rows go once their blocks are final', async (t) => {
  const chain = startChain(1)
  const log = chain.newLog()
  const countRows = async () =>
    (
      await Array.fromAsync(
        chain.world.rows().range({ from: rowKey('meta'), to: spaceEnd('meta') }),
      )
    ).length
  chain.finalHeight = 1
  await chain.commit(log, 1)
  const atRest = await countRows()
  await chain.commit(log, 50)
  t.equal(await countRows(), atRest + 50)
  chain.finalHeight = 52
  await chain.commit(log, 1)
  t.equal(await countRows(), atRest)
})

t.test('a certificate that a power cut has lost does not hide the final state', async (t) => {
  const chain = startChain(2)
  chain.finalHeight = 5
  await chain.commit(chain.newLog(), 7)
  chain.finalHeight = 3
  const final = chain.newLog().finalState()
  t.equal(final.height, 5)
  t.strictSame(valuesIn(final), chain.states[5].values)
})

t.test('after blocks without rows, it tells nothing until they are final', async (t) => {
  const chain = startChain(3)
  const log = chain.newLog()
  await chain.commit(undefined, 3)
  await chain.commit(log, 2)
  t.equal(log.finalState(), undefined)
  chain.finalHeight = 5
  await chain.commit(log, 2)
  t.strictSame(valuesIn(log.finalState()), chain.states[5].values)
})
