// Who may be in a data set release, once patients have directives.
import t from 'tap'
import { mayBeReleased } from '../../../contracts/anonymization/person-consent.ts'
import { findWilling } from '../../../datasets/federated/selection.ts'
import { groupId } from '../../../primitives/calls/directives/directives.ts'
import { ROLES } from '../../../primitives/calls/index.ts'
import {
  ConsentWorld,
  keysOf,
  levels,
  person,
  ruleOf,
  tagged,
  termsOf,
} from '../../helpers/worlds/consent-world.ts'

const HOUR_MS = 3_600_000n
const RESEARCH = { actions: ['export'], purposes: ['HRESCH'] }
const member = (value) => ({ kind: 'member', value })

/** The doctor, of member 2, asks member 1 for a release. */
function scene() {
  const world = new ConsentWorld()
  const now = (changes = {}) => ({
    contributor: 1,
    requester: world.doctor.account,
    requesterMember: 2,
    purpose: 'HRESCH',
    level: 'N',
    readAtHeight: BigInt(world.height),
    timeMs: world.timeMs,
    ...changes,
  })
  const state = { prefetch: async () => {}, read: async (run) => run(world.reader) }
  const people = [{ account: world.patient.account, row: [] }]
  const select = async (changes) => (await findWilling(state, people, now(changes)))[0]?.person
  return { world, now, select }
}

t.test('a refusal of this export keeps out a person who has a grant', async (t) => {
  const cases = (world) => [
    [false, 'no research', [ruleOf('deny', { purposes: ['HRESCH'] })]],
    [false, 'not this requester', [ruleOf('deny', { actors: [person(world.doctor)] })]],
    [false, 'not their institution', [ruleOf('deny', { actors: [member(2)] })]],
    [false, 'not the contributor', [ruleOf('deny', { actors: [member(1)] })]],
    [false, 'a topic', [ruleOf('deny', { filters: [tagged('hiv', 'topic')] })]],
    [
      false,
      'a level, as an exception',
      [ruleOf('permit'), ruleOf('deny', { labels: levels('V') })],
    ],
    [false, 'a role', [ruleOf('deny', { actors: [{ kind: 'role', value: ROLES.payer }] })]],
    [false, 'lifted in part', [ruleOf('deny'), ruleOf('permit', { filters: [tagged('lab')] })]],
    [true, 'lifted for research', [ruleOf('deny'), ruleOf('permit', RESEARCH)]],
    [true, 'another purpose', [ruleOf('deny', { purposes: ['HMARKT'] })]],
    [true, 'another action', [ruleOf('deny', { actions: ['read', 'collect'] })]],
    [true, 'another person', [ruleOf('deny', { actors: [person(world.hospital)] })]],
    [true, 'ended', [ruleOf('deny', { until: world.timeMs })]],
    [
      true,
      "another institution's group",
      [ruleOf('deny', { actors: [{ kind: 'group', value: { member: 3, group: groupId('g') } }] })],
    ],
  ]
  const { world, select } = scene()
  world.grant({ ...RESEARCH, grantee: member(1) })
  for (const [isIn, name, rules] of cases(world)) {
    const { code, id } = world.direct(rules)
    t.equal(code, 'OK')
    t.equal((await select()) !== undefined, isIn, name)
    world.revoke(id)
    world.liftLimits(id)
  }
})

t.test('a directive carries a person only if it permits the whole row', async (t) => {
  const { world, select } = scene()
  for (const [isIn, name, changes, level = 'N'] of [
    [true, 'anyone', {}],
    [true, 'the requester', { actors: [person(world.doctor)] }],
    [true, 'the contributor', { actors: [member(1)] }],
    [true, 'up to N', { labels: levels('U', 'L', 'M', 'N') }],
    [false, 'up to N, for a restricted table', { labels: levels('U', 'L', 'M', 'N') }, 'R'],
    [false, 'another member', { actors: [member(3)] }],
    [false, 'one type', { filters: [tagged('lab')] }],
    [false, 'reading', { actions: ['read'] }],
  ]) {
    const { id } = world.direct([ruleOf('permit', { ...RESEARCH, ...changes })])
    t.same((await select({ level }))?.consent, isIn ? id : undefined, name)
    world.revoke(id)
  }
})

t.test('a release is judged by the directives at its height', async (t) => {
  const { world, now, select } = scene()
  const { id } = world.direct([ruleOf('permit', RESEARCH)])
  const selected = await select()
  const use = now()
  const judge = (changes) => mayBeReleased(world.reader, selected, { ...use, ...changes })
  world.direct([ruleOf('deny')], { replaces: { consent: id, version: 1 } })
  world.direct([ruleOf('deny')])
  world.revoke(id)
  t.ok(judge(), 'later changes do not blame the author')
  t.notOk(judge(now()), 'they end the next release')
  t.notOk(judge({ timeMs: world.timeMs + 2n * HOUR_MS }), 'an old height does not hide them')
})

t.test('a refusal of a linked account counts from the link on', async (t) => {
  const { world, now, select } = scene()
  const other = world.staff('her other account')
  world.direct([ruleOf('permit', RESEARCH)])
  world.direct([ruleOf('deny', { actors: [person(other)] })])
  const selected = await select()
  const before = now()
  const link = { account: world.doctor.account, other: other.account, approval: null }
  world.call(world.institution(2), 'identity', 'link', link)
  t.notOk(mayBeReleased(world.reader, selected, now()))
  t.ok(mayBeReleased(world.reader, selected, before), 'the link does not blame an earlier author')
})

t.test('a refusal that was revoked later still counts for an earlier release', async (t) => {
  const { world, now, select } = scene()
  world.grant(RESEARCH)
  const selected = await select()
  const { id } = world.direct([ruleOf('deny')])
  const use = now()
  world.revoke(id)
  t.notOk(mayBeReleased(world.reader, selected, use))
  t.ok(mayBeReleased(world.reader, selected, now()))
})

t.test('an author allows for a refusal that is about to begin', async (t) => {
  const { world, select } = scene()
  world.grant(RESEARCH)
  world.direct([ruleOf('deny', { from: world.timeMs + HOUR_MS / 2n })])
  t.ok(await select())
  t.notOk(await select({ isPlanned: true }))
})

t.test('a count that anyone may ask for respects a refusal of one person', async (t) => {
  const { world, select } = scene()
  world.grant({ ...RESEARCH, grantee: member(1) })
  const anyone = { requester: new Uint8Array(32), requesterMember: 1, isForAnyone: true }
  t.ok(await select(anyone))
  world.direct([ruleOf('deny', { actors: [person(world.doctor)] })])
  t.notOk(await select(anyone))
})

t.test('a consent on paper carries nobody to the officers who recorded it', async (t) => {
  const { world, now } = scene()
  const { id: account } = world.send(world.hospital, 'identity', 'enrollUnclaimed', {
    sealKey: keysOf('nobody').sealKey,
  })
  const [first, second] = ['a', 'b'].map((name) => world.staff(name, 'administrator', 1))
  const [linked, colleague] = ['c', 'd'].map((name) => world.staff(name, 'researcher', 1))
  const terms = termsOf([ruleOf('permit', { ...RESEARCH, actors: [member(1)] })])
  const { id: choice } = world.send(first, 'consent', 'recordChoice', {
    kind: 'consent',
    parts: [{ patient: account, terms, ends: [] }],
  })
  const { id: consent } = world.send(second, 'consent', 'decideChoice', { choice, approves: true })
  world.send(world.hospital, 'identity', 'link', {
    account: first.account,
    other: linked.account,
    approval: null,
  })
  const isIn = ({ account: requester }, changes = {}) =>
    mayBeReleased(
      world.reader,
      { account, consent, consentVersion: 1 },
      now({ requester, requesterMember: 1, ...changes }),
    )
  t.same(
    [first, second, linked, colleague].map((each) => isIn(each)),
    [false, false, false, true],
  )
  t.notOk(isIn(colleague, { isForAnyone: true }))
})
