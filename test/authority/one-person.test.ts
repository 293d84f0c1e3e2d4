// Linked accounts: refusals hold by every way in, and the operator key alone gains and sheds nothing.
import t from 'tap'
import { LIVE_CONSENTS_MAX } from '../../contracts/consent/tables.ts'
import { personRowOf } from '../../contracts/identity/persons.ts'
import { ROLES } from '../../primitives/calls/attributes.ts'
import { linkApproval } from '../../primitives/calls/persons.ts'
import { ConsentWorld, levels, person, ruleOf } from '../helpers/worlds/consent-world.ts'
import { signerOf, tagOf } from '../helpers/contract-world.ts'

const ALL = ['a']

function scene(world = new ConsentWorld()) {
  world.store(ALL)
  const employer = world.institution(2)
  const send = (call, args, by = employer) => world.call(by, 'identity', call, args).code
  const rowOf = ({ account }) => personRowOf({ reader: world.reader, protocol: 3 }, account)
  const approve = (call, actors, key = 'governance 2') => {
    const named = actors.map((each) => ({ account: each.account, revision: rowOf(each).revision }))
    return signerOf(key).sign(linkApproval(world.chain, call, named))
  }
  return {
    world,
    wallet: world.doctor,
    gateway: world.staff('gateway'),
    send,
    approve,
    link: (a, b, approval = null) =>
      send('link', { account: a.account, other: b.account, approval }),
    unlink: ({ account }, approval = null) => send('unlink', { account, approval }),
    confirm: (by, other, confirmed = true) =>
      send('confirmLink', { other: other.account, confirmed }, by),
    signIn: ({ account }, matched) => send('setSignIn', { account, matched }),
    allowHospital: () => world.grant({ grantee: { kind: 'member', value: 2 } }),
    refuse: (actor) => world.direct([ruleOf('deny', { actors: [actor] })]),
  }
}

t.test('a refusal written before the link holds for both accounts, and no colleague', async (t) => {
  for (const named of ['wallet', 'gateway']) {
    const s = scene()
    s.allowHospital()
    s.refuse(person(s[named]))
    const other = named === 'wallet' ? s.gateway : s.wallet
    const permit = s.world.ask(other)
    t.equal(permit.decision.decision, 'permit')
    t.equal(s.link(s.wallet, s.gateway), 'OK')
    t.equal(s.world.reads(other), 'deny')
    t.not(s.world.recheck(permit), 'ok', 'an earlier permit ends')
    t.same(s.world.reads(s.world.staff('colleague')), ALL)
  }
})

t.test(
  'the most grants to linked accounts and their hospital open only what they name',
  async (t) => {
    const { world, wallet, gateway, link, approve } = scene()
    link(wallet, gateway, approve('link', [wallet, gateway]))
    const accounts = [wallet, gateway].map(({ account }) => ({ kind: 'account', value: account }))
    for (const grantee of [{ kind: 'member', value: 2 }, ...accounts]) {
      for (let i = 0; i < LIVE_CONSENTS_MAX; i++)
        world.grant({ grantee, requires: [[tagOf('rare')]] })
    }
    t.same(world.reads(wallet), [])
    world.store([{ name: 'rare', tags: ['rare'] }])
    t.same(world.reads(wallet), ['rare'])
  },
)

t.test('a refusal of some data, or of the role of one account, holds for both', async (t) => {
  const { world, wallet, gateway, link, allowHospital, refuse } = scene()
  world.store([{ name: 'low', confidentiality: 'L' }])
  allowHospital()
  link(wallet, gateway)
  world.direct([ruleOf('deny', { actors: [person(wallet)], labels: levels('N') })])
  t.same(world.reads(gateway), ['low'])
  world.certify(2, wallet.account, 'role', ROLES.therapist)
  refuse({ kind: 'role', value: ROLES.therapist })
  t.equal(world.reads(gateway), 'deny')
})

t.test('a refusal holds when the other account breaks the glass', async (t) => {
  const { world, wallet, gateway, link, refuse } = scene()
  refuse(person(wallet))
  const declaration = { subject: world.patient.account }
  const { tx: emergency } = world.call(gateway, 'emergency', 'declare', declaration)
  t.equal(world.call(gateway, 'emergency', 'extend', { emergency }).code, 'OK')
  const asked = { purpose: 'BTG', capacity: 'emergency' }
  t.same(world.reads(gateway, asked), ALL)
  link(wallet, gateway)
  t.equal(world.reads(gateway, asked), 'deny')
})

t.test(
  'a new sign-in has the refusals of colleagues without one until it is matched',
  async (t) => {
    const { world, wallet, gateway, link, signIn, allowHospital, refuse } = scene()
    const newcomer = world.staff('newcomer')
    allowHospital()
    for (const each of [gateway, newcomer]) t.equal(signIn(each, false), 'OK')
    refuse(person(world.staff('elsewhere', 'physician', 3)))
    t.same(world.reads(gateway), ALL, "another institution's staff is somebody else")
    refuse(person(wallet))
    t.equal(world.reads(gateway), 'deny')
    t.equal(world.reads(newcomer), 'deny')
    signIn(newcomer, true)
    t.same(world.reads(newcomer), ALL, 'an administrator says that she has no other account')
    signIn(newcomer, false)
    link(wallet, gateway)
    t.equal(world.reads(gateway), 'deny')
    t.same(world.reads(newcomer), ALL, 'the refused clinician now has a sign-in of his own')
  },
)

for (const [form, allow] of Object.entries({
  grant: (world) => world.grant(),
  directive: (world) => world.direct([ruleOf('permit', { actors: [person(world.doctor)] })]),
})) {
  t.test(`a ${form} passes only to an account that its grantee confirms`, async (t) => {
    const { world, wallet, gateway, link, confirm, send } = scene()
    allow(world)
    t.equal(confirm(wallet, gateway), 'LINK_NOT_FOUND')
    link(wallet, gateway)
    t.equal(confirm(gateway, wallet), 'OK')
    t.equal(world.reads(gateway), 'deny', "the operator's account confirms in vain")
    confirm(wallet, gateway)
    t.same(world.reads(gateway), ALL)

    const third = world.staff('third')
    link(third, gateway)
    confirm(gateway, third)
    t.equal(world.reads(third), 'deny', 'it does not pass on')
    t.same(world.reads(gateway), ALL, 'a further link keeps the confirmation')

    send('suspend', { account: wallet.account })
    t.equal(world.reads(gateway), 'deny', 'a suspended account lends nothing')
    send('resume', { account: wallet.account, without: [] })
    confirm(wallet, gateway, false)
    t.equal(world.reads(gateway), 'deny')
  })
}

t.test('the governance key confirms a link, once', async (t) => {
  const { world, wallet, gateway, link, unlink, approve } = scene()
  world.grant()
  for (const key of ['operator 2', 'governance 1'])
    t.equal(link(wallet, gateway, approve('link', [wallet, gateway], key)), 'LINK_APPROVAL_INVALID')
  const approval = approve('link', [wallet, gateway])
  t.equal(link(wallet, world.staff('third'), approval), 'LINK_APPROVAL_INVALID')
  t.equal(link(wallet, gateway, approval), 'OK')
  t.same(world.reads(gateway), ALL)
  unlink(gateway)
  t.equal(world.reads(gateway), 'deny')
  t.equal(link(wallet, gateway, approval), 'LINK_APPROVAL_INVALID')
  link(wallet, gateway)
  t.equal(world.reads(gateway), 'deny', 'linking again restores no confirmation')
})

t.test('only the governance key sheds a refusal by unlinking', async (t) => {
  const { world, wallet, gateway, link, unlink, approve, allowHospital, refuse } = scene()
  allowHospital()
  refuse(person(wallet))
  link(wallet, gateway)
  t.equal(unlink(gateway), 'OK')
  t.equal(world.reads(gateway), 'deny')
  t.equal(unlink(gateway, approve('unlink', [gateway], 'operator 2')), 'LINK_APPROVAL_INVALID')
  const approval = approve('unlink', [gateway])
  t.equal(unlink(gateway, approval), 'OK')
  t.same(world.reads(gateway), ALL)
  t.equal(world.reads(wallet), 'deny')
  link(wallet, gateway)
  t.equal(unlink(gateway, approval), 'LINK_APPROVAL_INVALID')
})

t.test('an institution links only its own staff, up to eight accounts', async (t) => {
  const { world, wallet, gateway, link, unlink, send } = scene()
  t.equal(link(wallet, wallet), 'LINK_TO_ITSELF')
  t.equal(link(wallet, world.staff('foreign', 'nurse', 3)), 'CALLER_NOT_ENROLLER')
  t.equal(link(wallet, { account: world.fresh() }), 'ACCOUNT_NOT_FOUND')
  for (const kind of ['patient', 'service'])
    t.equal(link(wallet, world.enroll(2, kind, `a ${kind}`)), 'ACCOUNT_NOT_PERSON')
  const args = { account: wallet.account, other: gateway.account, approval: null }
  t.equal(send('link', args, wallet), 'CALLER_NOT_INSTITUTION')
  t.equal(unlink(wallet), 'LINK_NOT_FOUND')
  for (let i = 0; i < 7; i++) t.equal(link(wallet, world.enroll(2, 'clinician', `n${i}`)), 'OK')
  t.equal(link(gateway, wallet), 'LINKS_TOO_MANY')
})

t.test("only the governance key passes on a suspended account's consents", async (t) => {
  for (const protocol of [4, 5]) {
    const { world, wallet: lost, gateway: fresh, ...s } = scene(new ConsentWorld({ v: protocol }))
    const thief = world.staff('thief')
    world.grant({ grantee: { kind: 'account', value: lost.account } })
    s.link(lost, thief)
    s.confirm(lost, thief)
    s.send('suspend', { account: lost.account })
    for (const each of [fresh, thief]) {
      t.equal(s.link(each, lost), 'OK')
      t.equal(world.reads(each), 'deny')
    }
    t.equal(s.link(fresh, lost, s.approve('link', [fresh, lost])), 'OK')
    t.same(world.reads(fresh), protocol === 5 ? ALL : 'deny', `protocol ${protocol}`)
    t.equal(world.reads(thief), 'deny')
    s.unlink(fresh)
    s.link(fresh, lost)
    t.equal(world.reads(fresh), 'deny', 'unlinking ends it')
  }
})
