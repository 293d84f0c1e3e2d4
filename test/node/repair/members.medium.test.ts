// Goal: a damaged ledger is repaired among the members of now, not those of genesis. Method: whole nodes; one member came, one went, and the block that is damaged was cut by the newcomer.
import { join } from 'node:path'
import t from 'tap'
import { attesterOf } from '../../../docs/reference/spec/sample-chain.ts'
import { ChainRules } from '../../../node/chain/chain-rules.ts'
import { checkOffered } from '../../../node/repair/proof.ts'
import { decodeHeader, encodeBlock, encodeHeader, headerSigningBytes } from '../../../primitives/block.ts'
import { DEFAULT_PARAMETERS } from '../../../primitives/genesis.ts'
import { followLinks } from '../../../primitives/member-history.ts'
import { EMPTY_ROOT } from '../../../primitives/merkle.ts'
import { ChangingChain, setOf } from '../../helpers/changing-chain.ts'
import { LEAN, createCluster, until } from '../../helpers/cluster.ts'
import { testDirectory } from '../../helpers/directory.ts'
import { flipBit, recordsIn } from '../../helpers/flip.ts'
import { exchangeSecond, settled } from '../../helpers/governance.ts'

t.test('a block of a member that genesis does not name is fetched and proved', async (t) => {
  const directory = testDirectory(t)
  const cluster = await createCluster(directory, 3, { config: LEAN })
  t.teardown(() => cluster.stop())
  await Promise.all([0, 1, 2].map((i) => cluster.startNode(i)))
  const later = await exchangeSecond(cluster, directory)
  for (let i = 0; i < 3; i++) t.equal(await settled(later, cluster.enrolment()), 'OK')
  const { height } = later.parts.store
  const sick = (): typeof later => cluster.nodes[2]!
  await until(() => sick().parts.store.finalHeight >= height)
  await cluster.stopNode(2)

  const records = await recordsIn(join(cluster.files.members[2]!.folder, 'data'))
  const { path, payloadOffset } = records.find(({ record }) => record.type === 'entry' && record.entry.height === height - 1)!
  flipBit(path, payloadOffset + 200)
  const repaired = await cluster.startNode(2)
  await until(() => repaired.parts.store.height >= height)
  t.same(repaired.parts.store.block(height)!.hash, later.parts.store.block(height)!.hash)
})

t.test('a copy is taken of a block that a voter cut whose coming was never final, and whom the proof of the members leaves out', async (t) => {
  const chain = new ChangingChain(5, [[4, setOf(1, 2, 3, 5)]])
  const rules = new ChainRules(chain.chain, chain.first, DEFAULT_PARAMETERS)
  rules.know(followLinks(chain.chain, rules.periods[0]!, [chain.recovery(5, 2)]))
  const offered = (height: number) => {
    const header = encodeHeader({ ...decodeHeader(chain.block(height).header), proposer: 5, count: 0, eventRoot: EMPTY_ROOT })
    return { index: height, term: 1, data: encodeBlock({ header, signature: attesterOf(5).sign(headerSigningBytes(chain.chain, header)), transactions: [] }) }
  }
  t.equal(checkOffered(offered(5), rules).entry.height, 5)
  t.throws(() => checkOffered(offered(3), rules), { code: 'REPAIR_COPY_REFUSED' }, 'under voters that are known it must be one of them')
})

t.test('a damaged ledger is repaired though the node is to join by a snapshot', async (t) => {
  const cluster = await createCluster(testDirectory(t), 3, { config: LEAN })
  t.teardown(() => cluster.stop())
  await Promise.all([0, 1, 2].map((i) => cluster.startNode(i)))
  const leader = await cluster.leader()
  for (let i = 0; i < 3; i++) t.equal(await settled(leader, cluster.enrolment(cluster.nodes.indexOf(leader))), 'OK')
  await until(() => cluster.nodes[2]!.parts.store.finalHeight === 3)
  await cluster.stopNode(2)
  const data = join(cluster.files.members[2]!.folder, 'data')
  const { path, payloadOffset } = (await recordsIn(data)).find(({ record }) => record.type === 'entry' && record.entry.height === 2)!
  flipBit(path, payloadOffset + 200)
  const repaired = await cluster.startNode(2, 'behind')
  await until(() => repaired.parts.store.height >= 3)
  t.ok(repaired.parts.store.block(2))
})

t.test('a node is repaired where nothing becomes final without it', async (t) => {
  const cluster = await createCluster(testDirectory(t), 5, { config: LEAN })
  t.teardown(() => cluster.stop())
  await Promise.all([0, 1, 2, 3, 4].map((i) => cluster.startNode(i)))
  const before = await cluster.leader()
  for (let i = 0; i < 3; i++) t.equal(await settled(before, cluster.enrolment(cluster.nodes.indexOf(before))), 'OK')
  await until(() => cluster.nodes.every((node) => node!.parts.store.finalHeight === 3))
  await Promise.all([3, 4].map((i) => cluster.stopNode(i)))
  const between = await cluster.leader()
  t.equal(await settled(between, cluster.enrolment(cluster.nodes.indexOf(between))), 'OK')
  // Started again, the three have nothing that they could have proved before.
  for (const i of [0, 1, 2]) {
    await cluster.stopNode(i)
    await cluster.startNode(i)
  }
  const leader = await cluster.leader()
  t.equal(leader.parts.store.finalHeight, 3, 'three of five commit, and cannot certify')

  const records = await recordsIn(join(cluster.files.members[3]!.folder, 'data'))
  const { path, payloadOffset } = records.find(({ record }) => record.type === 'entry' && record.entry.height === 2)!
  flipBit(path, payloadOffset + 200)
  await cluster.startNode(3)
  await until(() => leader.parts.store.finalHeight === 4)
})
