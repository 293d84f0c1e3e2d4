// What probes, the status, metrics and subscribers say while members half work, and how an
// operator moves the lead. Nodes 1 to 3 run in this process. Node 4 is a process, and takes signals.
import { once } from 'node:events'
import { readFileSync, writeFileSync } from 'node:fs'
import { connect, createServer } from 'node:net'
import { join } from 'node:path'
import t from 'tap'
import { startNode } from '../../cli/devnet/dev-network.ts'
import { watchHeaders } from '../../client/actions/watch.ts'
import { chainFromGenesis } from '../../client/chain.ts'
import { createClient } from '../../client/create-client.ts'
import { NetworkMonitor } from '../../client/portal/network-monitor.ts'
import { fallback } from '../../client/transports/fallback.ts'
import { webSocket } from '../../client/transports/web-socket.ts'
import { setYamlValue } from '../../host/yaml-writer.ts'
import { loadConfig } from '../../node/config/config.ts'
import { toHex } from '../../primitives/bytes.ts'
import { silentLogger } from '../../primitives/ports.ts'
import { nodeFileSystem } from '../../state/fs/node-file-system.ts'
import { enrolmentOf } from '../helpers/calls.ts'
import { until } from '../helpers/cluster.ts'
import { CommandLine } from '../helpers/command-lines.ts'
import { callRpc, eventually, institutionsOf } from '../helpers/dev.ts'
import { testDirectory } from '../helpers/directory.ts'
import { startNodeHere } from '../helpers/networks/node-here.ts'
import { createQuietNetwork } from '../helpers/networks/quiet-network.ts'

t.setTimeout(0)
const SLOW = { timeout: 300_000 }
const consensus = { tickMs: 100, electionTicks: 10 }
const directory = testDirectory(t)
const { members, chain, genesis } = await createQuietNetwork(directory, 4)

/** Node 1's disk. Its syncs wait while `hang` is set. */
let hang
const fileSystem = {
  ...nodeFileSystem,
  async open(path, mode) {
    const file = await nodeFileSystem.open(path, mode)
    return { ...file, sync: () => Promise.resolve(hang?.promise).then(file.sync) }
  },
}
function mendDisk() {
  hang?.resolve()
  hang = undefined
}

/** All links go through relays. `cut` holds the broken ones, each as the lower node and the higher. */
let cut = []
const sockets = new Map()
async function route(from, to) {
  const link = [from, to].sort().join('-')
  const port = Number(
    loadConfig(members[to - 1].config)
      .p2p.listen[0].split('/')
      .at(-1),
  )
  const server = createServer((near) => {
    if (cut.includes(link)) return near.destroy()
    const far = connect(port, '127.0.0.1')
    const end = () => [near, far].forEach((each) => each.destroy())
    for (const each of [near, far]) each.setNoDelay().on('error', end).on('close', end)
    sockets.set(near, link)
    near.pipe(far).pipe(near)
  })
  await once(server.listen(0, '127.0.0.1').unref(), 'listening')
  return `${to}=/ip4/127.0.0.1/tcp/${server.address().port}`
}
function cutLinks(...links) {
  cut = links
  for (const [socket, link] of sockets) if (cut.includes(link)) socket.destroy()
}

for (const { member, config } of members) {
  const peers = [1, 2, 3, 4].filter((peer) => peer !== member)
  await setYamlValue(
    config,
    ['p2p', 'routes'],
    await Promise.all(peers.map((to) => route(member, to))),
  )
  await setYamlValue(config, ['consensus'], consensus)
}
const nodes = await Promise.all(
  members.map(async ({ member, name, config, folder }) => {
    if (member === 4) return startNode(member, name, directory)
    const overrides = { consensus, ...(member === 1 && { fileSystem }) }
    const node = await startNodeHere(config, silentLogger, undefined, undefined, overrides)
    return { ...node, id: member, name, folder }
  }),
)
const [one, two, three, four] = nodes
const institutions = await institutionsOf(chain, nodes)
const commandLine = new CommandLine(directory)
t.teardown(async () => {
  await Promise.all([four.child.stop(), commandLine.stop()])
  await Promise.all([one, two, three].map((node) => node.halt()))
})

const stele = (...args) => commandLine.run(...args)
const statusAt = (node, ...flags) => stele('status', '--cluster', '--rpc', node.rpc, ...flags)
const statusSays = (node, pattern) =>
  eventually(
    () => statusAt(node),
    ({ stdout }) => pattern.test(stdout),
  )
const allWell = () =>
  eventually(
    () => statusAt(two),
    ({ code }) => code === 0,
  )
async function get({ metrics }, path) {
  const response = await fetch(metrics + path)
  return `${response.status} ${await response.text()}`
}
const probeSays = (node, pattern) =>
  eventually(
    () => get(node, '/readyz'),
    (text) => pattern.test(text),
  )
async function metric(node, name) {
  const lines = (await get(node, '/metrics')).split('\n')
  return Number(lines.find((line) => line.startsWith(`${name} `))?.split(' ')[1])
}
function write(node, wait = 'final') {
  const { transaction } = enrolmentOf(chain, institutions[node.id - 1])
  const params = { transaction: toHex(transaction.bytes), wait }
  return eventually(
    () => callRpc(node.rpc, 'tx_send', params),
    ({ final }) => final || wait !== 'final',
  )
}
const leaderNow = () =>
  eventually(
    () => callRpc(two.rpc, 'node_info'),
    ({ leader }) => leader !== null,
  ).then(({ leader }) => nodes[leader - 1])
const makeLead = ({ id }) =>
  eventually(async () => {
    const leader = await leaderNow()
    if (leader === four) await stepDown(four)
    else if (leader.id !== id) await leader.parts.driver.handOver(id)
    return leader.id === id
  }, Boolean)
const stepDown = ({ folder }, ...flags) => stele('node', 'step-down', '--dir', folder, ...flags)

function clientOf(t, ...asked) {
  const transports = asked.map(({ rpc }) => webSocket(`${rpc.replace('http', 'ws')}/ws`))
  const transport = transports.length === 1 ? transports[0] : fallback(transports)
  t.teardown(() => transport.close())
  return createClient({ chain: chainFromGenesis(genesis), transport })
}
async function watch(t, ...asked) {
  const seen = { heights: [], stale: [] }
  await watchHeaders(clientOf(t, ...asked), {
    onEvent: ({ height }) => seen.heights.push(height),
    onStale: (isStale) => seen.stale.push(isStale),
    onError: (error) => t.error(error),
  })
  return seen
}

t.test('an operator makes her own node give up the lead', SLOW, async (t) => {
  t.match(await allWell(), {
    stdout: /4 of 4 reachable · 2 more failures would stop writes and reads/,
  })
  await makeLead(three)
  await write(three)
  const moved = await stepDown(three, '--json')
  t.match(moved, { code: 0 })
  const { outcome, leader } = JSON.parse(moved.stdout)
  t.equal(outcome, 'moved')
  t.not(leader.node, 3)
  t.equal(leader.name, members[leader.node - 1].name)
  const again = /^node 3 does not lead; node [124] \(.+\) leads in term \d+$/m
  t.match(await stepDown(three), { code: 0, stdout: again }, 'it is safe to repeat')
  t.ok(await write(three), 'the node keeps running')

  const foreign = join(two.folder, 'foreign.yaml')
  writeFileSync(foreign, readFileSync(join(two.folder, 'custodian.yaml')))
  await setYamlValue(foreign, ['rpc'], nodes[leader.node === 2 ? 0 : leader.node - 1].rpc)
  const refused = await stele('node', 'step-down', '--config', foreign)
  t.match(refused, { code: 1, stderr: /RPC_FORBIDDEN/ }, "but not another member's node")
})

t.test('SIGHUP changes the log level and the wish not to lead', SLOW, async (t) => {
  const { config } = members[3]
  const logSays = (pattern) =>
    until(() => pattern.test(readFileSync(join(four.folder, 'node.log'), 'utf8')))
  const isReluctant = () => two.parts.leadership.reportOf(4)?.isReluctant
  await eventually(async () => {
    const leader = await leaderNow()
    if (leader !== four) await leader.parts.driver.handOver(4)
    return leader === four
  }, Boolean)
  await setYamlValue(config, ['log', 'level'], 'debug')
  await setYamlValue(config, ['consensus', 'preferNotToLead'], true)
  four.child.process.kill('SIGHUP')
  await logSays(/"logLevel":"debug","preferNotToLead":true,"msg":"settings reloaded"/)
  await logSays(/"cause":"preference"/)
  t.pass('the node hands the lead over')

  await setYamlValue(config, ['log', 'level'], 'loud')
  four.child.process.kill('SIGHUP')
  await logSays(/CONFIG_INVALID.*settings not reloaded/)
  await t.rejects(callRpc(four.rpc, 'chain_block', { height: 1_000_000 }))
  await logSays(/"level":20.*"method":"chain_block".*call refused/)
  await t.rejects(callRpc(four.rpc, 'Ana Silva'))
  await logSays(/"method":"unknown".*RPC_METHOD_UNKNOWN/)
  t.equal(isReluctant(), true, 'an invalid file changes nothing, and the RPC server logs at debug')
})

t.test('a node whose disk hangs is not ready, and is not counted', SLOW, async (t) => {
  await makeLead(two)
  await allWell()
  const subscriber = await watch(t, one)
  hang = Promise.withResolvers()
  await write(two)
  await probeSays(
    one,
    /^503 [^]*\[-\]progress stores nothing: a sync of its ledger has hung for \d+ s/,
  )
  t.match(await stele('status', '--rpc', one.rpc), { stdout: /^not ready .*progress/m })
  t.equal(await metric(one, 'stele_storage_ok'), 0)
  t.ok((await metric(one, 'stele_ledger_sync_pending_seconds')) > 0)
  t.ok((await metric(two, 'stele_ledger_sync_duration_seconds_count')) > 0)
  t.equal(await metric(two, 'stele_storage_ok'), 1)
  const leader = await leaderNow()
  t.ok((await metric(leader, 'stele_raft_follower_lag_entries{follower="1"}')) > 0)
  for (const node of [two, three, four]) await probeSays(node, /^200 /)
  await until(() => subscriber.stale.at(-1) === true)
  t.equal((await clientOf(t, one).call('chain_head', {})).asOf.stale, true)

  const margin =
    /^1 .*stores nothing[^]*4 of 4 reachable, 3 working · 1 more failure would stop writes and reads/m
  for (const node of [two, one]) t.equal((await statusSays(node, margin)).code, 5)
  const view = await eventually(
    () => new NetworkMonitor(clientOf(t, two)).measure(AbortSignal.timeout(30_000)),
    ({ status }) => status.quorum.working === 3,
  )
  t.strictSame(view.spare, { writing: 0, reading: 0 }, "the portal's margin")
  t.equal(view.status.quorum.failuresLeft, 0, 'the field that older programs read')
})

t.test('one more failure halts the network, and the others show that', SLOW, async (t) => {
  t.teardown(() => {
    four.child.process.kill('SIGCONT')
    mendDisk()
  })
  await makeLead(two)
  four.child.process.kill('SIGSTOP')
  await write(two, 'none')
  const halted =
    /^2 .*commits nothing, although a valid[^]*no quorum: 3 of 4 nodes reachable, 2 working/m
  t.equal((await statusSays(two, halted)).code, 3)
  t.ok((await metric(two, 'stele_mempool_oldest_waiting_seconds')) >= 10)
  t.match(await get(two, '/readyz'), /^503 [^]*quorum-writes/)
  t.match(await stepDown(two), {
    code: 3,
    stdout: /still leads, because no other is up|knows no leader/,
  })
})

t.test('a broken link is named, and makes no node unready', SLOW, async (t) => {
  await allWell()
  t.equal(await metric(one, 'stele_storage_ok'), 1, 'the disk works again')
  await makeLead(two)
  cutLinks('1-2')
  const named =
    /^1 .*no working link to node 2[^]*^2 .*no working link to node 1[^]*1 more failure would stop writes/m
  t.equal((await statusSays(three, named)).code, 5)
  await write(one)
  for (const node of nodes) await probeSays(node, /^200 /)
})

t.test('with two broken links, no node says that writes have stopped', SLOW, async (t) => {
  t.teardown(() => cutLinks())
  cutLinks()
  await allWell()
  await makeLead(two)
  cutLinks('1-2', '3-4')
  await statusSays(three, /^1 .*follows the leader only through/m)
  await write(one)
  for (const node of nodes) {
    const { stdout } = await eventually(
      () => statusAt(node),
      ({ code }) => code === 5,
    )
    t.match(stdout, /3 of 4 reachable.* · 1 more failure would stop writes and reads/)
    // Peers vouch for node 1 until its next report tells them that it has lost the leader.
    const settled = await statusSays(
      node,
      /3 of 4 reachable · 1 more failure would stop writes and/,
    )
    t.equal(settled.code, 5)
  }
  t.match(await stepDown(one), { code: 0, stdout: /^node 1 does not lead; node 2 \(/ })
})

t.test('a subscriber at a node that is cut off learns that it is stale', SLOW, async (t) => {
  await eventually(
    () => callRpc(one.rpc, 'node_info'),
    ({ asOf }) => asOf.stale === undefined,
  )
  const alone = await watch(t, one)
  const withOthers = await watch(t, one, three)
  cutLinks('1-2', '1-3', '1-4')
  await until(() => alone.stale.at(-1) === true)
  const late = await watch(t, one)
  await until(() => late.stale.at(-1) === true)
  const { height } = await write(three)
  await until(() => withOthers.heights.includes(height))
  t.equal(withOthers.stale.at(-1), false, 'with several nodes, it has moved to a fresh one')
  t.notOk(alone.heights.includes(height))

  cutLinks()
  await until(() => alone.stale.at(-1) === false && alone.heights.includes(height))
  t.pass('with one node, it learns when that is fresh again')
})
