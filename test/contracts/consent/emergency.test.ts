// Break-glass on a chain in memory.
import t from 'tap'
import { emergency } from '../../../contracts/emergency/contract.ts'
import { EMERGENCY_LIMITS } from '../../../primitives/calls/emergency.ts'
import { LICENCES } from '../../../primitives/calls/index.ts'
import { ConsentWorld, levels, person, ruleOf } from '../../helpers/worlds/consent-world.ts'
import { bytes32, sectionOf } from '../../helpers/contract-world.ts'

const GLASS = { capacity: 'emergency', purpose: 'BTG' }

function scene() {
  const world = new ConsentWorld()
  world.store([
    { name: 'allergy', summary: true },
    { name: 'lithium', summary: true, confidentiality: 'R' },
    'lab',
  ])
  const declare = (by = world.doctor) =>
    world.send(by, 'emergency', 'declare', { subject: world.patient.account })
  const extend = (id, by = world.doctor) =>
    world.send(by, 'emergency', 'extend', { emergency: id }).code
  const review = (by, id, outcome = 'justified') =>
    world.send(by, 'emergency', 'review', { emergency: id, outcome }).code
  return { world, declare, extend, review, reads: (by = world.doctor) => world.reads(by, GLASS) }
}

t.test('the summary opens at once, the rest on the second step, for four hours', async (t) => {
  const { world, declare, extend, reads } = scene()
  const record = bytes32('older')
  const sections = ['0', '1'].map((name) => sectionOf(name, [], { class: 'summary' }))
  const older = world.registration(world.patient.account, record, sections)
  world.call(world.hospital, 'records', 'register', older)
  const readsOlder = () => world.askOne(record, { purpose: 'BTG' }).decision.decision
  t.equal(reads(), 'deny')
  const { id } = declare()
  t.same([reads(), readsOlder()], [['allergy'], 'deny'])
  t.equal(world.reads(), 'deny', 'an ordinary request gains nothing')
  t.equal(world.reads(world.doctor, { ...GLASS, action: 'reshare' }), 'deny')
  const colleague = world.staff('colleague')
  t.same([reads(colleague), extend(id, colleague)], ['deny', 'EMERGENCY_UNKNOWN'])
  t.equal(extend(id), 'OK')
  t.same([reads(), readsOlder()], [['allergy', 'lab'], 'permit'])
  world.wait(EMERGENCY_LIMITS.accessMs)
  t.same([reads(), extend(id)], ['deny', 'EMERGENCY_ENDED'])
})

t.test('it needs an active licence and a role that policy allows', async (t) => {
  const { world, declare, reads } = scene()
  t.equal(declare(world.staff('clerk', 'clerk')).code, 'BREAK_GLASS_FORBIDDEN')
  t.equal(declare(world.hospital).code, 'LICENCE_REQUIRED')
  t.equal(declare().code, 'OK')
  world.certify(2, world.doctor.account, 'licence', LICENCES.restricted)
  t.same([reads(), declare().code], ['deny', 'LICENCE_REQUIRED'])
})

t.test('restricted data opens only under a permit for emergencies', async (t) => {
  const { world, declare, reads } = scene()
  const { id } = world.direct([ruleOf('permit', { purposes: ['BTG'], labels: levels('R') })])
  t.equal(world.reads(world.doctor, { purpose: 'BTG' }), 'deny', 'not without a declaration')
  world.direct([ruleOf('permit', { purposes: ['TREAT'] })])
  declare()
  const outcome = world.ask(world.doctor, GLASS)
  t.same(world.named(outcome, world.names), ['allergy', 'lithium'])
  t.equal(world.recheck(outcome), 'ok')
  world.revoke(id)
  t.same([reads(), world.recheck(outcome)], [['allergy'], { gone: 'ENTRY_CLOSED' }])
})

t.test('a permit for BTG does not get around the second step', async (t) => {
  const { world, declare, extend } = scene()
  world.direct([ruleOf('permit', { purposes: ['BTG'] })])
  const { id } = declare()
  t.equal(world.reads(world.doctor, { purpose: 'BTG' }), 'deny')
  extend(id)
  t.same(world.reads(world.doctor, { purpose: 'BTG' }), ['allergy', 'lithium', 'lab'])
})

t.test('it overrides a general refusal, but not a personal one or an opt-out', async (t) => {
  const { world, declare, reads } = scene()
  const colleague = world.staff('colleague')
  world.direct([ruleOf('deny')], { exclusive: true })
  world.direct([ruleOf('deny', { actors: [person(colleague)] })])
  t.same([declare().code, declare(colleague).code], ['OK', 'OK'])
  t.same([reads(), reads(colleague)], [['allergy'], 'deny'])
  world.direct([ruleOf('deny', { purposes: ['BTG'] })])
  t.same([declare().code, reads()], ['OK', 'deny'])
})

t.test('a dissent that lets one person break the glass keeps the others out', async (t) => {
  const { world, declare, reads } = scene()
  const colleague = world.staff('colleague')
  const exception = ruleOf('permit', { purposes: ['BTG'], actors: [person(world.doctor)] })
  world.direct([ruleOf('deny'), exception])
  declare()
  declare(colleague)
  t.same([reads(), reads(colleague)], [['allergy', 'lithium'], 'deny'])
})

t.test('an overdue review blocks the next use until a privacy officer reviews', async (t) => {
  const { world, declare, review } = scene()
  const { id } = declare()
  const own = world.enroll(1, 'auditor', 'own')
  const other = world.enroll(3, 'auditor', 'other')
  world.wait(EMERGENCY_LIMITS.reviewMs)
  t.equal(declare().code, 'REVIEW_OVERDUE')
  t.equal(declare(world.staff('colleague')).code, 'OK')
  for (const by of [world.doctor, other, world.hospital, world.patient])
    t.equal(review(by, id), 'EMERGENCY_UNKNOWN')
  t.same([review(own, id), review(own, id)], ['OK', 'ALREADY_REVIEWED'])
  t.equal(declare().code, 'OK')
})

t.test('a review ends unjustified access, and does not cover a later second step', async (t) => {
  const { world, declare, extend, review, reads } = scene()
  const { id } = declare()
  t.equal(review(world.staff('officer', 'privacy-officer'), id), 'OK')
  t.same([reads(), extend(id)], [['allergy'], 'EMERGENCY_ENDED'])
  t.equal(review(world.enroll(1, 'auditor', 'auditor'), id, 'unjustified'), 'OK')
  t.same([reads(), declare().code], ['deny', 'BREAK_GLASS_BARRED'])
  t.equal(declare(world.staff('colleague')).code, 'OK')
  world.wait(EMERGENCY_LIMITS.barredMs)
  t.equal(declare().code, 'OK')
})

t.test('the patient, the guardians and both institutions get a notice', async (t) => {
  const { world } = scene()
  const sister = world.enroll(3, 'patient', 'sister')
  const delays = { accessDelayMs: 1000n, recoveryDelayMs: 1000n }
  const circle = { guardians: [sister.account], threshold: 1, confidentialityMax: 'N', ...delays }
  world.call(world.patient, 'guardians', 'name', { seq: ++world.patient.seq, circle })
  const subject = world.patient.account
  const { tx, events } = world.call(world.doctor, 'emergency', 'declare', { subject })
  const event = { ...events[0], transactionId: tx, timeMs: world.timeMs }
  const notices = emergency
    .indexRows(event, world.reader)
    .filter(({ index }) => index === 'noticeByAccount')
  t.same(
    notices.map(({ owner }) => owner),
    [world.patient, sister, world.hospital, world.doctor, world.institution(2)].map(
      ({ account }) => account,
    ),
  )
})
