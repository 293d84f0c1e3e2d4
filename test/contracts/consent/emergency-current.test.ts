// From protocol 5 on, break-glass opens marked entries of the patients whom the default covers.
import assert from 'node:assert/strict'
import * as fc from 'fast-check'
import t from 'tap'
import { authorityFor } from '../../../contracts/access/authority.ts'
import { readChart } from '../../../contracts/charts/read.ts'
import { heads } from '../../../contracts/charts/tables.ts'
import { allowsCurrent, answers } from '../../../contracts/emergency/answers.ts'
import { sourcesAt } from '../../../contracts/index.ts'
import { writerOf } from '../../../contracts/runtime/table.ts'
import { hadFullEmergencyDefault } from '../../../custodian/links/former-default.ts'
import { ALLERGY_MARK } from '../../../primitives/calls/charts/allergy-mark.ts'
import { answerKey, CURRENT_MARK } from '../../../primitives/calls/charts/current-mark.ts'
import { changeId, yesBallot } from '../../../primitives/calls/features.ts'
import { ConsentWorld, levels, person, ruleOf, tagged } from '../../helpers/worlds/consent-world.ts'
import { signerOf } from '../../helpers/contract-world.ts'
import { mergeScene } from '../../helpers/scenes/merge-scene.ts'
import { bySize } from '../../helpers/runner/size.ts'

const GLASS = { purpose: 'BTG', capacity: 'emergency' }
const forGlass = (effect, ...some) =>
  ruleOf(effect, { purposes: ['BTG'], actions: ['query', 'read'], filters: [levels(...some)] })
const NO_COLLECTION = ruleOf('deny', { actions: ['collect'], filters: [tagged('other')] })
const marked = (name, confidentiality, more = {}) => ({
  name,
  confidentiality,
  summary: true,
  tags: [CURRENT_MARK, 'mind'],
  ...more,
})
const ENTRIES = [
  marked('lithium', 'R'),
  marked('hiv', 'V'),
  marked('allergy', 'R', { tags: [ALLERGY_MARK] }),
]
const ALL = 'lithium,hiv,allergy'

function scene() {
  const s = mergeScene()
  const { world } = s
  function filled(patient) {
    world.store(ENTRIES, { subject: patient.account })
    s.declare(patient)
    return patient
  }
  return {
    ...s,
    own: filled(s.claimed('a')),
    other: filled(s.unclaimed('b')),
    glass: (of) => s.reads(of, world.doctor, GLASS).replace(/^lab,topic,?/, ''),
    say: (patient, opens, by = patient) =>
      world.send(by, 'emergency', 'answer', { seq: ++by.seq, patient: patient.account, opens })
        .code,
    askFirst: ({ account: patient }) =>
      world.send(world.hospital, 'emergency', 'askFirst', { patient }),
    /** Older protocols wrote no row. test/compat/protocol-4 has accounts that really joined then. */
    joinEarlier: ({ account }) => writerOf(world.state).delete(answers, account),
  }
}

/** Whether each version opens to the doctor under a protocol's rules. */
function openVersions(world, { account: subject }, protocol) {
  const use = { ...GLASS, subject, requester: world.doctor.account, action: 'read', part: 'body' }
  const authority = authorityFor({ ...sourcesAt(world.reader, world.timeMs), protocol }, use)
  return readChart(world.reader, subject).entries.map(
    (each) => authority.groundFor?.(each) !== undefined,
  )
}

t.test(
  'R opens at the first step and V at the second, without versions, originals or files',
  async (t) => {
    const world = new ConsentWorld()
    const subject = world.patient.account
    world.store([marked('lithium', 'R')])
    world.store([
      marked('lithium', 'R', { cites: ['drug', 'scan'] }),
      marked('drug', 'R', { is: 'drug' }),
      marked('hiv', 'V'),
      marked('diagnosis', 'R', { tags: [] }),
      { name: 'scan', is: 'file' },
      { name: 'message', made: ['lithium'] },
    ])
    const { id: emergency } = world.send(world.doctor, 'emergency', 'declare', { subject })
    t.same(world.reads(world.doctor, GLASS), ['lithium', 'drug'])
    world.send(world.doctor, 'emergency', 'extend', { emergency })
    t.same(world.reads(world.doctor, GLASS), ['lithium', 'drug', 'hiv'])
    t.same(openVersions(world, world.patient, 5).slice(0, 2), [false, true])
    t.notOk(openVersions(world, world.patient, 4).includes(true))
    t.same(answerKey(subject), answers.keyOf(subject))
  },
)

t.test('an earlier patient is asked, and her answer holds for a merged duplicate', async (t) => {
  const { world, own, other, glass, reads, say, merge, joinEarlier, direct, revoke } = scene()
  const both = () => [glass(own), glass(other)]
  t.same([...both(), reads(own)], [ALL, ALL, 'lab,topic'])
  joinEarlier(own)
  t.same(both(), ['allergy', ALL])
  merge(other, own)
  t.same(both(), ['allergy', 'allergy'])
  say(own, true)
  t.same(both(), [ALL, ALL])
  revoke(own, direct(own, [NO_COLLECTION]))
  t.same(both(), ['allergy', 'allergy'], 'a limit on collection may have kept an end out')
  say(own, true)
  const permit = world.ask(world.doctor, { ...GLASS, subject: other.account })
  say(own, false)
  t.same(world.recheck(permit), { gone: 'ENTRY_CLOSED' })
})

t.test('a representative can answer, but cannot undo her no', async (t) => {
  const { world, own, say, claimed } = scene()
  const parent = claimed('parent')
  t.equal(say(own, true, parent), 'NOT_REPRESENTATIVE')
  const until = world.timeMs + 10n ** 9n
  world.send(own, 'guardians', 'appoint', { seq: ++own.seq, representative: parent.account, until })
  t.same(
    [say(own, true, parent), say(own, false), say(own, false, parent), say(own, true, parent)],
    ['OK', 'OK', 'OK', 'REFUSAL_OF_PATIENT'],
  )
})

t.test('a refusal of R closes V, and so does a permit for R alone', async (t) => {
  const { own, other, glass, merge, direct, revoke } = scene()
  merge(other, own)
  for (const rule of [forGlass('deny', 'R'), ruleOf('deny', { filters: [levels('R')] })]) {
    const refusal = direct(own, [rule])
    t.same([glass(own), glass(other)], ['', ''])
    revoke(own, refusal)
  }
  direct(own, [forGlass('permit', 'R')])
  t.same([glass(own), glass(other)], ['secret,lithium,allergy', 'lithium,allergy'])
})

t.test('the end of a permit for R alone opens nothing, until a later yes', async (t) => {
  for (const end of ['revoked', 'expired', 'replaced']) {
    const { world, own, glass, say, direct, revoke } = scene()
    const until = world.timeMs + 60_000n
    const scope = end === 'revoked' ? { actors: [person(world.doctor)] } : { purposes: ['ETREAT'] }
    const permit = direct(own, [{ ...forGlass('permit', 'R'), ...scope, until }])
    say(own, true)
    if (end === 'revoked') revoke(own, permit)
    else if (end === 'expired') world.timeMs = until
    else
      direct(own, [ruleOf('permit', { actors: [person(world.doctor)] })], {
        replaces: { consent: permit.id, version: 1 },
      })
    t.equal(glass(own), 'lithium,allergy', end)
    say(own, true)
    t.equal(glass(own), ALL)
  }
})

t.test('a representative whom she has refused can only say no', async (t) => {
  const { world, own, say, claimed, direct } = scene()
  const parent = claimed('parent')
  const until = world.timeMs + 10n ** 9n
  world.send(own, 'guardians', 'appoint', { seq: ++own.seq, representative: parent.account, until })
  direct(own, [ruleOf('deny', { actors: [person(parent)] })])
  t.same([say(own, true, parent), say(own, false, parent)], ['REFUSAL_OF_PATIENT', 'OK'])
})

t.test('her no outlasts an unmerge, but not at a stranger’s account', async (t) => {
  for (const how of ['mergeAgreed', 'merge']) {
    const s = scene()
    s.claim(s.other)
    s[how](s.other, s.own)
    s.say(s.own, false)
    s.unmerge(s.other, s.own)
    t.equal(s.glass(s.other), how === 'merge' ? ALL : 'allergy')
    s.say(s.other, true)
    t.same([s.glass(s.own), s.glass(s.other)], ['allergy', ALL])
  }
})

t.test('her yes replaces the no of an erased account', async (t) => {
  const { world, own, other, say, claim, mergeAgreed } = scene()
  claim(other)
  mergeAgreed(other, own)
  say(other, false)
  say(own, true)
  const head = { ...world.reader.get(heads, other.account), erased: true }
  writerOf(world.state).put(heads, [other.account], head)
  t.notOk(
    allowsCurrent(sourcesAt(world.reader, world.timeMs), own.account),
    'the erasure itself opens nothing',
  )
  say(own, true)
  t.ok(allowsCurrent(sourcesAt(world.reader, world.timeMs), own.account))
})

t.test('after the vote for opting in, only a yes opens', async (t) => {
  const { world, own, other, glass, say } = scene()
  const change = { revision: 1, on: true, settings: { kind: 'emergencyOptIn', value: {} } }
  for (const member of [1, 2, 3]) {
    t.equal(glass(other), ALL)
    const signature = signerOf(`governance ${member}`).sign(
      yesBallot(world.chain, changeId(change)),
    )
    world.send(world.institution(member), 'features', 'voteOnRule', { change, signature })
  }
  t.same([glass(own), glass(other)], ['allergy', 'allergy'])
  say(own, true)
  t.equal(glass(own), ALL)
})

const NARROWINGS = {
  'joined earlier': (s) => s.joinEarlier(s.own),
  'said no': (s) => s.say(s.own, false),
  'refused sensitive records': (s) => s.direct(s.own, [forGlass('deny', 'R')]),
  'took her permit back': (s) => s.revoke(s.own, s.direct(s.own, [forGlass('permit', 'R')])),
  'limited collection': (s) => s.direct(s.own, [NO_COLLECTION]),
}

t.test('a patient who returns is asked first, unless she had the whole default', async (t) => {
  const permitR = (s) => s.direct(s.own, [forGlass('permit', 'R')])
  for (const [name, narrow] of Object.entries({ ...NARROWINGS, permitR })) {
    const s = scene()
    const before = hadFullEmergencyDefault(s.world.reader, s.own.account)
    narrow(s)
    t.same([before, hadFullEmergencyDefault(s.world.reader, s.own.account)], [true, false], name)
  }
  const { other, askFirst, claim, say, glass } = scene()
  askFirst(other)
  claim(other)
  t.equal(glass(other), 'allergy', 'joining again is no answer')
  say(other, true)
  askFirst(other)
  t.equal(glass(other), ALL)
})

t.test(
  'a patient who refused or was not asked reveals no more than under protocol 4',
  async (t) => {
    const choices = {
      ...NARROWINGS,
      'opted out': (s) => s.direct(s.own, [ruleOf('deny', { purposes: ['BTG'] })]),
      'refused the reader': (s) =>
        s.direct(s.own, [ruleOf('deny', { actors: [person(s.world.doctor)] })]),
    }
    const others = {
      shares: (s) => s.direct(s.own, [ruleOf('permit', { actors: [person(s.world.doctor)] })]),
      permitsR: (s) => s.direct(s.own, [forGlass('permit', 'R')]),
      liftsOptOut: (s) => s.revoke(s.own, s.direct(s.own, [ruleOf('deny', { purposes: ['BTG'] })])),
      merges: (s) => s.merge(s.other, s.own),
      isMerged: (s) => s.merge(s.own, s.other),
      claimsOther: (s) => s.claim(s.other),
      getsVersions: (s) => s.world.store(ENTRIES, { subject: s.own.account }),
    }
    const steps = fc.array(fc.constantFrom(...Object.keys(others)), { maxLength: 3 })
    for (const [name, choose] of Object.entries(choices)) {
      const property = fc.property(fc.boolean(), steps, steps, (saidYes, before, after) => {
        const s = scene()
        if (saidYes) s.say(s.own, true)
        for (const step of before) others[step](s)
        choose(s)
        for (const step of after) others[step](s)
        for (const each of s.group(s.own).length > 1 ? [s.own, s.other] : [s.own])
          assert.deepEqual(openVersions(s.world, each, 5), openVersions(s.world, each, 4))
      })
      await t.resolves(
        fc.assert(property, { seed: 153, numRuns: bySize({ usual: 6, full: 100 }) }),
        name,
      )
    }
  },
)
