// Goal: a record keeps its copies though nodes leave and others come. Method: every set of holders that a few changes lead to, and a vault that begins empty.
import t from 'tap'
import { fetchBlob, holdersOf } from '../../../vault/replication/copies.ts'
import { createCluster } from '../cluster.ts'
import { makeBlob, putAll, random } from '../fixtures.ts'
import { testDirectory } from '../../helpers/directory.ts'

const places = (...list: readonly (readonly [number, number])[]) => list.map(([node, member]) => ({ node, member }))

t.test('custodians and signers keep a copy; for each that has left one other takes its place, the same one for everybody', async (t) => {
  const chosen = new Set<number>()
  for (let i = 0; i < 40; i++) {
    const version = { record: random.bytes(32), nodes: [1, 2, 3], custodians: [1], blobs: [] }
    t.same(holdersOf(version, places([1, 1], [2, 2], [3, 3], [4, 4], [5, 5]), 3), [1, 2, 3])
    // Node 6 took the place of the custodian's, node 2 has left without another.
    const after = holdersOf(version, places([6, 1], [3, 3], [4, 4], [5, 5]), 3)
    t.match(after, [6, 3, /[45]/], 'the custodian has one under whatever number')
    chosen.add(after[2]!)
    t.equal(holdersOf(version, places([6, 1], [4, 4]), 3).length, 2, 'no more than there are')
  }
  t.same([...chosen].sort(), [4, 5], 'load spreads')
})

t.test('a vault without a blob gets it whole from the others, goes on where it was stopped, and keeps nothing false', async (t) => {
  const { vaults, stop, down } = await createCluster(testDirectory(t), 3)
  t.teardown(stop)
  const blob = makeBlob(2, 500)
  await putAll(vaults[0]!.store, blob)
  const { store, reader } = vaults[2]!
  const { signal } = new AbortController()
  down.add(1)
  await t.rejects(fetchBlob(blob.ref.blob, store, reader, signal), { code: 'VAULT_NOT_FOUND' })
  down.delete(1)
  await store.begin(blob.ref, blob.hashes)
  await store.putChunk(blob.ref.blob, 1, blob.chunks[1]!)
  await fetchBlob(blob.ref.blob, store, reader, signal)
  await fetchBlob(blob.ref.blob, store, reader, signal)
  t.ok(await store.has(blob.ref.blob))
  t.same(await store.verify(blob.ref.blob), [])
})
