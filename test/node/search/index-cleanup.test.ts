// Which blobs of the search index a vault fetches, keeps and deletes. A real state and real vaults.
import t from 'tap'
import { readerOf } from '../../../contracts/index.ts'
import { readParameters } from '../../../contracts/membership/members.ts'
import { writerOf } from '../../../contracts/runtime/table.ts'
import { parameters as parametersTable } from '../../../contracts/membership/tables.ts'
import { indexes, segments } from '../../../contracts/search/tables.ts'
import { PackInventory } from '../../../node/records/pack-inventory.ts'
import { RecordCopies } from '../../../node/records/record-copies.ts'
import { indexCleanupTask } from '../../../node/search/index-cleanup.ts'
import { SEARCH_LIMITS } from '../../../primitives/calls/search.ts'
import { silentLogger as logger } from '../../../primitives/ports.ts'
import { memoryDatabase } from '../../../state/db/memory.ts'
import { openWorldState } from '../../../state/world/world-state.ts'
import { testDirectory } from '../../helpers/directory.ts'
import { SearchWorld } from '../../helpers/worlds/search-world.ts'
import { createCluster } from '../../vault/cluster.ts'
import { createClock, makeBlob, putAll, random } from '../../vault/fixtures.ts'

t.test('a retired segment goes after its last permit, and a live one stays', async (t) => {
  const clock = createClock()
  const { vaults, stop } = await createCluster(testDirectory(t), 2, clock)
  t.teardown(stop)
  const world = openWorldState(memoryDatabase(), { chain: new Uint8Array(32) })
  t.teardown(() => world.close())
  const layer = world.newLayer()
  const writer = writerOf(layer.store())
  const chain = new SearchWorld()
  const parameters = readParameters(chain.reader)
  writer.put(parametersTable, [], parameters)
  writer.put(indexes, [1], chain.index)
  const live = makeBlob(0, 100)
  const retired = makeBlob(0, 200)
  const now = BigInt(clock.nowMs())
  // The last row names a blob that is still in use.
  for (const [blob, retiredMs] of [
    [live, null],
    [retired, now],
    [live, now],
  ]) {
    await putAll(vaults[1].store, blob)
    writer.put(segments, [1, random.bytes(16)], { ...blob.ref, nodes: [2], revision: 1, retiredMs })
  }
  layer.seal()
  await world.flush([layer], { height: 1, appliedIndex: 1, blockHash: new Uint8Array(32) })

  const { store, reader } = vaults[0]
  const nodes = () => [1, 2].map((node) => ({ node, member: node }))
  const timeMs = () => clock.nowMs()
  const ports = { world, store, reader, self: 1, nodes, copies: () => 2, timeMs, logger }
  const { signal } = new AbortController()
  const inventory = new PackInventory(':memory:', { world, logger, signal })
  const blobs = new RecordCopies({ ...ports, inventory })
  const dropped = []
  const cleanup = indexCleanupTask({
    ...{ world, inventory, blobs, clock, signal },
    ledger: { reader: () => readerOf(world.view()), whenFinal: async () => {} },
    keys: { dropBefore: async (...args) => dropped.push(args) },
  })
  const held = () => Promise.all([live, retired].map(({ ref }) => store.has(ref.blob)))
  const pause = async () => {}

  t.same(await blobs.complete(signal, pause), { fetched: 2, missing: 0 })
  clock.advance(Number(SEARCH_LIMITS.retiredMs) + parameters.permitMsMax - 30_000)
  await cleanup.pass()
  t.same([await held(), dropped], [[true, true], []])
  clock.advance(parameters.permitMsMax + 60_000)
  await cleanup.pass()
  t.same([await held(), dropped], [[true, false], [[1, 1]]])
  const removals = t.capture(blobs, 'removeErased')
  await cleanup.pass()
  t.same(
    removals().flatMap(({ args }) => args[0]),
    [],
    'a later pass does not come back to it',
  )
  clock.advance(3 * 86_400_000)
  t.equal(await blobs.removeUnnamed(signal, pause), 0)
})
