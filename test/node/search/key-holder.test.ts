// What a holder of search keys takes, and what it keeps.
import t from 'tap'
import { systemRandom as random } from '../../../host/system.ts'
import { SearchKeyHolder } from '../../../node/search/key-holder.ts'
import { ATTEMPTS_MAX } from '../../../node/search/key-store.ts'
import { SEARCH_FIELDS } from '../../../primitives/calls/policy.ts'
import { keyReceiptBytes } from '../../../primitives/calls/search.ts'
import { silentLogger } from '../../../primitives/ports.ts'
import { createSigner, verify } from '../../../primitives/signature.ts'
import { holderKeys } from '../../../privacy/packs/share-messages.ts'
import { loadGroup, randomScalar } from '../../../privacy/search/group.ts'
import { sealKeyShares } from '../../../privacy/search/key-messages.ts'
import { splitKey } from '../../../privacy/search/oprf.ts'
import { testDirectory } from '../../helpers/directory.ts'

const group = await loadGroup()
const [seed, chain] = [random.bytes(32), random.bytes(32)]

function split(number) {
  const splits = SEARCH_FIELDS.map(() => splitKey(group, randomScalar(random), 2, [1], random))
  const dealing = { number, threshold: 2, commitments: splits.map((each) => each.commitments) }
  return { dealing, shares: splits.map(({ shares }) => shares[0]) }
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
  const sets = [1, 2, 3, 4, 4, 4, 4, 4].map(split)
  for (const [i, set] of sets.entries()) await store.put(5, set, sets[Math.min(i - 1, 2)]?.dealing)
  const held = () => Promise.all(sets.map(async (set) => !!(await store.shares(5, set.dealing))))
  t.same(await held(), [false, true, true, false, false, ...Array(ATTEMPTS_MAX).fill(true)])
  await store.dropBefore(5, 3)
  t.same((await held()).slice(0, 3), [false, false, true])
})
