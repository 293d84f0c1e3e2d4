import t from 'tap'
import { ACTIONS, LICENCES, ROLES } from '../../primitives/calls/index.ts'
import type { CallArgs, DecisionEvent, Role, Section } from '../../primitives/calls/index.ts'
import { DEFAULT_PARAMETERS } from '../../primitives/genesis.ts'
import { pendingStep, recheck } from '../../contracts/index.ts'
import { addition, Assembly } from '../helpers/assembly.ts'
import { bytes32, ContractWorld, decisionOf, sectionOf, tagOf } from '../helpers/contract-world.ts'
import type { Actor } from '../helpers/contract-world.ts'

type Request = CallArgs<'access', 'request'>
type Grant = CallArgs<'consent', 'grant'>

const RECORD = bytes32('record')
const OBSERVATION = tagOf('Observation')
const CONDITION = tagOf('Condition')

interface Scene { readonly world: ContractWorld; readonly patient: Actor; readonly clinician: Actor }

/** A patient of member 1 with an observation (sections 0 and 1) and a condition (section 2), and a physician of member 2. */
function scene(policy = DEFAULT_PARAMETERS.policy, world = new ContractWorld(4, { ...DEFAULT_PARAMETERS, policy })): Scene {
  const [patient, clinician] = [world.enroll(1, 'patient', 'p'), world.enroll(2, 'clinician', 'c')]
  world.certify(2, clinician.account, 'role', ROLES.physician)
  const sections = [sectionOf('0', [OBSERVATION]), sectionOf('1', [OBSERVATION]), sectionOf('2', [CONDITION], { confidentiality: 'R' })]
  const receipt = world.call(world.institution(1), 'records', 'register', world.registration(patient.account, RECORD, sections))
  if (receipt.code !== 'OK') throw new Error(receipt.code)
  return { world, patient, clinician }
}

let keys = 0
const ask = ({ world, patient }: Scene, actor: Actor, changes: Partial<Request> = {}): DecisionEvent =>
  decisionOf(world.call(actor, 'access', 'request', { subject: patient.account, record: RECORD, version: 0, sections: [1], action: 'read', purpose: 'TREAT', readerKey: bytes32(`reader ${++keys}`), detailsHash: bytes32('details'), ...changes }))

function allow({ world, patient }: Scene, changes: Partial<Grant> = {}): Uint8Array {
  const grant = world.transaction(patient, 'consent', 'grant', {
    seq: patient.seq += 1n, grantee: { kind: 'member', value: 2 }, from: 0n, until: world.timeMs + 86_400_000n, requires: [], classes: [], confidentialityMax: 'V', purposes: ['TREAT'], actions: ['read'], ...changes,
  })
  const { code } = world.run(grant)
  if (code !== 'OK') throw new Error(code)
  return grant.id
}

t.test('a malformed list of sections is the only way to get a code other than OK', async (t) => {
  const { world, patient, clinician } = scene()
  for (const sections of [[1, 1], [2, 1]]) {
    t.equal(world.call(clinician, 'access', 'request', { subject: patient.account, record: RECORD, version: 0, sections, action: 'read', purpose: 'TREAT', readerKey: bytes32('k'), detailsHash: bytes32('d') }).code, 'SECTIONS_UNORDERED')
  }
})

t.test('the matrix of roles and verbs: only a granted verb under an admitted role is permitted', async (t) => {
  for (const role of Object.keys(ROLES) as Role[]) {
    for (const granted of ACTIONS) {
      const at = scene()
      at.world.certify(2, at.clinician.account, 'role', ROLES[role])
      allow(at, { actions: [granted] })
      for (const action of ACTIONS) {
        const expected = ['physician', 'nurse', 'pharmacist', 'midwife', 'paramedic', 'dentist', 'therapist', 'care-coordinator'].includes(role) && action === granted && !['write', 'append', 'export'].includes(action)
        const decision = ask(at, at.clinician, { action, sections: action === 'query' ? [0] : [1] }).decision
        if (decision !== (expected ? 'permit' : 'deny')) t.fail(`${role} granted ${granted} asks to ${action}: ${decision}`)
      }
    }
    t.pass(role)
  }
})

t.test('neither the custodian\'s own account nor anyone of its house gets by without consent', async (t) => {
  const at = scene()
  const nurse = at.world.enroll(1, 'clinician', 'nurse')
  at.world.certify(1, nurse.account, 'role', ROLES.nurse)
  at.world.certify(1, at.world.institution(1).account, 'role', ROLES.physician)
  t.equal(ask(at, at.world.institution(1)).decision, 'deny')
  t.equal(ask(at, nurse).decision, 'deny')
  allow(at, { grantee: { kind: 'member', value: 1 } })
  t.equal(ask(at, nurse).decision, 'permit')
})

t.test('a consent to one account serves no colleague; one to an institution serves its accounts only', async (t) => {
  const at = scene()
  const [colleague, stranger] = [at.world.enroll(2, 'clinician', 'colleague'), at.world.enroll(3, 'clinician', 'stranger')]
  at.world.certify(2, colleague.account, 'role', ROLES.nurse)
  at.world.certify(3, stranger.account, 'role', ROLES.nurse)
  allow(at, { grantee: { kind: 'account', value: at.clinician.account } })
  t.same([at.clinician, colleague, stranger].map((actor) => ask(at, actor).decision), ['permit', 'deny', 'deny'])
  allow(at, { grantee: { kind: 'member', value: 2 } })
  t.same([at.clinician, colleague, stranger].map((actor) => ask(at, actor).decision), ['permit', 'permit', 'deny'])
})

t.test('a certified role counts while it is in force and only from the requester\'s own institution', async (t) => {
  const at = scene()
  allow(at)
  const until = at.world.timeMs + 100n
  at.world.certify(2, at.clinician.account, 'role', ROLES.physician, until)
  at.world.block([], until - at.world.timeMs - 2n)
  const permit = ask(at, at.clinician)
  t.equal(permit.decision, 'permit', 'in its last millisecond')
  t.equal(ask(at, at.clinician).decision, 'deny', 'and no longer at its end')
  t.same(recheck(at.world.state, permit, until), { gone: 'POLICY' }, 'nor is a key released after it')
  at.world.certify(3, at.clinician.account, 'role', ROLES.physician)
  t.equal(ask(at, at.clinician).decision, 'deny', 'another member\'s word about it does not count')
})

t.test('where the policy asks for a licence, only an active one in force will do', async (t) => {
  const at = scene([{ purpose: 'TREAT', roles: ['physician'], licence: true }])
  allow(at)
  t.equal(ask(at, at.clinician).decision, 'deny')
  at.world.certify(2, at.clinician.account, 'licence', LICENCES.lapsed)
  t.equal(ask(at, at.clinician).decision, 'deny')
  at.world.certify(2, at.clinician.account, 'licence', LICENCES.active)
  t.equal(ask(at, at.clinician).decision, 'permit')
  at.world.call(at.world.institution(2), 'identity', 'decertify', { account: at.clinician.account, attribute: 'licence' })
  t.equal(ask(at, at.clinician).decision, 'deny')
})

t.test('the patient opens its own record, and nobody else\'s', async (t) => {
  const at = scene()
  const other = at.world.enroll(1, 'patient', 'other')
  const own = ask(at, at.patient, { purpose: 'PATRQT', sections: [0, 1, 2] })
  t.match(own, { decision: 'permit', basis: at.patient.account })
  t.equal(recheck(at.world.state, own, at.world.timeMs), 'ok')
  t.equal(ask(at, other, { purpose: 'PATRQT' }).decision, 'deny')
})

t.test('what was granted is what is opened: tags, ceiling, version, sections', async (t) => {
  const at = scene()
  allow(at, { requires: [[OBSERVATION]], confidentialityMax: 'N' })
  t.equal(ask(at, at.clinician, { sections: [0, 1] }).decision, 'permit')
  t.equal(ask(at, at.clinician, { sections: [2] }).decision, 'deny', 'a Condition')
  t.equal(ask(at, at.clinician, { sections: [1, 2] }).decision, 'deny', 'one section too many denies all')
  t.equal(ask(at, at.clinician, { version: 1 }).version, 1)
  t.equal(ask(at, at.clinician, { version: 2 }).decision, 'deny')
})

t.test('a reader key serves one live permit; denied requests reserve nothing', async (t) => {
  const at = scene()
  const readerKey = bytes32('one-time')
  t.equal(ask(at, at.clinician, { readerKey }).decision, 'deny')
  allow(at)
  const permit = ask(at, at.clinician, { readerKey })
  t.equal(permit.decision, 'permit', 'the refusal before has not used it up')
  t.equal(ask(at, at.clinician, { readerKey }).decision, 'deny')
  t.equal(ask(at, at.patient, { readerKey }).decision, 'permit', 'nobody keeps another from a key by using it first')
  at.world.block([], permit.until - at.world.timeMs - 1n)
  t.equal(ask(at, at.clinician, { readerKey }).decision, 'permit', 'again once the permit has ended')
})

t.test('two requests with one reader key in one block do not both get a permit', async (t) => {
  const at = scene()
  allow(at)
  const make = () => at.world.transaction(at.clinician, 'access', 'request', { subject: at.patient.account, record: RECORD, version: 0, sections: [1], action: 'read', purpose: 'TREAT', readerKey: bytes32('twin'), detailsHash: bytes32('d') })
  const outcome = at.world.block([make(), make()])
  t.same('receipts' in outcome && outcome.receipts.map((receipt) => decisionOf(receipt).decision), ['permit', 'deny'])
})

t.test('recheck refuses a key when the permit, its basis, the policy\'s grounds or a party is gone', async (t) => {
  const at = scene()
  const consent = allow(at)
  const permit = ask(at, at.clinician)
  const now = () => at.world.timeMs
  const { state } = at.world
  t.equal(recheck(state, permit, now()), 'ok')
  t.equal(recheck(state, permit, permit.until - 1n), 'ok')
  t.same(recheck(state, permit, permit.until), { gone: 'PERMIT_ENDED' })
  t.same(recheck(state, { ...permit, decision: 'deny' }, now()), { gone: 'PERMIT_NONE' })
  at.world.call(at.world.institution(2), 'identity', 'suspend', { account: at.clinician.account })
  t.same(recheck(state, permit, now()), { gone: 'REQUESTER_SUSPENDED' })
  at.world.call(at.world.institution(2), 'identity', 'resume', { account: at.clinician.account, without: [] })
  at.world.call(at.world.institution(1), 'identity', 'suspend', { account: at.patient.account })
  t.same(recheck(state, permit, now()), { gone: 'SUBJECT_SUSPENDED' })
  at.world.call(at.world.institution(1), 'identity', 'resume', { account: at.patient.account, without: [] })
  at.world.call(at.world.institution(2), 'identity', 'decertify', { account: at.clinician.account, attribute: 'role' })
  t.same(recheck(state, permit, now()), { gone: 'POLICY' })
  at.world.certify(2, at.clinician.account, 'role', ROLES.nurse)
  t.equal(recheck(state, permit, now()), 'ok')
  const narrower = { grantee: { kind: 'member', value: 2 }, from: 0n, until: now() + 86_400_000n, requires: [[CONDITION]], classes: [], confidentialityMax: 'V', purposes: ['TREAT'], actions: ['read'] } as const
  const amend = (replaces: number, requires: Uint8Array[][]) => at.world.call(at.patient, 'consent', 'amend', { ...narrower, classes: [], purposes: ['TREAT'], actions: ['read'], requires, seq: at.patient.seq += 1n, consent, replaces }).code
  t.equal(amend(1, [[CONDITION]]), 'OK')
  t.same(recheck(state, permit, now()), { gone: 'BASIS_GONE' }, 'amended away')
  t.equal(amend(2, []), 'OK')
  t.equal(recheck(state, permit, now()), 'ok')
  allow(at, { until: now() + 10n * 86_400_000n })
  t.equal(recheck(state, permit, now()), 'ok', 'a longer consent beside it takes nothing away')
  at.world.call(at.patient, 'consent', 'revoke', { seq: at.patient.seq += 1n, consent })
  t.same(recheck(state, permit, now()), { gone: 'BASIS_GONE' }, 'another consent does not stand in for the one revoked')
  t.equal(ask(at, at.clinician).decision, 'permit', 'though it carries a request of its own')
})

t.test('a newer version does not move a permit: it names the one it was given for', async (t) => {
  const at = scene()
  allow(at)
  const permit = ask(at, at.clinician)
  const next = at.world.registration(at.patient.account, RECORD, [sectionOf('0'), sectionOf('1', [], { confidentiality: 'V' })], { version: 2, provenance: { activity: 'correct', author: tagOf('a'), source: tagOf('s'), recordedAt: at.world.timeMs } })
  t.equal(at.world.call(at.world.institution(1), 'records', 'register', next).code, 'OK')
  t.equal(recheck(at.world.state, permit, at.world.timeMs), 'ok')
  t.equal(permit.version, 1)
  t.equal(ask(at, at.clinician).version, 2, 'a new request for the newest gets the newer')
})

t.test('what another institution adds hides nothing: it is asked for by number', async (t) => {
  const at = scene()
  const provenance = { activity: 'append', author: tagOf('a'), source: tagOf('s'), recordedAt: at.world.timeMs } as const
  const append = (member: number, version: number, record = RECORD): string =>
    at.world.call(at.world.institution(member), 'records', 'register', at.world.registration(at.patient.account, record, [sectionOf('0'), sectionOf('1', [], { class: 'device' })], { version, provenance })).code
  allow(at, { classes: ['clinical'] })
  allow(at, { grantee: { kind: 'member', value: 3 }, classes: ['clinical', 'device'], actions: ['append', 'write'] })
  t.equal(append(3, 2), 'OK')
  t.match(ask(at, at.clinician), { decision: 'permit', version: 1 })
  t.match(ask(at, at.patient, { version: 2 }), { decision: 'permit', version: 2 })
  t.equal(append(1, 3), 'OK')
  t.equal(ask(at, at.patient).version, 3, 'the patient\'s institution moves it')
  const own = bytes32('begun by another')
  t.equal(at.world.call(at.world.institution(3), 'records', 'register', at.world.registration(at.patient.account, own, [sectionOf('0'), sectionOf('1')])).code, 'OK')
  t.equal(append(3, 2, own), 'OK')
  t.equal(ask(at, at.patient, { record: own }).version, 2, 'so does who began the record')
})

t.test('who began a record hides nothing in it that it may not write any more', async (t) => {
  const at = scene()
  const record = bytes32('begun by another')
  const register = (member: number, version: number, activity: 'import' | 'append', label: Section['class']): string =>
    at.world.call(at.world.institution(member), 'records', 'register', at.world.registration(at.patient.account, record, ['0', '1'].map((name) => sectionOf(name, [], { class: label })), { version, provenance: { activity, author: tagOf('a'), source: tagOf('s'), recordedAt: at.world.timeMs } })).code
  allow(at, { classes: ['clinical'] })
  const consent = allow(at, { grantee: { kind: 'member', value: 3 }, actions: ['write'] })
  t.same([register(3, 1, 'import', 'clinical'), register(1, 2, 'import', 'clinical'), register(3, 3, 'import', 'clinical')], ['OK', 'OK', 'OK'])
  t.match(ask(at, at.clinician, { record }), { decision: 'permit', version: 3 }, 'with consent to write what stands there it moves on')
  t.equal(register(1, 4, 'import', 'clinical'), 'OK')
  t.equal(at.world.call(at.patient, 'consent', 'revoke', { seq: at.patient.seq += 1n, consent }).code, 'OK')
  allow(at, { grantee: { kind: 'member', value: 3 }, classes: ['device'], actions: ['append'] })
  t.equal(register(3, 5, 'append', 'device'), 'OK')
  t.match(ask(at, at.clinician, { record }), { decision: 'permit', version: 4 })
})

t.test('who an institution vouched for reads nothing any more once it has left, on old permits neither; its patients keep what is theirs', async (t) => {
  const world = new Assembly(4)
  const at = scene(undefined, world)
  allow(at)
  const permit = ask(at, at.clinician)
  t.equal(recheck(world.state, permit, world.timeMs), 'ok')
  world.agree({ kind: 'remove', value: { member: 2 } })
  world.activate()
  t.equal(ask(at, at.clinician).decision, 'deny')
  t.same(recheck(world.state, permit, world.timeMs), { gone: 'POLICY' })
  while (pendingStep(world.reader) !== undefined) world.activate()
  world.agree({ kind: 'remove', value: { member: 1 } }, [1, 3])
  world.activate()
  t.equal(ask(at, at.patient).decision, 'permit', 'a patient of the next that leaves')
  t.equal(world.call(at.patient, 'consent', 'revoke', { seq: at.patient.seq += 1n, consent: permit.basis }).code, 'OK')
})

t.test('nor does who was vouched for by an institution that was never admitted in the end', async (t) => {
  const world = new Assembly(4)
  const at = scene(undefined, world)
  const proposal = world.agree(addition(5, 5))
  world.activate()
  const newcomer = world.enroll(5, 'clinician', 'n')
  world.certify(5, newcomer.account, 'role', ROLES.physician)
  allow(at, { grantee: { kind: 'account', value: newcomer.account } })
  t.equal(ask(at, newcomer).decision, 'permit')
  t.equal(world.call(world.institution(1), 'membership', 'withdraw', { proposal }).code, 'OK')
  world.activate()
  t.equal(ask(at, newcomer).decision, 'deny')
})

for (const activity of ['correct', 'import'] as const) t.test(`what a version of the institution closes is closed in former ones too: ${activity}`, async (t) => {
  const at = scene()
  allow(at, { confidentialityMax: 'N' })
  const permit = ask(at, at.clinician)
  t.equal(permit.decision, 'permit')
  const sections = ['0', '1', '2'].map((label) => sectionOf(`corrected ${label}`, [OBSERVATION], { confidentiality: 'V' }))
  t.equal(at.world.call(at.world.institution(1), 'records', 'register', at.world.registration(at.patient.account, RECORD, sections, { version: 2, provenance: { activity, author: tagOf('author'), source: tagOf('source'), recordedAt: at.world.timeMs } })).code, 'OK')
  t.equal(ask(at, at.clinician, { version: 1 }).decision, 'deny')
  t.same(recheck(at.world.state, permit, at.world.timeMs), { gone: 'BASIS_GONE' })
  allow(at, { confidentialityMax: 'N', actions: ['write'] })
  const third = at.world.registration(at.patient.account, RECORD, ['0', '1', '2'].map((label) => sectionOf(`third ${label}`)), { version: 3, provenance: { activity, author: tagOf('author'), source: tagOf('source'), recordedAt: at.world.timeMs } })
  t.equal(at.world.call(at.world.institution(2), 'records', 'register', third).code, 'OK')
  t.equal(ask(at, at.clinician, { version: 3 }).decision, 'permit')
  t.equal(ask(at, at.clinician, { version: 1 }).decision, 'deny', 'a version of another writer does not open it again')
  t.same(recheck(at.world.state, permit, at.world.timeMs), { gone: 'BASIS_GONE' })
})

t.test('what a correction closed stays closed in former versions when a later one leaves it out', async (t) => {
  const at = scene()
  allow(at, { confidentialityMax: 'N' })
  const correct = (version: number, levels: readonly Section['confidentiality'][]) => at.world.call(at.world.institution(1), 'records', 'register', at.world.registration(
    at.patient.account, RECORD, levels.map((confidentiality, i) => sectionOf(`${version}.${i}`, [], { confidentiality })), { version, provenance: { activity: 'correct', author: tagOf('a'), source: tagOf('s'), recordedAt: at.world.timeMs } })).code
  t.equal(correct(2, ['V', 'V', 'N']), 'OK')
  t.equal(correct(3, ['N']), 'OK')
  t.equal(ask(at, at.clinician, { version: 1, sections: [1] }).decision, 'deny')
  t.equal(ask(at, at.patient, { version: 1, sections: [1] }).decision, 'permit', 'not to the patient')
  allow(at, { classes: ['clinical'] })
  t.equal(ask(at, at.clinician, { version: 1, sections: [1] }).decision, 'deny', 'nobody knows which class it would have now')
  allow(at)
  t.equal(ask(at, at.clinician, { version: 1, sections: [1] }).decision, 'permit', 'nor to whom the patient shows everything')
})

t.test('an institution that did not enrol the patient closes its own former versions, and nobody else\'s', async (t) => {
  const at = scene()
  allow(at, { confidentialityMax: 'N' })
  for (const value of [2, 3]) allow(at, { grantee: { kind: 'member', value }, actions: ['write'] })
  const record = bytes32('begun by another')
  const register = (member: number, version: number, levels: readonly Section['confidentiality'][]): string => at.world.call(at.world.institution(member), 'records', 'register', at.world.registration(
    at.patient.account, record, levels.map((confidentiality, i) => sectionOf(`${version}.${i}`, [], { confidentiality })), { version, provenance: { activity: 'import', author: tagOf('a'), source: tagOf('s'), recordedAt: at.world.timeMs } })).code
  const open = (...versions: number[]): string[] => versions.map((version) => ask(at, at.clinician, { record, version }).decision)
  t.equal(register(3, 1, ['N', 'N', 'N']), 'OK')
  t.equal(register(2, 2, ['N', 'N']), 'OK')
  t.same(open(1, 2), ['permit', 'permit'])
  t.equal(register(3, 3, ['N', 'V']), 'OK')
  t.same(open(1, 2, 3), ['deny', 'permit', 'deny'])
  t.equal(ask(at, at.clinician, { record, version: 1, sections: [2] }).decision, 'deny', 'left out')
  t.equal(register(1, 4, ['N', 'N']), 'OK')
  t.same(open(1, 2, 4), ['deny', 'permit', 'permit'], 'the patient\'s institution opens nothing of theirs')
  t.equal(register(1, 5, ['N', 'V']), 'OK')
  t.same(open(1, 2, 4), ['deny', 'deny', 'deny'], 'but closes all')
})

t.test('an appended version takes nothing away from those who may read the ones before', async (t) => {
  const at = scene()
  allow(at, { requires: [[CONDITION]] })
  const permit = ask(at, at.clinician, { sections: [2] })
  const appended = ['0', '1', '2'].map((label) => sectionOf(`appended ${label}`, [OBSERVATION]))
  t.equal(at.world.call(at.world.institution(1), 'records', 'register', at.world.registration(at.patient.account, RECORD, appended, { version: 2, provenance: { activity: 'append', author: tagOf('author'), source: tagOf('source'), recordedAt: at.world.timeMs } })).code, 'OK')
  t.equal(ask(at, at.clinician, { version: 1, sections: [2] }).decision, 'permit')
  t.equal(recheck(at.world.state, permit, at.world.timeMs), 'ok')
})

t.test('a correction closes no section of an addendum whose number the institution never used', async (t) => {
  const at = scene()
  allow(at, { confidentialityMax: 'N' })
  const register = (version: number, activity: 'append' | 'correct', levels: readonly Section['confidentiality'][]) => at.world.call(at.world.institution(1), 'records', 'register', at.world.registration(
    at.patient.account, RECORD, levels.map((confidentiality, i) => sectionOf(`${version}.${i}`, [], { confidentiality })), { version, provenance: { activity, author: tagOf('a'), source: tagOf('s'), recordedAt: at.world.timeMs } })).code
  const addendum = (): string => ask(at, at.clinician, { version: 2, sections: [3] }).decision
  t.equal(register(2, 'append', ['N', 'N', 'N', 'N']), 'OK')
  t.equal(register(3, 'correct', ['N', 'N', 'N']), 'OK')
  t.equal(addendum(), 'permit')
  t.equal(register(4, 'correct', ['N', 'N', 'N', 'V']), 'OK')
  t.equal(register(5, 'correct', ['N', 'N', 'N']), 'OK')
  t.equal(addendum(), 'deny', 'unless one closed it by its number, and a later one left it out')
})
