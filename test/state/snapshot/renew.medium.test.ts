// Goal: a snapshot built upon the one before has the very bytes of one that reads the whole state. Method: random worlds that grow, change and shrink, cut into parts of few bytes; each snapshot is made both ways and compared, and the next builds upon it.
import t from 'tap'
import { encodeHeader } from '../../../primitives/block.ts'
import { bytesToText } from '../../../primitives/bytes.ts'
import { MerkleAccumulator } from '../../../primitives/merkle.ts'
import { memoryDatabase } from '../../../state/db/memory.ts'
import { SnapshotFolder } from '../../../state/snapshot/folder.ts'
import { WrittenKeys } from '../../../state/snapshot/renew.ts'
import type { Renewal } from '../../../state/snapshot/renew.ts'
import { writeSnapshot } from '../../../state/snapshot/write.ts'
import { openWorldState } from '../../../state/world/world-state.ts'
import type { WorldState } from '../../../state/world/world-state.ts'
import { chooser } from '../../helpers/choose.ts'

const CHAIN = new Uint8Array(32).fill(1)
const ZERO = new Uint8Array(32)

async function write(world: WorldState, folder: SnapshotFolder, chunkBytes: number, renews?: Renewal): Promise<string> {
  const { rows, root, release } = world.hold()
  const history = new MerkleAccumulator()
  for (let i = 0; i < world.height; i++) history.append(ZERO)
  const header = encodeHeader({
    v: 1, chain: CHAIN, epoch: 0, height: BigInt(world.height), term: 1, parent: ZERO, txRoot: ZERO, eventRoot: ZERO, historyRoot: history.root(), stateRoot: root, memberSet: ZERO, parameters: ZERO, timeMs: 1n, proposer: 1, count: 1,
  })
  const head = { v: 1, chain: CHAIN, height: BigInt(world.height), index: BigInt(world.height), header, previous: { term: 1, noop: false }, change: false, peaks: [...history.peaks] }
  try {
    return Buffer.from(await writeSnapshot(folder, { view: rows, databaseBytes: 0, stateRoot: root, head, window: [], block: { data: Uint8Array.of(1), receipts: [] }, renews }, { pace: async () => {}, chunkBytes, checkEvery: 1 })).toString('hex')
  } finally {
    release()
  }
}

/** A world whose blocks write random keys; `removing`: of ten written ones, how many are removed. */
function createWorld(seed: number) {
  const choose = chooser(seed)
  const world = openWorldState(memoryDatabase(), { chain: CHAIN })
  const written = new WrittenKeys()
  const keys: Uint8Array[] = []
  const block = async (writes: number, removing: number): Promise<void> => {
    const layer = world.newLayer()
    const store = layer.store()
    for (let i = 0; i < writes; i++) {
      const known = keys.length > 0 && choose(10) < Math.max(3, removing) ? keys[choose(keys.length)] : undefined
      const key = known ?? Uint8Array.from({ length: 1 + choose(20) }, () => choose(256))
      if (known === undefined) keys.push(key)
      if (choose(10) < removing) store.delete(key)
      else store.put(key, Uint8Array.from({ length: choose(60) }, () => choose(256)))
    }
    layer.seal()
    written.note(layer)
    const height = world.height + 1
    await world.flush([layer], { height, appliedIndex: height, blockHash: ZERO })
  }
  return { world, written, block }
}

t.test('built upon the one before, a snapshot has the same bytes, while the state grows, changes and shrinks', async (t) => {
  for (const [seed, chunkBytes] of [[1, 100], [2, 300], [3, 700], [4, 2000], [5, 100_000]] as const) {
    const { world, written, block } = createWorld(seed)
    const [whole, renewed] = [new SnapshotFolder(t.testdir({ a: {}, b: {} }) + '/a', CHAIN), new SnapshotFolder(`${t.testdirName}/b`, CHAIN)]
    let parts = ''
    for (const [i, [writes, removing]] of ([[100, 0], [20, 1], [1, 0], [0, 0], [150, 2], [200, 9], [250, 10], [70, 0]] as const).entries()) {
      await block(writes, removing)
      await block(Math.ceil(writes / 3), removing)
      const renewal = written.beginAt(world.height)
      t.equal(renewal === undefined, i === 0, 'only the first has nothing to build upon')
      const expected = await write(world, whole, chunkBytes)
      if (await write(world, renewed, chunkBytes, renewal) !== expected) t.fail(`seed ${seed}, snapshot ${i}`)
      parts += ` ${(await renewed.manifest(world.height)).manifest.chunks.length}`
    }
    t.pass(`seed ${seed}, parts:${parts}`)
    await world.close()
  }
})

t.test('a written key that was not noted is found by the root, and no snapshot comes of it', async (t) => {
  const { world, written, block } = createWorld(7)
  const folder = new SnapshotFolder(t.testdir({}), CHAIN)
  await block(300, 0)
  written.beginAt(world.height)
  await write(world, folder, 500)
  await block(20, 0)
  const { height, keys } = written.beginAt(world.height)!
  const [forgotten] = keys
  t.equal(typeof forgotten, 'string')
  await t.rejects(write(world, folder, 500, { height, keys: new Set([...keys].filter((key) => key !== forgotten)) }), { code: 'STATE_DAMAGED' })
  t.same(await folder.heights(), [height])
  await world.close()
})

t.test('beyond a million keys it is given up, and begun again with the next snapshot', async (t) => {
  const written = new WrittenKeys()
  written.beginAt(1)
  const keys = (from: number) => ({ changes: () => ({ writes: new Map(Array.from({ length: 500_001 }, (_, i) => [bytesToText(Uint8Array.of(from, i >> 16, i >> 8, i)), undefined])) }) }) as unknown as Parameters<WrittenKeys['note']>[0]
  written.note(keys(1))
  written.note(keys(2))
  t.equal(written.beginAt(2), undefined)
  t.same(written.beginAt(3), { height: 2, keys: new Set() })
})
