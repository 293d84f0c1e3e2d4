// Goal: a node that took another's place comes to hold what that one held. Method: a real state with more versions than a page, real vaults, one of them empty.
import t from 'tap'
import { sections, versions } from '../../../contracts/records/tables.ts'
import { writerOf } from '../../../contracts/runtime/table.ts'
import { silentLogger } from '../../../primitives/ports.ts'
import { PackInventory } from '../../../node/records/pack-inventory.ts'
import { RecordCopies } from '../../../node/records/record-copies.ts'
import { createSigner } from '../../../primitives/signature.ts'
import { StorageReceipts } from '../../../vault/replication/storage-receipts.ts'
import { memoryDatabase } from '../../../state/db/memory.ts'
import { openWorldState } from '../../../state/world/world-state.ts'
import { createCluster } from '../../vault/cluster.ts'
import { createClock, makeBlob, putAll, random } from '../../vault/fixtures.ts'
import { testDirectory } from '../../helpers/directory.ts'

const RECORDS = 300
const DAY_MS = 24 * 3_600_000

t.test('a member\'s new node fetches the records its custodian holds keys of, and leaves alone what others keep', async (t) => {
  const clock = createClock()
  const { vaults, stop, chain } = await createCluster(testDirectory(t), 3, clock)
  t.teardown(stop)
  const world = openWorldState(memoryDatabase(), { chain: new Uint8Array(32) })
  const layer = world.newLayer()
  const writer = writerOf(layer.store())
  const [ours, theirs, lost] = [makeBlob(0, 100), makeBlob(0, 200), makeBlob(0, 300)]
  for (const { ref, chunks, hashes } of [ours, theirs]) await putAll(vaults[0]!.store, { ref, chunks, hashes })
  for (let i = 0; i < RECORDS; i++) {
    const record = random.bytes(32)
    // Member 3 had node 9, which is gone; nodes 1 and 2 are there. The last version's blob is nowhere.
    const isOurs = i % 2 === 0
    writer.put(versions, [record, 1], { sectionCount: 1, custodians: [isOurs ? 3 : 1], nodes: isOurs ? [1, 2, 9] : [1, 2], provenance: { activity: 'create', author: new Uint8Array(16), source: new Uint8Array(16), recordedAt: 0n }, registrar: new Uint8Array(32), height: 1n, timeMs: 1n })
    const { ref } = i === RECORDS - 2 ? lost : isOurs ? ours : theirs
    writer.put(sections, [record, 1, 0], { commitment: new Uint8Array(32), ...ref, class: 'clinical', confidentiality: 'N', tags: Array.from({ length: 16 }, () => random.bytes(16)), capsule: new Uint8Array(0) })
  }
  layer.seal()
  await world.flush([layer], { height: 1, appliedIndex: 1, blockHash: new Uint8Array(32) })
  const { store, reader } = vaults[2]!
  let timeMs = 0
  const receipts = new StorageReceipts({ chain }, { store, signer: createSigner(random.bytes(32)) })
  const inventory = new PackInventory(':memory:', { world, logger: silentLogger, signal: new AbortController().signal })
  const copies = new RecordCopies({ world, inventory, store, reader, self: 3, nodes: () => [1, 2, 3].map((node) => ({ node, member: node })), copies: () => 2, timeMs: () => timeMs, logger: silentLogger })
  t.same(await copies.complete(new AbortController().signal, async () => undefined), { fetched: 1, missing: 1 })
  t.same([await store.has(ours.ref.blob), await store.has(theirs.ref.blob)], [true, false])
  t.same(await copies.complete(new AbortController().signal, async () => undefined), { fetched: 0, missing: 1 }, 'what is there is not fetched again')

  const [abandoned, signed] = [makeBlob(0, 400), makeBlob(0, 500)]
  for (const blob of [abandoned, signed]) await putAll(store, blob)
  const remove = () => copies.removeUnnamed(new AbortController().signal, async () => undefined)
  for (const days of [-1_000, 0.99]) {
    timeMs = Date.now() + days * DAY_MS
    t.equal(await remove(), 0, 'younger than a day, as far as the ledger goes')
  }
  clock.advance(2 * DAY_MS)
  await receipts.sign(random.bytes(32), 1, [signed.ref])
  timeMs = clock.nowMs()
  t.equal(await remove(), 1)
  t.same(await Promise.all([ours, signed, abandoned].map(({ ref }) => store.has(ref.blob))), [true, true, false], 'what is registered, or about to be, stays')
  timeMs += 2 * DAY_MS
  inventory.db.sql.run('DELETE FROM uses') // Rows that the index has lost cost no blob.
  t.equal(await remove(), 1)
  t.same(await store.has(ours.ref.blob), true)

  await putAll(store, abandoned)
  const keeping = new RecordCopies({ world, inventory, store, timeMs: () => timeMs + 9 * DAY_MS, isKept: () => true })
  await keeping.removeErased([abandoned.ref.blob], new AbortController().signal)
  await keeping.removeUnnamed(new AbortController().signal, async () => undefined)
  t.ok(await store.has(abandoned.ref.blob), 'what another part of the node keeps stays')

  for (const pass of ['complete', 'removeUnnamed']) {
    const pausesOf = async (stopAt) => {
      let pauses = 0
      const pause = async (done) => { if (done !== undefined && ++pauses === stopAt) throw new Error('stopped') }
      const running = copies[pass](new AbortController().signal, pause)
      await (stopAt ? t.rejects(running, { message: 'stopped' }) : running)
      return pauses
    }
    const whole = await pausesOf()
    t.same([await pausesOf(3), await pausesOf(), await pausesOf()], [3, whole - 3, whole], `${pass} resumes`)
  }
  await world.close()
})
