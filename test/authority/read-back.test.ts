// Reading an institution's charts back takes the governance key, and ends with the membership.
import t from 'tap'
import { accounts } from '../../contracts/identity/accounts.ts'
import { stagedIds } from '../../contracts/identity/read-back-upgrade.ts'
import { rosterTable } from '../../contracts/membership/tables.ts'
import { executeActivation } from '../../contracts/runtime/execute.ts'
import { ROLES } from '../../primitives/calls/attributes.ts'
import { ballotBytes } from '../../primitives/calls/membership.ts'
import { confirmationText, STAGED_UNTIL, stagedId } from '../../primitives/calls/read-back.ts'
import { ed25519KeyId } from '../../primitives/signature.ts'
import { DAY_MS } from '../helpers/worlds/chart-world.ts'
import { ConsentWorld } from '../helpers/worlds/consent-world.ts'
import { bytes32, signerOf } from '../helpers/contract-world.ts'
import { approvalOf, approveReadBack, joinReadBack } from '../helpers/worlds/read-back.ts'

const BOTH = ['closed', 'plain']

function stored(genesis = {}) {
  const world = new ConsentWorld(genesis)
  world.store(['plain', { name: 'closed', confidentiality: 'V' }])
  const send = (call, args, actor = world.hospital) =>
    world.send(actor, 'identity', call, args).code
  const reads = (actor) => [world.reads(actor)].flat().toSorted()
  const addKey = (actor, label) => {
    const key = { kind: 'sign', value: ed25519KeyId(signerOf(label).publicKey) }
    send('addKey', { seq: ++actor.seq, key }, actor)
    return key
  }
  return { world, send, reads, addKey, system: world.enroll(1, 'service', 'system') }
}

function propose(world, change) {
  const args = { change, until: world.timeMs + DAY_MS }
  return world.send(world.institution(2), 'membership', 'propose', args).id
}

function vote(world, proposal, member, text = null) {
  const ballot = { proposal, vote: 'yes', reason: 'agreed', text }
  const signature = signerOf(`governance ${member}`).sign(ballotBytes(world.chain, ballot))
  return world.send(world.institution(member), 'membership', 'vote', { ballot, signature }).code
}

function stage(world, { account }) {
  const args = { account: world.hospital.account, group: stagedId(account), until: STAGED_UNTIL }
  world.send(world.hospital, 'identity', 'setGroup', args)
  return confirmationText(stagedIds(world.reader, world.hospital.account))
}

/** `firstVote` casts the vote of member 1, if any. `meanwhile` runs before each block of the notice. */
function switchProtocol(world, firstVote = () => {}, meanwhile = () => {}, version = 3) {
  const height = world.height + 120n
  const value = { contract: 'membership', version, height }
  const proposal = propose(world, { kind: 'activate', value })
  firstVote((text) => vote(world, proposal, 1, text))
  for (const member of [2, 3, 4]) vote(world, proposal, member)
  while (world.height < height) {
    meanwhile()
    world.block([])
  }
}

function removeHospital(world) {
  const proposal = propose(world, { kind: 'remove', value: { member: 1 } })
  for (const member of [2, 3, 4]) vote(world, proposal, member)
  const { state, registry, timeMs, chain: chainId } = world
  const block = { height: ++world.height, timeMs, parentTimeMs: timeMs, chainId }
  executeActivation({ state, registry, window: world.window.layer() }, block)
  return world.reader.get(rosterTable).members
}

t.test('the operator key alone lets no account read back', async (t) => {
  const { world, send, reads, system } = stored()
  t.equal(joinReadBack(world, 1, system), 'READ_BACK_NOT_APPROVED')
  t.equal(joinReadBack(world, 1, world.hospital), 'READ_BACK_NOT_APPROVED')
  for (const signer of [world.hospital.signer, signerOf('governance 2')]) {
    const args = approvalOf(world, 1, system, signer)
    t.equal(send('approveReadBack', args), 'READ_BACK_SIGNATURE_INVALID')
  }
  t.equal(send('approveReadBack', approvalOf(world, 1, system), system), 'CALLER_NOT_INSTITUTION')
  t.equal(approveReadBack(world, 2, system), 'CALLER_NOT_ENROLLER')
  t.equal(approveReadBack(world, 1, world.hospital), 'READ_BACK_INSTITUTION')
  t.equal(send('endCarryOver', {}), 'OK')
  for (const actor of [system, world.hospital]) t.strictSame(reads(actor), ['deny'])
})

t.test('one approval lasts through renewals, also after the membership has lapsed', async (t) => {
  const { world, reads, system } = stored()
  t.equal(approveReadBack(world, 1, system), 'OK')
  t.strictSame(reads(system), ['deny'], 'it is not in the group yet')
  for (let round = 0; round < 2; round++) {
    t.equal(joinReadBack(world, 1, system), 'OK')
    t.strictSame(reads(system), BOTH)
    world.block([], 2n * DAY_MS)
    t.strictSame(reads(system), ['deny'])
  }
})

t.test('a signature serves one account once', async (t) => {
  const { world, send, reads, system } = stored()
  const approval = approvalOf(world, 1, system)
  const { account } = world.enroll(1, 'service', 'thief')
  t.equal(send('approveReadBack', { ...approval, account }), 'READ_BACK_SIGNATURE_INVALID')
  send('approveReadBack', approval)
  joinReadBack(world, 1, system)
  const permit = world.ask(system)
  const unsent = approvalOf(world, 1, system)
  t.equal(
    send('withdrawReadBack', { account: system.account }, world.institution(2)),
    'CALLER_NOT_ENROLLER',
  )
  t.equal(send('withdrawReadBack', { account: system.account }), 'OK')
  t.not(world.recheck(permit), 'ok')
  for (const old of [approval, unsent])
    t.equal(send('approveReadBack', old), 'READ_BACK_APPROVAL_STALE')
  t.equal(send('approveReadBack', { ...approval, number: 3 }), 'READ_BACK_SIGNATURE_INVALID')
  t.equal(joinReadBack(world, 1, system), 'READ_BACK_NOT_APPROVED')
  t.strictSame(reads(system), ['deny'])
  t.equal(approveReadBack(world, 1, system), 'OK')
  t.strictSame(reads(system), BOTH)
})

t.test('a key that was added later voids the approval until it is removed', async (t) => {
  const { world, send, reads, addKey, system } = stored()
  approveReadBack(world, 1, system)
  joinReadBack(world, 1, system)
  const signedBefore = approvalOf(world, 1, system)
  const key = addKey(system, 'thief')
  t.strictSame(reads({ ...system, signer: signerOf('thief') }), ['deny'])
  t.equal(joinReadBack(world, 1, system), 'READ_BACK_NOT_APPROVED')
  t.equal(send('approveReadBack', signedBefore), 'READ_BACK_APPROVAL_STALE')
  send('suspend', { account: system.account })
  send('resume', { account: system.account, without: [key] })
  t.strictSame(reads(system), BOTH)
})

t.test('the vote confirms accounts, which read at every block of the switch', async (t) => {
  const { world, reads, addKey, system } = stored({ v: 2 })
  const [early, late, rekeyed] = ['early', 'late', 'rekeyed'].map((name) =>
    world.enroll(1, 'service', name),
  )
  for (const each of [system, early, rekeyed, world.hospital]) joinReadBack(world, 1, each)
  const results = new Set()
  switchProtocol(
    world,
    (cast) => {
      stage(world, rekeyed)
      stage(world, world.hospital)
      cast(stage(world, system))
      t.equal(joinReadBack(world, 1, late), 'OK', 'protocol 2 is unchanged')
      addKey(rekeyed, 'thief')
    },
    () => results.add(world.recheck(world.ask(system))),
  )
  t.strictSame([...results], ['ok'])
  t.strictSame(reads(system), BOTH)
  t.equal(joinReadBack(world, 1, system), 'OK')
  for (const each of [early, late, rekeyed, world.hospital]) {
    t.strictSame(reads(each), ['deny'])
    t.equal(joinReadBack(world, 1, each), 'READ_BACK_NOT_APPROVED')
  }
  t.strictSame(stagedIds(world.reader, world.hospital.account), [])
})

t.test('a network that skips protocol 3 gets the accounts that the vote confirmed', async (t) => {
  const { world, reads, system } = stored({ v: 2 })
  const other = world.enroll(1, 'service', 'other')
  for (const each of [system, other]) joinReadBack(world, 1, each)
  switchProtocol(world, (cast) => cast(stage(world, system)), undefined, 4)
  t.strictSame([reads(system), reads(other)], [BOTH, ['deny']])
})

t.test('the vote for protocol 4 carries over no account that the one before stopped', async (t) => {
  const { world, reads, system } = stored({ v: 2 })
  const other = world.enroll(1, 'service', 'other')
  for (const each of [system, other]) joinReadBack(world, 1, each)
  switchProtocol(world, (cast) => cast(stage(world, system)))
  switchProtocol(world, undefined, undefined, 4)
  t.strictSame([reads(system), reads(other)], [BOTH, ['deny']])
})

t.test('the operator key cannot add to the list that a ballot confirmed', async (t) => {
  const { world, reads, system } = stored({ v: 2 })
  const thief = world.enroll(1, 'service', 'thief')
  joinReadBack(world, 1, thief)
  switchProtocol(world, (cast) => {
    cast(stage(world, system))
    stage(world, thief)
  })
  t.strictSame(reads(thief), ['deny'])
})

for (const [how, firstVote] of [
  ['did not vote', () => {}],
  ['voted without a list', (cast) => cast(null)],
  ["voted with a document's hash", (cast) => cast(bytes32('minutes'))],
]) {
  t.test(`a member that ${how} keeps its group, but cannot add to it`, async (t) => {
    const { world, send, reads, system } = stored({ v: 2 })
    const [other, thief] = ['other', 'thief'].map((name) => world.enroll(1, 'service', name))
    for (const each of [system, other, world.hospital]) joinReadBack(world, 1, each)
    switchProtocol(world, firstVote)
    t.strictSame(reads(system), BOTH)
    t.strictSame(reads(world.hospital), ['deny'])
    t.equal(joinReadBack(world, 1, system), 'OK')
    t.equal(joinReadBack(world, 1, thief), 'READ_BACK_NOT_APPROVED')
    approveReadBack(world, 1, system)
    t.strictSame(reads(other), BOTH, 'one approval locks no other system out')
    t.equal(send('endCarryOver', {}, other), 'CALLER_NOT_INSTITUTION')
    t.equal(send('endCarryOver', {}), 'OK')
    t.strictSame([reads(system), reads(other)], [BOTH, ['deny']])
  })
}

t.test("a removed member's accounts read nothing, on any ground", async (t) => {
  const { world, reads, system } = stored()
  approveReadBack(world, 1, system)
  joinReadBack(world, 1, system)
  const doctor = world.enroll(1, 'clinician', 'own doctor')
  world.certify(1, doctor.account, 'role', ROLES.physician)
  world.grant({ grantee: { kind: 'account', value: doctor.account } })
  const permits = [system, doctor].map((each) => world.ask(each))
  t.strictSame(
    permits.map((each) => world.recheck(each)),
    ['ok', 'ok'],
  )
  t.strictSame(removeHospital(world), [2, 3, 4])
  t.equal(world.reader.get(accounts, system.account).suspended, false)
  for (const permit of permits) t.not(world.recheck(permit), 'ok')
  for (const each of [system, doctor]) t.strictSame(reads(each), ['deny'])
  t.strictSame(reads(world.patient), BOTH, 'its patients keep their charts')
})

t.test('before the vote, the holders of the keys refuse a removed member', async (t) => {
  const { world, system } = stored({ v: 2 })
  joinReadBack(world, 1, system)
  t.equal(world.recheck(world.ask(system)), 'ok')
  removeHospital(world)
  const permit = world.ask(system)
  t.equal(permit.decision.decision, 'permit', 'blocks of protocol 2 replay as they did')
  t.not(world.recheck(permit), 'ok')
})
