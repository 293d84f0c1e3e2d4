// An approval counts only while its giver could give it again, and new keys never escape a refusal.
import t from 'tap'
import { DAY_MS } from '../helpers/worlds/chart-world.ts'
import { person, ruleOf } from '../helpers/worlds/consent-world.ts'
import {
  ACCESS,
  FAMILY,
  familyScene,
  HANDOVER,
  HOUR_MS,
  RECOVERY,
  TAKEOVER,
} from '../helpers/scenes/family-scene.ts'

const WEEK_MS = 7n * DAY_MS

t.test("a suspended guardian's approval starts no delay", async (t) => {
  const { world, kin, name, petition, approve, suspend } = familyScene()
  name()
  const started = petition([kin[0]], ACCESS)
  suspend(kin[0], 2)
  approve(kin[1], started)
  world.wait(HOUR_MS)
  t.equal(world.reads(kin[1], FAMILY), 'deny')
  approve(kin[2], started)
  t.equal(world.reads(kin[1], FAMILY), 'deny', 'the delay starts with the last approval needed')
  world.wait(HOUR_MS)
  t.same(world.reads(kin[1], FAMILY), ['lab', 'topic'])
})

t.test('a suspension ends the access that rests on the approval, and its permits', async (t) => {
  const { world, kin, name, petition, suspend } = familyScene()
  name()
  petition(kin.slice(0, 2), ACCESS)
  world.wait(HOUR_MS)
  const outcome = world.ask(kin[1], FAMILY)
  t.equal(world.recheck(outcome), 'ok')
  suspend(kin[0], 2)
  t.same([world.reads(kin[1], FAMILY), world.recheck(outcome)], ['deny', { gone: 'POLICY' }])
})

t.test('an officer whose role was withdrawn does not count, and another steps in', async (t) => {
  const { world, officers, petition, approve, complete } = familyScene()
  const started = petition([officers[0]], RECOVERY)
  const withdrawn = { account: officers[0].account, attribute: 'role' }
  world.call(world.hospital, 'identity', 'decertify', withdrawn)
  approve(officers[1], started)
  world.wait(6n * DAY_MS)
  approve(world.staff('third', 'administrator', 1), started)
  world.wait(DAY_MS)
  t.equal(complete(started), 'PETITION_NOT_READY')
  world.wait(WEEK_MS)
  t.equal(complete(started), 'OK')
})

function takenOver() {
  const scene = familyScene()
  const { world, subject, kin, send, name, petition, complete, refuse } = scene
  name()
  refuse(kin[0])
  send(world.hospital, 'attest', { subject, attested: true })
  const started = petition(kin, TAKEOVER)
  world.wait(DAY_MS)
  complete(started)
  return scene
}

t.test('a hand-over needs every representative but the one whom a refusal names', async (t) => {
  const { world, kin, petition, approve, complete } = takenOver()
  t.same(world.reads(kin[0], FAMILY), ['lab'])
  t.equal(petition([kin[0]], HANDOVER).code, 'PETITIONER_INVALID')
  const started = petition([kin[1]], HANDOVER)
  t.equal(approve(kin[0], started), 'PETITIONER_INVALID')
  world.wait(WEEK_MS - HOUR_MS)
  approve(kin[2], started)
  world.wait(HOUR_MS)
  t.equal(complete(started), 'PETITION_NOT_READY')
  world.wait(WEEK_MS)
  t.equal(complete(started), 'OK')
})

t.test('an appointed representative who also took over counts once in a hand-over', async (t) => {
  const { world, subject, kin, send, name, appoint, petition, approve, complete } = familyScene()
  name()
  appoint(kin[0])
  send(world.hospital, 'attest', { subject, attested: true })
  const takeover = petition(kin.slice(0, 2), TAKEOVER)
  world.wait(DAY_MS)
  t.equal(complete(takeover), 'OK')
  const started = petition([kin[0]], HANDOVER)
  t.equal(complete(started), 'PETITION_NOT_READY')
  approve(kin[1], started)
  world.wait(WEEK_MS)
  t.equal(complete(started), 'OK')
})

t.test('neither a refusal of its own nor a suspension lets one shut out another', async (t) => {
  for (const shutOut of [(s) => s.refuse(s.kin[2], s.kin[1]), (s) => s.suspend(s.kin[2], 2)]) {
    const scene = takenOver()
    shutOut(scene)
    const started = scene.petition([scene.kin[1]], HANDOVER)
    scene.world.wait(WEEK_MS)
    t.same([started.code, scene.complete(started)], ['OK', 'PETITION_CLOSED'])
  }
})

t.test('a refusal or an appointment during the delay stops a hand-over', async (t) => {
  for (const change of [(s) => s.refuse(s.kin[0]), (s) => s.appoint(s.kin[1])]) {
    const scene = familyScene()
    scene.appoint(scene.kin[0])
    const started = scene.petition([scene.kin[0]], HANDOVER)
    change(scene)
    scene.world.wait(WEEK_MS)
    t.equal(scene.complete(started), 'APPROVER_GONE')
  }
})

t.test('a refused guardian has no say in a recovery, and officers fill the gap', async (t) => {
  const { world, kin, officers, name, petition, complete, refuse } = familyScene()
  name(kin.slice(0, 2), 1)
  refuse(kin[0])
  t.equal(petition([kin[0]], RECOVERY).code, 'PETITIONER_INVALID')
  t.equal(petition(officers, RECOVERY).code, 'PETITIONER_INVALID', 'one guardian is left')
  refuse(kin[1])
  const started = petition(officers, RECOVERY)
  world.wait(WEEK_MS)
  t.equal(complete(started), 'OK')
})

t.test("a refused representative's consents do not open what is refused", async (t) => {
  const { world, kin, appoint, refuse } = familyScene()
  appoint(kin[0])
  world.direct([ruleOf('permit', { actors: [person(world.doctor)] })], { by: kin[0] })
  const outcome = world.ask()
  t.same(world.reads(), ['lab', 'topic'])
  refuse(kin[0])
  t.same([world.reads(), world.recheck(outcome)], [['lab'], { gone: 'ENTRY_CLOSED' }])
  world.grant()
  t.same(world.reads(), ['lab', 'topic'], 'her own consent is not limited')
})

t.test('to a refused representative, the consents of others do not exist', async (t) => {
  const { world, subject, kin, appoint, refuse } = familyScene()
  const [parent, other] = kin
  for (const each of [parent, other]) appoint(each)
  const permit = [ruleOf('permit')]
  const own = world.direct(permit, { by: parent }).id
  const ids = [world.grant(), world.direct(permit).id, refuse(parent, other).id, refuse(parent).id]
  const revoke = (consent) =>
    world.send(parent, 'consent', 'revokeFor', { seq: ++parent.seq, patient: subject, consent })
      .code
  for (const consent of [...ids, world.fresh()]) {
    const amended = world.direct(permit, { by: parent, replaces: { consent, version: 1 } })
    t.same([amended.code, revoke(consent)], ['CONSENT_UNKNOWN', 'CONSENT_UNKNOWN'])
  }
  t.equal(revoke(own), 'OK')
})

t.test("a representative cannot end what the patient's exclusive directive closes", async (t) => {
  const { world, subject, kin, appoint } = familyScene()
  const [parent, other] = kin
  for (const each of [parent, other]) appoint(each)
  const permit = [ruleOf('permit')]
  const write = (by, exclusive) => world.direct(permit, { by, exclusive }).id
  const revoke = (by, consent) =>
    world.send(by, 'consent', 'revokeFor', { seq: ++by.seq, patient: subject, consent }).code
  const consent = write(world.patient, true)
  const amended = world.direct(permit, { by: parent, replaces: { consent, version: 1 } })
  t.same([amended.code, revoke(parent, consent)], ['REFUSAL_OF_PATIENT', 'OK'])
  const lift = { seq: ++parent.seq, patient: subject, consent }
  t.equal(world.send(parent, 'consent', 'liftLimits', lift).code, 'REFUSAL_OF_PATIENT')
  t.equal(revoke(parent, write(world.patient, false)), 'OK', 'a plain permit refuses nothing')
  t.equal(revoke(parent, write(other, true)), 'OK', 'the patient did not sign this one')
  t.equal(revoke(world.patient, consent), 'OK')
})

t.test('a link by the operator key takes nobody out of a decision on new keys', async (t) => {
  const { world, kin, officers, name, appoint, petition, complete, refuse } = familyScene()
  const [daughter, refused] = ['daughter', 'refused'].map((each) => world.staff(each, 'nurse', 1))
  name([daughter], 1)
  for (const each of [daughter, kin[0]]) appoint(each)
  refuse(refused)
  const link = { account: daughter.account, other: refused.account, approval: null }
  t.equal(world.call(world.hospital, 'identity', 'link', link).code, 'OK')
  t.equal(petition(officers, RECOVERY).code, 'PETITIONER_INVALID')
  const started = petition([kin[0]], HANDOVER)
  world.wait(WEEK_MS)
  t.equal(complete(started), 'PETITION_CLOSED')
  world.call(daughter, 'identity', 'confirmLink', { other: refused.account, confirmed: true })
  t.equal(petition(officers, RECOVERY).code, 'OK', 'she says herself that the account is hers')
})
