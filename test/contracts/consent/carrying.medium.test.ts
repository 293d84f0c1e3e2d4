// An institution carries refusals to a new account, and can open nothing with that.
import * as fc from 'fast-check'
import t from 'tap'
import { compileDirective } from '../../../client/directives/choices.ts'
import { findMeanings, openMeanings, sealMeanings } from '../../../client/directives/meanings.ts'
import { directivesAsOf } from '../../../contracts/anonymization/person-directives.ts'
import { STAND_IN } from '../../../contracts/consent/carried-room.ts'
import { revokedTerms } from '../../../contracts/consent/directives.ts'
import { refusalsOf } from '../../../contracts/guardians/oversight.ts'
import { sourcesAt } from '../../../contracts/index.ts'
import { fitToDirectiveLimit } from '../../../custodian/tombstones/carry.ts'
import { restate } from '../../../custodian/tombstones/restate.ts'
import { toHex } from '../../../primitives/bytes.ts'
import { hasWithdrawnRestricted } from '../../../primitives/calls/charts/allergy-mark.ts'
import { directiveMatcher } from '../../../primitives/calls/directives/directive-matcher.ts'
import { areRulesValid } from '../../../primitives/calls/directives/directives.ts'
import { fingerprintKeyOf } from '../../../privacy/fingerprint-key.ts'
import { createTagDictionary } from '../../../privacy/tags.ts'
import { levels, person, ruleOf, tagged, termsOf } from '../../helpers/worlds/consent-world.ts'
import { bytes32 } from '../../helpers/contract-world.ts'
import { mergeScene } from '../../helpers/scenes/merge-scene.ts'

const s = mergeScene()
const { world } = s
const other = world.staff('other')

function carry({ account: patient }, rules, { by = world.hospital, origin = world.fresh() } = {}) {
  const args = { patient, origin, terms: termsOf(rules), carried: 'exact' }
  return world.send(by, 'consent', 'carryRefusal', args)
}

t.test('a carried refusal holds until she lifts it, and is carried once', async (t) => {
  const ana = s.unclaimed('ana')
  const rules = [ruleOf('deny', { actors: [person(world.doctor)] })]
  const origin = world.fresh()
  t.equal(carry(ana, rules, { by: world.doctor }).code, 'NOT_OWN_PATIENT')
  t.equal(carry(ana, [ruleOf('permit')]).code, 'NOT_A_REFUSAL')
  t.equal(carry(ana, [ruleOf('deny', { parent: 1 })]).code, 'RULES_INVALID')
  const copy = carry(ana, rules, { origin })
  t.same([s.reads(ana), s.reads(ana, other)], ['deny', 'lab,topic'])
  const refusals = refusalsOf(sourcesAt(world.reader, world.timeMs), ana.account)
  t.ok(refusals.names(world.doctor.account))
  t.notOk(refusals.excuses(world.doctor.account), "it takes away no guardian's say")
  s.claim(ana)
  s.revoke(ana, copy)
  t.equal(carry(ana, rules, { origin }).code, 'CARRIED_ALREADY')
  t.equal(s.reads(ana), 'lab,topic')
})

t.test('a refusal with an exception opens nothing, and binds her later consents', async (t) => {
  const bea = s.claimed('bea')
  const copy = carry(bea, [ruleOf('deny'), ruleOf('permit', { actors: [person(other)] })])
  carry(bea, [ruleOf('permit'), ruleOf('deny', { labels: tagged('bea') })])
  t.equal(s.reads(bea, other), 'lab', 'the default, within the limits of her old sharing')
  t.equal(directivesAsOf(world.reader, bea.account, () => false).length, 2, 'data sets see both')
  s.direct(bea, [ruleOf('permit')])
  t.same([s.reads(bea), s.reads(bea, other)], ['deny', 'lab,topic,secret'])
  s.send(world.hospital, 'suspend', { account: bea.account })
  t.equal(s.revoke(bea, copy).code, 'REFUSAL_WHILE_SUSPENDED')
  s.send(world.hospital, 'resume', { account: bea.account, without: [] })
  s.revoke(bea, copy)
  t.equal(s.reads(bea), 'lab,topic,secret')
})

const NOT_OTHER = [ruleOf('deny', { actors: [person(other)] })]
function direct(by, rules) {
  const args = { seq: ++by.seq, patient: by.account, replaces: null, terms: termsOf(rules) }
  return world.send(by, 'consent', 'direct', args)
}
function countUntilFull(add) {
  const codes = Array.from({ length: 33 }, () => add().code)
  return codes.indexOf('DIRECTIVES_TOO_MANY')
}

t.test('carried refusals leave her room, and a full list takes the stand-in', async (t) => {
  const cleo = s.claimed('cleo')
  t.equal(
    countUntilFull(() => carry(cleo, NOT_OTHER)),
    28,
  )
  const own = direct(cleo, NOT_OTHER)
  t.equal(
    countUntilFull(() => direct(cleo, NOT_OTHER)),
    3,
  )
  const tags = createTagDictionary(bytes32('cleo'))
  const due = () =>
    fitToDirectiveLimit(world.reader, cleo.account, [{ terms: termsOf(NOT_OTHER) }], tags)
  t.same(
    due().map(({ terms }) => terms),
    [STAND_IN],
  )
  t.equal(s.reads(cleo), 'lab,topic')
  t.equal(
    countUntilFull(() => carry(cleo, STAND_IN.rules)),
    1,
  )
  t.same([s.reads(cleo), due()], ['deny', []])
  s.revoke(cleo, own)
  t.equal(direct(cleo, NOT_OTHER).code, 'OK', 'the stand-in takes no place of hers')
})

t.test('a new refusal does not push a carried one out of a full list', async (t) => {
  const dora = s.claimed('dora')
  carry(dora, [ruleOf('deny'), ruleOf('permit', { actors: [person(other)] })])
  countUntilFull(() => direct(dora, NOT_OTHER))
  t.equal(direct(dora, [ruleOf('deny', { labels: tagged('dora') })]).code, 'DIRECTIVES_TOO_MANY')
  t.equal(s.reads(dora), 'deny')
})

t.test('only she can withdraw a permit for emergencies', async (t) => {
  const eva = s.claimed('eva')
  const rules = [ruleOf('permit', { purposes: ['BTG'] }), ...NOT_OTHER]
  const isWithdrawn = () =>
    hasWithdrawnRestricted(revokedTerms(sourcesAt(world.reader, world.timeMs), eva.account))
  t.equal(carry(eva, rules).code, 'OK')
  t.notOk(isWithdrawn())
  s.revoke(eva, s.direct(eva, rules))
  t.ok(isWithdrawn())
})

const anyRules = fc.array(
  fc.record({
    effect: fc.constantFrom('permit', 'deny'),
    parent: fc.nat(2),
    actors: fc.subarray([person(world.doctor), person(other)]),
    purposes: fc.constantFrom([], [], ['BTG'], ['TREAT']),
    actions: fc.constantFrom([], [], ['read'], ['collect'], ['read', 'collect']),
    what: fc.nat(3),
  }),
  { minLength: 1, maxLength: 4 },
)
const rulesOf = (drawn, conditions) =>
  drawn.map(({ effect, parent, what, ...rest }, at) =>
    ruleOf(effect, {
      ...rest,
      parent: at && parent % at,
      filters: conditions.slice(what, what + 1),
    }),
  )

t.test('no terms that an institution carries open a record', async (t) => {
  let runs = 0
  let closings = 0
  const property = fc.property(anyRules, anyRules, (own, carried) => {
    const patient = s.claimed(`patient ${runs++}`)
    const conditions = [tagged(patient.name), levels('R')]
    const opened = () =>
      s
        .reads(patient)
        .split(',')
        .filter((name) => name && name !== 'deny')
    s.direct(patient, rulesOf(own, conditions))
    const before = opened()
    carry(patient, rulesOf(carried, conditions))
    const after = opened()
    if (after.length < before.length) closings++
    return after.every((name) => before.includes(name))
  })
  await fc.assert(property, { seed: 146, numRuns: 60 })
  t.ok(closings > 0)
})

const OLD = createTagDictionary(bytes32('old'))
const NEW = createTagDictionary(bytes32('new'))
const CODES = ['a', 'b', 'c'].map((value) => ({ kind: 'code', system: 'urn:test', value }))
const codeCondition = (...meanings) => ({ ...tagged('', 'code'), tags: meanings.map(OLD.tagOf) })
const knowing = (meanings) => new Map(meanings.map((each) => [toHex(OLD.tagOf(each)), each]))

function refuses(directives, dictionary, meanings, use) {
  const requester = { account: world.doctor.account, member: 2, groups: [] }
  const asked = { timeMs: 1n, localPurpose: null, declared: true, requester, ...use }
  const tags = meanings.map(dictionary.tagOf)
  const labels = { kinds: ['code'], tags, keys: [], flags: [0], indexes: [[...tags.keys()]] }
  const rulings = directiveMatcher(directives, asked).rulingsOn({ labels, at: 0 })
  return rulings.some(({ effect }) => effect === 'deny')
}
const READ = { action: 'read', purpose: 'TREAT', scope: 'all' }
const BREAK_GLASS = { action: 'read', purpose: 'BTG', scope: 'emergency' }
const COLLECT = { ...READ, action: 'collect' }

t.test('a restated refusal is exact, or closes at least as much to readers', async (t) => {
  const conditions = CODES.map((each) => codeCondition(each))
  const some = fc.subarray(CODES)
  const property = fc.property(anyRules, some, some, (drawn, known, record) => {
    const terms = termsOf(rulesOf(drawn, conditions))
    const restated = restate(terms, knowing(known), NEW)
    const copies = restated.map((each) => each.terms)
    const holds = (use) => {
      const before = refuses([terms], OLD, record, use)
      const after = refuses(copies, NEW, record, use)
      return restated[0].carried === 'exact'
        ? after === before
        : after || !before || use === COLLECT
    }
    return (
      copies.every(({ rules }) => areRulesValid(rules)) && [READ, BREAK_GLASS, COLLECT].every(holds)
    )
  })
  await t.resolves(fc.assert(property, { seed: 146, numRuns: 2_000 }))
})

t.test(
  'a partly unknown limit on collection keeps its known part, and closes the rest',
  async (t) => {
    const [a, b] = CODES
    const terms = termsOf([
      ruleOf('deny', { actions: ['collect'], filters: [codeCondition(a, b)] }),
    ])
    const copies = restate(terms, knowing([a]), NEW).map((each) => each.terms)
    t.same(
      CODES.map((each) => refuses(copies, NEW, [each], COLLECT)),
      [true, false, false],
    )
    t.ok(refuses(copies, NEW, [b], READ))
  },
)

t.test('sealed meanings give the same refusal under a new key', async (t) => {
  const choices = {
    effect: 'deny',
    codes: [{ system: 'http://loinc.org', code: '2857-1' }],
    topics: ['hiv'],
    types: ['Observation'],
    authors: ['Practitioner/7'],
    dataFrom: '2020-02-03',
  }
  const terms = compileDirective(choices, OLD, 0)
  const key = fingerprintKeyOf(OLD)
  const sealed = await sealMeanings(key, findMeanings(terms, OLD), 65_536)
  t.same(restate(terms, await openMeanings(key, sealed), NEW), [
    { carried: 'exact', terms: compileDirective(choices, NEW, 0) },
  ])
  t.equal((await openMeanings(fingerprintKeyOf(NEW), sealed)).size, 0)
  for (const length of [0, 5, 2_000])
    t.equal((await openMeanings(key, sealed.subarray(0, length))).size, 0)
})
