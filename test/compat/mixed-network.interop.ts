// Goal: nodes of the last release and of this checkout commit blocks together, under a leader of either.
import { randomBytes } from 'node:crypto'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import t from 'tap'
import * as sdk from '../../client/index.ts'
import { provenAccounts } from '../../client/proven-rows.ts'
import { STELE_VERSION } from '../../host/version.ts'
import { readGenesis, readKeys } from '../../main/sdk/node.ts'
import { hex } from './fixture.ts'
import { CUSTODIAN_CONFIG, MEMBERS, Stele, waitUntil, waitUntilReady } from './network.ts'
import { THIS_CHECKOUT, type Release } from './release.ts'
import { createReleasedNetwork } from './released-hospital.ts'
import { testAnsweringKeeper, testSilentKeeper } from './released-keeper.ts'
import { hasRelease, installRelease, LAST_RELEASE, RELEASE_ABSENT } from './released.ts'

/** By node number. With four nodes, every quorum has both versions. */
const NODES = { released: [1, 2], current: [3, 4] }
/** A restart of the leader passes the lead to the other version more often than not. */
const ELECTIONS_MAX = 30

const READER_CUSTODIAN = `${MEMBERS[2]}/custodian.yaml`

const configOf = (node) => `${MEMBERS[node - 1]}/config.yaml`
const seed = () => new Uint8Array(randomBytes(32))

/** Starts a new network of the release, and upgrades two of its nodes. */
async function startMixedNetwork(t, release: Release) {
  const checkout = await installRelease(release)
  const folder = mkdtempSync(join(tmpdir(), 'stele-mixed-'))
  const released = new Stele(checkout, folder)
  const current = new Stele(THIS_CHECKOUT, folder)
  const clients = new Map()
  t.teardown(async () => {
    await Promise.all([...clients.values()].map(({ transport }) => transport.close()))
    await Promise.all([released.stop(), current.stop()])
    rmSync(folder, { recursive: true })
  })
  await createReleasedNetwork(checkout, folder, [...MEMBERS])
  const addresses = await released.startNetwork()

  const chain = sdk.chainFromGenesis(readGenesis(join(folder, 'genesis.json')))
  const passphrase = readFileSync(join(folder, MEMBERS[0], 'passphrase'), 'utf8').trim()
  const keys = await readKeys(join(folder, MEMBERS[0], 'operator.json'), 'operator', passphrase)
  const account = sdk.institutionAccount(chain.id, 1, keys.sign, keys.seal)
  for (const [at, { rpc }] of addresses.entries())
    clients.set(at + 1, sdk.createClient({ transport: sdk.http(rpc), chain, account }))

  const programOf = (node) => (NODES.released.includes(node) ? released : current)
  async function start(node) {
    const { metrics } = await programOf(node).start('start', configOf(node))
    await waitUntilReady(metrics)
  }
  await released.stop(NODES.current.map(configOf))
  await Promise.all(NODES.current.map(start))
  current.configure(READER_CUSTODIAN, { rpc: addresses[2].rpc })
  await current.start('custodian', READER_CUSTODIAN)
  return {
    folder,
    clients,
    start,
    stop: (node) => programOf(node).stop([configOf(node)]),
    stopCustodians: () =>
      Promise.all([released.stop([CUSTODIAN_CONFIG]), current.stop([READER_CUSTODIAN])]),
  }
}

/** Enrols an account through this node. Returns it with the proposer of its final block. */
async function write(client) {
  const keys = sdk.keysFromSeeds(seed(), seed())
  const { account, receipt } = await sdk.enrolAccount(client, { kind: 'patient', keys })
  const { summary } = await sdk.getBlock(client, { height: receipt.height })
  return { account, height: receipt.height, proposer: summary.proposer }
}

/** Writes through every node, until nodes of `leaders` have proposed all the blocks of one round. */
async function writeUnder(leaders, { clients, start, stop }) {
  const writes = []
  for (let elections = 0; elections < ELECTIONS_MAX; elections++) {
    const round = await Promise.all([...clients.values()].map(write))
    writes.push(...round)
    const other = round.find(({ proposer }) => !leaders.includes(proposer))
    if (other === undefined) return writes
    // The other node of the leader's version is away meanwhile, or the two could pass the lead back and forth.
    const twins = [...clients.keys()].filter(
      (node) => !leaders.includes(node) && node !== other.proposer,
    )
    for (const node of [...twins, other.proposer]) await stop(node)
    await Promise.all(twins.map(start))
    // The stopped node misses this block, and must fetch it from its successor.
    writes.push(await write(clients.get(leaders[0])))
    await start(other.proposer)
  }
  throw new Error(`none of the nodes ${leaders.join(' and ')} became the leader`)
}

t.setTimeout(0)
const options = { timeout: 800_000, skip: !hasRelease() && RELEASE_ABSENT }

t.test(`nodes of ${LAST_RELEASE} and of this checkout form one network`, options, async (t) => {
  const network = await startMixedNetwork(t, LAST_RELEASE)
  for (const [node, client] of network.clients) {
    const { software } = (await client.call('node_info', {})).versions
    t.equal(software === STELE_VERSION, NODES.current.includes(node), `node ${node}: ${software}`)
  }

  await t.test('a released keeper answers the questions of a reader', options, (t) =>
    testAnsweringKeeper(t, network.folder),
  )
  await network.stopCustodians()

  const writes = []
  // The last turn makes sure that the lead has passed in both directions.
  for (const leaders of [NODES.released, NODES.current, NODES.released])
    writes.push(...(await writeUnder(leaders, network)))

  const accounts = writes.map(({ account }) => account)
  const height = Math.max(...writes.map((each) => each.height))
  const hashes = new Set()
  for (const [node, client] of network.clients) {
    await waitUntil(
      'the last block',
      async () => (await sdk.getHead(client)).final.height >= height,
    )
    hashes.add((await sdk.getBlock(client, { height })).summary.hash)
    const found = await provenAccounts(client, accounts)
    const lost = accounts.map(hex).filter((id) => found.get(id) === undefined)
    t.strictSame(lost, [], `node ${node} proves every write`)
  }
  t.equal(hashes.size, 1, 'all nodes have the same last block')
})

t.test('a reader lists the chart of a keeper on release 0.5.0', options, async (t) => {
  const { folder } = await startMixedNetwork(t, '664b2f58')
  await testSilentKeeper(t, folder)
})
