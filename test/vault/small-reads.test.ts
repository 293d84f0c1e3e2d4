import t from 'tap'
import { PackCache } from '../../node/charts/pack-cache.ts'
import { putSmallBlob } from '../../vault/blobs/put-small-blob.ts'
import { createCluster } from './cluster.ts'
import { random } from './fixtures.ts'

t.test('a small blob costs one request to its keeper, and is checked against its id', async (t) => {
  const cluster = await createCluster(t.testdir(), 5)
  t.teardown(() => cluster.stop())
  const [{ reader }, , , copy, keeper] = cluster.vaults
  const bytes = random.bytes(2000)
  const { blob } = await putSmallBlob(keeper.store, bytes)
  t.same(await reader.smallElsewhere(blob, 5), bytes)
  t.same(cluster.requests, ['read'])

  cluster.tamper = (node, _request, answer) =>
    node === 5 ? answer.with(-1, answer.at(-1) ^ 1) : undefined
  await t.rejects(reader.smallElsewhere(blob, 5), { code: 'VAULT_NOT_FOUND' })
  await putSmallBlob(copy.store, bytes)
  t.same(await reader.smallElsewhere(blob, 5), bytes)
})

t.test('packs load side by side, bounded in number and bytes, and come in order', async (t) => {
  for (const [size, expected] of [
    [2000n, 32],
    [1n << 20n, 4],
  ]) {
    const cache = new PackCache({})
    let running = 0
    let most = 0
    cache.load = async (pack) => {
      most = Math.max(most, ++running)
      await new Promise((resolve) => setTimeout(resolve, (pack * 7) % 5))
      running--
      return pack
    }
    const wanted = Array.from({ length: 70 }, (_, pack) => ({ pack, size }))
    t.same(await Array.fromAsync(cache.loadAll(wanted, 1)), [...wanted.keys()])
    t.equal(most, expected)
  }
})
