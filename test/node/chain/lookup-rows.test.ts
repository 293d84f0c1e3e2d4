// A node that prunes deletes exactly the lookup rows of pruned blocks, wherever it is stopped.
import assert from 'node:assert/strict'
import * as fc from 'fast-check'
import t from 'tap'
import { LookupRows } from '../../../node/chain/lookup-rows.ts'
import { blockHashOf, encodeBlock } from '../../../primitives/block.ts'
import { encode } from '../../../primitives/codec.ts'
import { silentLogger } from '../../../primitives/ports.ts'
import { receiptSchema } from '../../../primitives/receipt.ts'
import {
  blockWrites,
  findHeight,
  findTransaction,
  indexOperation,
  transactionWrites,
} from '../../../state/db/indexes.ts'
import { memoryDatabase } from '../../../state/db/memory.ts'
import { openWorldState } from '../../../state/world/world-state.ts'
import { bytes32 } from '../../helpers/contract-world.ts'
import { rowsIn } from '../trail/scene.ts'

const HEIGHT = 24
const STEP_ROWS = 7
const chain = bytes32('chain')

const BLOCKS = Array.from({ length: HEIGHT }, (_, i) => {
  const height = i + 1
  const header = bytes32(`header ${height}`)
  const ids = Array.from({ length: height % 4 }, (_id, at) => bytes32(`${height} ${at}`))
  return {
    height,
    ids,
    hash: blockHashOf(chain, header),
    data: encodeBlock({ header, signature: new Uint8Array(64), transactions: [] }),
    receipts: ids.map((tx, position) =>
      encode(receiptSchema, { tx, position, code: 'OK', cost: 1, events: [] }),
    ),
  }
})

async function openNode() {
  const world = openWorldState(memoryDatabase(), { chain })
  const rows = BLOCKS.flatMap(({ height, hash, ids }) => [
    ...blockWrites(height, hash, height),
    ...transactionWrites(height, ids),
  ])
  await world.amend(rows.map(indexOperation))
  const node = { world, floor: 1, ranges: [], batches: [] }

  /** Starts the node anew. It dies at its write number `diesAt`, before or after that is on disk. */
  node.run = (prunes, diesAt = Infinity, isWritten = false) => {
    let writes = 0
    async function amend(operations) {
      const dies = writes++ === diesAt
      if (!dies || isWritten) await world.amend(operations)
      if (dies) throw new Error('killed')
      node.batches.push(operations.length)
    }
    const ports = {
      world: { amend, read: (use) => world.read(use), rows: () => world.rows() },
      store: node,
      archives: { ranges: () => node.ranges, block: (height) => BLOCKS[height - 1] },
      chain,
      logger: silentLogger,
      signal: new AbortController().signal,
    }
    return new LookupRows({ prunes, stepRows: STEP_ROWS }, ports).run()
  }

  /** For each lookup of a block: whether it gives the right answer. */
  node.finds = ({ height, hash, ids }) => [
    findHeight(world.rows(), hash) === height,
    ...ids.map((id, position) => {
      const found = findTransaction(world.rows(), id)
      return found?.height === height && found.position === position
    }),
  ]
  return node
}

t.test('only a node that prunes deletes rows, and it does so once', async (t) => {
  const node = await openNode()
  await node.run(true)
  node.floor = 10
  await node.run(false)
  t.same(node.batches, [])
  await node.run(true)
  const found = BLOCKS.filter((block) => node.finds(block).some(Boolean))
  t.same(found, BLOCKS.slice(9))
  t.equal((await rowsIn(node.world.rows(), 'block')).length, HEIGHT - 9)
  node.batches = []
  await node.run(true)
  t.same(node.batches, [])
})

t.test(
  'through prunings, archives and crashes, a block that is served keeps its rows',
  async () => {
    const height = fc.integer({ min: 1, max: HEIGHT })
    const range = fc
      .tuple(height, height)
      .map(([a, b]) => ({ from: Math.min(a, b), to: Math.max(a, b) }))
    const life = fc.record({
      pruned: fc.nat(6),
      archives: fc.array(fc.nat(2), { maxLength: 2 }),
      diesAt: fc.nat(8),
      isWritten: fc.boolean(),
    })
    async function holds(shelf, lives) {
      const node = await openNode()
      for (const { pruned, archives, diesAt, isWritten } of lives) {
        node.floor = Math.min(HEIGHT, node.floor + pruned)
        node.ranges = [...new Set(archives)].map((i) => shelf[i])
        await node
          .run(true, diesAt, isWritten)
          .catch((error) => assert.equal(error.message, 'killed'))
        assert.ok(
          BLOCKS.slice(node.floor - 1)
            .flatMap(node.finds)
            .every(Boolean),
        )
      }
      // The first run ends a scan that was under way.
      for (let i = 0; i < 2; i++) await node.run(true)
      const covers = (ranges, block) =>
        ranges.some(({ from, to }) => from <= block.height && block.height <= to)
      const everImported = lives.flatMap(({ archives }) => archives.map((i) => shelf[i]))
      for (const block of BLOCKS) {
        if (block.height >= node.floor || covers(node.ranges, block))
          assert.ok(node.finds(block).every(Boolean), `block ${block.height} is found`)
        else if (!covers(everImported, block))
          assert.ok(!node.finds(block).some(Boolean), `block ${block.height} is gone`)
      }
      // A step may end with all the rows of one block, and adds its note.
      assert.ok(node.batches.every((size) => size <= STEP_ROWS + 4))
    }
    const shelves = fc.array(range, { minLength: 3, maxLength: 3 })
    const lives = fc.array(life, { minLength: 3, maxLength: 8 })
    await fc.assert(fc.property(shelves, lives, holds), { seed: 102, numRuns: 150 })
  },
)
