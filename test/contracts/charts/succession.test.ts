// The removal names the successor, whose one-time key opens only the departed member's charts.
import t from 'tap'
import { recheckEntries } from '../../../contracts/access/chart-decision.ts'
import { successors } from '../../../contracts/charts/tables.ts'
import { keyRecoveryBytes, successionBytes } from '../../../primitives/calls/charts/charts.ts'
import { successionKeyBytes } from '../../../primitives/calls/planned-change.ts'
import { ed25519KeyId } from '../../../primitives/signature.ts'
import { bytes32, signerOf } from '../../helpers/contract-world.ts'
import { PlanWorld, removal, SUCCESSION_KEY } from '../../helpers/worlds/plan-world.ts'
import { isOfItsInstitution } from '../../../contracts/identity/visibility.ts'

const OTHER_KEY = bytes32('another key')

function nameKey(world, member, number, signer = `governance ${member}`) {
  const named = { departed: 1, number, key: SUCCESSION_KEY }
  const signature = signerOf(signer).sign(successionKeyBytes(world.chain, named))
  return world.send(member, 'charts.nameSuccessionKey', { ...named, signature })
}

const end = (world, member) => world.send(member, 'charts.endSuccession', { departed: 1 })

t.test('the successor recovers while the old node still votes', async (t) => {
  const world = new PlanWorld()
  world.decide(removal(1), { successor: 2 })
  t.equal(world.recover(2), 'deny', 'while the departure can be cancelled')
  for (const member of world.awaited) world.confirm(member)
  t.same([world.plan.stage, world.roster.nodes.length], ['succession', 5])
  t.equal(world.store(['late']), 'NOT_CUSTODIAN')
  t.equal(world.recover(2, world.other.account), 'deny', "the successor's own chart")
  t.equal(world.recover(2, undefined, OTHER_KEY), 'deny')
  t.same([world.recover(1), world.recover(3)], ['deny', 'deny'])
  const { decision, opened } = world.ask(world.institution(2), {
    capacity: 'recovery',
    readerKey: SUCCESSION_KEY,
  })
  const recheck = () => recheckEntries(world.state, decision, opened, world.timeMs)
  t.equal(recheck(), 'ok')
  t.equal(world.confirm(2), 'PLAN_CHANGED', 'the recovery comes first')
  t.same([end(world, 3), end(world, 2)], ['SUCCESSION_INVALID', 'OK'])
  t.same(recheck(), { gone: 'POLICY' })
  t.same([nameKey(world, 2, 2), world.recover(2)], ['OK', 'deny'], 'nothing opens it again')
  world.confirm(2)
  t.same(world.roster.members, [2, 3, 4, 5])
})

t.test("a recovery of the successor's own charts keeps its delay", async (t) => {
  const world = new PlanWorld()
  world.decide(removal(1), { isPlanned: false, successor: 2 })
  const signature = signerOf('governance 2').sign(
    keyRecoveryBytes(world.chain, 2, 1, SUCCESSION_KEY),
  )
  t.equal(
    world.send(2, 'charts.startRecovery', { number: 1, key: SUCCESSION_KEY, signature }),
    'OK',
  )
  t.same([world.recover(2), world.recover(2, world.other.account)], ['permit', 'deny'])
})

t.test("a planned departure needs the successor's ballot, with a key", async (t) => {
  const world = new PlanWorld()
  for (const successor of [1, 9])
    t.equal(world.propose(removal(1), { successor }).code, 'TERMS_INVALID')
  t.equal(world.propose(world.replacement(1), { successor: 2 }).code, 'TERMS_INVALID')
  const { id } = world.propose(removal(1), { successor: 2 }, 2)
  const withdraw = () => world.send(4, 'membership.withdraw', { proposal: id })
  t.equal(withdraw(), 'NOT_PROPOSER')
  for (const member of [1, 3, 4, 5]) world.vote(member, id)
  t.same([world.vote(2, id, { text: null }), world.stateOf(id)], ['SUCCESSOR_KEY_MISSING', 'open'])
  t.equal(withdraw(), 'OK', 'a silent successor cannot block other proposals')
  const second = world.propose(removal(1), { successor: 2 }).id
  world.vote(2, second, { vote: 'no' })
  t.equal(world.stateOf(second), 'rejected')
})

t.test('a dead member is cut off by any quorum, and the key may follow', async (t) => {
  const world = new PlanWorld(6)
  const { id } = world.propose(removal(1), { isPlanned: false, successor: 2 })
  for (const member of [3, 4, 5, 6]) world.vote(member, id)
  t.same([world.roster.members, world.recover(2)], [[2, 3, 4, 5, 6], 'deny'])
  t.equal(nameKey(world, 2, 1, 'operator 2'), 'GOVERNANCE_SIGNATURE_INVALID')
  t.same([nameKey(world, 3, 1), world.recover(3)], ['OK', 'deny'], 'it is not the successor')
  t.same([nameKey(world, 2, 1), world.recover(2)], ['OK', 'permit'])
  t.equal(nameKey(world, 2, 1), 'RECOVERY_NUMBER_WRONG', 'the signature serves once')
})

t.test('charts without a successor hold a plan back, and pass along a chain', async (t) => {
  const world = new PlanWorld(7)
  world.decide(removal(1))
  world.activate()
  world.decide(removal(7), {})
  t.same(world.awaited, [1, 2])
  function vote(member, successor) {
    const signature = signerOf(`governance ${member}`).sign(
      successionBytes(world.chain, 1, successor),
    )
    return world.send(member, 'charts.voteSuccessor', { departed: 1, successor, signature })
  }
  t.equal(vote(3, 7), 'SUCCESSION_INVALID', 'a leaving member cannot succeed')
  world.confirm(2)
  for (const member of [3, 4, 5, 6]) vote(member, 2)
  t.same(world.awaited, [2], 'its confirmation was not about these charts')
  t.same([nameKey(world, 2, 1), world.recover(2), end(world, 2)], ['OK', 'permit', 'OK'])
  world.decide(removal(2), { isPlanned: false, successor: 4 })
  t.same([world.recover(4), world.recover(4, world.other.account)], ['permit', 'permit'])
})

t.test('a successor that declines does not stop an immediate removal', async (t) => {
  const world = new PlanWorld(6)
  const { id } = world.propose(removal(1), { isPlanned: false, successor: 2 })
  world.vote(2, id, { vote: 'no' })
  for (const member of [3, 4, 5, 6]) world.vote(member, id)
  t.same([world.roster.members, world.reader.get(successors, 1)], [[2, 3, 4, 5, 6], undefined])
})

t.test("a patient's account follows her chart, and a clinician's does not", async (t) => {
  const world = new PlanWorld()
  const enrolment = world.signed(1, 'identity.enrollUnclaimed', { sealKey: OTHER_KEY })
  world.run(enrolment)
  const clinician = world.enroll(1, 'clinician', 'of the leaver')
  const account = enrolment.id
  const signKey = ed25519KeyId(signerOf('her wallet').publicKey)
  const claim = (member) =>
    world.send(member, 'identity.claim', { account, signKey, sealKey: OTHER_KEY })
  world.decide(removal(1), { successor: 2 })
  t.equal(claim(2), 'CALLER_NOT_ENROLLER')
  for (const member of world.awaited) world.confirm(member)
  t.same([claim(1), claim(3), claim(2)], ['CALLER_NOT_ENROLLER', 'CALLER_NOT_ENROLLER', 'OK'])
  const sees = (member, id) => isOfItsInstitution(world.reader, id, { member })
  t.same([sees(2, account), sees(3, account), sees(2, clinician.account)], [true, false, false])
  for (const time of ['first', 'second']) {
    t.equal(world.send(2, 'identity.suspend', { account }), 'OK', `the ${time} theft`)
    t.equal(world.send(2, 'identity.resume', { account, without: [] }), 'OK')
  }
  t.equal(world.send(2, 'identity.suspend', { account: clinician.account }), 'CALLER_NOT_ENROLLER')
})
