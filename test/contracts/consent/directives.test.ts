// Directives in the access decision, on a chain in memory.
import * as fc from 'fast-check'
import t from 'tap'
import { recheck } from '../../../contracts/index.ts'
import { directiveMatcher } from '../../../primitives/calls/directives/directive-matcher.ts'
import { groupId, localPurposeId } from '../../../primitives/calls/directives/directives.ts'
import { LICENCES, ROLES } from '../../../primitives/calls/index.ts'
import { encodeFlags } from '../../../primitives/calls/charts/pack-labels.ts'
import { encode } from '../../../primitives/codec.ts'
import { receiptSchema } from '../../../primitives/receipt.ts'
import { DAY_MS } from '../../helpers/worlds/chart-world.ts'
import {
  ConsentWorld,
  levels,
  person,
  ruleOf,
  tagged,
  termsOf,
} from '../../helpers/worlds/consent-world.ts'
import { bytes32, sectionOf, tagOf } from '../../helpers/contract-world.ts'

const ALL = ['lab', 'note', 'psy']

function scene() {
  const world = new ConsentWorld()
  world.store([
    { name: 'lab', tags: ['lab'] },
    { name: 'note', tags: ['note'] },
    { name: 'psy', tags: ['note', 'psy'], confidentiality: 'R' },
  ])
  return world
}

t.test('an exception closes what it names, also against another consent', async (t) => {
  const world = scene()
  world.grant({ confidentialityMax: 'V' })
  const before = world.ask()
  t.same(world.named(before, ALL), ALL)
  const { id } = world.direct([ruleOf('permit'), ruleOf('deny', { labels: tagged('psy') })])
  t.same(world.reads(), ['lab', 'note'])
  t.equal(world.askOne(world.recordId('psy')).decision.decision, 'deny')
  t.same(world.recheck(before), { gone: 'ENTRY_CLOSED' }, 'an earlier permit releases nothing')
  t.same(world.reads(world.patient), ALL, 'the patient still reads it')
  t.equal(world.revoke(id), 'OK')
  t.same(world.reads(), ['lab', 'note'], 'stopping opens nothing')
  world.liftLimits(id)
  t.same(world.reads(), ALL)
})

t.test('a refused person gets the same receipt as one without a consent', async (t) => {
  const world = scene()
  const colleague = world.staff('colleague')
  const stranger = world.staff('stranger', 'physician', 3)
  world.grant({ grantee: { kind: 'member', value: 2 } })
  const { id } = world.direct([ruleOf('deny', { actors: [person(world.doctor)] })])
  t.same(world.reads(colleague), ['lab', 'note'])
  const refused = world.ask()
  const unknown = world.ask(stranger)
  const shape = ({ receipt }) => [receipt.cost, encode(receiptSchema, receipt).length]
  t.same([refused.decision.decision, shape(refused)], ['deny', shape(unknown)])
  t.match(world.explain(refused).findings, [
    { cause: 'refusal', consent: { id, version: 1, rule: 0 } },
  ])
  t.match(world.explain(unknown).findings, [{ cause: 'no-consent', consent: null }])
})

t.test('an explanation counts the entries by consent, rule and policy', async (t) => {
  const world = scene()
  const { id } = world.direct([ruleOf('permit'), ruleOf('deny', { labels: levels('R') })])
  const { findings, ...rest } = world.explain(world.ask())
  t.match(rest, { decision: 'permit', capacity: 'self', policyVersion: 0 })
  t.same(
    findings.map(({ cause, consent, entries }) => [cause, consent, entries]),
    [
      ['consent', { id, version: 1, rule: 0 }, 2],
      ['refusal', { id, version: 1, rule: 1 }, 1],
    ],
  )
  t.equal(findings[0].policyRules.length, 1)
  world.certify(2, world.doctor.account, 'licence', LICENCES.lapsed)
  t.match(world.explain(world.ask()), { decision: 'deny', findings: [{ cause: 'policy' }] })
})

t.test('an exception opens a level that the root leaves closed, but not a filter', async (t) => {
  const world = scene()
  const colleague = world.staff('colleague')
  const opening = ruleOf('permit', { actors: [person(world.doctor)], labels: levels('R') })
  const { id } = world.direct([ruleOf('permit', { labels: levels('N') }), opening])
  t.same([world.reads(), world.reads(colleague)], [ALL, ['lab', 'note']])
  const root = ruleOf('permit', { labels: levels('N'), filters: [tagged('lab')] })
  t.equal(world.direct([root, opening], { replaces: { consent: id, version: 1 } }).code, 'OK')
  t.same(world.reads(), ['lab'])
  const stale = world.direct([opening], { replaces: { consent: id, version: 1 } })
  t.equal(stale.code, 'CONSENT_VERSION_STALE')
})

t.test('a permit under a refusal cancels it, and opens no further level', async (t) => {
  const world = scene()
  world.direct([
    ruleOf('permit', { labels: levels('N') }),
    ruleOf('deny', { filters: [tagged('note')] }),
    ruleOf('permit', { parent: 1, actors: [person(world.doctor)] }),
  ])
  t.same([world.reads(), world.reads(world.staff('colleague'))], [['lab', 'note'], ['lab']])
})

t.test('a refusal closes records whose importer did not look for its label', async (t) => {
  const world = scene()
  const record = bytes32('older')
  const sections = [sectionOf('0'), sectionOf('1')]
  world.call(
    world.hospital,
    'records',
    'register',
    world.registration(world.patient.account, record, sections),
  )
  world.grant()
  const { decision: permit } = world.askOne(record)
  t.equal(permit.decision, 'permit')
  world.direct([ruleOf('deny', { filters: [tagged('another type')] })])
  t.equal(recheck(world.state, permit, world.timeMs), 'ok', 'format 1 has types')
  world.direct([ruleOf('deny', { labels: tagged('hiv', 'topic') })])
  t.same([world.askOne(record).decision.decision, world.reads()], ['deny', []])
  t.same(recheck(world.state, permit, world.timeMs), { gone: 'BASIS_GONE' })
})

t.test('groups, roles and periods decide who is an actor, and when', async (t) => {
  const world = scene()
  const group = groupId('Group/on-call')
  const until = world.timeMs + DAY_MS
  world.direct([
    ruleOf('permit', { actors: [{ kind: 'group', value: { member: 2, group } }], until }),
    ruleOf('deny', { actors: [{ kind: 'role', value: ROLES.nurse }] }),
  ])
  const nurse = world.staff('nurse', 'nurse')
  const outsider = world.staff('outsider', 'physician', 3)
  const join = (member, { account }) =>
    world.send(world.institution(member), 'identity', 'setGroup', {
      account,
      group,
      until: until + DAY_MS,
    }).code
  t.equal(world.reads(), 'deny')
  t.same(
    [join(2, world.doctor), join(2, nurse), join(3, outsider), join(2, outsider)],
    ['OK', 'OK', 'OK', 'CALLER_NOT_ENROLLER'],
  )
  t.same([world.reads(), world.reads(nurse), world.reads(outsider)], [ALL, 'deny', 'deny'])
  world.wait(until - world.timeMs - 2n)
  t.same([world.reads(), world.reads()], [ALL, 'deny'], 'the last millisecond, and the next')
})

t.test('a local purpose needs its own permit, and escapes no refusal', async (t) => {
  const world = scene()
  const localPurpose = localPurposeId('https://example.org/studies', 'one')
  world.grant()
  t.equal(world.reads(world.doctor, { localPurpose }), 'deny')
  world.direct([ruleOf('permit', { localPurposes: [localPurpose] })])
  const outcome = world.ask(world.doctor, { localPurpose })
  t.same([world.named(outcome, ALL), world.recheck(outcome)], [ALL, 'ok'])
  world.direct([ruleOf('deny', { purposes: ['TREAT'], labels: levels('R') })])
  t.same(world.reads(world.doctor, { localPurpose }), ['lab', 'note'])
})

t.test('only a rule that names collection stops the institution from storing', async (t) => {
  const world = scene()
  world.direct([ruleOf('deny')])
  t.equal(world.store([{ name: 'gene 1', tags: ['gene'] }]), 'OK')
  world.direct([ruleOf('deny', { actions: ['collect'], filters: [tagged('gene')] })])
  t.equal(world.store(['other', { name: 'gene 2', tags: ['gene'] }]), 'COLLECTION_REFUSED')
  t.equal(world.store(['other']), 'OK')
  const older = world.registration(world.patient.account, bytes32('older'), [
    sectionOf('0', [tagOf('gene')]),
  ])
  t.equal(world.call(world.hospital, 'records', 'register', older).code, 'COLLECTION_REFUSED')
})

t.test('another institution writes under a directive, and not against a refusal', async (t) => {
  const world = scene()
  const write = (name) => {
    const args = world.registration(world.patient.account, bytes32(name), [sectionOf(name)])
    return world.call(world.institution(2), 'records', 'register', args).code
  }
  t.equal(write('a'), 'REGISTER_NOT_PERMITTED')
  world.direct([ruleOf('permit', { actions: ['write'] })])
  t.equal(write('b'), 'OK')
  world.direct([ruleOf('deny', { actors: [{ kind: 'member', value: 2 }] })])
  t.equal(write('c'), 'REGISTER_NOT_PERMITTED')
})

t.test('malformed, excessive and foreign directives are refused', async (t) => {
  const world = scene()
  const chain = [0, 0, 1, 2, 3].map((parent) => ruleOf('deny', { parent }))
  for (const rules of [
    chain,
    [ruleOf('deny'), ruleOf('permit', { parent: 1 })],
    [ruleOf('deny', { from: 5n, until: 5n })],
    [ruleOf('deny', { labels: levels() })],
    [ruleOf('deny', { labels: { ...tagged('psy'), kinds: [] } })],
  ]) {
    t.equal(world.direct(rules).code, 'RULES_INVALID')
  }
  const nobody = person({ account: bytes32('nobody') })
  t.equal(world.direct([ruleOf('deny', { actors: [nobody] })]).code, 'GRANTEE_UNKNOWN')
  t.equal(world.direct([ruleOf('permit')], { by: world.doctor }).code, 'NOT_REPRESENTATIVE')
  const large = Array.from({ length: 32 }, () => ruleOf('deny'))
  const results = Array.from({ length: 5 }, () => world.direct(large))
  t.same(
    results.map(({ code }) => code),
    ['OK', 'OK', 'OK', 'OK', 'DIRECTIVES_TOO_MANY'],
  )
  world.revoke(results[0].id)
  t.equal(world.direct(large).code, 'OK')
})

t.test('a suspended account can end a permit, but not a refusal', async (t) => {
  const world = scene()
  const permit = world.direct([ruleOf('permit')])
  const refusal = world.direct([ruleOf('deny')])
  world.call(world.hospital, 'identity', 'suspend', { account: world.patient.account })
  t.same([world.revoke(permit.id), world.revoke(refusal.id)], ['OK', 'REFUSAL_WHILE_SUSPENDED'])
})

t.test('missing labels never open more, and the overall ruling is never wrong', async (t) => {
  const names = ['a', 'b', 'c']
  const condition = fc.oneof(
    fc.constantFrom(...names).map((name) => tagged(name, 'topic')),
    fc.constantFrom('N', 'R').map((level) => levels(level)),
  )
  const rule = fc.record({
    effect: fc.constantFrom('permit', 'deny'),
    labels: fc.option(condition, { freq: 2 }),
    filters: fc.array(condition, { maxLength: 1 }),
    purposes: fc.subarray(['TREAT', 'HRESCH', 'BTG']),
    parent: fc.nat(),
  })
  const use = {
    timeMs: 1n,
    action: 'read',
    purpose: 'BTG',
    localPurpose: null,
    declared: false,
    scope: 'all',
    requester: { account: bytes32('x'), member: 1, groups: [] },
  }
  const entryOf = (confidentiality, kinds, tags) => {
    const flags = [encodeFlags({ class: 'clinical', confidentiality })]
    const indexes = [tags.map((_, i) => i)]
    return { labels: { kinds, tags: tags.map(tagOf), flags, indexes }, at: 0 }
  }
  const seen = new Set()
  const property = fc.property(
    fc.array(rule, { minLength: 1, maxLength: 6 }),
    fc.subarray(names),
    fc.constantFrom('N', 'R'),
    (drawn, tags, level) => {
      const rules = drawn.map(({ effect, parent, ...rest }, i) =>
        ruleOf(effect, { ...rest, parent: i === 0 ? 0 : parent % i }),
      )
      const matcher = directiveMatcher([termsOf(rules)], use)
      const [{ effect: known }] = matcher.rulingsOn(entryOf(level, ['topic'], tags))
      const [{ effect: unknown }] = matcher.rulingsOn(entryOf(level, [], []))
      const [{ effect: overall }] = matcher.overall
      seen.add(`${known} ${unknown}`)
      if (known === 'deny' && unknown !== 'deny') return false
      if (unknown === 'permit' && known !== 'permit') return false
      if (overall === 'deny') return known === 'deny'
      return overall === 'permit' || known !== 'permit'
    },
  )
  await fc.assert(property, { seed: 23, numRuns: 20_000 })
  t.ok(seen.has('permit deny') && seen.has('permit permit') && seen.has('permit none'))
})
