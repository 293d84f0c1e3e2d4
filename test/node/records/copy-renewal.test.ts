// A copy that left with its node is made again at once, and not by the next daily pass.
import t from 'tap'
import { readMemberSet } from '../../../contracts/membership/members.ts'
import { Changes } from '../../../host/changes.ts'
import { Tasks } from '../../../host/tasks.ts'
import { isRenewalDue, nodesStillCopying } from '../../../node/records/copy-renewal.ts'
import { RecordCopies } from '../../../node/records/record-copies.ts'
import { BLOB_REPAIR_DEFAULTS, BlobRepair } from '../../../node/records/repair-blobs.ts'
import { encode, u32 } from '../../../primitives/codec.ts'
import { SteleError } from '../../../primitives/error.ts'
import { DEFAULT_PARAMETERS } from '../../../primitives/genesis.ts'
import { silentLogger as logger } from '../../../primitives/ports.ts'
import { ChartWorld } from '../../helpers/worlds/chart-world.ts'
import { bytes32, sectionOf } from '../../helpers/contract-world.ts'
import { eventually } from '../../helpers/dev.ts'
import { testDirectory } from '../../helpers/directory.ts'
import { followedChain } from '../../helpers/worlds/followed-chain.ts'
import { PlanWorld, removal } from '../../helpers/worlds/plan-world.ts'
import { voteOnReplacement } from '../../helpers/worlds/replacement-vote.ts'
import { createCluster } from '../../vault/cluster.ts'
import { createClock, makeBlob, putAll } from '../../vault/fixtures.ts'

/** Node 5 has replaced node 1, and lacks a blob that the first vault has. */
async function afterReplacement(t) {
  const clock = { ...createClock(), monotonicMs: () => performance.now() }
  const cluster = await createCluster(testDirectory(t), 3, clock)
  const { vaults, stop } = cluster
  const world = new ChartWorld()
  const made = makeBlob(0, 100)
  await putAll(vaults[0].store, made)
  const args = world.registration(world.patient.account, bytes32('a'), [
    sectionOf('a', [], made.ref),
  ])
  world.call(world.hospital, 'records', 'register', args)
  t.notOk(isRenewalDue(followedChain(world).open()), 'the founders owe nothing')

  voteOnReplacement(world, [
    [2, null],
    [3, null],
    [4, null],
  ])
  const chain = followedChain(world)
  const inventory = chain.open()
  // Node 2 is done, node 3 is not, and node 4 runs an earlier release.
  async function request(node) {
    if (node === 4) throw new SteleError({ code: 'P2P_METHOD_UNKNOWN', message: 'unknown' })
    return encode(u32, node === 2 ? 2 : 1)
  }
  const parts = { config: { node: 5 }, network: { sync: { request } } }
  const peerRenewal = { isDue: async () => false }
  const copying = () => nodesStillCopying(parts, { inventory, peerRenewal, logger }, [2, 3, 4, 5])
  t.same(await copying(), [3, 5])

  const { store, reader } = vaults[1]
  const nodes = () => readMemberSet(world.reader).voters
  const copies = new RecordCopies({
    world: chain.world,
    inventory,
    store,
    reader,
    self: 5,
    nodes,
    copies: () => 3,
    timeMs: Date.now,
    logger,
  })
  const renewal = { isDue: () => isRenewalDue(inventory), changes: new Changes() }
  const blobs = new BlobRepair(BLOB_REPAIR_DEFAULTS, { copies, renewal, clock, logger })
  const tasks = new Tasks(logger)
  t.teardown(() => Promise.all([tasks.stop(), blobs.stop()]).then(stop))
  return { cluster, made, store, copies, blobs, tasks, copying }
}

t.test('a replacement node fetches its copies, and is listed until it has them', async (t) => {
  const { made, store, blobs, tasks, copying } = await afterReplacement(t)
  tasks.repeat(...blobs.background)
  t.same(await eventually(copying, (listed) => !listed.includes(5)), [3])
  t.ok(await store.has(made.ref.blob))
})

for (const isLost of [false, true]) {
  const blob = isLost ? 'a lost blob' : 'a blob'
  t.test(`a node stays listed only while a peer that may have ${blob} is away`, async (t) => {
    const { cluster, made, store, copies, copying } = await afterReplacement(t)
    const pass = () => copies.complete(new AbortController().signal, async () => {})
    if (isLost) await cluster.vaults[0].store.delete(made.ref.blob)
    cluster.down.add(1)
    t.same(await pass(), { fetched: 0, missing: 1 })
    t.same(await copying(), [3, 5])
    cluster.down.clear()
    await pass()
    t.same(await copying(), [3])
    t.equal(await store.has(made.ref.blob), !isLost)
  })
}

t.test('a plan needs a pass, and another after a write from before its vote', async (t) => {
  const world = new PlanWorld(5, { parameters: { ...DEFAULT_PARAMETERS, replication: 2 } })
  const chain = followedChain(world)
  const inventory = chain.open()
  const nodes = () => readMemberSet(world.reader).voters
  const ports = { world: chain.world, inventory, store: { has: async () => true }, logger }
  const copies = new RecordCopies({ ...ports, self: 3, nodes, copies: () => 2, timeMs: Date.now })
  const pass = () => copies.complete(new AbortController().signal, async () => {})
  // A node that is still starting does not know the method yet.
  const request = () =>
    Promise.reject(new SteleError({ code: 'P2P_METHOD_UNKNOWN', message: 'unknown' }))
  const parts = { config: { node: 3 }, network: { sync: { request } } }
  const peerRenewal = { isDue: async () => false }
  const copying = () => nodesStillCopying(parts, { inventory, peerRenewal, logger }, [3, 4])
  function register(name, count) {
    const args = world.registration(world.patient.account, bytes32(name), [sectionOf(name)])
    const receipts = args.receipts.slice(0, count)
    t.equal(world.send(1, 'records.register', { ...args, receipts, custodians: [1] }), 'OK')
  }
  world.decide(removal(2), { successor: 3 })
  t.same(await copying(), [3, 4])
  await pass()
  register('spare copy', 3)
  t.same(await copying(), [4])
  register('no spare copy', 2)
  t.same(await copying(), [3, 4])
  await pass()
  t.same(await copying(), [4])
  peerRenewal.isDue = async () => true
  t.same(await copying(), [3, 4])
})

t.test(
  'a renewal rests after a long fetch and after its walk, but not after a round trip',
  async (t) => {
    let nowMs = 0
    async function complete(_signal, pause) {
      for (const [workMs, progress] of [[80], [1005], [10, 0.5], [3000, 0.9]]) {
        nowMs += workMs
        await pause(progress)
      }
    }
    const blobs = new BlobRepair(BLOB_REPAIR_DEFAULTS, {
      copies: { complete },
      renewal: { isDue: () => true },
      clock: { monotonicMs: () => nowMs },
      logger,
    })
    const timers = t.capture(globalThis, 'setTimeout', (done) => queueMicrotask(done))
    await blobs.background[0].pass()
    timers.restore()
    t.same(
      timers.args().map(([, ms]) => ms),
      [0, 20, 40, 100],
    )
  },
)
