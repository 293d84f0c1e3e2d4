// The queue's recovery beside slow, failing and older nodes, and after another gateway's opening.
import { setImmediate, setTimeout as sleep } from 'node:timers/promises'
import t from 'tap'
import { toIdentity } from '../../../custodian-api/patients/patient-identity.ts'
import { GatewayContext } from '../../../gateway/core/context.ts'
import { QueueCopies } from '../../../gateway/feed/copies/queue-copies.ts'
import { recoverQueue } from '../../../gateway/feed/queue-recovery.ts'
import { BatchApplier, FeedQueue } from '../../../gateway/feed/queue.ts'
import { encodeQueued } from '../../../gateway/feed/queued-message.ts'
import { SteleError } from '../../../primitives/error.ts'
import { noMetrics, silentLogger } from '../../../primitives/ports.ts'
import { startHolders, textOf } from './queue-holders.ts'

t.setTimeout(120_000)

const texts = (messages) => messages.map(({ content }) => textOf(content))
const failWith = (code) => () => Promise.reject(new SteleError({ code, message: 'it fails' }))
const patients = [{ all: toIdentity({ identifiers: [{ system: 'urn:mrn', value: 'M471' }] }) }]
const messageOf = (id) => ({ envelope: { id, heading: {}, patients }, bytes: new Uint8Array(1) })

async function until(isMet) {
  while (!isMet()) await sleep(10)
}

async function leaveQueued(net, contents) {
  const earlier = net.gateway()
  await earlier.open()
  await Promise.all(contents.map((content) => earlier.put(Buffer.from(content))))
  await net.quiet()
}

/** No sender of this gateway queues. An entry of `faults` replaces a method of its node. */
async function begin(t, backlog = []) {
  const context = new GatewayContext(
    {},
    {
      institution: { senders: [], custodian: { findAccounts: async () => [] } },
      logger: silentLogger,
    },
  )
  t.teardown(() => context.stop())
  const net = await startHolders(t)
  await leaveQueued(net, backlog)
  const faults = {}
  const copies = net.gateway({
    callSigned: (name, params) => (faults[name] ?? net.call)(name, params),
  })
  const service = context.service.bind(context)
  context.service = (Service) => (Service === QueueCopies ? copies : service(Service))
  const applied = []
  service(BatchApplier).apply = async ([{ envelope }]) => {
    applied.push(envelope.id)
    return 1
  }
  return { net, faults, copies, context, applied, queue: service(FeedQueue) }
}

await t.test('a slow holder is not asked for what others have delivered', async (t) => {
  const { net, faults, copies } = await begin(t, [...'abcdef'])
  await net.loseMachine(1)
  let requests = 0
  faults.queue_fetch = async (name, params) => {
    if (params.node !== 2) return net.call(name, params)
    requests += 1
    await setImmediate()
    return net.call(name, { ...params, numbers: params.numbers.slice(0, 1) })
  }
  t.same(texts((await copies.open()).messages), [...'abcdef'])
  t.equal(requests, 2, 'once before the fence, and once after it')
})

await t.test('a hospital that never queues fetches nothing, and is not blocked', async (t) => {
  const { net, faults, context } = await begin(t)
  faults.queue_fetch = failWith('RPC_UNAVAILABLE')
  faults.queue_list = async (name, params) => {
    const { holders } = await net.call(name, params)
    return { holders: holders.with(1, { ...holders[1], numbers: ['1', '2'] }) }
  }
  t.same(await recoverQueue(context), [])
  net.set('older', 3, 4)
  t.same(await recoverQueue(context), [])
  delete faults.queue_fetch
  net.set('away', 3, 4)
  t.equal(await recoverQueue(context), 'no sign of a queue')
  for (const code of ['RPC_UNAUTHENTICATED', 'RPC_METHOD_UNKNOWN']) {
    faults.queue_list = failWith(code)
    t.equal(await recoverQueue(context), 'no sign of a queue', code)
  }
})

await t.test('what finishes before or during a reopening does not come back', async (t) => {
  const { net, faults, copies } = await begin(t, [...'abc'])
  const [a, b] = (await copies.open()).messages
  await net.gateway().open()
  t.notOk(await copies.destroy([a.number]))
  faults.queue_settle = async (name, params) => {
    delete faults.queue_settle
    t.notOk(await copies.destroy([b.number]))
    return net.call(name, params)
  }
  t.same(texts((await copies.open()).messages), ['c'])
  await copies.retry()
  for (const member of [1, 2, 3, 4]) t.same(await net.heldAt(member), ['c'])
})

await t.test("a lane waits for the own node's record, but not for the others", async (t) => {
  const { net, faults, queue, applied } = await begin(t, [1, 2].map(messageOf).map(encodeQueued))
  faults.queue_settle = (name, params) =>
    params.isFirst ? net.call(name, params) : failWith('RPC_UNAVAILABLE')()
  queue.start(noMetrics)
  await until(() => queue.status().waitsFor !== undefined || applied.length === 2)
  t.same(applied, [1])
  net.set('away', 3, 4)
  delete faults.queue_settle
  await until(() => queue.status().queued === 0)
  t.same([applied, await net.heldAt(1)], [[1, 2], []])
})

await t.test('a backlog that was seen holds writes back, whatever fails next', async (t) => {
  for (const method of ['queue_settle', 'queue_fetch']) {
    const { faults, context } = await begin(t, ['a'])
    for (const failing of [method, 'queue_list']) {
      faults[failing] = failWith('RPC_UNAUTHENTICATED')
      await t.rejects(recoverQueue(context), { status: 503 }, failing)
      delete faults[failing]
    }
    t.same(texts(await recoverQueue(context)), ['a'])
  }
})

await t.test('older nodes are a gap after a rollback, but not in an upgrade', async (t) => {
  const { net, faults, copies } = await begin(t)
  net.set('older', 3, 4)
  await leaveQueued(net, ['refused'])
  await net.loseMachine(1)
  t.same(await copies.open(), { kind: 'open', messages: [] })
  net.set('up', 3)
  await leaveQueued(net, ['a'])
  await net.loseMachine(1)
  net.set('older', 3)
  t.same((await copies.open()).gap, { lost: [], isTailUnknown: true, silent: [3, 4] })
  net.set('away', 3)
  t.same(texts((await copies.open()).messages), ['a'])
  faults.queue_list = failWith('RPC_METHOD_UNKNOWN')
  t.same([(await copies.open()).kind, copies.isOpen], ['unreachable', false])
})

await t.test('a gateway without a lease is blocked until it has reopened', async (t) => {
  const { net, faults, queue, applied } = await begin(t)
  queue.start(noMetrics)
  await until(() => queue.status().isRecovered)
  // The first round closes the queue at its creation, and the second supersedes its writer.
  for (const id of [1, 2]) {
    await leaveQueued(net, [encodeQueued(messageOf(id))])
    t.equal(await queue.add(messageOf(0)), false)
    const gate = Promise.withResolvers()
    faults.queue_list = (name, params) => gate.promise.then(() => net.call(name, params))
    await until(() => !queue.status().isRecovered)
    gate.resolve()
    await until(() => queue.status().isRecovered && queue.status().queued === 0)
  }
  t.same(applied, [1, 2])
})
