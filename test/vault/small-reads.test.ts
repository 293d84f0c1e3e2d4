import t from 'tap'
import { PackCache } from '../../node/charts/pack-cache.ts'
import { SmallBlobs } from '../../node/charts/small-blobs.ts'
import { toHex } from '../../primitives/bytes.ts'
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

t.test('the small blobs that a node lacks take one request, and each is checked', async (t) => {
  const cluster = await createCluster(t.testdir(), 2)
  t.teardown(() => cluster.stop())
  const [own, keeper] = cluster.vaults
  const contents = [2000, 3000, 4000, 70_000, 5000].map((size) => random.bytes(size))
  const wanted = await Promise.all(contents.map((each) => putSmallBlob(keeper.store, each)))
  await putSmallBlob(own.store, contents[0])
  wanted.unshift({ blob: random.bytes(32), size: 10n })

  const link = { from: 1, requests: 0, alter: (answer) => answer }
  const sync = {
    handle: (_, handler) => (link.handler = handler),
    async request(_node, _method, body) {
      link.requests++
      return link.alter(await link.handler(link.from, body))
    },
  }
  const rules = { members: { voters: [1, 2].map((node) => ({ node, member: node })) } }
  const [asking, answering] = [own, keeper].map(({ store }, at) => {
    const parts = { config: { node: at + 1 }, network: { sync }, rules }
    return new SmallBlobs(parts, store, { debug() {} })
  })
  answering.start()
  const fetched = async () => [...(await asking.fetch(wanted, 2)).values()].map(toHex)
  t.same(
    await fetched(),
    [1, 2, 4].map((at) => toHex(contents[at])),
  )
  link.alter = (answer) => answer.with(-1, answer.at(-1) ^ 1)
  t.same(
    await fetched(),
    [1, 2].map((at) => toHex(contents[at])),
    'not the damaged one',
  )
  link.from = 3
  t.same([await fetched(), await fetched()], [[], []], 'only a voter is served')
  t.equal(link.requests, 3, 'a node that has refused is left alone for a while')
})

t.test('packs load side by side, bounded in number and bytes, and come in order', async (t) => {
  for (const [size, expected] of [
    [2000n, 48],
    [1n << 20n, 4],
  ]) {
    const cache = new PackCache({}, { fetch: async () => new Map() })
    let running = 0
    let most = 0
    cache.load = async ([pack]) => {
      most = Math.max(most, ++running)
      await new Promise((resolve) => setTimeout(resolve, (pack * 7) % 5))
      running--
      return pack
    }
    const wanted = Array.from({ length: 70 }, (_, n) => ({
      pack: Uint8Array.of(n),
      blob: Uint8Array.of(n),
      size,
    }))
    t.same(await Array.fromAsync(cache.loadAll(wanted, 1)), [...wanted.keys()])
    t.equal(most, expected)
  }
})
