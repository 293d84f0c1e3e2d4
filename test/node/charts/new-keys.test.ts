// A node's shares follow it to new keys through restarts, erasures and a second rotation.
import { existsSync, readdirSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { headerRules } from '../../../node/chain/chain-rules.ts'
import { carryOverTask } from '../../../node/charts/carry-over.ts'
import { ErasureWorker } from '../../../node/charts/erasure-worker.ts'
import { shareDirectory, StoreKeyHandover } from '../../../node/membership/store-key-handover.ts'
import { silentLogger as logger } from '../../../primitives/ports.ts'
import { shareStoreKey } from '../../../privacy/packs/share-messages.ts'
import { ShareStore } from '../../../vault/shares/share-store.ts'
import { bytes32, signerOf, testGenesis } from '../../helpers/contract-world.ts'
import { testDirectory } from '../../helpers/directory.ts'
import { PlanWorld } from '../../helpers/worlds/plan-world.ts'

const { signal } = new AbortController()
const ids = Array.from({ length: 40 }, (_, i) => bytes32(`pack ${i}`))

function openScene(t) {
  const world = new PlanWorld(4)
  const dataDir = testDirectory(t)
  const rules = headerRules(testGenesis(4))
  const ledger = { reader: () => world.reader, async catchUp() {}, async whenFinal() {} }
  /** Starts node 1 with the keys of this label. Nothing stops the start before it. */
  async function start(label) {
    const attestationSeed = bytes32(`key ${label}`)
    const directory = shareDirectory(dataDir, attestationSeed)
    const handover = new StoreKeyHandover({ dataDir, node: 1, attestationSeed }, rules, logger)
    const earlier = await handover.earlierFolders()
    const shares = new ShareStore({ directory }, shareStoreKey(attestationSeed))
    await shares.start(earlier)
    const parts = { ledger, shares, logger, signal, signer: signerOf(label) }
    const erasures = new ErasureWorker({ directory, node: 1 }, parts)
    const carry = (standing) =>
      carryOverTask({
        ...parts,
        earlier,
        erasures,
        stores: [shares.files],
        ownKeys: { standing },
      }).pass()
    async function isSealed(timeMs = world.timeMs) {
      rules.load(world.reader)
      handover.follow(world.reader, { height: world.height, timeMs })
      await handover.settled()
      return existsSync(join(directory, 'next-key'))
    }
    return { files: shares.files, index: shares.index, erasures, carry, isSealed }
  }
  const rotation = (label) => ({ kind: 'rotateNode', value: world.certifiedNode(1, 1, label) })
  return { world, start, rotation, folders: () => readdirSync(join(dataDir, 'shares')).length }
}

t.test('an interrupted carry-over loses nothing, and brings nothing back', async (t) => {
  const { world, start, rotation, folders } = openScene(t)
  const first = await start('node 1')
  await Promise.all(ids.map((id) => first.files.put(id, id)))
  world.decide(rotation('second'))
  t.ok(await first.isSealed())

  const second = await start('second')
  const shortened = bytes32('without an erased entry')
  await second.files.delete(ids[0])
  await second.files.put(ids[1], shortened)
  await second.files.copyEarlier(t.fail).next()
  await second.erasures.indexShares()
  await second.erasures.removeEarlierFolders()
  t.same([folders(), second.index.nextBucket], [2, 0], 'the clean-up and erasure receipts wait')
  world.decide(rotation('third'))
  t.ok(await second.isSealed())

  const third = await start('third')
  const read = ({ files }) => Promise.all(ids.map((id) => files.get(id)))
  t.same(await read(third), [undefined, shortened, ...ids.slice(2)], 'it serves before it copies')
  await Promise.all([third.carry('named'), third.files.delete(ids[2])])
  t.equal(folders(), 1)
  t.same(await read(await start('third')), [undefined, shortened, undefined, ...ids.slice(3)])
})

t.test('keys that the members have not accepted take nothing away', async (t) => {
  const { world, start, rotation } = openScene(t)
  const first = await start('node 1')
  await first.files.put(ids[0], ids[0])
  world.propose(rotation('second'))
  t.ok(await first.isSealed())
  t.equal(await (await start('stranger')).files.get(ids[0]), undefined)
  const early = await start('second')
  await early.carry('ahead')
  t.notOk(await early.isSealed(), 'the new store key is not sealed to the old node key')
  t.ok(await first.isSealed())
  t.notOk(await first.isSealed(2n * world.timeMs), 'the proposal has expired')
  t.same(await first.files.get(ids[0]), ids[0])
})

t.test('a former key gets nothing when another member proposes it again', async (t) => {
  const { world, start, rotation } = openScene(t)
  for (const label of ['second', 'third']) world.decide(rotation(label))
  t.equal(world.propose(rotation('second'), undefined, 4).code, 'OK')
  t.notOk(await (await start('third')).isSealed())
})
