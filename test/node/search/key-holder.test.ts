// What a holder of search keys takes, and what it keeps.
import { join } from 'node:path'
import t from 'tap'
import { systemRandom as random } from '../../../host/system.ts'
import { SearchKeyHolder } from '../../../node/search/key-holder.ts'
import { ATTEMPTS_MAX } from '../../../node/search/key-store.ts'
import { SEARCH_FIELDS } from '../../../primitives/calls/policy.ts'
import { keyReceiptBytes } from '../../../primitives/calls/search.ts'
import { silentLogger } from '../../../primitives/ports.ts'
import { createSigner, verify } from '../../../primitives/signature.ts'
import { boxKeyOf } from '../../../privacy/packs/share-box.ts'
import { holderKeys } from '../../../privacy/packs/share-messages.ts'
import { loadGroup, randomScalar } from '../../../privacy/search/group.ts'
import { sealKeyShares } from '../../../privacy/search/key-messages.ts'
import { splitKey } from '../../../privacy/search/oprf.ts'
import { ChartWorld } from '../../helpers/worlds/chart-world.ts'
import { testDirectory } from '../../helpers/directory.ts'

const group = await loadGroup()
const seed = random.bytes(32)
const chain = random.bytes(32)

function split(number, nodes = [1]) {
  const splits = SEARCH_FIELDS.map(() => splitKey(group, randomScalar(random), 2, nodes, random))
  const dealing = { number, threshold: 2, commitments: splits.map((each) => each.commitments) }
  const byNode = nodes.map((_, i) => splits.map(({ shares }) => shares[i]))
  return { dealing, shares: byNode[0], byNode }
}

async function startHolder(t) {
  const parts = {
    config: { node: 1, dataDir: testDirectory(t) },
    rules: { chain, members: { voters: [{ node: 1, member: 5 }] } },
    network: { sync: { handle() {} } },
    world: { view: () => ({ get: () => undefined }) },
  }
  const holder = new SearchKeyHolder(seed, parts, silentLogger)
  await holder.start()
  return holder
}

t.test("it signs only for valid shares of the sender's own keys", async (t) => {
  const holder = await startHolder(t)
  const { dealing, shares } = split(1)
  const deliver = async (member, sent) => {
    const sealed = await sealKeyShares(holderKeys(seed).publicKey, { chain, member, dealing }, sent)
    return holder.deliver(dealing, [{ node: 1, sealed }])
  }
  const wrong = shares.with(4, shares[4] + 1n)
  t.same((await deliver(5, wrong)).refusals, [{ node: 1, code: 'SHARES_REFUSED' }])
  t.same((await deliver(6, shares)).refusals, [{ node: 1, code: 'SEAL_OPEN_FAILED' }])
  t.same((await holder.survey(dealing)).answers, [{ node: 1, value: false }])
  const [{ value }] = (await deliver(5, shares)).answers
  t.ok(verify(createSigner(seed).publicKey, keyReceiptBytes(chain, 5, dealing), value))
  t.same(await holder.store.shares(5, dealing), shares)
  t.equal(await holder.store.shares(6, dealing), undefined)
})

t.test('attempts displace neither the current dealing nor the previous one', async (t) => {
  const { store } = await startHolder(t)
  const sets = [1, 2, 3, 4, 4, 4, 4, 4].map((number) => split(number))
  for (const [i, set] of sets.entries()) await store.put(5, set, sets[Math.min(i - 1, 2)]?.dealing)
  const held = () => Promise.all(sets.map(async (set) => !!(await store.shares(5, set.dealing))))
  t.same(await held(), [false, true, true, false, false, ...Array(ATTEMPTS_MAX).fill(true)])
  await store.dropBefore(5, 3)
  t.same((await held()).slice(0, 3), [false, false, true])
})

t.test('a node that missed a dealing gets its shares without the dealer', async (t) => {
  const ids = [1, 2, 3]
  const folder = testDirectory(t)
  const { state } = new ChartWorld()
  const seeds = ids.map(() => random.bytes(32))
  const handlers = new Map()
  const holders = ids.map((node, i) => {
    const sync = {
      handle: (_, handler) => handlers.set(node, handler),
      request: async (to, _, body) => handlers.get(to)(node, body),
    }
    const parts = {
      config: { node, dataDir: join(folder, String(node)) },
      rules: { chain, members: { voters: ids.map((id) => ({ node: id, member: id })) } },
      network: { sync },
      world: { height: 1, view: () => state },
    }
    return new SearchKeyHolder(seeds[i], parts, silentLogger)
  })
  await Promise.all(holders.map((each) => each.start()))
  const [dealer, keeper, absent] = holders
  const seal = async (dealing, node, key, shares) => [
    { node, sealed: await sealKeyShares(key, { chain, member: 1, dealing }, shares) },
  ]
  /** The box has the shares of the node at this index. */
  async function deal(number, boxed) {
    const { dealing, byNode } = split(number, ids)
    const box = await seal(dealing, 3, boxKeyOf(createSigner(seeds[2]).publicKey), byNode[boxed])
    t.same((await dealer.keep(dealing, box)).answers, [], 'only a holder keeps a box')
    for (const i of [0, 1])
      await dealer.deliver(
        dealing,
        await seal(dealing, ids[i], holderKeys(seeds[i]).publicKey, byNode[i]),
      )
    t.equal((await dealer.keep(dealing, box)).answers.length, 2)
    return { dealing, shares: byNode[2] }
  }
  const wrong = await deal(1, 0)
  const { dealing, shares } = await deal(2, 2)
  handlers.delete(1)
  t.equal(await absent.shares(1, wrong.dealing), undefined)
  t.same(await absent.shares(1, dealing), shares)
  await keeper.store.dropBefore(1, 3)
  t.same(await keeper.store.boxes(1, dealing), [], 'the box goes with its dealing')
  t.same(await absent.shares(1, dealing), shares)
})
