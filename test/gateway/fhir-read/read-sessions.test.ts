// What a gateway keeps of a read session equals what a new decision would open, within its memory limit.
import * as fc from 'fast-check'
import t from 'tap'
import { authorityFor } from '../../../contracts/access/authority.ts'
import { sourcesAt } from '../../../contracts/index.ts'
import { OwnNode } from '../../../gateway/core/own-node.ts'
import { Listing } from '../../../gateway/fhir/read/listing.ts'
import { readSessionName, ReadSessions } from '../../../gateway/fhir/read/read-sessions.ts'
import { ChartFeed } from '../../../node/api/charts/chart-feed.ts'
import { NodeReadSessions } from '../../../node/api/charts/read-sessions.ts'
import { ReadSessionWatch } from '../../../node/charts/read-session-watch.ts'
import { toHex } from '../../../primitives/bytes.ts'
import { recordIdOf } from '../../../primitives/calls/charts/chart-log.ts'
import { ROLES } from '../../../primitives/calls/index.ts'
import { SteleError } from '../../../primitives/error.ts'
import { ChartWorld } from '../../helpers/worlds/chart-world.ts'
import { sectionOf } from '../../helpers/contract-world.ts'
import { enactIn } from '../../helpers/worlds/policy.ts'

const MIB = 2 ** 20
const sessionsOf = (readCacheMiB) => new ReadSessions({ config: { readCacheMiB } })
const unchanged = (id) => ({ visit: id, count: 0, changed: [] })
const bodyOf = (id, size = 1) => ({
  row: { id, weight: 1000, descriptor: {} },
  bytes: new Uint8Array(size),
})
const watchIn = (world, changes) => {
  const use = { ...world.requestArgs(changes), requester: world.doctor.account }
  return ReadSessionWatch.start(world.state, use, world.timeMs)
}

t.test('a watch tells every change of the permitted records, and no other', async (t) => {
  const name = fc.constantFrom('a', 'b', 'c')
  const kinds = 'store store store relabel relabel withdraw erase grant revoke wait role'.split(' ')
  const steps = fc.array(fc.tuple(fc.constantFrom(...kinds), name, fc.constantFrom('N', 'R')), {
    minLength: 25,
    maxLength: 25,
  })
  const seen = { followed: 0, closed: 0, ended: 0 }
  const play = (list) => {
    const world = new ChartWorld()
    const subject = world.patient.account
    const consents = [world.grant()]
    const charts = (call, args, actor = world.hospital) =>
      world.call(actor, 'charts', call, { subject, ...args })
    const moves = {
      store: (entry) => world.store([entry]),
      relabel: (entry) =>
        charts('relabel', { revision: world.revision, labels: world.labels([entry]) }),
      withdraw: (entry) =>
        charts('withdraw', { records: [world.recordId(entry.name)], reason: 'duplicate' }),
      erase: (entry) => charts('erase', { records: [world.recordId(entry.name)] }, world.patient),
      grant({ name: which, confidentiality: confidentialityMax }) {
        const from = world.timeMs + (which === 'a' ? 500n : 0n)
        consents.push(world.grant({ confidentialityMax, from, until: from + 900n }))
      },
      revoke: () => consents.length > 1 && world.revoke(consents.pop()),
      wait: () => (world.timeMs += 1000n),
      role: () =>
        world.certify(2, world.doctor.account, 'role', ROLES.physician, world.timeMs + 1500n),
    }
    let watch = undefined
    let kept = new Map()
    for (const [kind, each, confidentiality] of list) {
      moves[kind]({ name: each, confidentiality })
      const { entries } = world.ask()
      const now = new Map(
        entries.map((entry) => [
          toHex(recordIdOf({ subject }, entry)),
          `${entry.version} ${entry.changedAt}`,
        ]),
      )
      const before = watch?.changes.length
      if (watch?.advance(world.state, world.timeMs)) {
        const ids = new Set([...kept.keys(), ...now.keys()])
        const changed = [...ids].filter((id) => kept.get(id) !== now.get(id))
        if (String(watch.changes.slice(before)) !== String(changed)) return false
        seen.followed += changed.length
        seen.closed += changed.filter((id) => !now.has(id)).length
      } else {
        if (watch && ['store', 'relabel', 'withdraw', 'erase'].includes(kind)) return false
        if (watch) seen.ended++
        watch = watchIn(world)
      }
      const use = { ...world.requestArgs(), requester: world.doctor.account }
      watch?.hold(entries, authorityFor(sourcesAt(world.reader, world.timeMs), use))
      kept = now
    }
    return true
  }
  await fc.assert(fc.property(steps, play), { seed: 39, numRuns: 20 })
  t.ok(
    Object.values(seen).every((count) => count > 10),
    JSON.stringify(seen),
  )
})

t.test('a suspension or an erasure of everything ends a watch', async (t) => {
  for (const end of [
    (w) => w.call(w.institution(2), 'identity', 'suspend', { account: w.doctor.account }),
    (w) => w.call(w.hospital, 'identity', 'suspend', { account: w.patient.account }),
    (w) => w.call(w.patient, 'charts', 'eraseAll', { subject: w.patient.account }),
  ]) {
    const world = new ChartWorld()
    world.grant()
    world.store(['a'])
    const watch = watchIn(world)
    t.equal(end(world).code, 'OK')
    t.same([watch.advance(world.state, world.timeMs), watchIn(world)], [false, undefined])
  }
})

t.test('a new policy ends a watch, and so does a minute if the policy uses the time', async (t) => {
  const world = new ChartWorld()
  world.grant()
  const holds = (watch, laterMs) => watch.advance(world.state, world.timeMs + laterMs)
  const earlier = watchIn(world)
  t.ok(holds(earlier, 60_000n))
  const rule =
    'permit (principal, action, resource) when { context.time > datetime("2020-01-01") };'
  enactIn(world, `@id("timed") ${rule}`)
  const watch = watchIn(world)
  t.same([holds(earlier, 0n), holds(watch, 0n), holds(watch, 60_000n)], [false, true, false])
})

const partsOf = (world, view = () => world.state) => ({
  clock: { nowMs: () => Number(world.timeMs) },
  executor: { tip: { height: Number(world.height) } },
  world: { view, height: Number(world.height) },
  config: { node: 2 },
  rules: { members: { voters: [{ node: 2, member: 2 }] } },
})

t.test("a chart's feed drops the records that a policy closes by the clock", async (t) => {
  const world = new ChartWorld()
  world.grant({ confidentialityMax: 'R' })
  world.store(['a', { name: 'b', confidentiality: 'R' }])
  const end = new Date(Number(world.timeMs) + 600_000).toISOString()
  const condition = `resource.level == Level::"N" || context.time < datetime("${end}")`
  enactIn(world, `@id("timed") permit (principal, action, resource) when { ${condition} };`)
  const caller = { account: toHex(world.doctor.account) }
  const topic = { subject: toHex(world.patient.account), caller, action: 'read', purpose: 'TREAT' }
  const open = () => new ChartFeed(partsOf(world)).open(topic, null, new AbortController().signal)
  const cursorOf = async (feed) => (await feed.next()).value.cursor
  const feed = open()
  await cursorOf(feed)
  world.timeMs += 1_200_000n
  world.store(['c'])
  t.equal(await cursorOf(feed), await cursorOf(open()))
})

t.test("the work for a denied reader does not count the chart's format 1 records", async (t) => {
  const world = new ChartWorld()
  const subject = world.patient.account
  let reads = 0
  const parts = partsOf(world, () => ({ get: (key) => (reads++, world.state.get(key)) }))
  const asked = { reader: toHex(world.doctor.account), subject: toHex(subject), purpose: 'TREAT' }
  const addAndCheck = async () => {
    const args = world.registration(subject, world.fresh(), [sectionOf('d'), sectionOf('b')])
    world.call(world.hospital, 'records', 'register', args)
    reads = 0
    const caller = { kind: 'institution', member: 2 }
    const sessions = new NodeReadSessions({ parts }, { overdueSinceMs() {} })
    const { older } = await sessions.check({ ...asked, older: true }, caller)
    return { listed: older.length, reads }
  }
  t.same(await addAndCheck(), await addAndCheck())
  world.grant()
  t.equal((await addAndCheck()).listed, 3)
})

t.test('after a failure, only one request at a time waits for the own node', async (t) => {
  const clock = { ms: 0 }
  t.capture(performance, 'now', () => clock.ms)
  const transport = { name: 'own', nodes: () => [transport] }
  const context = { rpc: 'own', signal: new AbortController().signal, logger: { warn() {} } }
  const node = new OwnNode({ ...context, institution: { client: { transport } } })
  const askTwice = () => Promise.all([1, 2].map((n) => node.ask(async () => n)))
  await node.ask(() => Promise.reject(new SteleError({ code: 'NO_LEADER', message: 'cut off' })))
  t.same(await askTwice(), [undefined, undefined])
  clock.ms += 60_000
  t.same(await askTwice(), [1, undefined])
  t.same(await askTwice(), [1, 2])
})

t.test('only a current answer for the same read session reaches what was kept', async (t) => {
  const keptAfter = (state, untilMs = Infinity) => {
    const sessions = sessionsOf(1)
    const session = sessions.resume('ida', unchanged('v'))
    session.keep(bodyOf('a'), 0)
    session.untilMs = Math.min(session.untilMs, untilMs)
    return sessions.resume('ida', state)?.body('a') !== undefined
  }
  t.ok(keptAfter({ visit: 'v', count: 1, changed: ['b'] }))
  t.notOk(keptAfter({ visit: 'v', count: 1, changed: ['a'] }))
  t.notOk(keptAfter({ visit: 'v', count: 2, changed: ['b'] }), 'a change was not told')
  t.notOk(keptAfter(unchanged('v'), Date.now()), 'the permit has ended')
  for (const state of [undefined, unchanged(null), unchanged('w')]) t.notOk(keptAfter(state))

  const session = sessionsOf(1).resume('ida', unchanged('v'))
  session.apply({ count: 2, changed: ['a', 'b'] })
  session.apply({ count: 1, changed: ['a'] })
  for (const id of ['a', 'b']) session.keep(bodyOf(id), 1)
  t.same(
    [session.seen, !!session.body('a'), !!session.body('b')],
    [2, true, false],
    'a slow permit',
  )
})

t.test('callers that differ in anything have separate read sessions', async (t) => {
  const nameOf = ({ account = 1, id = 'a', who = 'Dr A', purpose = 'TREAT', subject = 'ida' }) => {
    const client = { signer: () => ({ id: Uint8Array.of(account) }) }
    return readSessionName(
      { client, grant: { profile: { id } }, purpose, details: { who } },
      subject,
    )
  }
  const callers = [
    {},
    { account: 2 },
    { id: 'b' },
    { who: 'Dr B' },
    { purpose: 'HPAYMT' },
    { subject: 'ben' },
  ]
  t.equal(new Set(callers.map(nameOf)).size, callers.length)
})

t.test('what stays reachable never exceeds the memory limit', async (t) => {
  const step = fc.tuple(fc.nat(4), fc.nat(9), fc.nat((1.2 * MIB) | 0), fc.boolean())
  let most = 0
  const play = (limit, steps) => {
    const sessions = sessionsOf(limit)
    const all = new Map()
    return steps.every(([name, id, size, isListing]) => {
      const session = sessions.resume(name, unchanged('v'))
      all.set(name, session)
      if (isListing)
        session.listed = { listing: new Listing([{ ...bodyOf(id).row, weight: size }]) }
      else session.keep(bodyOf(id, size), 0)
      sessions.weigh(name, session)
      let bytes = 0
      for (const [, each] of [...all].filter(([key]) => sessions.position(key))) {
        bytes += each.listed?.listing.weight ?? 0
        for (let n = 0; n <= 9; n++) bytes += each.body(n)?.bytes.length ?? 0
      }
      most = Math.max(most, bytes)
      return bytes <= limit * MIB
    })
  }
  await fc.assert(fc.property(fc.nat(2), fc.array(step, { minLength: 20 }), play), {
    seed: 39,
    numRuns: 30,
  })
  t.ok(most > 1.5 * MIB)
})
