// Goal: a leader that half works is replaced, a good one is not, and every node logs the cause.
// Method: four whole nodes in this process, with one fault after another.
import { Worker } from 'node:worker_threads'
import t from 'tap'
import { PATIENCE } from '../../../consensus/leadership/patience.ts'
import { bytesToText } from '../../../primitives/bytes.ts'
import { nodeFileSystem } from '../../../state/fs/node-file-system.ts'
import { createCluster, lead, until } from '../../helpers/cluster.ts'
import { testDirectory } from '../../helpers/directory.ts'
import { keepingLogger } from '../../helpers/log-lines.ts'
import { override } from '../../helpers/time/short-waits.ts'

t.setTimeout(600_000)

const ALL = [0, 1, 2, 3]
const logs = ALL.map(() => keepingLogger())
/** By node, what its syncs wait for. */
const syncGates = []

function gatedFileSystem(i) {
  const open = async (...args) => {
    const file = await nodeFileSystem.open(...args)
    const sync = file.sync.bind(file)
    return Object.assign(file, { sync: async () => sync(await syncGates[i]) })
  }
  return { ...nodeFileSystem, open }
}

const cluster = await createCluster(testDirectory(t), 4, {
  consensus: { tickMs: 100, electionTicks: 10 },
  loggerOf: (i) => logs[i].logger,
  fileSystemOf: gatedFileSystem,
})
t.teardown(() => cluster.stop())
await Promise.all(ALL.map((i) => cluster.startNode(i)))

const partsOf = (i) => cluster.nodes[i].parts
const others = (i) => ALL.filter((each) => each !== i)
const lastChange = (i) => logs[i].lines.findLast(({ phrase }) => phrase === 'the leader changed')
const causesAfter = (term, i) =>
  logs[i].lines
    .filter(({ phrase, fields }) => phrase === 'the leader changed' && fields.term > term)
    .map(({ fields }) => fields.cause)

/** Starts all nodes again, so that none remembers an earlier case, and makes node `i` the leader. */
async function begin(i) {
  await Promise.all(ALL.map((each) => cluster.stopNode(each)))
  await Promise.all(ALL.map((each) => cluster.startNode(each)))
  await until(() =>
    ALL.every((a) =>
      others(a).every((b) => partsOf(a).leadership.reportOf(b + 1)?.reaches.length === 3),
    ),
  )
  await lead(cluster, i)
  await until(() => ALL.every((each) => partsOf(each).driver.leader === i + 1))
  return partsOf(i).driver.status.term
}

/** Sends a transaction of member `i` to its own node, and resolves once it is final there. */
async function write(i, transaction = cluster.enrolment(i)) {
  const { admission, relay, driver, store } = partsOf(i)
  await admission.admit(transaction.bytes)
  relay.relay(transaction)
  driver.kick()
  await until(() => (store.locate(transaction.id)?.height ?? Infinity) <= store.finalHeight)
}

/** Makes node `i` leave the transactions of member `victim` out of its blocks. */
function omit(i, victim) {
  const { mempool } = partsOf(i)
  const peek = mempool.peek.bind(mempool)
  const { account } = cluster.enrolment(victim).body
  mempool.peek = (...limits) =>
    [...peek(...limits)].filter(({ body }) => Buffer.compare(body.account, account) !== 0)
}

/** Resolves once node `i` has looked at the leader so many more times. */
async function looks(i, count) {
  const { mempool } = partsOf(i)
  const pending = mempool.pending.bind(mempool)
  let left = count
  mempool.pending = () => pending(left--)
  await until(() => left <= 0)
  mempool.pending = pending
}

t.test(
  'a leader whose disk hangs hands over, and declines the lead until it is well',
  async (t) => {
    const term = await begin(0)
    const gate = Promise.withResolvers()
    t.teardown(gate.resolve)
    syncGates[0] = gate.promise
    await write(1)
    await until(() => others(0).every((i) => lastChange(i).fields.term > term))
    for (const i of others(0)) t.equal(causesAfter(term, i)[0], 'ledgerStalled')
    t.equal(partsOf(0).leadership.stalls[0].part, 'ledger')
    await Promise.all(others(0).map((i) => write(i)))
    const timeoutNow = { type: 'timeoutNow', from: 2, to: 1, term }
    t.notOk(partsOf(0).leadership.admits(timeoutNow, term))
    gate.resolve()
    await until(() => partsOf(0).leadership.stalls.length === 0)
    t.ok(partsOf(0).leadership.admits(timeoutNow, term))
    await write(0)
  },
)

t.test('a leader whose signature thread is stuck hands over', async (t) => {
  // The followers' complaints are due at the same look, and would sometimes move the lead first.
  override(t, PATIENCE, { inclusion: 10 * PATIENCE.inclusion })
  const term = await begin(0)
  // The first thread that gets a batch is the leader's, and it never sees one.
  const { postMessage } = Worker.prototype
  let stuck
  Worker.prototype.postMessage = function (...args) {
    stuck ??= this
    if (this !== stuck) postMessage.apply(this, args)
  }
  t.teardown(() => (Worker.prototype.postMessage = postMessage))
  const item = {
    publicKey: new Uint8Array(32),
    message: new Uint8Array(1),
    signature: new Uint8Array(64),
  }
  const held = partsOf(0)
    .verifier.verifyUnseen([item, item, item], true)
    .catch(({ code }) => code)
  await until(() => stuck !== undefined)
  await Promise.all(others(0).flatMap((i) => Array.from({ length: 10 }, () => write(i))))
  await until(() => lastChange(1).fields.term > term)
  t.equal(causesAfter(term, 1)[0], 'signaturesStalled')
  await cluster.stopNode(0)
  t.equal(await held, 'NODE_STOPPING')
})

t.test('nobody complains of a transaction whose account is throttled', async (t) => {
  const term = await begin(0)
  const transaction = cluster.enrolment(1)
  // It reached two followers just before an earlier transaction had its account throttled.
  for (const i of [1, 2]) await partsOf(i).admission.admit(transaction.bytes)
  const scope = bytesToText(transaction.body.account)
  for (const i of ALL)
    for (let count = 0; count < 6; count++) partsOf(i).throttle.penalise(scope, '', 'TX_ABORTED')
  await looks(1, PATIENCE.inclusion + 4)
  t.same(causesAfter(term, 1), [])
})

t.test('one complaint changes nothing, and several make the leader hand over', async (t) => {
  const term = await begin(0)
  omit(0, 1)
  const unheard = cluster.enrolment(1)
  const { relay, admission } = partsOf(1)
  relay.stop()
  await admission.admit(unheard.bytes)
  await until(() => partsOf(0).leadership.reportOf(2)?.complains === true)
  await looks(0, 5)
  t.same(causesAfter(term, 0), [])
  t.ok(partsOf(1).leadership.oldestWaitingMs >= 4_000)
  await write(2, unheard)
  for (const i of [0, 2]) t.equal(causesAfter(term, i)[0], 'complaints')
})

t.test('followers replace a leader that heeds no complaint', async (t) => {
  const term = await begin(0)
  omit(0, 1)
  // Like a node of an older release, it announces no reports and sends none.
  partsOf(0).leadership.stop()
  for (const i of others(0)) {
    const { reports } = partsOf(i)
    const isKnownTo = reports.isKnownTo.bind(reports)
    reports.isKnownTo = (node) => node !== 1 && isKnownTo(node)
  }
  await write(1)
  t.equal(causesAfter(term, 1)[0], 'complaints')
  t.ok(
    others(0).some((i) =>
      logs[i].lines.some(({ phrase }) => phrase.includes('ignores the leader')),
    ),
  )
  await write(0)
})

t.test('the lead moves to a node that reaches everybody, and stays there', async (t) => {
  const term = await begin(0)
  const { raft } = partsOf(1).network
  const send = raft.send.bind(raft)
  raft.send = (to, ...rest) => to === 1 || send(to, ...rest)
  await until(() => lastChange(2).fields.term > term)
  t.same([partsOf(0).leadership.unreached, partsOf(1).leadership.unreached], [[2], [1]])
  await Promise.all(ALL.map((i) => write(i)))
  await looks(2, 8)
  t.same(causesAfter(term, 2), ['links'])
})

t.test('a node that prefers not to lead leads only if no other will', async (t) => {
  const term = await begin(0)
  for (const i of ALL) partsOf(i).leadership.prefersNotToLead = i !== 0
  await until(() => others(0).every((i) => partsOf(0).leadership.reportOf(i + 1)?.isReluctant))
  partsOf(0).leadership.prefersNotToLead = true
  await looks(0, 3)
  t.same(causesAfter(term, 0), [])
  partsOf(3).leadership.prefersNotToLead = false
  await until(() => ALL.every((i) => partsOf(i).driver.leader === 4))
  t.same(causesAfter(term, 1), ['preference'])
  await Promise.all(ALL.map((i) => write(i)))
  // Its stop takes long enough for its reluctant successor to look for a willing node again.
  const { driver } = partsOf(3)
  const handOver = driver.handOver.bind(driver)
  driver.handOver = async (to) => {
    const hasMoved = await handOver(to)
    await looks(0, 3)
    return hasMoved
  }
  await cluster.stopNode(3)
  await write(1)
  t.same(causesAfter(term, 1), ['preference', 'stopping'])
})
