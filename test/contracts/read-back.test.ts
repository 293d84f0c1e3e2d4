// An institution reads back the charts that it keeps, and enrols patients who have no wallet yet.
import t from 'tap'
import { accounts } from '../../contracts/identity/accounts.ts'
import { groupId, READ_BACK_GROUP } from '../../primitives/calls/directives/directives.ts'
import { DAY_MS } from '../helpers/worlds/chart-world.ts'
import { ConsentWorld, keysOf, person, ruleOf } from '../helpers/worlds/consent-world.ts'
import { approveReadBack } from '../helpers/worlds/read-back.ts'

function setGroup(world, member, { account }, until = world.timeMs + DAY_MS) {
  const args = { account, group: groupId(READ_BACK_GROUP), until }
  return world.send(world.institution(member), 'identity', 'setGroup', args).code
}

function stored() {
  const world = new ConsentWorld()
  world.store(['plain', { name: 'closed', confidentiality: 'V' }])
  const system = world.enroll(1, 'service', 'system')
  approveReadBack(world, 1, system)
  return { world, system }
}

t.test(
  'only the accounts that the custodian names read back, and the receipt says so',
  async (t) => {
    const { world, system } = stored()
    t.equal(world.reads(system), 'deny')
    t.equal(world.reads(system, { capacity: 'custodian' }), 'deny')
    t.equal(setGroup(world, 2, system), 'CALLER_NOT_ENROLLER')
    t.equal(setGroup(world, 1, system), 'OK')
    t.strictSame(world.reads(system).toSorted(), ['closed', 'plain'])

    const outcome = world.ask(system)
    t.equal(outcome.opened.capacity, 'custodian')
    t.equal(world.explain(outcome).findings[0].cause, 'read-back')
    t.equal(world.recheck(outcome), 'ok')
    setGroup(world, 1, system, 0n)
    t.not(world.recheck(outcome), 'ok', 'leaving the group ends a live permit')
    t.equal(world.reads(system), 'deny')
  },
)

t.test("another institution's group opens nothing", async (t) => {
  const { world } = stored()
  approveReadBack(world, 2, world.doctor)
  t.equal(setGroup(world, 2, world.doctor), 'OK')
  t.equal(world.reads(), 'deny')
  t.equal(world.reads(world.doctor, { capacity: 'custodian' }), 'deny')
})

t.test('research, marketing, break-glass and export still need their own ground', async (t) => {
  const { world, system } = stored()
  setGroup(world, 1, system)
  for (const purpose of ['HRESCH', 'HMARKT', 'PUBHLTH', 'PATRQT', 'BTG'])
    t.equal(world.reads(system, { purpose }), 'deny', purpose)
  t.equal(world.reads(system, { action: 'export' }), 'deny')
  t.equal(world.reads(system, { purpose: 'HPAYMT' }).length, 2)
})

t.test('a refusal holds against a read-back only if it names the account', async (t) => {
  const { world, system } = stored()
  setGroup(world, 1, system)
  t.equal(world.direct([ruleOf('deny')]).code, 'OK')
  t.equal(world.reads(system).length, 2)
  t.equal(world.direct([ruleOf('deny', { actors: [person(system)] })]).code, 'OK')
  t.equal(world.reads(system), 'deny')
})

t.test(
  'an unclaimed account has no signing key, and its institution gives it one once',
  async (t) => {
    const world = new ConsentWorld()
    const send = (actor, call, args) => world.send(actor, 'identity', call, args)
    const { sealKey } = keysOf('nobody')
    t.equal(send(world.doctor, 'enrollUnclaimed', { sealKey }).code, 'CALLER_NOT_INSTITUTION')
    const { id: account } = send(world.hospital, 'enrollUnclaimed', { sealKey })
    const row = () => world.reader.get(accounts, account)
    t.match(row(), { kind: /^patient$/, member: 1 })
    t.strictSame(row().signKeys, [])
    t.equal(send(world.hospital, 'suspend', { account }).code, 'OK')
    t.equal(send(world.hospital, 'resume', { account, without: [] }).code, 'OK')

    const keys = keysOf('eva')
    const claim = (actor, changes) => send(actor, 'claim', { account, ...keys, ...changes }).code
    t.equal(claim(world.institution(2)), 'CALLER_NOT_ENROLLER')
    t.equal(claim(world.doctor), 'CALLER_NOT_INSTITUTION')
    t.equal(claim(world.hospital), 'OK')
    t.strictSame(
      [row().signKeys, row().sealKeys].map((list) => list.map(({ key }) => key)),
      [[keys.signKey], [keys.sealKey]],
    )
    t.equal(claim(world.hospital, keysOf('thief')), 'ACCOUNT_CLAIMED')
    for (const other of [world.patient, world.hospital])
      t.equal(claim(world.hospital, { account: other.account }), 'ACCOUNT_CLAIMED')
  },
)
