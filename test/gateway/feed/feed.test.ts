// The order of held messages, and the senders' statistics.
import { setImmediate } from 'node:timers/promises'
import * as fc from 'fast-check'
import t from 'tap'
import { toIdentity } from '../../../custodian-api/patients/patient-identity.ts'
import { mayMerge } from '../../../gateway/auth/may-merge.ts'
import { Scopes } from '../../../gateway/auth/scopes.ts'
import { profileOf } from '../../../gateway/auth/tokens.ts'
import { GatewayContext } from '../../../gateway/core/context.ts'
import { AT_ONCE, WorkerPool } from '../../../gateway/feed/worker-pool.ts'
import { HeldStore } from '../../../gateway/feed/held-store.ts'
import { HeldOrder } from '../../../gateway/feed/held-order.ts'
import { ReviewQueue } from '../../../gateway/feed/review-queue.ts'
import { isSamePerson } from '../../../gateway/feed/rights.ts'
import { serveFeed } from '../../../gateway/feed/routes.ts'
import { SenderStatistics } from '../../../gateway/feed/statistics.ts'
import { silentLogger } from '../../../primitives/ports.ts'
import { PrometheusRegister } from '../../../rpc/metrics-register.ts'
import { testDirectory } from '../../helpers/directory.ts'

const MINUTE_MS = 60_000

t.test('a message is first exactly when no earlier one shares a key', async (t) => {
  const steps = fc.array(
    fc.oneof(fc.array(fc.constantFrom(...'abcde'), { maxLength: 3 }), fc.nat()),
    { size: 'medium' },
  )
  const holds = (list) => {
    const lines = new HeldOrder()
    const model = []
    const shares = (items, keys) =>
      items.some((each) => each.keys.some((key) => keys.includes(key)))
    return list.every((step, id) => {
      if (Array.isArray(step)) lines.add(model[model.push({ id: String(id), keys: step }) - 1])
      else for (const gone of model.splice(step % model.length, 1)) lines.delete(gone)
      return (
        model.every((each, at) => lines.isFirst(each) === !shares(model.slice(0, at), each.keys)) &&
        lines.blocks(['a', 'b']) === shares(model, ['a', 'b'])
      )
    })
  }
  await t.resolves(fc.assert(fc.property(steps, holds), { seed: 65 }))
})

t.test('a drain is bounded, and further tries leave room for others', async (t) => {
  const context = new GatewayContext({}, {})
  const gate = Promise.withResolvers()
  const started = []
  const drain = new WorkerPool(context, (item) => (started.push(item), gate.promise))
  for (const failure of [true, false]) drain.add(Array.from({ length: 20 }, () => ({ failure })))
  t.same([started.length, started.filter(({ failure }) => failure).length], [AT_ONCE, AT_ONCE / 2])
  gate.resolve()
  await setImmediate()
  t.same([started.length, new Set(started).size], [40, 40])
})

t.test('a stuck message and a long backlog delay no other patient', async (t) => {
  const institution = { client: { signer: () => ({}) } }
  const context = new GatewayContext({}, { institution, logger: silentLogger })
  const backlog = Array.from({ length: 30 }, (_, n) => `b${n}`)
  const ids = ['a0', 'a1', ...backlog, 'c0', 'd0']
  const stuck = Promise.withResolvers()
  const erased = []
  const stored = {
    held: (id) => ({ keys: [id[0]], accounts: [] }),
    seen: (id) => (id === 'a0' ? { choice: 'patient', account: 'aa' } : { choice: 'discard' }),
  }
  let asked = 0
  // The first question is the sweep's own.
  institution.custodian = {
    tagKey: async () => (asked++ === 0 ? new Uint8Array(32) : stuck.promise),
  }
  Object.assign(context.service(HeldStore), {
    list: async () => ids.map((id) => ({ id })),
    describe: async (prefix, some) => new Map(some.map((id) => [id, stored[prefix](id)])),
    destroy: async (some) => void erased.push(some),
  })
  const queue = context.service(ReviewQueue)
  await queue.sweep()
  await setImmediate()
  t.same(erased, [['b0', 'c0', 'd0'], ...backlog.slice(1).map((id) => [id])])
  stuck.reject(new Error('broken'))
  await setImmediate()
  t.match(queue.held, [{ id: 'a0', failure: { status: 500 } }, { id: 'a1' }])
  t.equal(asked, 2, 'it is not tried again before the next sweep')
})

t.test('a message that an old copy of the custodian lacks waits for the recovery', async (t) => {
  const context = new GatewayContext({}, { institution: { client: { signer: () => ({}) } } })
  const opened = { held: new Map(), seen: new Map() }
  const methods = {}
  Object.assign(context.service(HeldStore), {
    list: async () => [{ id: 'a' }],
    describe: async (prefix) => opened[prefix],
  })
  serveFeed({ signed: (name, _schema, answer) => (methods[name] = answer) }, context)
  const call = (role, name, params) =>
    methods[name](params, { isOwn: true, kind: 'clinician', role })
  const refused = { code: 'CUSTODIAN_KEYS_MISSING' }
  await t.rejects(call('clerk', 'feed.decide', { id: 'a', choice: 'discard' }), refused)
  await t.rejects(call('administrator', 'feed.decide', { id: 'a', choice: 'new' }), refused)
  opened.held.set('a', { heading: { controlId: '7' }, keys: [], accounts: [], doubt: {} })
  await context.service(ReviewQueue).sweep()
  t.match(await call('clerk', 'feed.held'), { items: [{ controlId: '7', state: 'doubt' }] })
})

t.test('a match on the person takes a real name and a full birth date', async (t) => {
  const who = (name, ...birthDates) => toIdentity({ names: [name], birthDates })
  const ida = who('Ida May Marlowe', '1961-02-03')
  t.ok(isSamePerson(ida, who('IDA MARLOWE', '1961-02-03')))
  t.notOk(isSamePerson(ida, who('Eve Marlowe', '1961-02-03')), 'her twin')
  t.notOk(isSamePerson(ida, who('Ida Marlowe', '1961-03-02')))
  t.notOk(isSamePerson(toIdentity({}), ida), 'an account without details')
  for (const vague of [
    who('Ida Marlowe'),
    who('Ida Marlowe', '1961'),
    who('Jane Doe', '1961-02-03'),
  ])
    t.notOk(isSamePerson(vague, vague))
})

t.test('silence is measured across a restart, and no label comes from a message', async (t) => {
  const dataDir = testDirectory(t)
  const senders = ['Lab', 'Ward'].map((application) => ({ application, silentAfterMinutes: 30 }))
  const start = async (minute) => {
    const institution = { senders, client: { signer: () => ({}) } }
    const context = new GatewayContext(
      { dataDir, file: (path) => path },
      { institution, masterKey: new Uint8Array(32) },
    )
    const statistics = context.service(SenderStatistics)
    const register = new PrometheusRegister({ processMetrics: false })
    await statistics.start(register, minute * MINUTE_MS)
    const metricsAt = (at) => statistics.publish(at * MINUTE_MS).then(() => register.text())
    return { statistics, metricsAt }
  }
  const silentIn = (text) =>
    [...text.matchAll(/silent\{sender="(\w+)"\} 1/g)].map(([, name]) => name)

  const first = await start(0)
  first.statistics.count({ sender: 'Lab', type: 'ORU^R01' }, {}, 20 * MINUTE_MS)
  for (let n = 0; n < 300; n++) first.statistics.count({ sender: `Stray ${n}`, type: '' }, {}, 0)
  t.equal(first.statistics.list().length, 201)
  t.notMatch(await first.metricsAt(21), /Stray/)
  t.same(silentIn(await first.metricsAt(21)), [])

  const { statistics, metricsAt } = await start(40)
  t.same(silentIn(await metricsAt(40)), ['Ward'], 'it never sent anything')
  t.same(silentIn(await metricsAt(51)), ['Lab', 'Ward'])
  t.same(
    [79, 81].map((minute) => statistics.list(minute * MINUTE_MS)[0].lastHour),
    [1, 0],
  )
})

t.test(
  'a catch-all sender is measured as `other`, and a held message counts at once',
  async (t) => {
    const institution = { senders: [{ silentAfterMinutes: 30 }], client: { signer: () => ({}) } }
    const context = new GatewayContext(
      { dataDir: testDirectory(t), file: (path) => path },
      { institution, masterKey: new Uint8Array(32) },
    )
    const statistics = context.service(SenderStatistics)
    const register = new PrometheusRegister({ processMetrics: false })
    await statistics.start(register, 0)
    statistics.count({ sender: 'Lab', type: 'ORU^R01' }, {}, 20 * MINUTE_MS)
    const warning = { code: 'MESSAGE_PARTLY_CHARTED', positions: ['OBX-5.3'] }
    statistics.count({ sender: 'Lab', type: 'ORU^R01' }, { warning }, 20 * MINUTE_MS)
    t.match(statistics.list().at(-1).notCharted, { 'OBX-5.3': { count: 1 } })
    await statistics.publish(40 * MINUTE_MS)
    t.notMatch(await register.text(), /unknown|silent\{.*\} 1/)
    await statistics.publish(51 * MINUTE_MS)
    t.match(await register.text(), /silent\{sender="other"\} 1/)

    const store = { list: async () => [], idOf: async () => 'a', put: async () => true }
    Object.assign(context.service(HeldStore), store)
    await context
      .service(ReviewQueue)
      .hold(new Uint8Array(0), { part: [0, 1], keys: [], doubt: {} })
    t.match(await register.text(), /^stele_gateway_held_messages 1$/m)
  },
)

t.test('scopes to write are not enough to merge patients', async (t) => {
  const ids = ['records', 'engine', 'admissions', 'lab']
  const clients = ids.map((id) => ({ id, readBack: id === 'records' }))
  const senders = [
    { client: 'admissions', registration: true },
    { application: 'ADT', registration: true },
    { client: 'lab' },
  ]
  const config = { clients, mllp: { client: 'engine' } }
  const context = new GatewayContext(config, { institution: { senders } })
  const profiles = [...clients.map(profileOf), { ...profileOf(clients[0]), kind: 'clinician' }]
  const verdicts = (scope) =>
    profiles.map((profile) => mayMerge(context, { grant: { profile }, scopes: new Scopes(scope) }))
  t.same(verdicts('system/*.cruds'), [true, true, true, false, false])
  for (const scope of ['system/*.cru', 'system/*.crd']) t.notOk(verdicts(scope).includes(true))
})
