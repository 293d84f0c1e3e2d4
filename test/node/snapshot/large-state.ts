// A state of many patients, built without blocks, and a real snapshot maker on it.
import { createHash } from 'node:crypto'
import { join } from 'node:path'
import { historyRows } from '../../../node/chain/block-index.ts'
import { SnapshotMaker } from '../../../node/snapshot/maker.ts'
import { encodeHeader } from '../../../primitives/block.ts'
import { u32Bytes } from '../../../primitives/bytes.ts'
import { leafHash, MerkleAccumulator } from '../../../primitives/merkle.ts'
import { silentLogger } from '../../../primitives/ports.ts'
import { openDatabase } from '../../../state/db/database.ts'
import { rowKey } from '../../../state/db/keyspace.ts'
import { SnapshotFolder } from '../../../state/snapshot/folder.ts'
import { buildChunk, TopJoiner } from '../../../state/snapshot/tree.ts'
import { digestOf } from '../../../state/tree/digest.ts'
import { Leaf } from '../../../state/tree/subtree.ts'
import { nodeKey } from '../../../state/world/durable-base.ts'
import { openWorldState, positionOperations } from '../../../state/world/world-state.ts'

export const CHAIN = new Uint8Array(32).fill(1)
export const ROWS_PER_PATIENT = 12
const ZERO = new Uint8Array(32)
const valueOf = (n) => createHash('shake128', { outputLength: 200 }).update(u32Bytes(n)).digest()

async function fill(database, rows) {
  const write = (operations) => database.write(operations, { sync: false })
  const writeNodes = (nodes) =>
    write(Array.from(nodes, ([path, node]) => ({ key: nodeKey(path), value: node.encode() })))
  const byFirstByte = Array.from({ length: 256 }, () => [])
  const batch = []
  for (let n = 0; n < rows; n++) {
    byFirstByte[digestOf(u32Bytes(n)).charCodeAt(0)].push(n)
    batch.push({ key: rowKey('value', u32Bytes(n)), value: valueOf(n) })
    if (batch.length === 10_000 || n === rows - 1) await write(batch.splice(0))
  }
  const joiner = new TopJoiner()
  for (const [byte, numbers] of byFirstByte.entries()) {
    const leaves = numbers
      .map((n) => new Leaf(digestOf(u32Bytes(n)), digestOf(valueOf(n))))
      .toSorted((a, b) => (a.keyHash < b.keyHash ? -1 : 1))
    const built = buildChunk({ bits: 8, path: Uint8Array.of(byte) }, leaves)
    await writeNodes(joiner.add(built.tops))
    await writeNodes(built.nodes)
  }
  const { root, nodes } = joiner.finish()
  await writeNodes(nodes)
  await write(positionOperations(CHAIN, { height: 0, appliedIndex: 0, blockHash: ZERO }, root))
}

export const headerOf = (height, historyRoot, stateRoot) => ({
  v: 1,
  chain: CHAIN,
  epoch: 0,
  height: BigInt(height),
  term: 1,
  parent: ZERO,
  txRoot: ZERO,
  eventRoot: ZERO,
  historyRoot,
  stateRoot,
  memberSet: ZERO,
  parameters: ZERO,
  timeMs: 1n,
  proposer: 1,
  count: 1,
})

export async function largeState(directory, patients) {
  const database = await openDatabase(join(directory, 'state'))
  const rows = patients * ROWS_PER_PATIENT
  await fill(database, rows)
  const world = openWorldState(database, { chain: CHAIN })
  const folder = new SnapshotFolder(join(directory, 'snapshots'), CHAIN)
  const history = new MerkleAccumulator()
  let made = Promise.withResolvers()
  const newMaker = () =>
    new SnapshotMaker({
      folder,
      world,
      window: { content: () => ({ minutes: [], claims: [] }) },
      ledger: {
        entry: () => ({ data: ZERO }),
        term: () => 1,
        isNoop: () => false,
        lastHeight: () => world.height,
      },
      store: { floor: 1, finality: () => undefined },
      rules: { chain: CHAIN },
      logger: {
        ...silentLogger,
        info: (said) => made.resolve(said),
        warn: (said) => made.resolve(said),
      },
      hasRoom: async () => true,
      onFailure: (error) => made.reject(error),
    })
  const maker = newMaker()

  /** Applies a block that changes one row. */
  async function block() {
    const height = world.height + 1
    const layer = world.newLayer()
    layer.store().put(u32Bytes((height * 7_919) % rows), valueOf(rows + height))
    layer.seal()
    maker.written.note(layer)
    const position = { height, appliedIndex: height, blockHash: ZERO }
    await world.flush([layer], position, historyRows(history.appendHash(leafHash(ZERO))))
  }

  /** Starts a snapshot of the newest block, and resolves with what the maker logs of it. */
  function snapshot() {
    const { height } = world
    const header = headerOf(height, history.root(), world.root)
    made = Promise.withResolvers()
    maker.reached({
      height,
      index: height,
      header,
      headerBytes: encodeHeader(header),
      receiptBytes: [],
    })
    return made.promise
  }

  const close = () => maker.stop().then(() => world.close())
  return { world, folder, maker, newMaker, block, snapshot, close }
}
