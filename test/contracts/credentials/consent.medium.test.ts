// Only a consent that allows it opens records to an anonymous request, and no refusal is escaped.
import t from 'tap'
import { mayBeReleased } from '../../../contracts/anonymization/person-consent.ts'
import { ROLES, SPECIALTIES } from '../../../primitives/calls/attributes.ts'
import { ANONYMOUS_LIMITS } from '../../../primitives/calls/credentials.ts'
import { groupId } from '../../../primitives/calls/directives/directives.ts'
import { person, ruleOf } from '../../helpers/worlds/consent-world.ts'
import { CredentialWorld } from '../../helpers/worlds/credential-world.ts'
import { enactIn } from '../../helpers/worlds/policy.ts'

const RESEARCH = { purpose: 'HRESCH' }
const naming = (effect, kind, value) => [ruleOf(effect, { actors: [{ kind, value }] })]

function scene() {
  const world = new CredentialWorld()
  world.store(['a', 'b'])
  const reader = world.anonymous(world.issue('lee'), world.readOfPatient)
  return { world, reader, reads: () => world.reads(reader, RESEARCH) }
}

t.test('no other consent, and no implicit policy, opens anything', async (t) => {
  const { world, reads } = scene()
  enactIn(world, '// stele:implicit all-normal\n@id("all") permit (principal, action, resource);')
  world.grant({ grantee: { kind: 'member', value: 2 }, purposes: ['HRESCH'] })
  world.direct([ruleOf('permit')])
  world.direct(naming('permit', 'role', ROLES.researcher))
  world.direct(naming('permit', 'anonymous', ROLES.physician))
  t.same(world.reads(world.staff('named', 'researcher'), RESEARCH), ['a', 'b'])
  t.equal(reads(), 'deny')
  world.direct(naming('permit', 'anonymous', ROLES.researcher))
  t.same(reads(), ['a', 'b'])
})

t.test('a refusal of anyone who could be the holder closes the chart', async (t) => {
  const { world, reads } = scene()
  world.direct(naming('permit', 'anonymous', ROLES.researcher))
  const group = (member) => ({ member, group: groupId('Group/lab') })
  const cases = [
    ['account', world.doctor.account, false],
    ['group', group(2), false],
    ['specialty', SPECIALTIES.genetics, false],
    ['member', 2, false],
    ['role', ROLES.researcher, false],
    ['group', group(3), true],
    ['member', 3, true],
    ['role', ROLES.nurse, true],
  ]
  for (const [kind, value, staysOpen] of cases) {
    const { id } = world.direct(naming('deny', kind, value))
    t.same(reads(), staysOpen ? ['a', 'b'] : 'deny', `a refusal by ${kind}`)
    world.revoke(id)
  }
})

t.test('the account reads one patient for one purpose, and not for long', async (t) => {
  const { world, reader } = scene()
  world.direct(naming('permit', 'anonymous', ROLES.researcher))
  const subject = world.enroll(1, 'patient', 'another patient').account
  const codeOf = (changes) => {
    const asked = { subject: world.patient.account, record: world.recordId('a'), version: 0 }
    const keys = { readerKey: world.fresh(), detailsHash: world.fresh() }
    const args = { ...asked, ...keys, ...RESEARCH, sections: [0], action: 'read', ...changes }
    return world.call(reader, 'access', 'request', args).code
  }
  t.same([{}, { subject }, { purpose: 'PUBHLTH' }].map(codeOf), [
    'OK',
    'NOT_PRESENTED',
    'NOT_PRESENTED',
  ])
  t.equal(world.search(reader, RESEARCH), 'NOT_PRESENTED')
  t.equal(world.reads(reader, { ...RESEARCH, capacity: 'custodian' }), 'deny')
  world.wait(ANONYMOUS_LIMITS.read.lastsMs - 10_000n)
  const permit = world.ask(reader, RESEARCH)
  t.equal(world.recheck(permit), 'ok')
  world.wait(10_000n)
  t.not(world.recheck(permit), 'ok', 'no key is released after the account has ended')
  t.equal(codeOf({}), 'NOT_PRESENTED')
})

t.test('a search finds only patients who allow anonymous requests', async (t) => {
  const { world } = scene()
  const actor = world.anonymous(world.issue('lee'))
  const handle = world.handle(world.search(actor, RESEARCH), ['a'])
  const disclose = () => {
    const keys = { readerKey: world.fresh(), detailsHash: world.fresh() }
    return world.call(actor, 'access', 'requestHit', { ...handle, ...keys }).code
  }
  world.direct(naming('permit', 'role', ROLES.researcher))
  t.equal(disclose(), 'HIT_CLOSED')
  world.direct(naming('permit', 'anonymous', ROLES.researcher))
  t.equal(disclose(), 'OK')
})

t.test('a patient who refuses one researcher is in no anonymous study', async (t) => {
  const { world, reader } = scene()
  const terms = { grantee: { kind: 'member', value: 1 }, purposes: ['HRESCH'], actions: ['export'] }
  const selected = {
    account: world.patient.account,
    consent: world.grant(terms),
    consentVersion: 1,
  }
  const named = world.staff('named', 'researcher')
  const isIn = ({ account: requester }) => {
    const now = { readAtHeight: world.height, timeMs: world.timeMs }
    const use = { contributor: 1, requester, requesterMember: 2, level: 'N', ...RESEARCH, ...now }
    return mayBeReleased(world.reader, selected, use)
  }
  t.same([named, reader].map(isIn), [true, true])
  world.direct([ruleOf('deny', { actors: [person(world.doctor)] })])
  t.same([named, reader].map(isIn), [true, false])
})
