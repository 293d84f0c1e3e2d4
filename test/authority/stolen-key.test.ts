// What a stolen key set up ends with that key, or waits for the patient's review.
import t from 'tap'
import { familyOf } from '../../contracts/guardians/read.ts'
import { keyChanges } from '../../contracts/guardians/tables.ts'
import { tagKeyGiver } from '../../contracts/guardians/tag-key.ts'
import { guardiansV2 } from '../../contracts/guardians/version-2.ts'
import { identityV3 } from '../../contracts/identity/version-3.ts'
import { activations } from '../../contracts/membership/tables.ts'
import { writerOf } from '../../contracts/runtime/table.ts'
import { keyChangeKey } from '../../primitives/rows/family-rows.ts'
import { DAY_MS } from '../helpers/worlds/chart-world.ts'
import { ConsentWorld, keysOf, person, ruleOf } from '../helpers/worlds/consent-world.ts'
import { signerOf } from '../helpers/contract-world.ts'
import {
  ACCESS,
  FAMILY,
  familyScene,
  HANDOVER,
  HOUR_MS,
  RECOVERY,
} from '../helpers/scenes/family-scene.ts'

const ALL = ['lab', 'topic']
const changeOf = ({ world, subject }) => world.reader.get(keyChanges, subject)
const confirm = (scene, by) => scene.send(by, 'confirm', { height: changeOf(scene).height }).code

/** Each takes the suspended account away from the thief, and returns the patient's new signer. */
const WAYS_BACK = {
  'a recovery': (scene) => {
    const { world, kin, petition, complete, resume, recovered } = scene
    const started = petition(kin.slice(0, 2), RECOVERY)
    world.wait(DAY_MS)
    complete(started)
    resume(world.patient)
    return recovered
  },
  'a resumption without the key': ({ world, resume, recovered }) => {
    resume(world.patient, 1, [{ kind: 'sign', value: keysOf('patient').signKey }])
    return recovered
  },
}

for (const [way, takeBack] of Object.entries(WAYS_BACK)) {
  t.test(`after ${way}, the thief's family has ended and consents wait for a review`, async (t) => {
    const scene = familyScene()
    const { world, subject, kin, officers, name, appoint, petition, suspend, addKey } = scene
    addKey(world.patient, 'new wallet')
    const thief = world.enroll(2, 'patient', 'thief')
    const [granted, directed] = ['granted', 'directed'].map((label) => world.staff(label))
    world.grant()
    scene.refuse(world.doctor)
    name([...kin, thief], 2)
    appoint(thief)
    const grant = world.grant({ grantee: person(granted) })
    world.direct([ruleOf('permit', { actors: [person(directed)] })], { by: thief })
    const permit = world.ask(granted)
    const access = petition([thief, kin[2]], ACCESS)
    world.wait(HOUR_MS)

    suspend(world.patient)
    const revocation = { seq: ++thief.seq, patient: subject, consent: grant }
    t.equal(world.send(thief, 'consent', 'revokeFor', revocation).code, 'PATIENT_SUSPENDED')
    t.equal(world.direct([ruleOf('permit')], { by: thief }).code, 'PATIENT_SUSPENDED')
    t.equal(petition([thief], HANDOVER).code, 'PETITIONER_INVALID')
    const asked = { subject, recipient: thief.account, sealKey: keysOf('thief').sealKey }
    t.equal(tagKeyGiver(world.reader, asked, world.timeMs), undefined)

    const patient = takeBack(scene)
    t.equal(world.reads(thief, FAMILY), 'deny')
    t.equal(world.direct([ruleOf('permit')], { by: thief }).code, 'NOT_REPRESENTATIVE')
    t.equal(scene.approve(thief, access), 'PETITIONER_INVALID')
    t.equal(petition([thief], RECOVERY).code, 'PETITIONER_INVALID')
    t.equal(petition(officers, RECOVERY).code, 'OFFICERS_BARRED')
    for (const reader of [granted, directed, world.doctor]) t.equal(world.reads(reader), 'deny')
    t.not(world.recheck(permit), 'ok')
    t.same(changeOf(scene).representatives, [thief.account])
    t.equal(changeOf(scene).guardians.length, 4)

    const colleague = world.staff('colleague')
    world.direct([ruleOf('permit', { actors: [person(colleague)] })], { by: patient })
    t.same(world.reads(colleague), ALL, 'a new consent counts at once')
    world.send(patient, 'consent', 'revoke', { seq: ++patient.seq, consent: grant })
    t.equal(scene.send(patient, 'confirm', { height: 1n }).code, 'KEY_CHANGE_UNKNOWN')
    t.equal(confirm(scene, patient), 'OK')
    t.same([world.reads(), world.reads(granted)], [['lab'], 'deny'], 'her refusal still holds')
    t.equal(world.reads(thief, FAMILY), 'deny')
  })
}

t.test(
  'a lost wallet keeps its consents and guardians, and ends its representatives',
  async (t) => {
    const scene = familyScene()
    const { world, subject, kin, name, appoint, petition, complete } = scene
    world.grant()
    name()
    appoint(kin[2])
    const started = petition(kin.slice(0, 2), RECOVERY)
    world.wait(DAY_MS)
    complete(started)
    t.same([world.reads(), world.reads(kin[2], FAMILY)], [ALL, 'deny'])
    t.equal(familyOf(world.reader, subject).circle.guardians.length, 3)
    t.match(changeOf(scene), { cause: /^recovery$/, confirmed: false })
    t.same(keyChangeKey(subject), keyChanges.keyOf(subject))
  },
)

t.test('removing a key voids petitions, and does not lift the pause after a theft', async (t) => {
  const scene = familyScene()
  const { world, subject, kin, name, petition, complete, addKey, suspend, resume } = scene
  const keys = ['x', 'y', 'z'].map((label) => addKey(world.patient, label))
  const remove = (key) =>
    world.call(world.patient, 'identity', 'removeKey', { seq: ++world.patient.seq, key })
  world.grant()
  name()
  const started = petition(kin, RECOVERY)
  world.wait(DAY_MS)
  const { events } = remove(keys[0])
  t.same([complete(started), world.reads()], ['PETITION_CLOSED', ALL])
  const event = { ...events.at(-1), transactionId: started.id, timeMs: world.timeMs }
  for (const contract of [identityV3, guardiansV2])
    t.same(contract.indexRows(event, world.reader)[0].owner, subject, 'the patient is told')
  suspend(world.patient)
  resume(world.patient, 1, [keys[1]])
  remove(keys[2])
  t.same([changeOf(scene).cause, world.reads()], ['theft', 'deny'])
})

t.test('a representative of protocol 2 ends with a recovery under protocol 3', async (t) => {
  const world = new ConsentWorld({ v: 2 })
  const { kin, officers, appoint, petition, complete, suspend, resume } = familyScene(world)
  appoint(kin[0])
  suspend(world.patient)
  t.equal(world.direct([ruleOf('permit')], { by: kin[0] }).code, 'OK', 'the old rule')
  const started = petition(officers, RECOVERY)
  const voted = { contract: 'membership', version: 3, height: world.height + 1n }
  writerOf(world.state).put(activations, [], [...world.reader.get(activations), voted])
  world.wait(7n * DAY_MS)
  t.equal(complete(started), 'OK')
  resume(world.patient)
  t.same([world.reads(kin[0], FAMILY), world.reads()], ['deny', 'deny'])
})

t.test("an approval ends with the guardian's stolen key", async (t) => {
  const { world, kin, name, petition, approve, complete, addKey, suspend, resume } = familyScene()
  name()
  const stolen = addKey(kin[0], 'stolen')
  const started = petition([{ ...kin[0], signer: signerOf('stolen') }, kin[1]], RECOVERY)
  suspend(kin[0], 2)
  resume(kin[0], 2, [stolen])
  world.wait(DAY_MS)
  t.equal(complete(started), 'APPROVER_GONE')
  approve(kin[0], started)
  t.equal(complete(started), 'PETITION_NOT_READY', 'her own approval starts the delay anew')
  world.wait(DAY_MS)
  t.equal(complete(started), 'OK')
})
