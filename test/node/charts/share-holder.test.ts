// A node that is a little behind still takes the shares of a new patient's first pack.
import t from 'tap'
import { systemRandom } from '../../../host/system.ts'
import { ShareHolder } from '../../../node/charts/share-holder.ts'
import { idInChart } from '../../../primitives/calls/charts/pack-labels.ts'
import { splitKeys } from '../../../privacy/packs/key-shares.ts'
import { sealShareSet } from '../../../privacy/packs/share-messages.ts'
import { ShareStore } from '../../../vault/shares/share-store.ts'
import { bytes32, ContractWorld } from '../../helpers/contract-world.ts'
import { testDirectory } from '../../helpers/directory.ts'

t.test('a holder waits for an enrolment that it has not executed yet', async (t) => {
  const ahead = new ContractWorld(4)
  const behind = new ContractWorld(4)
  const { account: subject } = ahead.enroll(1, 'patient', 'ana')
  const store = new ShareStore({ directory: testDirectory(t) }, bytes32('store'))
  await store.start()
  const parts = {
    config: { node: 3 },
    rules: { chain: behind.chain },
    clock: { nowMs: Date.now },
    executor: { tip: { layer: behind.state } },
  }
  const holder = new ShareHolder(bytes32('attestation'), { parts, store })
  const pack = idInChart(subject, systemRandom.bytes(16))
  const keys = [{ slot: 0, key: systemRandom.bytes(32) }]
  const [set] = await splitKeys({ pack, number: 1, threshold: 3 }, keys, 4, systemRandom)
  const sealed = await sealShareSet(behind.chain, holder.announcement.key, set)
  const delivery = { subject, pack, number: 1, sealed }

  const accepting = holder.accept(1, delivery)
  behind.enroll(1, 'patient', 'ana')
  t.equal((await accepting).length, 64)
  await t.rejects(holder.accept(2, delivery), { code: 'SHARES_REFUSED' }, "another's patient")
})
