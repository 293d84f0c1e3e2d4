// A review that finds misuse ends all of the clinician's emergencies for the patient, and bars more.
import t from 'tap'
import { EMERGENCY_LIMITS } from '../../primitives/calls/emergency.ts'
import { DAY_MS } from '../helpers/worlds/chart-world.ts'
import { ConsentWorld } from '../helpers/worlds/consent-world.ts'

const GLASS = { capacity: 'emergency', purpose: 'BTG' }

function scene() {
  const world = new ConsentWorld()
  world.store([{ name: 'allergy', summary: true }])
  const officer = world.staff('officer', 'privacy-officer', 1)
  const declare = (by = world.doctor, subject = world.patient.account) =>
    world.send(by, 'emergency', 'declare', { subject })
  const review = ({ id }, by = officer, outcome = 'unjustified') =>
    world.send(by, 'emergency', 'review', { emergency: id, outcome }).code
  return { world, declare, review }
}

t.test('the review of the first declaration ends the later ones', async (t) => {
  const { world, declare, review } = scene()
  const other = world.enroll(1, 'patient', 'other')
  const first = declare()
  const later = [declare(), declare()]
  const elsewhere = declare(world.doctor, other.account)
  const outcome = world.ask(world.doctor, GLASS)
  t.equal(world.recheck(outcome), 'ok')
  review(first)
  const extend = ({ id }) => world.send(world.doctor, 'emergency', 'extend', { emergency: id }).code
  t.same([world.reads(world.doctor, GLASS), world.recheck(outcome)], ['deny', { gone: 'POLICY' }])
  t.same([...later, elsewhere].map(extend), ['EMERGENCY_ENDED', 'EMERGENCY_ENDED', 'OK'])
  t.equal(declare().code, 'BREAK_GLASS_BARRED')
  world.wait(EMERGENCY_LIMITS.barredMs)
  t.equal(declare().code, 'OK')
})

t.test("it holds for all of a person's accounts, and none of them reviews", async (t) => {
  const { world, declare, review } = scene()
  const second = world.staff('second')
  const asOfficer = world.staff('third', 'privacy-officer')
  for (const { account: other } of [second, asOfficer]) {
    const link = { account: world.doctor.account, other, approval: null }
    world.call(world.institution(2), 'identity', 'link', link)
  }
  const first = declare()
  declare(second)
  t.equal(review(first, asOfficer, 'justified'), 'EMERGENCY_UNKNOWN')
  review(first)
  t.same([world.reads(second, GLASS), declare(second).code], ['deny', 'BREAK_GLASS_BARRED'])
})

t.test("an overdue review blocks all of a person's accounts", async (t) => {
  const { world, declare, review } = scene()
  const second = world.staff('second')
  const link = { account: world.doctor.account, other: second.account, approval: null }
  world.call(world.institution(2), 'identity', 'link', link)
  const first = declare()
  world.wait(4n * DAY_MS)
  t.equal(declare(second).code, 'REVIEW_OVERDUE')
  review(first, undefined, 'justified')
  t.equal(declare(second).code, 'OK')
})
