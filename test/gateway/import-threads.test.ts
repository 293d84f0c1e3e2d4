// What a thread of a bulk import shares with the main thread. Both ends run here, over a real channel.
import { setImmediate } from 'node:timers/promises'
import { MessageChannel } from 'node:worker_threads'
import t from 'tap'
import { GatewayContext } from '../../gateway/core/context.ts'
import { Refusal } from '../../gateway/core/refusal.ts'
import { Aliases } from '../../gateway/fhir/aliases.ts'
import { ThreadContext } from '../../gateway/fhir/import/thread-context.ts'
import { revive, ThreadHost } from '../../gateway/fhir/import/thread-host.ts'
import { WriteGroups } from '../../gateway/fhir/write/groups.ts'
import { Journal } from '../../gateway/fhir/write/journal.ts'
import { Peer } from '../../host/thread.ts'
import { SteleError } from '../../primitives/error.ts'

t.setTimeout(0)

function connect(t, serves) {
  const { port1, port2 } = new MessageChannel()
  t.teardown(() => port1.close())
  return [new Peer(port1, { revive }), new Peer(port2, { serves })][0]
}

function setUp(t) {
  const config = { dataDir: t.testdir(), file: (path) => path }
  const main = new GatewayContext(config, { masterKey: new Uint8Array(32) })
  const host = new ThreadHost(main, {})
  return { main, host, thread: new ThreadContext({}, {}, connect(t, host), []) }
}

const never = () => new Promise(() => {})
const entered = (enter) => new Promise((resolve) => void enter(() => (resolve(), never())))

t.test('a lock excludes the other thread, also after a failure', async (t) => {
  const { main, thread } = setUp(t)
  let count = 0
  const add = async (n) => {
    const before = count
    await setImmediate()
    count = before + 1
    if (n % 3 === 0) throw new Error(`failure ${n}`)
    return n
  }
  const all = await Promise.allSettled(
    Array.from({ length: 200 }, (_, n) => (n % 4 ? thread : main).locks.run('k', () => add(n))),
  )
  t.equal(count, 200)
  t.same(
    all.slice(1, 4).map(({ value, reason }) => value ?? reason.message),
    [1, 2, 'failure 3'],
  )
})

t.test('a thread that ends frees its locks, and the journal keeps what it began', async (t) => {
  const { main, host, thread } = setUp(t)
  const kept = async () =>
    (await Array.fromAsync((await main.store('transactions')).entries()))
      .map(([, { charts }]) => charts[0].resources[0].text)
      .sort()
  const cover = (text, task) =>
    thread.service(Journal).cover([{ resources: [{ bytes: Buffer.from(text) }] }], task)
  t.same(await cover('done', kept), ['done'])
  await t.rejects(
    cover('failed', () => Promise.reject(new Error('lost'))),
    /lost/,
  )
  await entered((task) => cover('begun', task))
  await entered((task) => thread.locks.run('held', task))
  const waiting = host.lock('held')
  await host.abandon()
  await waiting
  t.equal(await main.locks.run('held', async () => 'free'), 'free')
  t.same(await kept(), ['begun', 'failed'])
  await t.rejects(host.setAll([]), /did not finish/)
})

t.test('a thread has no other state of the gateway', async (t) => {
  const { thread } = setUp(t)
  for (const use of [
    () => thread.store('aliases'),
    () => thread.secret('mismatches'),
    () => thread.service(WriteGroups),
    () => thread.service(Aliases).reader,
  ])
    t.throws(use, /needs the main thread/)
})

t.test('an error keeps what the gateway decides by', async (t) => {
  const errors = [
    new Refusal(409, 'PATIENT_MISMATCH', 'no', { fields: ['name'] }),
    new SteleError({ code: 'CLIENT_UNREACHABLE', message: 'away', retryable: true }),
    Object.assign(new Error('full'), { code: 'ENOSPC' }),
    new SteleError({ code: 'ODD', message: 'odd', details: { never } }),
  ]
  const peer = connect(t, { fail: (at) => Promise.reject(errors[at]) })
  const got = await Promise.all(errors.map((_, at) => peer.call('fail', at).catch((each) => each)))
  const factsOf = (error) => [error.constructor, error.message, { ...error }]
  t.strictSame(got.slice(0, 3).map(factsOf), errors.slice(0, 3).map(factsOf))
  t.match(got[3].message, 'could not be passed')
})
