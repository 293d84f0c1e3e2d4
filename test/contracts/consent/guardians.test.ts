// Guardians, representatives and recovery on a chain in memory, and what all members together cannot do.
import t from 'tap'
import { genesisState } from '../../../contracts/index.ts'
import { accounts } from '../../../contracts/identity/accounts.ts'
import { recoveryDelay } from '../../../contracts/charts/tables.ts'
import { PERMISSIONS } from '../../../contracts/runtime/permissions.ts'
import { PETITION_TIMES } from '../../../primitives/calls/guardians.ts'
import { DAY_MS } from '../../helpers/worlds/chart-world.ts'
import { ConsentWorld, keysOf, person, ruleOf } from '../../helpers/worlds/consent-world.ts'
import { signerOf } from '../../helpers/contract-world.ts'
import { MemoryState } from '../../helpers/memory-state.ts'

const HOUR_MS = 3_600_000n
const FAMILY = { capacity: 'guardian', purpose: 'FAMRQT' }
const ACCESS = { kind: 'access', value: {} }
const RECOVERY = { kind: 'recovery', value: keysOf('new wallet') }

/** With the delays of a production network. */
function scene() {
  const world = new ConsentWorld()
  world.state.delete(recoveryDelay.keyOf())
  world.store(['lab', { name: 'psy', confidentiality: 'R' }])
  const subject = world.patient.account
  const kin = ['a', 'b', 'c'].map((name) => world.enroll(2, 'patient', name))
  const send = (by, call, args = {}) => world.send(by, 'guardians', call, args)
  const name = (changes = {}) => {
    const circle = {
      guardians: kin.map(({ account }) => account),
      threshold: 2,
      accessDelayMs: HOUR_MS,
      recoveryDelayMs: DAY_MS,
      confidentialityMax: 'N',
      ...changes,
    }
    return send(world.patient, 'name', { seq: ++world.patient.seq, circle }).code
  }
  /** The first starts the petition, and the others approve. */
  const petition = ([first, ...others], aim) => {
    const started = send(first, 'petition', { subject, aim })
    for (const by of others) send(by, 'approve', { petition: started.id })
    return started
  }
  const complete = ({ id }) => send(world.hospital, 'complete', { petition: id }).code
  const officers = ['privacy-officer', 'administrator'].map((role) => world.staff(role, role, 1))
  const recovered = { account: subject, signer: signerOf('new wallet'), seq: 100n }
  return { world, subject, kin, officers, recovered, send, name, petition, complete }
}

t.test('only a development network has short delays', async (t) => {
  const { world, name } = scene()
  const state = new MemoryState()
  genesisState(state, { ...world.genesis, kind: 'production' })
  t.equal(state.get(recoveryDelay.keyOf()), undefined)
  t.equal(name({ recoveryDelayMs: DAY_MS - 1n }), 'DELAY_INVALID')
  t.equal(name({ accessDelayMs: 1000n }), 'DELAY_INVALID')
})

t.test('guardians are distinct people, and not an institution', async (t) => {
  const { world, kin, name } = scene()
  for (const other of [kin[0], world.hospital, world.patient])
    t.equal(name({ guardians: [kin[0].account, other.account] }), 'CIRCLE_INVALID')
  t.same([name({ threshold: 0 }), name({ threshold: 4 })], ['CIRCLE_INVALID', 'CIRCLE_INVALID'])
})

t.test('one guardian reads nothing; two read after the delay, until a veto', async (t) => {
  const { world, kin, send, name, petition } = scene()
  name()
  const { id } = petition([kin[0], kin[0]], ACCESS)
  t.equal(send(world.doctor, 'approve', { petition: id }).code, 'PETITIONER_INVALID')
  world.wait(2n * HOUR_MS)
  t.equal(world.reads(kin[0], FAMILY), 'deny', 'approving twice counts once')
  send(kin[1], 'approve', { petition: id })
  world.wait(HOUR_MS - 2n)
  t.same([world.reads(kin[0], FAMILY), world.reads(kin[0], FAMILY)], ['deny', ['lab']])
  t.equal(world.reads(kin[2], FAMILY), 'deny', 'only those who approved')
  const outcome = world.ask(kin[1], FAMILY)
  t.equal(world.recheck(outcome), 'ok')
  send(world.patient, 'veto')
  t.same([world.reads(kin[0], FAMILY), world.recheck(outcome)], ['deny', { gone: 'POLICY' }])
})

t.test('a recovery replaces the keys, and the new wallet reads the old chart', async (t) => {
  const { world, kin, recovered, name, petition, complete } = scene()
  name()
  const started = petition(kin.slice(0, 2), RECOVERY)
  t.equal(complete(started), 'PETITION_NOT_READY')
  world.wait(DAY_MS)
  t.same([complete(started), complete(started)], ['OK', 'PETITION_CLOSED'])
  t.same(world.reads(recovered), ['lab', 'psy'])
  t.throws(() => world.reads(world.patient), /SIGNER_NOT_ACTIVE/)
})

t.test('a petition falls with a suspended approver, or a change of guardians', async (t) => {
  const { world, kin, name, petition, complete } = scene()
  name()
  const started = petition(kin.slice(0, 2), RECOVERY)
  world.wait(DAY_MS)
  world.call(world.institution(2), 'identity', 'suspend', { account: kin[0].account })
  t.equal(complete(started), 'APPROVER_GONE')
  name()
  t.equal(complete(started), 'PETITION_CLOSED')
})

t.test('all members together write a consent only through a completed recovery', async (t) => {
  const { world, subject, officers, recovered, send, petition, complete } = scene()
  const insiders = [...[1, 2, 3, 4].map((member) => world.institution(member)), ...officers]
  const consents = () => [...world.state.entries].filter(([key]) => key.startsWith('03')).length
  const keys = world.reader.get(accounts, subject).signKeys
  const grant = world.grant()
  const before = consents()
  const started = petition(officers, RECOVERY)

  for (const by of insiders) {
    t.equal(world.direct([ruleOf('permit')], { by }).code, 'NOT_REPRESENTATIVE')
    const revocation = { seq: ++by.seq, patient: subject, consent: grant }
    t.equal(world.send(by, 'consent', 'revokeFor', revocation).code, 'NOT_REPRESENTATIVE')
    const forged = { account: subject, signer: by.signer, seq: 100n }
    t.throws(() => world.direct([ruleOf('permit')], { by: forged }), /SIGNER_NOT_ACTIVE/)
    const appointment = { seq: ++by.seq, representative: world.doctor.account, until: 2n ** 62n }
    t.equal(send(by, 'appoint', appointment).code, 'PATIENT_ONLY')
    send(by, 'attest', { subject, attested: true })
    for (const aim of [ACCESS, { ...ACCESS, kind: 'takeover' }, { ...RECOVERY, kind: 'handover' }])
      t.equal(petition([by], aim).code, 'PETITIONER_INVALID')
    t.equal(send(by, 'complete', { petition: started.id }).code, 'PETITION_NOT_READY')
  }
  t.throws(() => world.direct([ruleOf('permit')], { by: recovered }), /SIGNER_NOT_ACTIVE/)
  t.same([consents(), world.reader.get(accounts, subject).signKeys], [before, keys])

  const writers = (prefix) =>
    Object.keys(PERMISSIONS).filter((contract) =>
      Object.entries(PERMISSIONS[contract]).some(
        ([table, right]) => table.startsWith(prefix) && right === 'write',
      ),
    )
  t.same([writers('consent.'), writers('guardians.')], [['consent'], ['identity', 'guardians']])

  world.wait(PETITION_TIMES.fixedDelayMs)
  t.equal(complete(started), 'OK')
  t.equal(world.direct([ruleOf('permit')], { by: recovered }).code, 'OK')
})

t.test('a recovery by officers needs two of the institution, and no guardians', async (t) => {
  const { world, officers, name, petition, complete } = scene()
  const foreign = world.staff('foreign', 'privacy-officer', 2)
  const started = petition([officers[0], officers[0], foreign, world.hospital], RECOVERY)
  world.wait(6n * DAY_MS)
  t.equal(complete(started), 'PETITION_NOT_READY')
  name()
  t.equal(petition(officers, RECOVERY).code, 'PETITIONER_INVALID')
})

t.test('all members together cannot complete a recovery after a veto', async (t) => {
  const { world, subject, officers, send, petition, complete } = scene()
  const keys = world.reader.get(accounts, subject).signKeys
  const first = petition(officers, RECOVERY)
  const second = petition([officers[0]], RECOVERY)
  world.call(world.hospital, 'identity', 'suspend', { account: subject })
  t.equal(send(world.patient, 'veto').code, 'OK', 'suspension does not stop the veto')
  t.equal(send(officers[1], 'approve', { petition: second.id }).code, 'PETITION_CLOSED')
  t.equal(petition(officers, RECOVERY).code, 'OFFICERS_BARRED')
  world.wait(PETITION_TIMES.fixedDelayMs)
  for (const by of [...[1, 2, 3, 4].map((member) => world.institution(member)), ...officers]) {
    for (const { id } of [first, second])
      t.equal(send(by, 'complete', { petition: id }).code, 'PETITION_CLOSED')
  }
  world.wait(PETITION_TIMES.officersBarredMs)
  t.equal(complete(petition(officers, RECOVERY)), 'PETITION_NOT_READY', 'a new one waits again')
  t.same(world.reader.get(accounts, subject).signKeys, keys)
})

t.test('a representative acts under its own key until the hand-over', async (t) => {
  const { world, subject, kin, recovered, send, petition, complete } = scene()
  const [parent] = kin
  const asParent = { capacity: 'guardian', purpose: 'PWATRNY' }
  const appointment = { representative: parent.account, until: world.timeMs + 100n * DAY_MS }
  send(world.patient, 'appoint', { seq: ++world.patient.seq, ...appointment })
  const outcome = world.ask(parent, asParent)
  t.same(
    [world.named(outcome, world.names), outcome.opened.capacity, outcome.decision.requester],
    [['lab', 'psy'], 'guardian', parent.account],
  )
  t.equal(world.direct([ruleOf('permit', { purposes: ['TREAT'] })], { by: parent }).code, 'OK')
  t.same(world.reads(), ['lab', 'psy'])

  const ofDoctor = world.direct([ruleOf('deny', { actors: [person(world.doctor)] })])
  const revocation = { seq: ++parent.seq, patient: subject, consent: ofDoctor.id }
  t.equal(world.send(parent, 'consent', 'revokeFor', revocation).code, 'REFUSAL_OF_PATIENT')
  const refusal = world.direct([ruleOf('deny', { actors: [person(parent)] })])
  t.equal(world.reads(parent, asParent), 'deny')
  world.revoke(refusal.id)

  const started = petition([parent], { ...RECOVERY, kind: 'handover' })
  world.wait(PETITION_TIMES.fixedDelayMs)
  t.equal(complete(started), 'OK')
  t.equal(world.direct([ruleOf('permit')], { by: parent }).code, 'NOT_REPRESENTATIVE')
  t.same(world.reads(recovered), ['lab', 'psy'])
})

t.test('guardians take over only while the institution attests', async (t) => {
  const { world, subject, kin, send, name, petition, complete } = scene()
  const takeover = { kind: 'takeover', value: {} }
  const attest = (by, attested) => send(by, 'attest', { subject, attested }).code
  const mayConsent = (by) => world.direct([ruleOf('permit')], { by }).code === 'OK'
  name()
  t.equal(petition(kin, takeover).code, 'ATTESTATION_MISSING')
  t.same(
    [attest(world.institution(2), true), attest(world.hospital, true)],
    ['ATTESTER_INVALID', 'OK'],
  )
  const started = petition(kin.slice(0, 2), takeover)
  world.wait(DAY_MS)
  t.equal(complete(started), 'OK')
  t.same(kin.map(mayConsent), [true, true, false])
  attest(world.hospital, false)
  attest(world.hospital, true)
  t.same(kin.map(mayConsent), [false, false, false])
})
