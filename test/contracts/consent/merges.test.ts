// Merged accounts: who may link them, and that only refusals cross the link.
import t from 'tap'
import { recheck } from '../../../contracts/access/recheck.ts'
import { mayBeReleased } from '../../../contracts/anonymization/person-consent.ts'
import { oversees, refusalsOf } from '../../../contracts/guardians/oversight.ts'
import { sourcesAt } from '../../../contracts/index.ts'
import { findWilling } from '../../../datasets/federated/selection.ts'
import { nodeMerges } from '../../../node/api/merges.ts'
import { ReadSessionWatch } from '../../../node/charts/read-session-watch.ts'
import { toHex } from '../../../primitives/bytes.ts'
import { NO_END } from '../../../primitives/calls/directives/directives.ts'
import { releaseApproval } from '../../../primitives/calls/merges.ts'
import { DAY_MS } from '../../helpers/worlds/chart-world.ts'
import { keysOf, levels, person, ruleOf, tagged } from '../../helpers/worlds/consent-world.ts'
import { decisionOf, sectionOf, signerOf } from '../../helpers/contract-world.ts'
import { FAMILY, RECOVERY } from '../../helpers/scenes/family-scene.ts'
import { mergeScene } from '../../helpers/scenes/merge-scene.ts'

const NORMAL = 'lab,topic'
const EMERGENCY = { purpose: 'BTG', capacity: 'emergency' }

function scene(second = 'unclaimed') {
  const s = mergeScene()
  const { world } = s
  const parts = { world: { view: () => world.state }, clock: { nowMs: () => Number(world.timeMs) } }
  const port = nodeMerges({ parts })
  const caller = ({ account }, kind) => ({ account: toHex(account), kind, member: 2 })
  const status = (of, by = of) => port.status(toHex(of.account), 0, caller(by, 'patient'))
  return {
    ...s,
    a: s.claimed('a'),
    b: s[second]('b'),
    status,
    history: async (of) => (await status(of)).history.map(({ change }) => change).join(),
    told: async (of, by, purpose = 'TREAT') =>
      (await port.accounts(toHex(of.account), purpose, caller(by, 'clinician'))).merged,
    loseKey(by) {
      const { account } = by
      const key = { kind: 'sign', value: keysOf('stolen').signKey }
      s.send(by, 'addKey', { seq: ++by.seq, key })
      s.send(world.hospital, 'suspend', { account })
      s.send(world.hospital, 'resume', { account, without: [key] })
    },
  }
}

t.test('chains, repeats and the unmerge of one', async (t) => {
  const { a, b, unclaimed, merge, unmerge, group, history } = scene()
  const [c, d] = ['c', 'd'].map(unclaimed)
  for (const pair of [
    [a, b],
    [a, b],
    [b, a],
    [b, c],
    [d, c],
    [a, d],
  ])
    t.equal(merge(...pair), 'OK')
  t.same([a, d].map(group), ['cbad', 'cbad'])
  t.same([unmerge(c, b), unmerge(b, c)], ['OK', 'OK'])
  t.same([a, d].map(group), ['ba', 'cd'])
  t.equal(await history(a), 'merged,merged,merged,unmerged')
  t.equal(await history(d), 'merged,unmerged')
})

t.test('an institution merges only its own patients, 32 at most', async (t) => {
  const { world, a, b, unclaimed, merge, unmerge } = scene()
  const strangers = [world.enroll(2, 'patient', 'far'), world.hospital, { account: world.fresh() }]
  for (const other of [a, ...strangers]) t.equal(merge(a, other), 'MERGE_INVALID')
  const codes = Array.from({ length: 31 }, (_, i) => merge(unclaimed(`n${i}`), b))
  t.same([...new Set(codes)], ['OK'])
  t.equal(merge(a, b), 'MERGES_TOO_MANY')
  t.equal(unmerge(a, b, world.institution(2)), 'MERGE_INVALID')
})

t.test('neither a grant nor the patient herself reaches the other account', async (t) => {
  const { world, a, b, merge, direct, reads } = scene()
  direct(a, [ruleOf('permit', { actors: [person(world.doctor)] })])
  merge(a, b)
  t.same([reads(a), reads(b), reads(b, a)], ['lab,topic,secret', NORMAL, 'deny'])
})

for (const order of ['before', 'after']) {
  t.test(`a refusal made ${order} the merge closes every way in`, async (t) => {
    const { world, a, b, merge, refuseTopic, reads, declare } = scene()
    const subject = b.account
    const older = world.fresh()
    const { doctor } = world
    world.send(
      world.hospital,
      'records',
      'register',
      world.registration(subject, older, [sectionOf('x'), sectionOf('y')]),
    )
    declare(b)
    const steps = [() => refuseTopic(a), () => merge(a, b)]
    if (order === 'after') steps.reverse()
    steps[0]()
    const permit = world.ask(doctor, { subject })
    const olderPermit = world.askOne(older, { subject })
    const use = { ...world.requestArgs({ subject }), requester: doctor.account }
    const session = ReadSessionWatch.start(world.state, use, world.timeMs)
    const finds = (asked, names) => {
      const hit = world.handle(world.search(doctor, asked), names, subject)
      const receipt = world.call(doctor, 'access', 'requestHit', {
        ...hit,
        readerKey: world.fresh(),
        detailsHash: world.fresh(),
      })
      return receipt.code === 'OK' && decisionOf(receipt).decision === 'permit'
    }
    const ways = {
      chart: () => reads(b) !== 'deny',
      format1: () => world.askOne(older, { subject }).decision.decision === 'permit',
      recheck: () => world.recheck(permit) === 'ok',
      recheck1: () => recheck(world.state, olderPermit.decision, world.timeMs) === 'ok',
      session: () => session.advance(world.state, world.timeMs),
      breakGlass: () => reads(b, doctor, EMERGENCY) !== 'deny',
      search: () => finds({}, ['lab']),
      lookup: () => finds({ kind: 'patient', fields: ['identifier'] }, []),
      urgent: () => finds({ kind: 'emergency', purpose: 'BTG', fields: ['identifier'] }, []),
    }
    const open = () => Object.keys(ways).filter((way) => ways[way]())
    t.same(open(), Object.keys(ways))
    steps[1]()
    t.same(open(), [])
    t.same([reads(a), reads(b, world.staff('colleague'))], ['lab', NORMAL])
  })
}

t.test('a refusal keeps its purposes and its exceptions for people', async (t) => {
  const { world, a, b, merge, direct, revoke, reads, declare } = scene()
  const trusted = world.staff('trusted')
  merge(a, b)
  declare(b)
  const readings = (rules, changes) => {
    const directive = direct(a, rules, changes)
    const found = [reads(b), reads(b, trusted), reads(b, world.doctor, EMERGENCY)]
    revoke(a, directive)
    return found
  }
  const except = ruleOf('permit', { actors: [person(trusted)] })
  t.same(readings([ruleOf('deny', { labels: levels('V') }), except]), ['deny', NORMAL, NORMAL])
  t.same(readings([ruleOf('deny'), { ...except, filters: [tagged('b')] }]), [
    'deny',
    'deny',
    NORMAL,
  ])
  t.same(readings([ruleOf('deny', { purposes: ['BTG'] })]), [NORMAL, NORMAL, 'deny'])
  t.same(readings([except], { exclusive: true }), ['deny', 'deny', NORMAL])
})

t.test(
  'a refused representative of the other account reads, lists and shares nothing',
  async (t) => {
    const { world, a, b, mergeAgreed, direct, refuseTopic, reads } = scene('claimed')
    const kin = world.enroll(2, 'patient', 'kin')
    world.send(b, 'guardians', 'appoint', {
      seq: ++b.seq,
      representative: kin.account,
      until: NO_END,
    })
    direct(b, [ruleOf('permit', { actors: [person(world.doctor)] })], { by: kin })
    refuseTopic(a, kin)
    const powers = () => [
      reads(b, kin, FAMILY),
      reads(b),
      oversees(world.reader, b.account, kin.account, world.timeMs),
    ]
    t.same(powers(), ['lab,topic,secret', 'lab,topic,secret', true])
    mergeAgreed(a, b)
    t.same(powers(), ['deny', NORMAL, false])
    const handover = { subject: b.account, aim: { ...RECOVERY, kind: 'handover' } }
    t.equal(world.send(kin, 'guardians', 'petition', handover).code, 'PETITIONER_INVALID')
    t.notOk(refusalsOf(sourcesAt(world.reader, world.timeMs), b.account).excuses(kin.account))
  },
)

t.test(
  'a study gets no row against a refusal, or on the consent of the other account',
  async (t) => {
    const { world, a, b, mergeAgreed, unmerge, direct, refuseTopic } = scene('claimed')
    const [other, own] = [a, b].map((each) => direct(each, [ruleOf('permit')]))
    const asking = { contributor: 1, requester: world.doctor.account, requesterMember: 2 }
    const carries = ({ id }, height = world.height) =>
      mayBeReleased(
        world.reader,
        { account: b.account, consent: id, consentVersion: 1 },
        {
          ...asking,
          purpose: 'HRESCH',
          level: 'N',
          readAtHeight: BigInt(height),
          timeMs: world.timeMs,
        },
      )
    mergeAgreed(a, b)
    t.same([carries(own), carries(other)], [true, false])
    const { height } = world
    refuseTopic(a)
    t.same([carries(own), carries(own, height)], [false, true])
    unmerge(a, b)
    t.notOk(carries(own))
  },
)

t.test('a refusal of collection stops only what it names, and ends with the merge', async (t) => {
  const { world, a, b, merge, unmerge, direct, reads } = scene()
  for (const labels of [tagged('a'), levels('R')])
    direct(a, [ruleOf('deny', { actions: ['collect'], labels })])
  merge(a, b)
  t.equal(reads(b), NORMAL)
  const store = (name) => world.store([{ name, confidentiality: name }], { subject: b.account })
  t.same(['N', 'R'].map(store), ['OK', 'COLLECTION_REFUSED'])
  unmerge(a, b)
  t.equal(store('R'), 'OK')
})

t.test('a refusal that is signed again closes only what it names, while both stand', async (t) => {
  const amend = (s, at, { id }) =>
    s.refuseTopic(at, s.world.doctor, { replaces: { consent: id, version: 1 } })
  const lapses = {
    'the refusal changes': (s, { refusal }) => amend(s, s.a, refusal),
    'the copy changes': (s, { copy }) => amend(s, s.b, copy),
    'the copy is revoked': (s, { copy }) => s.revoke(s.b, copy),
    'a key was stolen': (s) => s.loseKey(s.a),
  }
  for (const [why, lapse] of Object.entries(lapses)) {
    const s = scene('claimed')
    s.mergeAgreed(s.a, s.b)
    const permit = s.direct(s.b, [ruleOf('permit')])
    const item = { refusal: s.refuseTopic(s.a), copy: s.refuseTopic(s.b) }
    const restate = (by, changes) =>
      s.send(by, 'restateRefusals', { items: [{ ...item, ...changes }] })
    t.equal(restate(s.b), 'RESTATEMENT_INVALID')
    t.equal(restate(s.a, { copy: permit }), 'RESTATEMENT_INVALID')
    t.same([s.reads(s.b), restate(s.a), s.reads(s.b)], ['deny', 'OK', 'lab,secret'])
    lapse(s, item)
    t.equal(s.reads(s.b), 'deny', why)
  }
})

t.test(
  'two claimed accounts need both wallets, also through a chain and after an unmerge',
  async (t) => {
    const { a, b, unclaimed, merge, unmerge, answer, group, refuseTopic, reads, status } =
      scene('claimed')
    const c = unclaimed('c')
    refuseTopic(a)
    merge(a, c)
    merge(b, c)
    answer(a, b)
    t.same([group(a), reads(b)], ['ca', NORMAL])
    t.same((await status(b)).questions, [{ other: toHex(a.account), agreed: false }])
    answer(b, a)
    t.same([group(a), reads(b)], ['cab', 'deny'])
    unmerge(b, c)
    merge(b, c)
    t.equal(answer(a, b, true, 0), 'MERGE_REVISION_STALE')
    answer(b, a)
    t.equal(group(b), 'b')
    answer(a, b, false)
    t.same((await status(b)).questions, [])
  },
)

t.test("an agreement covers no third wallet, and a thief's is void", async (t) => {
  const { a, b, claimed, mergeAgreed, merge, answer, group, loseKey } = scene('claimed')
  const c = claimed('c')
  answer(a, b)
  mergeAgreed(c, b)
  for (const by of [b, c]) answer(by, a)
  merge(a, b)
  t.equal(group(a), 'a')
  loseKey(a)
  answer(a, c)
  t.equal(group(a), 'a')
  answer(a, b)
  t.equal(group(a), 'bca')
})

const FIRST_KEYS = {
  claim: ({ claim, b }) => claim(b),
  'recovery by officers'({ world, b }) {
    const [first, second] = ['privacy-officer', 'administrator'].map((r) => world.staff(r, r, 1))
    const aim = { kind: 'recovery', value: keysOf('b') }
    const { id: petition } = world.send(first, 'guardians', 'petition', { subject: b.account, aim })
    world.send(second, 'guardians', 'approve', { petition })
    world.wait(8n * DAY_MS)
    world.send(first, 'guardians', 'complete', { petition })
  },
}
for (const [way, giveKeys] of Object.entries(FIRST_KEYS)) {
  t.test(`a later ${way} sets the account apart until both wallets agree`, async (t) => {
    for (const agrees of [true, false]) {
      const s = scene()
      s.refuseTopic(s.a)
      s.merge(s.a, s.b)
      giveKeys(s)
      s.answer(s.b, s.a)
      t.same([s.group(s.a), s.group(s.b), s.reads(s.b)], ['a', 'b', 'deny'])
      s.answer(s.a, s.b, agrees)
      t.same([s.group(s.a), s.reads(s.b)], [agrees ? 'ba' : 'a', 'deny'])
      t.equal(await s.history(s.a), `merged,asked,${agrees ? 'merged' : 'declined'}`)
    }
  })
}

t.test('new records go to the claimed account, and never to a later wallet', async (t) => {
  for (const giveKeys of Object.values(FIRST_KEYS)) {
    for (const order of ['ab bc', 'ba cb', 'cb ab', 'ac cb']) {
      const s = scene()
      s.c = s.unclaimed('c')
      const homes = () => [s.a, s.b, s.c].map(s.home).join('')
      for (const [from, into] of order.split(' ')) s.merge(s[from], s[into])
      t.equal(homes(), 'aaa', order)
      giveKeys(s)
      s.answer(s.b, s.a)
      t.equal(homes(), 'aba')
    }
  }
})

t.test("an unmerge ends a stranger's opt-out of break-glass, and never her own", async (t) => {
  const cases = {
    unclaimed: [() => {}, NORMAL],
    'claimed by a stranger': [(s) => s.claim(s.b), NORMAL],
    'her own': [(s) => [s.claim(s.b), s.mergeAgreed(s.a, s.b)], 'deny'],
  }
  for (const [name, [prepare, expected]] of Object.entries(cases)) {
    const s = scene()
    const { world, a, b } = s
    const urgent = () => [a, b].map((each) => s.reads(each, world.doctor, EMERGENCY))
    s.direct(a, [ruleOf('deny', { purposes: ['BTG'] })])
    s.refuseTopic(a)
    for (const each of [a, b]) s.declare(each)
    s.merge(a, b)
    prepare(s)
    t.same(urgent(), ['deny', 'deny'])
    for (const other of [a, s.unclaimed('c'), a]) {
      for (const act of [s.merge, s.unmerge]) act(other, b)
      t.same([...urgent(), s.reads(b)], ['deny', expected, 'deny'], name)
    }
  }
})

t.test('an unmerge keeps the present refusals until they are released or revoked', async (t) => {
  const { world, a, b, send, merge, unmerge, refuseTopic, revoke, reads } = scene()
  const later = world.staff('later')
  const { account } = b
  const refusal = refuseTopic(a)
  const release = (approval) =>
    send(world.hospital, 'releaseRefusals', { account, revision: 1, approval })
  const approve = (key) => signerOf(key).sign(releaseApproval(world.chain, account, 1))
  for (const act of [merge, unmerge]) act(a, b)
  refuseTopic(a, later)
  t.same([reads(b), reads(b, later)], ['deny', NORMAL])
  for (const wrong of [null, approve('governance 2')])
    t.equal(release(wrong), 'RELEASE_NOT_APPROVED')
  t.same([release(approve('governance 1')), reads(b)], ['OK', NORMAL])
  for (const act of [merge, unmerge]) act(a, b)
  t.same([release(approve('governance 1')), reads(b)], ['MERGE_REVISION_STALE', 'deny'])
  revoke(a, refusal)
  t.equal(reads(b), NORMAL)
})

t.test('suspension and erasure of one account lift nothing at the other', async (t) => {
  const { world, a, b, send, unclaimed, merge, refuseTopic, reads, group } = scene()
  const colleague = world.staff('colleague')
  const { account } = a
  refuseTopic(a)
  merge(b, a)
  send(world.hospital, 'suspend', { account })
  t.same([reads(b), reads(b, colleague)], ['deny', 'deny'], 'a thief may have lifted a refusal')
  send(world.hospital, 'resume', { account, without: [] })
  world.wait(8n * DAY_MS)
  world.send(a, 'charts', 'eraseAll', { subject: account })
  t.equal(reads(b, colleague), 'deny', 'until staff decide')
  send(world.hospital, 'spareMerged', { account: b.account })
  t.same([reads(b), reads(b, colleague), group(b)], ['deny', NORMAL, 'b'])
  t.equal(merge(unclaimed('c'), a), 'MERGE_INVALID')
})

t.test('an erasure closes the merged accounts until staff decide on each', async (t) => {
  const { world, a, b, send, unclaimed, merge, unmerge, declare, reads, status } = scene()
  const [c, d, spare] = ['c', 'd', 'spare'].map(unclaimed)
  const erase = (by, { account }) => world.send(by, 'charts', 'eraseAll', { subject: account })
  for (const each of [b, c, spare]) merge(each, a)
  erase(world.hospital, spare)
  t.same([reads(a), reads(b)], [NORMAL, NORMAL], 'erasing a duplicate reaches nobody')

  world.wait(8n * DAY_MS)
  declare(b)
  const asked = { part: 'body', action: 'read', purpose: 'TREAT', capacity: 'self' }
  const use = {
    ...asked,
    subject: b.account,
    requester: world.doctor.account,
    readerKey: world.fresh(),
  }
  const watch = ReadSessionWatch.start(world.state, use, world.timeMs)
  t.not(reads(b, world.doctor, EMERGENCY), 'deny')
  erase(a, a)
  t.same([reads(b), reads(c), reads(b, world.doctor, EMERGENCY)], ['deny', 'deny', 'deny'])
  t.notOk(watch.advance(world.state, world.timeMs), "a gateway's cache ends too")
  t.same(
    (await status(a)).erasure.undecided,
    [b, c].map(({ account }) => toHex(account)),
  )
  t.equal(merge(b, d), 'MERGE_INVALID')

  unmerge(c, a)
  t.same([reads(b), reads(c)], ['deny', NORMAL])
  send(world.hospital, 'spareMerged', { account: b.account })
  merge(d, b)
  t.same([reads(b), reads(d), (await status(a)).erasure], [NORMAL, NORMAL, undefined])
})

t.test('a reader learns only of the accounts that it may open', async (t) => {
  const { world, a, b, merge, direct, refuseTopic, declare, told, status } = scene()
  const { doctor } = world
  const both = [b, a].map(({ account }) => toHex(account))
  merge(a, b)
  t.same(await told(a, doctor), both)
  t.equal(await told(a, world.patient), undefined)
  await t.rejects(status(a, doctor), { code: 'RPC_NOT_FOUND' })
  direct(a, [ruleOf('permit', { actors: [person(doctor)] })], { exclusive: true })
  t.same([await told(a, doctor), await told(b, doctor)], [undefined, [both[1]]])
  t.equal(await told(a, doctor, 'BTG'), undefined)
  declare(a)
  t.same(await told(a, doctor, 'BTG'), both)
  refuseTopic(a)
  t.equal(await told(a, doctor, 'BTG'), undefined)
})

t.test('an exception for all that a rule refuses keeps break-glass open', async (t) => {
  for (const [refused, excepted, expected] of [
    [tagged('a'), tagged('a'), NORMAL],
    [levels('R'), levels('R', 'V'), NORMAL],
    [tagged('a'), tagged('b'), 'deny'],
    [levels('R', 'V'), levels('R'), 'deny'],
  ]) {
    const { world, a, b, merge, direct, reads, declare } = scene()
    const exception = ruleOf('permit', { purposes: ['BTG'], labels: excepted })
    direct(a, [ruleOf('deny', { labels: refused }), exception])
    merge(a, b)
    declare(b)
    t.same([reads(b), reads(b, world.doctor, EMERGENCY)], ['deny', expected])
  }
})

t.test('a patient who consents at two accounts is one row of a table', async (t) => {
  const { world, a, b, mergeAgreed, direct, revoke } = scene('claimed')
  const [, consent] = [a, b].map((each) => direct(each, [ruleOf('permit')]))
  const state = { prefetch: async () => {}, read: async (run) => run(world.reader) }
  const asking = { contributor: 1, requester: world.doctor.account, requesterMember: 2 }
  async function rows(...patients) {
    const use = { purpose: 'HRESCH', level: 'N', readAtHeight: world.height, timeMs: world.timeMs }
    const people = patients.map(({ account, name }) => ({ account, row: [name] }))
    return (await findWilling(state, people, { ...asking, ...use })).map(({ row }) => row).join()
  }
  t.equal(await rows(a, b), 'a,b')
  mergeAgreed(a, b)
  t.same([await rows(a, b), await rows(a)], ['b', 'a'])
  revoke(b, consent)
  t.equal(await rows(a, b), 'a')
})

t.test('the largest group with long refusals can be read, and unmerged', async (t) => {
  const { world, a, b, unclaimed, mergeAgreed, merge, unmerge, direct, reads } = scene('claimed')
  const tags = Array.from({ length: 170 }, () => world.fresh().subarray(0, 16)).sort(Buffer.compare)
  const refused = world.staff('refused')
  const rule = ruleOf('deny', { actors: [person(refused)], labels: { ...tagged('a'), tags } })
  for (const each of [a, b]) for (let i = 0; i < 32; i++) direct(each, [rule])
  mergeAgreed(a, b)
  const others = Array.from({ length: 30 }, (_, i) => unclaimed(`n${i}`))
  for (const each of others) merge(each, b)
  t.same([reads(others[0]), reads(others[0], refused)], [NORMAL, 'deny'])
  t.same([unmerge(others[0], b), unmerge(a, b), unmerge(others[1], b)], ['OK', 'OK', 'OK'])
})
