// A patient's refusal of the successor binds its read-back systems, for the chart that it inherited.
import t from 'tap'
import { successors } from '../../../contracts/charts/tables.ts'
import { sourcesAt } from '../../../contracts/index.ts'
import { writerOf } from '../../../contracts/runtime/table.ts'
import { readableCharts } from '../../../node/charts/readable-charts.ts'
import { ReadSessionWatch } from '../../../node/charts/read-session-watch.ts'
import { toHex } from '../../../primitives/bytes.ts'
import { groupId, READ_BACK_GROUP } from '../../../primitives/calls/directives/directives.ts'
import { mergeScene } from '../../helpers/scenes/merge-scene.ts'
import {
  ConsentWorld,
  levels,
  ruleOf,
  tagged,
  termsOf,
} from '../../helpers/worlds/consent-world.ts'
import { approveReadBack, joinReadBack } from '../../helpers/worlds/read-back.ts'

const ALL = 'lab,topic,secret'
const hospital = (member) => ({ kind: 'member', value: member })
const refusing = (member, changes) => [ruleOf('deny', { actors: [hospital(member)], ...changes })]

function readBackSystem(world, member) {
  // The policy lets only a clinical role search.
  const system = world.staff(`system ${member}`, 'physician', member)
  approveReadBack(world, member, system)
  joinReadBack(world, member, system)
  return system
}

/** The fuzzer reaches this row by the members' votes. */
const passCustody = (world, from, to) => writerOf(world.state).put(successors, [from], to)

/** Hospital 1 keeps the charts, and each hospital has a read-back system. */
function scene() {
  const s = mergeScene()
  const systems = Object.fromEntries([1, 2, 3].map((at) => [at, readBackSystem(s.world, at)]))
  const readBack = (patient, member) => s.reads(patient, systems[member], { capacity: 'custodian' })
  return { ...s, systems, readBack, leave: (from, to) => passCustody(s.world, from, to) }
}

t.test('which refusals bind the successor', async (t) => {
  const { claimed, direct, readBack, leave } = scene()
  const exceptFor = (...members) => [
    ruleOf('deny'),
    ruleOf('permit', { actors: members.map(hospital) }),
  ]
  const group = { kind: 'group', value: { member: 2, group: groupId(READ_BACK_GROUP) } }
  const cases = {
    named: [refusing(2), 'deny'],
    level: [refusing(2, { labels: levels('R') }), 'lab,topic'],
    tag: [refusing(2, { filters: [tagged('tag')] }), 'lab,secret'],
    group: [[ruleOf('deny', { actors: [group] })], 'deny'],
    'all but it': [[ruleOf('permit'), ...refusing(2)], 'deny'],
    'limit of a sharing': [
      [ruleOf('permit', { actors: [hospital(2)] }), ruleOf('deny', { labels: levels('R') })],
      'lab,topic',
    ],
    'only her own hospital': [exceptFor(1), 'deny'],
    'only these two': [exceptFor(1, 2), ALL],
    everybody: [[ruleOf('deny')], ALL],
    'another hospital': [refusing(3), ALL],
    'the leaver': [refusing(1), ALL],
    research: [refusing(2, { purposes: ['HRESCH'] }), ALL],
  }
  const patients = Object.entries(cases).map(([name, [rules]]) => {
    const patient = claimed(name)
    direct(patient, rules)
    t.equal(readBack(patient, 1), ALL, `${name}: her own hospital reads back`)
    return patient
  })
  leave(1, 2)
  for (const patient of patients)
    t.equal(readBack(patient, 2), cases[patient.name][1], patient.name)
})

t.test('along a chain, each keeper is bound by the refusals of itself', async (t) => {
  const { claimed, direct, readBack, leave } = scene()
  const first = claimed('refuses 2')
  const second = claimed('refuses 3')
  direct(first, refusing(2))
  direct(second, refusing(3))
  leave(1, 2)
  t.same([readBack(first, 2), readBack(second, 2)], ['deny', ALL])
  leave(2, 3)
  t.same([readBack(first, 3), readBack(second, 3)], [ALL, 'deny'])
})

t.test("the successor's own charts are read back as before", async (t) => {
  const { claimed, direct, readBack, leave } = scene()
  const patient = claimed('ana')
  direct(patient, refusing(1))
  leave(2, 1)
  t.equal(readBack(patient, 1), ALL)
})

t.test('it outlasts an amendment, and ends when she lifts it', async (t) => {
  const { claimed, direct, revoke, readBack, leave } = scene()
  const patient = claimed('ana')
  const refusal = direct(patient, refusing(2))
  leave(1, 2)
  const replaces = { consent: refusal.id, version: 1 }
  direct(patient, refusing(2, { labels: levels('R') }), { replaces })
  t.equal(readBack(patient, 2), 'lab,topic')
  revoke(patient, refusal)
  t.equal(readBack(patient, 2), ALL)
})

t.test("a refusal on paper binds, and the successor's officers lift it", async (t) => {
  const { world, unclaimed, readBack, leave } = scene()
  const patient = unclaimed('ana')
  const record = (by, kind, part) =>
    world.send(by, 'consent', 'recordChoice', {
      kind,
      parts: [{ patient: patient.account, terms: null, ends: [], ...part }],
    })
  const atLeaver = world.staff('officer', 'administrator', 1)
  const refusal = record(atLeaver, 'refusal', { terms: termsOf(refusing(2)) })
  leave(1, 2)
  t.equal(readBack(patient, 2), 'deny')
  const lift = record(world.staff('first', 'administrator', 2), 'lift', { ends: [refusal.id] })
  const second = world.staff('second', 'administrator', 2)
  world.send(second, 'consent', 'decideChoice', { choice: lift.id, approves: true })
  t.equal(readBack(patient, 2), ALL)
})

t.test('it follows a merge, and a new account', async (t) => {
  const { world, claimed, unclaimed, direct, merge, revoke, readBack, leave } = scene()
  const refuser = claimed('refuser')
  const merged = unclaimed('merged')
  const returned = claimed('returned')
  const refusal = direct(refuser, refusing(2))
  merge(refuser, merged)
  const carried = world.send(world.hospital, 'consent', 'carryRefusal', {
    patient: returned.account,
    origin: world.fresh(),
    terms: termsOf([ruleOf('permit'), ...refusing(2)]),
    carried: 'exact',
  })
  leave(1, 2)
  t.same([readBack(merged, 2), readBack(returned, 2)], ['deny', 'deny'])
  revoke(refuser, refusal)
  world.liftLimits(carried.id, returned)
  t.same([readBack(merged, 2), readBack(returned, 2)], [ALL, ALL])
})

t.test('holders, the read cache, lists and searches agree with the ledger', async (t) => {
  // Only hospital 1 has a search index, so it is the successor here.
  const { world, direct, systems, leave } = scene()
  const patient = world.enroll(2, 'patient', 'ana')
  const subject = patient.account
  const system = systems[1]
  leave(2, 1)
  world.store(['lab'], { subject })
  const permit = world.ask(system, { subject })
  const use = { ...world.requestArgs({ subject }), requester: system.account }
  const session = ReadSessionWatch.start(world.state, use, world.timeMs)
  const query = { reader: toHex(system.account), purpose: 'TREAT', subject: toHex(subject) }
  const sources = () => sourcesAt(world.reader, world.timeMs)
  const ways = {
    holder: () => world.recheck(permit) === 'ok',
    cache: () => session.advance(world.state, world.timeMs),
    list: async () => (await readableCharts(sources, query, async () => {})).items.length > 0,
    search() {
      const hit = world.handle(world.search(system, {}), ['lab'], subject)
      const args = { ...hit, readerKey: world.fresh(), detailsHash: world.fresh() }
      return world.call(system, 'access', 'requestHit', args).code === 'OK'
    },
  }
  for (const [name, isOpen] of Object.entries(ways)) t.ok(await isOpen(), name)
  direct(patient, refusing(1))
  for (const [name, isOpen] of Object.entries(ways)) t.notOk(await isOpen(), name)
})

t.test('protocol 5 permits the read, but it gets no keys', async (t) => {
  const world = new ConsentWorld({ v: 5 })
  world.store(['lab', { name: 'secret', class: 'imaging', confidentiality: 'R' }])
  const system = readBackSystem(world, 2)
  world.direct(refusing(2, { labels: levels('R') }))
  passCustody(world, 1, 2)
  const whole = world.ask(system)
  t.same(world.named(whole, world.names), ['lab', 'secret'], 'its blocks replay as they were')
  t.same(world.recheck(whole), { gone: 'ENTRY_CLOSED' })
  t.equal(world.recheck(world.ask(system, { selection: { classes: ['clinical'] } })), 'ok')
})
