// Goal: whoever knows genesis alone follows the members of now, also when a lost majority was replaced and the blocks that tell of it are pruned.
// Method: whole nodes go through a recovery, make snapshots, prune; then the proofs that they give are verified from genesis on.
import { rmSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { decodeHeader, encodeBlock, encodeHeader } from '../../../primitives/block.ts'
import { certificateSchema } from '../../../primitives/certificate.ts'
import { memberSetLink, followLinks, setAfter } from '../../../primitives/member-history.ts'
import type { MemberPeriod, MemberSetLink } from '../../../primitives/member-history.ts'
import { decode, encode } from '../../../primitives/codec.ts'
import { fromHex } from '../../../primitives/bytes.ts'
import type { MemberSet } from '../../../primitives/member-set.ts'
import { SteleError } from '../../../primitives/error.ts'
import { silentLogger } from '../../../primitives/ports.ts'
import { signedRecovery } from '../../../primitives/recovery.ts'
import { ChainStore } from '../../../node/chain/chain-store.ts'
import { NodeChain } from '../../../node/api/chain.ts'
import { Head } from '../../../node/api/head.ts'
import { pruneBlocks } from '../../../node/snapshot/pruner.ts'
import { SnapshotMaker } from '../../../node/snapshot/maker.ts'
import type { SnapshotMakerPorts } from '../../../node/snapshot/maker.ts'
import { checkProof } from '../../../node/snapshot/proof.ts'
import { systemRandom } from '../../../host/system.ts'
import { verifyData } from '../../../node/verify/data.ts'
import { openLedger } from '../../../state/ledger/open.ts'
import { nodeFileSystem, nodeTimers } from '../../../state/fs/node-file-system.ts'
import { ChangingChain, setOf } from '../../helpers/changing-chain.ts'
import { createCluster, until } from '../../helpers/cluster.ts'
import { testDirectory } from '../../helpers/directory.ts'
import { settled } from '../../helpers/governance.ts'
import { recovered } from '../../helpers/recovered.ts'
import { inSmallSegments } from '../../helpers/told-ledger.ts'

t.setTimeout(290_000)

const SNAPSHOT_BLOCKS = 5

/** What a node tells whose members changed in some of `length` blocks, and whose chain went on from the last of them by a recovery. `certified`: heights that have certificates of their own. */
function told(length: number, certified: readonly number[], changes: readonly (readonly [number, MemberSet])[] = [[4, setOf(1, 2, 3, 5)]]): { readonly chain: ChangingChain; readonly periods: readonly MemberPeriod[]; readonly links: readonly MemberSetLink[]; readonly store: ChainStore } {
  const chain = new ChangingChain(length, changes)
  const recovery = chain.recovery(length, 2)
  const height = length + 1
  const opening = { header: encodeHeader({ ...decodeHeader(chain.block(length).header), epoch: 1, height: BigInt(height) }), signature: new Uint8Array(64), transactions: [encode(signedRecovery, recovery.value as never)] }
  const ledger = {
    firstHeight: () => 1, newestCertificate: () => ({ height }), indexOfHeight: (at: number) => at,
    entry: (at: number) => ({ data: encodeBlock(at === height ? opening : { ...opening, header: chain.block(at).header, transactions: [] }) }),
    certificateCovering: (from: number) => [...certified.map((at) => ({ height: at, bytes: encode(certificateSchema, chain.certificate(at)) })), { height }].find((each) => each.height >= from),
  }
  const periods = [{ from: 1n, set: chain.first }, ...changes.map(([at, set]) => ({ from: BigInt(at + 1), set })), { from: BigInt(height), set: setAfter(recovery) }]
  const store = new ChainStore(chain.chain, ledger as never, { height, floor: 1 } as never)
  return { chain, periods, links: store.memberSetLinks(periods), store }
}

t.test('a recovery that goes on from a change of members, or from a block above it, is proved after it', async (t) => {
  for (const length of [4, 5]) {
    const { chain, periods, links } = told(length, [4])
    t.same(followLinks(chain.chain, periods[0]!, links).map(({ from, set }) => ({ from, set })), periods)
  }
})

t.test('a change that was not final when a recovery went on from it is left out, and the recovery proved by the voters before it', async (t) => {
  for (const length of [4, 5]) {
    const { chain, periods, links } = told(length, [])
    t.same(followLinks(chain.chain, periods[0]!, links).map(({ from, set }) => ({ from, set })), [periods[0], periods[2]])
  }
  const { chain, periods, links } = told(6, [5], [[4, setOf(1, 2, 3, 5)], [5, setOf(1, 2, 3, 5, 6)]])
  t.same(followLinks(chain.chain, periods[0]!, links).map(({ from }) => from), [1n, 7n], 'and so is what came upon it')
  t.same(told(5, [], [[4, setOf(1, 2, 5, 6)]]).links, [], 'without them its certificate is somewhere else, and nothing wrong is told')
})

t.test('who replayed the chain past a recovery, and so has no certificate of a change before it, has others prove the change, once', async (t) => {
  const changes = [[4, setOf(1, 2, 5, 6)]] as const
  const [{ chain, periods, store }, { links }] = [told(5, [], changes), told(5, [4], changes)]
  const answers = [undefined, links]
  const maker = new SnapshotMaker({ store, rules: { periods }, askLinks: () => Promise.resolve(answers.shift()) } as unknown as SnapshotMakerPorts)
  t.same(await maker.memberSetLinks(), [], 'nobody answers')
  const first = await Promise.all([maker.memberSetLinks(), maker.memberSetLinks()])
  for (const each of [...first, await maker.memberSetLinks(), await maker.keptLinks()]) t.same(followLinks(chain.chain, periods[0]!, each).map(({ from, set }) => ({ from, set })), periods)
})

t.test('who has pruned a change of members, and lost the snapshots that prove it, has others prove it', async (t) => {
  const { chain, periods, store, links } = told(5, [4])
  // As `store`, but for the block of the change.
  const pruned = { finalHeight: store.finalHeight, memberSetLinks: (...[of, height, known]: Parameters<ChainStore['memberSetLinks']>) => {
    if (known!.length === 0) throw new SteleError({ code: 'BLOCK_PRUNED', message: 'the change of members at 4 is not kept' })
    return store.memberSetLinks(of, height, known)
  } }
  const answers = [undefined, links]
  const maker = new SnapshotMaker({ store: pruned, rules: { periods }, askLinks: () => Promise.resolve(answers.shift()) } as unknown as SnapshotMakerPorts)
  await t.rejects(maker.memberSetLinks(), { code: 'BLOCK_PRUNED' }, 'nobody answers')
  t.same(followLinks(chain.chain, periods[0]!, await maker.memberSetLinks()).map(({ from, set }) => ({ from, set })), periods)
})

t.test('after a recovery, and with the blocks of that time pruned, everything is still proved from genesis on', async (t) => {
  const cluster = await createCluster(testDirectory(t), 4, { parameters: { snapshotBlocks: SNAPSHOT_BLOCKS } })
  t.teardown(() => cluster.stop())
  await Promise.all([0, 1, 2, 3].map((i) => cluster.startNode(i)))
  const before = await cluster.leader()
  for (let i = 0; i < 3; i++) t.equal(await settled(before, cluster.enrolment()), 'OK')
  await until(() => cluster.nodes.every((node) => node!.parts.finality.finalHeight >= 3))
  await Promise.all([0, 1, 2, 3].map((i) => cluster.stopNode(i)))
  await recovered(cluster)
  await Promise.all([0, 1].map((i) => cluster.startNode(i)))
  const node = await cluster.leader()
  const { parts: { rules, maker, snapshots, ledger, world, store, executor } } = node
  await until(() => rules.members.epoch === 1 && maker.newestHeight > 0)
  t.equal(maker.newestHeight, Number(rules.periods.at(-1)!.from), 'who joins now needs nobody of those before to vouch for a snapshot')
  // Leaves no snapshot under way. If one is deleted below before it is proved, the maker pauses for 30 s.
  const makeSnapshot = async (): Promise<void> => {
    do await settled(node, cluster.enrolment())
    while (executor.committedHeight % SNAPSHOT_BLOCKS !== 0)
    await until(() => maker.newestHeight === executor.committedHeight)
  }
  // At least one is made again upon an earlier one.
  while (maker.newestHeight < 12) await makeSnapshot()
  const newest = maker.newestHeight
  t.match(rules.periods, [{ set: { epoch: 0 } }, { set: { epoch: 1, voters: { length: 2 } } }])
  const { links } = checkProof(await snapshots.manifest(newest), (await snapshots.proof(newest))!, rules.chain, rules.periods[0]!)
  t.match(links, [{ kind: /^recovery$/ }], 'who joins by a snapshot can follow')

  const prune = (): Promise<number | undefined> => pruneBlocks({ keepBlocks: 2, lifetimeMsMax: 0 }, { folder: snapshots, ledger, world, store, rules, logger: silentLogger, signal: new AbortController().signal })
  // Until the block of the recovery is gone: a snapshot above it needs a certificate and two blocks more.
  while (store.floor <= Number(rules.periods[1]!.from)) if (await prune() === undefined) await makeSnapshot()
  await settled(node, cluster.enrolment())
  const told = await new NodeChain(node, new Head(node)).memberLinks()
  const periods = followLinks(rules.chain, rules.periods[0]!, told.links.map((link) => decode(memberSetLink, fromHex(link))))
  t.same(periods.map(({ from }) => from), rules.periods.map(({ from }) => from))
  t.same(periods.at(-1)!.set, rules.members)

  for (const height of await snapshots.heights()) await snapshots.remove(height)
  await makeSnapshot()
  const again = checkProof(await snapshots.manifest(maker.newestHeight), (await snapshots.proof(maker.newestHeight))!, rules.chain, rules.periods[0]!)
  t.match(again.links, [{ kind: /^recovery$/ }], 'without the snapshots that told of it the node has it from the other one')

  // The other one, which pruned nothing.
  const other = cluster.nodes.findIndex((each) => each !== undefined && each !== node)
  const { dataDir } = cluster.nodes[other]!.parts.config
  await cluster.stopNode(other)
  t.match(await verifyData({ dataDir, genesis: cluster.files.genesis, threads: 0 }), { sound: true, findings: { length: 0 } })

  // A backup of its ledger alone, from which the change of members is pruned.
  rmSync(join(dataDir, 'snapshots'), { recursive: true })
  for (const folder of ['state', 'vault']) rmSync(join(dataDir, folder), { recursive: true, force: true })
  await inSmallSegments(dataDir, rules.chain)
  const opened = await openLedger({ directory: join(dataDir, 'ledger'), chainId: rules.chain, create: false }, { fileSystem: nodeFileSystem, timers: nodeTimers, logger: silentLogger, random: systemRandom, failed: (error) => { throw error } })
  if (opened.status !== 'normal') throw new Error('the ledger is sound')
  // The newest certificate stays, and with it something that cannot be checked.
  await opened.ledger.prune(opened.ledger.indexOfHeight(opened.ledger.newestCertificate()!.height)!)
  t.ok(opened.ledger.firstHeight() > Number(rules.periods[1]!.from))
  await opened.ledger.close()
  const backup = await verifyData({ dataDir, genesis: cluster.files.genesis, threads: 0 })
  t.match(backup, { sound: true, findings: { length: 0 }, certificates: { checked: 0, finalHeight: 0 } }, 'what cannot be checked is no damage')
  t.ok(backup.skipped.some(({ part, why }) => part === 'certificates' && /not checked/.test(why)), 'and is told')
})
