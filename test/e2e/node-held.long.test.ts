// What only the nodes hold survives a departure, a replacement and new node keys, each followed by
// the loss of another node while no custodian runs. The chain asks for only two copies.
import { copyFileSync, existsSync, mkdirSync, readdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { freePorts } from '../../cli/devnet/free-ports.ts'
import { institutionAccount } from '../../client/account.ts'
import { publishDirectory } from '../../client/actions/staff/publish-directory.ts'
import { sendPatientNote } from '../../client/actions/send-patient-note.ts'
import * as stele from '../../client/index.ts'
import { dealings } from '../../contracts/charts/tables.ts'
import { readerOf, readGovernance, readRoster } from '../../contracts/index.ts'
import { awaitedMembers } from '../../contracts/membership/plan.ts'
import { dealingOf } from '../../contracts/search/version-3.ts'
import { readKeys } from '../../keystore/keys.ts'
import { KEYSTORE_TEST_COST as cost } from '../../keystore/keystore.ts'
import { createCard } from '../../keystore/member-card.ts'
import { writeMemberConfigs } from '../../keystore/member-keys.ts'
import { nodesIn, peersFileText } from '../../node/membership/roster.ts'
import { shareDirectory } from '../../node/membership/store-key-handover.ts'
import { storedFor } from '../../node/records/blob-uses.ts'
import { WALK_START, walkStored } from '../../node/records/stored-walk.ts'
import { SearchKeyStore } from '../../node/search/key-store.ts'
import { addressOf } from '../../node/trail/trail.ts'
import { ballotBytes } from '../../primitives/calls/membership.ts'
import { createSigner } from '../../primitives/signature.ts'
import { shareStoreKey } from '../../privacy/packs/share-messages.ts'
import { DETAILS as details } from '../helpers/networks/chart-network.ts'
import { until } from '../helpers/cluster.ts'
import { startCustodianHere } from '../helpers/networks/custodian-here.ts'
import { eventually } from '../helpers/dev.ts'
import { startNodeHere } from '../helpers/networks/node-here.ts'
import { startSearchScene } from '../helpers/scenes/search-scene.ts'
import { startedVaults } from '../helpers/networks/serving-nodes.ts'
import { hurryTasks } from '../helpers/time/short-waits.ts'
import { rowsIn } from '../node/trail/scene.ts'

t.setTimeout(290_000)
hurryTasks(
  t,
  /^the search keys/,
  /^the planned change/,
  /^copies/,
  /^notes/,
  /shares could not be checked/,
)
const exits = []
const scene = await startSearchScene(t, {
  members: 5,
  keepers: 1,
  names: ['a', 'b', 'c', 'd', 'e'].map((letter) => `hospital-${letter}`),
  parameters: { replication: 2 },
  onFatal: ({ code }) => exits.push(code),
})
const { network } = scene
const [{ client: hospital }] = scene.hospitals
const { chain } = hospital
const nodeOf = (id) => network.nodes[id - 1]
const { rules, world } = nodeOf(1).parts
const state = () => readerOf(world.view())
/** A vault never chooses its own node for a further copy. */
const vaultOf = (id) =>
  startedVaults.findLast(({ replicator }) => !replicator.choose(chain.id, [id]).length)
const vaults = new Map([1, 2, 3, 4, 5].map((id) => [id, vaultOf(id)]))
const keyDealing = () => dealingOf(state(), 1)

let custodian = { stop: scene.stopCustodians }
let replacement
const startCustodian = async () => (custodian = await startCustodianHere(nodeOf(1).folder))
t.teardown(() => Promise.all([custodian.stop(), replacement?.halt()]))

async function send(member, call, args) {
  const { folder, passphrase } = nodeOf(member)
  const { sign, seal } = await readKeys(join(folder, 'operator.json'), 'operator', passphrase)
  const account = institutionAccount(chain.id, member, sign, seal)
  await stele.sendAndWait(hospital, { contract: 'membership', call, args }, { account })
}

async function propose(change, isPlanned) {
  const terms = { isPlanned, successor: null }
  await send(1, 'proposeWithTerms', { change, terms, until: BigInt(Date.now() + 600_000) })
  await until(() => readGovernance(state()).open !== null)
  return readGovernance(state()).open
}

async function vote(proposal, members, choice = 'yes') {
  const ballot = { proposal, vote: choice, reason: 'agreed', text: null }
  const voting = members.map(async (member) => {
    const { folder, passphrase } = nodeOf(member)
    const { governance } = await readKeys(join(folder, 'governance.json'), 'governance', passphrase)
    const signature = createSigner(governance).sign(ballotBytes(chain.id, ballot))
    await send(member, 'vote', { ballot, signature })
  })
  await Promise.all(voting)
}

async function newNodeKeys(member, node, addresses) {
  const { folder: from, name, passphrase } = nodeOf(member)
  const out = join(from, `node-${node}`)
  mkdirSync(out)
  const card = await createCard({
    from,
    out,
    renew: 'node',
    member,
    node,
    name,
    addresses,
    passphrase,
    cost,
  })
  return { folder: out, proposed: card.nodes[0] }
}

const untilVoters = (...ids) =>
  until(
    () => `${readRoster(state()).nodes}` === `${ids}` && readGovernance(state()).change === null,
  )

const [doctor, ana] = await Promise.all([
  scene.enrol(1, 'clinician', 'physician'),
  scene.enrol(1, 'patient'),
])
const written = []
async function write() {
  const id = `result-${written.length}`
  const code = { coding: [{ system: 'urn:test', code: 'sugar' }] }
  await scene.importResources(ana, [{ resourceType: 'Observation', id, status: 'final', code }])
  written.push(id)
}

/** A hit's descriptor opens only with the shares and the ciphertext of its pack. */
async function search() {
  const asked = { where: [{ code: 'urn:test|sugar' }], purpose: 'TREAT', details }
  const { hits } = await stele.search(doctor.client, asked)
  return hits.map(({ descriptor }) => descriptor?.id).sort()
}

async function searchWithoutSecond() {
  await network.stopNode(1)
  const found = await search()
  await network.restart(1)
  vaults.set(2, startedVaults.at(-1))
  await until(() => nodeOf(2).parts.network.raft.reachable().length >= 3)
  return found
}

async function storedVersions() {
  const steps = await Array.fromAsync(walkStored(world, WALK_START, new AbortController().signal))
  return steps.flatMap(({ users }) => users.flatMap((user) => storedFor(state(), user, Date.now())))
}

async function fewestCopiesAt(...ids) {
  const counting = (await storedVersions()).map(async ({ blobs: [blob] }) => {
    const held = await Promise.all(ids.map((id) => vaults.get(id).store.has(blob)))
    return held.filter(Boolean).length
  })
  return Math.min(...(await Promise.all(counting)))
}

// The second copy of this write goes to the node that will be replaced.
for (const id of [2, 3, 5]) vaults.get(1).replicator.askLast(id)
await write()
const terms = { grantee: { account: doctor.id }, purposes: ['TREAT'], days: 30 }
const { consent } = await stele.grantConsent(ana.client, terms, ana.tags)
await sendPatientNote(ana.client, { consent, grantee: doctor.id, holder: { name: 'Ana' } })
await publishDirectory(hospital, { add: [{ account: doctor.id, name: 'Dr Rao' }] })
await search()

t.test('a member leaves only once the search keys are dealt to those that stay', async (t) => {
  await vote(await propose({ kind: 'remove', value: { member: 5 } }, true), [1, 2, 3, 4])
  await until(() => rules.members.voters.length === 4)
  t.equal(keyDealing().threshold, 3)
  await custodian.stop()
  await untilVoters(1, 2, 3, 4)
  await network.stopNode(4)
  t.same(await searchWithoutSecond(), written)
})

t.test('a replacement waits until nothing depends on the old node', async (t) => {
  const [rare, erased] = (await rowsIn(world.rows(), 'auditBySubject')).map(addressOf)
  const { sealed } = await vaults.get(4).mailbox.get(rare)
  for (const id of [1, 2, 3]) await vaults.get(id).mailbox.forget(rare)
  // The other nodes have missed this erasure.
  await vaults.get(1).mailbox.delete(erased)
  const detailsAt = async (id) => {
    const { mailbox } = vaults.get(id)
    return [(await mailbox.get(rare))?.sealed, await mailbox.isDeleted(erased)]
  }
  const copying = async () => (await hospital.callSigned('custody_status', {})).copying
  t.equal(await fewestCopiesAt(1, 2, 3), 1)

  const [p2p, ...ports] = await freePorts(3)
  const listen = [`/ip4/127.0.0.1/tcp/${p2p}`]
  const { folder, proposed } = await newNodeKeys(4, 6, listen)
  await vote(
    await propose({ kind: 'replace', value: { member: 4, old: 4, node: proposed } }, true),
    [1, 2, 3],
  )
  await startCustodian()
  await until(() => rules.plan !== undefined && awaitedMembers(state(), rules.plan).length === 0)
  t.equal(await fewestCopiesAt(1, 2, 3), 2)
  for (const id of [1, 2, 3]) t.same(await detailsAt(id), [sealed, true])
  const boxesAt = async (id) => {
    const { data, keys } = nodeOf(id)
    const directory = join(shareDirectory(data, keys.attestation), 'search')
    const store = new SearchKeyStore({ directory }, shareStoreKey(keys.attestation))
    return (await store.boxes(1, keyDealing())).map(({ node }) => node)
  }
  t.same(await Promise.all([1, 2, 3, 4].map(boxesAt)), [[6], [6], [6], []])
  await write()
  t.equal(await fewestCopiesAt(1, 2, 3), 2, 'a write during the wait has a spare copy')
  await until(() => awaitedMembers(state(), rules.plan).length === 0)
  await custodian.stop()

  copyFileSync(join(nodeOf(4).folder, 'passphrase'), join(folder, 'passphrase'))
  writeFileSync(
    join(folder, 'peers.json'),
    peersFileText({ height: world.height, nodes: nodesIn(state()) }),
  )
  const [rpc, admin] = ports.map((port) => ({ host: '127.0.0.1', port }))
  const files = { folder, genesis: network.genesis, peers: 'peers.json' }
  replacement = await startNodeHere(
    writeMemberConfigs({ ...files, member: 4, node: 6, listen, rpc, admin }).config,
  )
  vaults.set(6, startedVaults.at(-1))
  await untilVoters(1, 2, 3, 6)
  await network.stopNode(3)
  t.same(await searchWithoutSecond(), written)
  await eventually(copying, ({ length }) => length === 0)
  t.same(await detailsAt(6), [sealed, true], 'the new node has its own details')
  t.same(readdirSync(join(replacement.data, 'notes')), [stele.toHex(consent)])
  t.not(readdirSync(join(replacement.data, 'directories', 'files')).length, 0)
})

t.test('a node with new keys keeps its shares, and they are dealt again', async (t) => {
  const packs = (await storedVersions())
    .map(({ record }) => record)
    .filter((id) => state().get(dealings, id))
  const current = () => [keyDealing(), ...packs.map((pack) => state().get(dealings, pack).current)]
  async function dealAgain() {
    const before = current()
    await startCustodian()
    await until(() => current().every(({ number }, i) => number > before[i].number))
    await custodian.stop()
  }
  await dealAgain()
  const { data, keys, folder: home } = nodeOf(3)
  const earlier = shareDirectory(data, keys.attestation)
  const isSealed = () => existsSync(join(earlier, 'next-key'))
  const { folder, proposed } = await newNodeKeys(3, 3, nodesIn(state())[2].addresses)
  const change = { kind: 'rotateNode', value: proposed }
  await vote(await propose(change, false), [1, 2, 4])
  await until(() => exits.length > 0)
  t.same([exits, isSealed()], [['NODE_KEYS_ROTATED'], true])
  await network.stopNode(2)
  copyFileSync(join(folder, 'node.json'), join(home, 'node.json'))
  await network.restart(2)
  await until(() => !existsSync(earlier))
  t.same(await searchWithoutSecond(), written)
  await dealAgain()
  t.same(await search(), written)

  const next = await newNodeKeys(2, 2, nodesIn(state())[1].addresses)
  const sealedKey = join(shareDirectory(nodeOf(2).data, nodeOf(2).keys.attestation), 'next-key')
  const rejected = await propose({ kind: 'rotateNode', value: next.proposed }, false)
  await until(() => existsSync(sealedKey))
  await vote(rejected, [3, 4], 'no')
  await t.resolves(
    until(() => !existsSync(sealedKey)),
    'a rejected proposal leaves nothing',
  )
})
