// Goal: a recovery knows every certificate that anyone presents, never goes back behind one, and two rival recoveries cannot both proceed (DESIGN §5.11).
import { mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import t from 'tap'
import type { Test } from 'tap'
import { configurationOf, reconfigure } from '../../../consensus/core/reconfiguration.ts'
import { readMemberSet } from '../../../contracts/index.ts'
import { openEpoch } from '../../../contracts/membership/activation.ts'
import { writerOf } from '../../../contracts/runtime/table.ts'
import { attestationBytes, certificateSchema, verifyCertificate } from '../../../primitives/certificate.ts'
import type { Certificate } from '../../../primitives/certificate.ts'
import { decode, encode } from '../../../primitives/codec.ts'
import { errorCode } from '../../../primitives/error.ts'
import { fromHex } from '../../../primitives/bytes.ts'
import { DEFAULT_PARAMETERS } from '../../../primitives/genesis.ts'
import { followLinks } from '../../../primitives/member-history.ts'
import { certificateQuorum } from '../../../primitives/member-set.ts'
import type { MemberSet } from '../../../primitives/member-set.ts'
import { recoveryBytes, verifyRecovery } from '../../../primitives/recovery.ts'
import type { RecoveryStatement, SignedRecovery } from '../../../primitives/recovery.ts'
import { createSigner } from '../../../primitives/signature.ts'
import { BlockExecution } from '../../../node/replication/block-execution.ts'
import type { BlockExecutionPorts } from '../../../node/replication/block-execution.ts'
import { ChainRules } from '../../../node/chain/chain-rules.ts'
import { loadConfig } from '../../../node/config/config.ts'
import { headerRules } from '../../../node/chain/chain-rules.ts'
import { readKeys } from '../../../keystore/keys.ts'
import { configurationIn } from '../../../node/membership/roster.ts'
import { writeGenesisState } from '../../../node/chain/load-tip.ts'
import { finalChanges, openHolding, openRecovery, proposeRecovery, signingSets } from '../../../node/recovery/recovery.ts'
import type { Holding } from '../../../node/recovery/recovery.ts'
import { exportText, keepPresented, mustHaveShown, readExports } from '../../../node/recovery/import.ts'
import type { Presented } from '../../../node/recovery/import.ts'
import type { SteleNode } from '../../../node/runtime/stele-node.ts'
import { openDatabase } from '../../../state/db/database.ts'
import type { Entry as LedgerEntry } from '../../../state/ledger/record.ts'
import { openStoredState, openWorldState } from '../../../state/world/world-state.ts'
import { Assembly, nodeOf } from '../../helpers/assembly.ts'
import { ChangingChain, setOf } from '../../helpers/changing-chain.ts'
import { createCluster, lead, until } from '../../helpers/cluster.ts'
import type { TestCluster } from '../../helpers/cluster.ts'
import { additionOf, decide, newcomer, officeOf, settled } from '../../helpers/governance.ts'
import { testDirectory } from '../../helpers/directory.ts'

t.setTimeout(290_000)

const nothing: Presented = { certificates: [], logs: [] }

/** Four nodes of which the fourth was lost first, and the third after it. */
async function lostMajority(t: Test): Promise<TestCluster> {
  const cluster = await createCluster(testDirectory(t), 4)
  t.teardown(() => cluster.stop())
  await Promise.all([0, 1, 2, 3].map((i) => cluster.startNode(i)))
  const leader = await lead(cluster, 0)
  const final = async (): Promise<void> => {
    t.equal(await settled(leader, cluster.enrolment()), 'OK')
    const { height } = leader.parts.executor.tip
    await until(() => cluster.nodes.every((node) => node === undefined || node.parts.finality.finalHeight >= height))
  }
  await final()
  await cluster.stopNode(3)
  await final()
  await Promise.all([0, 1, 2].map((i) => cluster.stopNode(i)))
  return cluster
}

const hold = ({ files }: TestCluster, i: number): Promise<Holding> => openHolding(loadConfig(files.members[i]!.config), files.genesis)
const dataOf = ({ files }: TestCluster, i: number): { readonly dataDir: string } => loadConfig(files.members[i]!.config)

async function signed(cluster: TestCluster, statement: RecoveryStatement, members: readonly number[]): Promise<SignedRecovery> {
  const offices = await Promise.all(members.map((member) => officeOf(cluster, member)))
  return { statement, signatures: offices.map(({ member, governance }) => ({ member, signature: governance.sign(recoveryBytes(cluster.files.chain, statement)) })) }
}

t.test('the survivors of a lost majority', async (t) => {
  const cluster = await lostMajority(t)
  await t.test('a state far behind its ledger catches up, instead of all that is missing being kept in memory', (t) => behind(t, cluster))
  await t.test('what is presented is verified, kept, and binds the statement', (t) => presenting(t, cluster))
  await t.test('a survivor that ends with a block of its own, which a later term passed over, gives it up', (t) => passedOver(t, cluster))
  await t.test('two statements given to one node at the same time: one opens, the other is evidence', (t) => rivals(t, cluster))
})

/** As after a stop while the state was made anew. */
async function behind(t: Test, cluster: TestCluster): Promise<void> {
  const { genesis, chain } = cluster.files
  const whole = await hold(cluster, 1)
  await whole.close()
  const state = join(dataOf(cluster, 1).dataDir, 'state')
  rmSync(state, { recursive: true })
  const empty = openWorldState(await openDatabase(state), { chain })
  await writeGenesisState(empty, genesis, chain)
  await empty.close()
  const held = await hold(cluster, 1)
  await held.close()
  t.same(held.last, whole.last)
  const world = await openStoredState(await openDatabase(state), { chain })
  t.equal(world.height, whole.applied, 'what is committed stands in the state')
  await world.close()
}

async function presenting(t: Test, cluster: TestCluster): Promise<void> {
  const { chain } = cluster.files
  const [first, fourth] = [await hold(cluster, 0), await hold(cluster, 3)]
  t.teardown(() => Promise.all([first.close(), fourth.close()]))
  const folder = join(dirname(cluster.files.genesisPath), 'presented')
  mkdirSync(folder)
  const write = (name: string, text: string): string => {
    writeFileSync(join(folder, name), text)
    return join(folder, name)
  }
  const own = write('1.json', exportText({ node: 1, last: first.last, certificate: first.certificate }))
  for (const [name, text] of [['a', 'no json'], ['b', '{"format":"stele-recovery-export","version":2}'], ['c', readFileSync(own, 'utf8').replace(/"certificate": "../, '"certificate": "ff')]] as const) {
    t.throws(() => readExports([write(name, text)], first.rules), { code: 'RECOVERY_UNREADABLE', details: { file: join(folder, name) } }, name)
  }
  const lie = { ...first.certificate!, signatures: first.certificate!.signatures.map((each, i) => (i === 0 ? { ...each, signature: new Uint8Array(64) } : each)) }
  t.throws(() => readExports([write('d', exportText({ node: 1, last: first.last, certificate: lie }))], first.rules), { code: /^CERTIFICATE_/, details: { file: join(folder, 'd') } })
  const presented = readExports([own], fourth.rules)

  t.throws(() => mustHaveShown(4, [1, 2, 4], fourth, presented), { code: 'RECOVERY_EXPORT_MISSING', details: { members: [2] } }, 'the log of node 2 may be the newest')
  t.doesNotThrow(() => mustHaveShown(4, [1, 4], fourth, presented))
  const changed = { rules: headerRules(cluster.files.genesis), last: first.last }
  const { members } = changed.rules
  changed.rules.know([{ from: 1n, set: members }, { from: BigInt(first.last.height + 1), set: { ...members, voters: members.voters.filter(({ node }) => node !== 2) } }])
  const shownByFourth = { ...nothing, logs: [{ node: 4, ...fourth.last }] }
  t.throws(() => mustHaveShown(1, [1, 4], changed, shownByFourth), { code: 'RECOVERY_OTHER_VOTERS', details: { members: [4] } }, 'node 4 missed a change of members, and would hold the statement against the voters before')
  t.doesNotThrow(() => mustHaveShown(1, [1, 4], changed, shownByFourth, first.last.height - 1), 'not when the chain goes on from below the change')
  t.doesNotThrow(() => mustHaveShown(4, [1, 4], fourth, { ...nothing, logs: [{ node: 1, ...first.last, memberSet: changed.rules.memberSet }] }), 'nor when it is proposed on node 4')
  t.throws(() => proposeRecovery(fourth, [1, 4], presented), { code: 'RECOVERY_BELOW_FINAL' }, 'a certificate above what node 4 holds')
  const logsOnly = { certificates: [], logs: presented.logs }
  t.throws(() => proposeRecovery(fourth, [1, 4], logsOnly), { code: 'RECOVERY_NOT_NEWEST', details: { newer: [{ node: 1 }] } }, 'a newer log, certified or not')
  t.throws(() => proposeRecovery(fourth, [1, 4], logsOnly, fourth.last.height), { code: 'RECOVERY_BELOW_FINAL', details: { seen: first.applied } }, 'node 1 has committed more, and could not open the statement')
  t.match(proposeRecovery(fourth, [4], logsOnly, fourth.last.height), { height: BigInt(fourth.last.height), lostTo: BigInt(first.last.height) }, 'given up knowingly, and named')
  const later = { ...nothing, logs: [{ node: 4, ...fourth.last, term: first.last.term + 1 }] }
  t.throws(() => proposeRecovery(first, [1, 4], later, first.last.height), { code: 'RECOVERY_NOT_NEWEST', details: { newer: [{ node: 4 }] } }, 'node 4 would follow nobody, and lacks the block itself')
  t.doesNotThrow(() => proposeRecovery(first, [1, 2], later, first.last.height), 'it does not matter where node 4 is given up')
  const other = await forged(cluster, first.certificate!)
  verifyCertificate(chain, first.rules.members, other)
  t.throws(() => proposeRecovery(first, [1, 4], { ...nothing, certificates: [other] }), { code: 'RECOVERY_OTHER_BLOCK' }, 'a quorum certified another block than this node holds')

  // A block that nobody can execute yet, because it is dated far ahead, and that all survivors hold.
  const { height } = first.last
  const held = { ...first, last: { ...first.last, height: height + 1, block: new Uint8Array(32).fill(0xfa) } }
  const shown = { ...presented, logs: [{ node: 4, ...held.last }] }
  t.match(proposeRecovery(held, [1, 4], shown, height), { height: BigInt(height), block: first.last.block, lostTo: BigInt(height + 1) })
  t.throws(() => proposeRecovery(held, [1, 4], shown, height - 1), { code: 'RECOVERY_BELOW_FINAL' })
  t.throws(() => proposeRecovery(held, [1, 4], shown, height + 2), { code: 'RECOVERY_INVALID' })

  // A lying leader has given different blocks to the survivors, and told them that they are committed.
  const split = (last: object): Presented => ({ ...nothing, logs: [{ node: 4, ...first.last, ...last }] })
  const told = { height, block: new Uint8Array(32).fill(0xfb) }
  for (const [what, last] of [
    ['in one term', { ...told, firm: told }], ['committed in an earlier one', { ...told, firm: told, term: first.last.term - 1 }], ['neither committed, neither newer', told],
    ['followed by one that is not committed', { firm: { ...told, height: height - 1 } }], ['below the end', { ...told, height: height - 1 }],
  ] as const) {
    t.throws(() => proposeRecovery(first, [1, 4], split({ firm: fourth.last.firm, ...last })), { code: 'RECOVERY_OTHER_BLOCK', details: { others: [{ node: 4 }] } }, what)
    t.match(proposeRecovery(first, [1], split(last)), { block: first.last.block }, 'the chain goes on without it')
  }
  t.doesNotThrow(() => proposeRecovery(first, [1, 4], split({ ...told, firm: fourth.last.firm, term: first.last.term - 1 })), 'it gives up what a later term passed over')

  const { dataDir } = dataOf(cluster, 0)
  const statement = proposeRecovery(first, [1, 4], presented)
  t.match(statement, { height: BigInt(first.last.height), lostTo: BigInt(first.last.height), set: { epoch: 1, voters: { length: 2 } } })
  const kept = await keepPresented(dataDir, { ...first, certificate: undefined }, presented)
  await keepPresented(dataDir, first, presented)
  const files = readdirSync(kept)
  t.equal(files.length, 1, 'once, however often it is presented')
  const audit = JSON.parse(readFileSync(join(kept, files[0]!), 'utf8')) as { readonly height: number; readonly certificate: string }
  t.same(decode(certificateSchema, fromHex(audit.certificate)), first.certificate)
  t.equal(first.ledger.newestCertificate()?.height, Number(first.certificate!.content.height), 'and it stands in the ledger')
}

/** Node 4 led, was cut off, and ends with a block of its own; a later term has another one at that height. */
async function passedOver(t: Test, cluster: TestCluster): Promise<void> {
  const fourth = await hold(cluster, 3)
  t.teardown(() => fourth.close())
  const { ledger, last, applied } = fourth
  const [own, newer] = [0xfa, 0xfb].map((byte) => new Uint8Array(32).fill(byte)) as [Uint8Array, Uint8Array]
  const height = last.height + 1
  await ledger.append({ entries: [{ index: ledger.lastIndex() + 1, term: last.term, kind: 'normal', height, data: new Uint8Array(1), hash: own }] })
  const held = { ...fourth, last: { ...last, height, block: own } }
  const recovery = await signed(cluster, { v: 1, chain: fourth.rules.chain, height: BigInt(height), block: newer, lostTo: BigInt(height), set: { epoch: 1, voters: fourth.rules.members.voters.slice(0, 1) } }, [1, 2, 3])
  const log = { ...last, node: 1, height, block: newer }
  const shown = { certificates: [{ content: { height: BigInt(height), block: newer } } as Certificate], logs: [{ ...log, term: last.term + 1 }] }
  const open = (from: Holding, presented: Presented) => openRecovery(dataOf(cluster, 3), from, recovery, presented)
  await t.rejects(open(held, { ...nothing, logs: [log] }), { code: 'RECOVERY_OTHER_BLOCK' }, 'nothing tells that its own was not committed')
  await t.rejects(open({ ...held, applied: height }, shown), { code: 'RECOVERY_OTHER_BLOCK' }, 'what is committed stays')
  t.same(await open(held, shown), { cutFrom: height })
  t.equal(ledger.heightAt(ledger.lastIndex()), applied)
  const newest = ledger.hardState().term + 5
  t.same(await open(held, { ...shown, logs: shown.logs.flatMap((each) => [{ ...each, term: newest }, { ...each, node: 2, term: newest + 9 }]) }), { cutFrom: undefined })
  t.equal(ledger.hardState().term, newest + 1, 'whose log ends with elections that this node missed cannot lead over what is committed without it')
}

async function rivals(t: Test, cluster: TestCluster): Promise<void> {
  const first = await hold(cluster, 0)
  t.teardown(() => first.close())
  const { rules } = first
  const [a, b] = [proposeRecovery(first, [1, 2], nothing), proposeRecovery(first, [1], nothing)]
  const config = dataOf(cluster, 0)
  await t.rejects(openRecovery(config, first, await signed(cluster, a, [1, 2]), nothing), { code: 'RECOVERY_TOO_FEW', details: { needed: 3 } })
  const [forA, forB] = [await signed(cluster, a, [1, 2, 3]), await signed(cluster, b, [2, 3, 4])]
  verifyRecovery(rules.chain, rules.members, forB)
  const outcomes = await Promise.allSettled([openRecovery(config, first, forA, nothing), openRecovery(config, first, forB, nothing)])
  t.equal(outcomes.filter(({ status }) => status === 'fulfilled').length, 1, 'given at the same time, one opens')
  t.match(outcomes.find(({ status }) => status === 'rejected'), { reason: { code: 'RECOVERY_RIVAL' } })
  t.equal(readdirSync(config.dataDir).filter((name) => name.includes('.rival-')).length, 1, 'the other is kept as evidence')
  t.equal(readdirSync(config.dataDir).filter((name) => name.includes('.new')).length, 0)
}

t.test('survivors that lack committed blocks wait for the one that has them', async (t) => {
  const cluster = await createCluster(testDirectory(t), 5)
  t.teardown(() => cluster.stop())
  await Promise.all([0, 1, 2, 3, 4].map((i) => cluster.startNode(i)))
  const leader = await lead(cluster, 0)
  for (const i of [3, 4]) await cluster.stopNode(i)
  t.equal(await settled(leader, cluster.enrolment()), 'OK')
  for (const i of [2, 1, 0]) await cluster.stopNode(i)
  const survivors = [0, 3, 4]
  const holdings = await Promise.all(survivors.map((i) => hold(cluster, i)))
  const presented = { ...nothing, logs: holdings.map(({ last }, n) => ({ node: survivors[n]! + 1, ...last })) }
  const recovery = await signed(cluster, proposeRecovery(holdings[0]!, [1, 4, 5], presented), [1, 2, 3, 4])
  for (const [n, holding] of holdings.entries()) {
    await openRecovery(dataOf(cluster, survivors[n]!), holding, recovery, presented)
    await holding.close()
  }
  const behind = await Promise.all([3, 4].map((i) => cluster.startNode(i)))
  await new Promise((resolve) => setTimeout(resolve, 2_000))
  if (!t.same(behind.map(({ parts }) => parts.driver.status.role), ['follower', 'follower'], 'two of three, and neither leads')) return
  const newest = await cluster.startNode(0)
  const { height } = holdings[0]!.last
  // Rules move with the commit, the state a moment later.
  await until(() => [newest, ...behind].every(({ parts: { rules, store } }) => rules.members.epoch === 1 && store.height >= height))
  t.same(behind[0]!.parts.store.block(height)!.hash, recovery.statement.block)
})

t.test('where a liar has made each member commit another block, the chain goes on from the block of one', async (t) => {
  const cluster = await createCluster(testDirectory(t), 4)
  t.teardown(() => cluster.stop())
  const nodes = await Promise.all([0, 1, 2].map((i) => cluster.startNode(i)))
  t.equal(await settled(await lead(cluster, 0), cluster.enrolment()), 'OK')
  const ends = (): readonly number[] => nodes.map(({ parts }) => parts.ledger.lastIndex())
  await until(() => new Set(ends()).size === 1 && nodes.every(({ parts: { finality, executor } }) => finality.finalHeight > 0 && finality.finalHeight === executor.tip.height))
  const [index, term] = [ends()[0]! + 1, nodes[0]!.parts.driver.status.term]
  const told = nodes.map(({ parts: { executor } }): LedgerEntry => {
    const cut = executor.propose(index, term, BigInt(Date.now()), [cluster.enrolment()])
    if (!('data' in cut)) throw new Error('a block can be cut from an enrolment')
    executor.discard(cut.block)
    return { index, term, kind: 'normal', height: cut.block.height, data: cut.data, hash: cut.block.hash }
  })
  for (const i of [2, 1, 0]) await cluster.stopNode(i)
  for (const [i, entry] of told.entries()) await store(cluster, i, entry, index)

  const holdings = await Promise.all([0, 1, 2].map((i) => hold(cluster, i)))
  t.same(holdings.map(({ last }) => last.firm), told.map(({ height, hash }) => ({ height, block: hash })))
  const [first] = holdings as [Holding]
  const shown = { ...nothing, logs: holdings.map(({ last }, i) => ({ node: i + 1, ...last })) }
  t.throws(() => proposeRecovery(first, [1, 2, 3], shown), { code: 'RECOVERY_OTHER_BLOCK', details: { others: [{ node: 2 }, { node: 3 }] } }, 'before anybody signs what two of them could not open')
  await openRecovery(dataOf(cluster, 0), first, await signed(cluster, proposeRecovery(first, [1], shown), [1, 2, 3]), shown)
  await Promise.all(holdings.map(({ close }) => close()))
  const alone = await cluster.startNode(0)
  t.equal(await settled(alone, cluster.enrolment()), 'OK')
  await until(() => alone.parts.finality.finalHeight > told[0]!.height)
  t.same(alone.parts.store.block(told[0]!.height)!.hash, told[0]!.hash)
})

t.test('a change of members that the log ends with, committed nowhere, decides who signs', async (t) => {
  const directory = testDirectory(t)
  const cluster = await createCluster(directory, 3)
  t.teardown(() => cluster.stop())
  const nodes = await Promise.all([0, 1, 2].map((i) => cluster.startNode(i)))
  const { parts } = await lead(cluster, 0)
  const { card } = await newcomer(directory, 4, 4)
  await decide(nodes[0]!, cluster.files.chain, await Promise.all([1, 2].map((member) => officeOf(cluster, member))), additionOf(card))
  // The newcomer never starts, so that its vote stands out until this block gives it one.
  await until(() => nodes.every((node) => node.parts.rules.members.voters.length === 3 && node.parts.executor.tip.rules.step?.stage === 'promote' && node.parts.ledger.lastIndex() === parts.ledger.lastIndex()))
  const promotion = cutAhead(nodes[0]!)
  for (const i of [2, 1, 0]) await cluster.stopNode(i)
  for (const i of [0, 1]) await store(cluster, i, promotion)
  const holdings = await Promise.all([hold(cluster, 0), hold(cluster, 1)])
  const statement = proposeRecovery(holdings[0]!, [1, 2], { ...nothing, logs: [{ node: 2, ...holdings[1]!.last }] })
  t.equal(statement.height, BigInt(promotion.height))
  await t.rejects(openRecovery(dataOf(cluster, 0), holdings[0]!, await signed(cluster, statement, [1, 2]), nothing), { code: 'RECOVERY_TOO_FEW', details: { needed: 3 } }, 'three of four, no longer two of three')
  for (const [i, holding] of holdings.entries()) {
    await openRecovery(dataOf(cluster, i), holding, await signed(cluster, statement, [1, 2, 3]), nothing)
    await holding.close()
  }

  // The second is lost too, before the block of the recovery is committed.
  const alone = await cluster.startNode(0)
  await until(() => alone.parts.executor.opensEpoch)
  const opening = cutAhead(alone)
  await cluster.stopNode(0)
  await store(cluster, 0, opening)
  const last = await hold(cluster, 0)
  const again = proposeRecovery(last, [1], nothing)
  t.match(again, { height: BigInt(opening.height), set: { epoch: 2 } })
  await openRecovery(dataOf(cluster, 0), last, await signed(cluster, again, [1, 2]), nothing)
  await last.close()
  const survivor = await cluster.startNode(0)
  await until(() => survivor.parts.rules.members.epoch === 2)
  t.equal(await settled(survivor, cluster.enrolment()), 'OK')
  const { rules, maker, finality } = survivor.parts
  await until(() => finality.finalHeight > opening.height)
  t.match(followLinks(rules.chain, rules.periods[0]!, await maker.memberSetLinks()), [{ set: { epoch: 0, voters: { length: 3 } } }, { set: { epoch: 1 } }, { set: { epoch: 2 } }], 'who knows genesis alone can follow')
})

t.test('the voters before a change that is not shown to be final sign as well', async (t) => {
  const set = (epoch: number, ...nodes: number[]): MemberSet => ({ ...setOf(...nodes), epoch })
  const periods = [{ from: 1n, set: set(0, 1, 2, 3, 4) }, { from: 5n, set: set(0, 1, 2, 3) }, { from: 8n, set: set(0, 1, 2) }, { from: 12n, set: set(1, 1) }]
  const block = new Uint8Array(32)
  const asked = (height: number, own: number, shown: readonly number[] = []): readonly number[] => {
    const certificateOf = (at: number): Certificate => ({ content: { height: BigInt(at), block } }) as unknown as Certificate
    const held = { rules: { periods, changeHeights: height > 10 ? [] : [4, 7] }, ledger: { indexOfHeight: (at: number) => at, entry: () => ({ hash: block }) }, certificate: certificateOf(own) }
    return signingSets(held as unknown as Holding, { certificates: shown.map(certificateOf), logs: [] }, height).map(({ voters }) => voters.length)
  }
  t.same(asked(9, 3), [4, 3, 2])
  t.same(asked(9, 3, [9, 5]), [4, 3, 2], 'certificates above a change may be by those whose coming is not final')
  t.same(asked(9, 4), [3, 2])
  t.same(asked(9, 3, [9, 7, 4]), [2], 'unless it is shown to be')
  t.same(asked(6, 3), [4, 3])
  t.same(asked(11, 3), [1], 'an earlier recovery was signed for all of them')
})

t.test('who missed the certificates of several changes of members takes them from one export', async (t) => {
  const sets = [[4, setOf(1, 2, 3)], [7, setOf(1, 2)]] as const
  const chain = new ChangingChain(9, sets)
  const rules = new ChainRules(chain.chain, chain.first, DEFAULT_PARAMETERS)
  rules.know([...rules.periods, ...sets.map(([at, set]) => ({ from: BigInt(at + 1), set }))])
  const ledger = {
    indexOfHeight: (at: number) => at, entry: (at: number) => chain.block(at),
    certificateCovering: (from: number) => { const height = [4, 7, 9].find((at) => at >= from)!; return { height, bytes: encode(certificateSchema, chain.certificate(height)) } },
  } as unknown as Holding['ledger']
  const path = join(testDirectory(t), '1.json')
  const last = { height: 9, block: chain.block(9).hash, term: 1, memberSet: rules.memberSet, firm: { height: 9, block: chain.block(9).hash } }
  writeFileSync(path, exportText({ node: 1, last, certificate: chain.certificate(9), changes: finalChanges(rules, ledger) }))
  const behind = { rules, ledger, certificate: chain.certificate(3) }
  t.equal(signingSets(behind, nothing, 9).length, 3)
  t.equal(signingSets(behind, readExports([path], rules), 9).length, 1, 'and holds the statement against the same voters as everybody')
})

/** The block that stands out at a node's tip, for the end of its log. */
function cutAhead({ parts: { executor, ledger } }: SteleNode): LedgerEntry {
  const [index, term] = [ledger.lastIndex() + 1, ledger.term(ledger.lastIndex())!]
  const { data, block } = executor.activate(index, term, BigInt(Date.now()))
  executor.discard(block)
  return { index, term, kind: 'change', height: block.height, data, hash: block.hash }
}

async function store(cluster: TestCluster, i: number, entry: LedgerEntry, commit = 0): Promise<void> {
  const { ledger, close } = await hold(cluster, i)
  const hardState = ledger.hardState()
  await ledger.append({ entries: [entry], hardState: { ...hardState, commit: Math.max(hardState.commit, commit) } })
  await close()
}

t.test('half a change of members that the log ends with does not move the voters that a survivor began with', async (t) => {
  const changes = [{ transition: 'explicit', changes: [{ kind: 'voter', node: 5 }, { kind: 'learner', node: 2 }] }]
  const [ignore, none] = [(): void => undefined, (): readonly string[] => []]
  const committed = (height: number): unknown => new BlockExecution({ patienceMs: 0 }, {
    executor: { recoveryHeight: 7, executedIndex: 1, take: () => ({ height, header: { timeMs: 0n }, transactions: [], changes }) },
    applier: { apply: ignore }, mempool: { size: 0, releaseHeld: ignore, expire: none }, book: { committed: ignore }, clock: { nowMs: () => 0 }, onCommitted: ignore,
  } as unknown as BlockExecutionPorts).commit({ index: 1, term: 1, kind: 'reconfiguration', data: new Uint8Array(1) })
  t.equal(committed(6), undefined)
  t.equal(committed(7), undefined, 'nor does the block of the recovery')
  t.equal(committed(8), changes)
})

t.test('whoever replays a recovered chain comes to the voters of the recovery, wherever a replacement of a node had stopped', async (t) => {
  for (const steps of [0, 1, 2, 3, 4]) for (const left of [2, 5]) {
    const world = new Assembly(5)
    world.agree({ kind: 'replace', value: { member: 2, old: 2, node: nodeOf(2, 6) } }, [1, 2, 3, 4])
    for (let i = 0; i < steps; i++) world.activate()
    const set = { epoch: 1, voters: readMemberSet(world.reader).voters.slice(0, left) }
    let configuration = configurationIn(world.reader)
    for (const change of openEpoch(writerOf(world.state), world.chain, world.height + 1n, set)) {
      const next = reconfigure(configuration, change)
      if ('fault' in next) return t.fail(`${next.fault} after ${steps} steps`)
      configuration = next.configuration
    }
    t.same(configuration, configurationOf(set.voters.map(({ node }) => node)), `${left} go on after ${steps} steps`)
  }
})

t.test('whoever signs what: while at most f of n keys sign twice, no two statements both gather their quorum', async (t) => {
  for (let n = 4; n <= 7; n++) {
    const keys = Array.from({ length: n }, (_, i) => createSigner(new Uint8Array(32).fill(i + 1)))
    const before: MemberSet = { epoch: 0, voters: keys.map(({ publicKey }, i) => ({ node: i + 1, member: i + 1, attestationKey: createSigner(new Uint8Array(32).fill(i + 101)).publicKey, governanceKey: publicKey })) }
    const chain = new Uint8Array(32).fill(7)
    const statements = [1, 2].map((count): RecoveryStatement => ({ v: 1, chain, height: 5n, block: new Uint8Array(32).fill(5), lostTo: 5n, set: { epoch: 1, voters: before.voters.slice(0, count) } }))
    const words = statements.map((statement) => keys.map((key, i) => ({ member: i + 1, signature: key.sign(recoveryBytes(chain, statement)) })))
    const passes = (which: number, members: (i: number) => boolean): boolean => {
      try {
        verifyRecovery(chain, before, { statement: statements[which]!, signatures: words[which]!.filter((_, i) => members(i)) })
        return true
      } catch (error) {
        if (errorCode(error) !== 'RECOVERY_TOO_FEW') throw error
        return false
      }
    }
    const f = Math.floor((n - 1) / 3)
    let both = 0
    let either = 0
    // Members below f sign both; the bits say which one each of the others signs.
    for (let bits = 0; bits < 2 ** (n - f); bits++) {
      const chose = (i: number): number => (i < f ? 2 : (bits >> (i - f)) & 1)
      const opened = [0, 1].filter((which) => passes(which, (i) => chose(i) === 2 || chose(i) === which)).length
      if (opened === 2) both++
      if (opened > 0) either++
    }
    t.equal(both, 0, `n = ${n}, f = ${f}, quorum ${certificateQuorum(n)}: never both in ${2 ** (n - f)} cases`)
    t.ok(either > 0, 'and one where enough agree')
  }
})

/** A certificate of another block at the same height, which three members signed twice. */
async function forged({ files }: TestCluster, { content }: Certificate): Promise<Certificate> {
  const other = { ...content, block: new Uint8Array(32).fill(0xee) }
  const signatures = await Promise.all([0, 1, 2].map(async (i) => {
    const { folder, passphraseFile } = files.members[i]!
    const { attestation } = await readKeys(join(folder, 'node.json'), 'node', readFileSync(passphraseFile, 'utf8').trim())
    return { node: i + 1, signature: createSigner(attestation).sign(attestationBytes(files.chain, other)) }
  }))
  return { content: other, signatures }
}
