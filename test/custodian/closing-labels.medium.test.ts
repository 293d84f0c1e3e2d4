// Goal: labelling again opens a record to no reader, whatever the patient's consents are, and every
// refusal of a topic that it finds holds. The contracts decide, on a chain in memory.
import assert from 'node:assert/strict'
import * as fc from 'fast-check'
import t from 'tap'
import { compileDirective } from '../../client/directives/choices.ts'
import { emergencyTerms } from '../../client/emergency/rules.ts'
import { packLabelsOf } from '../../client/packs/plan-packs.ts'
import { compileSharing, SHARING_TOPICS } from '../../client/portal/sharing/choices.ts'
import { decideUse, isAuthority } from '../../contracts/access/authority.ts'
import { readChart } from '../../contracts/charts/read.ts'
import { sourcesAt } from '../../contracts/index.ts'
import { closingLabelsUnder } from '../../custodian/links/closing-labels.ts'
import { taggerOf } from '../../institution/charts/resource-entry.ts'
import { topicFacets } from '../../interop/fhir/facets.ts'
import { LEVEL_BY_SENSITIVITY } from '../../interop/fhir/sensitivity-table.ts'
import { highest } from '../../interop/labels/verdict.ts'
import { toHex } from '../../primitives/bytes.ts'
import { encodeFlags } from '../../primitives/calls/charts/pack-labels.ts'
import { directiveMatcher } from '../../primitives/calls/directives/directive-matcher.ts'
import { areRulesValid } from '../../primitives/calls/directives/directives.ts'
import { wideningOf } from '../../primitives/calls/directives/widening.ts'
import { ROLES } from '../../primitives/calls/index.ts'
import { createTagDictionary } from '../../privacy/tags.ts'
import { bytes32, tagOf as plainTag } from '../helpers/contract-world.ts'
import { bySize } from '../helpers/runner/size.ts'
import { ConsentWorld, levels, person, ruleOf, termsOf } from '../helpers/worlds/consent-world.ts'

t.setTimeout(300_000)

const SEED = Number(process.env['STELE_TEST_SEED'] ?? 194)
const TOPICS = ['MH', 'STD', 'HIV']
const NOTE = plainTag('note')
const dictionary = createTagDictionary(bytes32('tag key'))
const tagOf = taggerOf(dictionary)
const topicTags = (topics) => topicFacets(topics).map(tagOf)
const about = (topics) => ({ ...levels(), kinds: ['topic'], tags: topicTags(topics) })

/** A record's labels, and those that its new topics call for. */
function raising({ level, topics = [], found, isNote = false }, record = bytes32('record')) {
  const flags = { class: 'clinical', summary: false, internal: false }
  const tags = [...topicTags(topics), ...(isNote ? [NOTE] : [])]
  const before = { ...flags, record, confidentiality: level, tags, kinds: ['type', 'topic'] }
  const confidentiality = found.map((each) => LEVEL_BY_SENSITIVITY[each]).reduce(highest, level)
  const raised = { ...before, confidentiality, tags: [...new Set([...tags, ...topicTags(found)])] }
  return { before, raised }
}

const someOf = (list) => fc.subarray(list, { minLength: 1 })
const mostlyNone = (list) =>
  fc.oneof({ weight: 2, arbitrary: fc.constant([]) }, { weight: 1, arbitrary: someOf(list) })
const anyRecord = fc.record({
  level: fc.constantFrom('N', 'N', 'R', 'V'),
  topics: mostlyNone(TOPICS),
  found: fc.subarray(TOPICS, { minLength: 1, maxLength: 2 }),
  isNote: fc.boolean(),
})
const anyCondition = fc.oneof(
  someOf(TOPICS).map(about),
  someOf(['N', 'R', 'V']).map((list) => levels(...list)),
  fc.constantFrom(
    { ...levels(), kinds: ['type'], tags: [NOTE] },
    { ...about(['MH']), levels: ['N'], doubtful: topicTags(['STD']) },
  ),
)
const anyRules = (actors) =>
  fc
    .array(
      fc.record({
        effect: fc.constantFrom('permit', 'permit', 'deny'),
        labels: fc.option(anyCondition, { freq: 2 }),
        filters: fc.array(anyCondition, { maxLength: 1 }),
        actors: mostlyNone(actors),
        actions: mostlyNone(['read', 'query']),
        purposes: mostlyNone(['TREAT', 'BTG']),
        parent: fc.nat(),
      }),
      { minLength: 1, maxLength: 5 },
    )
    .map((drawn) =>
      drawn.map(({ effect, parent, ...rest }, at) =>
        ruleOf(effect, { ...rest, parent: at === 0 ? 0 : parent % at }),
      ),
    )
    .filter(areRulesValid)

class Scene extends ConsentWorld {
  nurse = this.staff('nurse', 'nurse', 3)

  labels(entries) {
    return packLabelsOf(entries, entries[0].kinds, { bytes: (length) => this.fresh(length) })
  }

  /** Stores the records, and has the doctor take both steps of break-glass. */
  admit(records) {
    const pairs = records.map((each, at) => raising(each, this.recordId(at)))
    assert.equal(this.store(pairs.map(({ before }) => before)), 'OK')
    const { id } = this.send(this.doctor, 'emergency', 'declare', { subject: this.patient.account })
    assert.equal(this.send(this.doctor, 'emergency', 'extend', { emergency: id }).code, 'OK')
    return pairs
  }

  relabel(records) {
    for (const record of records) {
      const labels = this.labels([record])
      const args = { subject: this.patient.account, revision: this.revision, labels }
      assert.equal(this.send(this.hospital, 'charts', 'relabel', args).code, 'OK')
    }
  }

  /** Lists who reads which record for what, under the rules of a protocol. */
  readings(protocol) {
    const subject = this.patient.account
    const sources = { ...sourcesAt(this.reader, this.timeMs), protocol }
    const { entries } = readChart(this.reader, subject)
    const uses = [
      ['doctor', 'TREAT', 'self'],
      ['nurse', 'TREAT', 'self'],
      ['doctor', 'BTG', 'self'],
      ['doctor', 'BTG', 'emergency'],
    ]
    const found = uses.flatMap(([who, purpose, capacity]) => {
      const use = { subject, requester: this[who].account, purpose, capacity }
      const authority = decideUse(sources, { ...use, action: 'read', part: 'body' })
      if (!isAuthority(authority)) return []
      return entries.flatMap((entry, at) =>
        authority.groundFor(entry) ? `${who} ${purpose} ${at}` : [],
      )
    })
    return [...new Set(found)]
  }
}

t.test('new labels open a record to nobody, before and after the vote', async (t) => {
  // Every scene has the same accounts.
  const doctor = person(new Scene().doctor)
  const actors = [doctor, { kind: 'member', value: 3 }]
  const anyDirective = fc.oneof(
    { weight: 6, arbitrary: anyRules(actors) },
    fc.constantFrom('R', 'V', 'noAllergies').map((choice) => emergencyTerms(choice).rules),
  )
  const anyGrant = fc.record({
    requires: fc.array(someOf(TOPICS).map(topicTags), { maxLength: 1 }),
    confidentialityMax: fc.constantFrom('N', 'R', 'V'),
  })
  const seen = { exact: 0, inDoubt: 0, marked: 0, stillOpen: 0 }
  const property = fc.property(
    fc.array(anyRecord, { minLength: 4, maxLength: 4 }),
    fc.array(fc.tuple(anyDirective, fc.nat(7)), { minLength: 1, maxLength: 3 }),
    fc.array(anyGrant, { maxLength: 1 }),
    (records, directives, grants) => {
      const world = new Scene()
      assert.deepEqual(person(world.doctor), doctor)
      const pairs = world.admit(records)
      for (const grant of grants) world.grant(grant)
      for (const [rules, draw] of directives) {
        const { code, id } = world.direct(rules)
        assert.equal(code, 'OK')
        if (draw === 0) assert.equal(world.revoke(id), 'OK')
      }
      const consents = {
        directives: directives.map(([rules]) => termsOf(rules)),
        grants: grants.map((each) => ({
          ...each,
          requires: each.requires.map((group) => group.map(toHex)),
        })),
      }
      const choose = closingLabelsUnder(consents, tagOf)
      const chosen = pairs.map(({ before, raised }) => choose(before, raised))
      for (const [protocol, isMarked] of [
        [5, false],
        [6, true],
      ]) {
        const before = world.readings(protocol)
        const due = chosen.filter(({ needsMark }) => needsMark === isMarked)
        world.relabel(due.map(({ labels }) => labels))
        const after = world.readings(protocol)
        assert.deepEqual(
          after.filter((each) => !before.includes(each)),
          [],
        )
        seen.stillOpen += after.length
      }
      for (const [at, { labels, needsMark }] of chosen.entries()) {
        assert.equal(labels.confidentiality, pairs[at].raised.confidentiality)
        if (needsMark) seen.marked++
        else seen[labels.kinds.includes('topic') ? 'exact' : 'inDoubt']++
      }

      // A refusal of a topic holds for every record in which it was found.
      const [topic] = records[0].found
      assert.equal(world.direct([ruleOf('deny', { labels: about([topic]) })]).code, 'OK')
      const key = toHex(pairs[0].before.record.subarray(0, 16))
      const { entries } = readChart(world.reader, world.patient.account)
      const place = entries.findIndex((entry) => toHex(entry.key) === key)
      assert.ok(!world.readings(6).some((each) => each.endsWith(`TREAT ${place}`)))
    },
  )
  await fc.assert(property, { seed: SEED, numRuns: bySize({ usual: 300, full: 4000 }) })
  t.ok(Math.min(...Object.values(seen)) > 20, JSON.stringify(seen))
})

t.test('a directive that is said not to widen gives no request a better ruling', async (t) => {
  const account = bytes32('reader')
  const actors = [
    person({ account }),
    { kind: 'member', value: 1 },
    { kind: 'anonymous', value: ROLES.physician },
  ]
  const requesters = [
    { account, member: 2 },
    { account: bytes32('colleague'), member: 1 },
    { account: bytes32('anonymous'), member: 1, role: ROLES.physician, isAnonymous: true },
  ]
  const uses = requesters.flatMap((requester) =>
    ['all', 'emergency', 'personal'].flatMap((scope) =>
      [{ purpose: 'TREAT' }, { purpose: 'BTG' }, { purpose: 'BTG', declared: true }].map((why) => ({
        ...{ timeMs: 1n, action: 'read', localPurpose: null, declared: false, scope, ...why },
        requester: { ...requester, groups: [] },
      })),
    ),
  )
  const asLabelled = ({ kinds, tags, ...flags }) => ({
    labels: { kinds, tags, flags: [encodeFlags(flags)], indexes: [[...tags.keys()]] },
    at: 0,
  })
  const allowed = { none: [], permits: ['none permit'] }
  const seen = new Set()
  const property = fc.property(anyRules(actors), anyRecord, (rules, record) => {
    const { before, raised } = raising(record)
    const versions = [before, raised].map(asLabelled)
    const widening = wideningOf(termsOf(rules))(...versions)
    seen.add(widening)
    if (widening === 'lifts') return
    for (const use of uses) {
      const { rulingsOn } = directiveMatcher([termsOf(rules)], use)
      const change = versions.map((each) => rulingsOn(each)[0].effect).join(' ')
      const isBetter = ['deny none', 'deny permit', 'none permit'].includes(change)
      assert.ok(!isBetter || allowed[widening].includes(change), change)
    }
  })
  await fc.assert(property, { seed: SEED, numRuns: bySize({ usual: 3000, full: 50_000 }) })
  t.equal(seen.size, 3)
})

const choiceUnder = (directives, record) => {
  const { before, raised } = raising(record)
  const { labels, needsMark } = closingLabelsUnder({ directives, grants: [] }, tagOf)(
    before,
    raised,
  )
  return `${labels.kinds.includes('topic') ? 'exact' : 'in doubt'}${needsMark ? ', marked' : ''}`
}
const sharing = (choices) =>
  compileSharing(
    { grantee: { member: 2 }, purpose: 'TREAT', until: '2099-01-01', ...choices },
    dictionary,
    0,
  )

t.test("under the portal's choices, a normal record gets its exact labels", async (t) => {
  const anySharing = fc.record({
    topics: fc.subarray([...SHARING_TOPICS]),
    withUnsorted: fc.boolean(),
    purpose: fc.constantFrom('TREAT', 'PATRQT'),
  })
  const property = fc.property(
    fc.array(anySharing, { maxLength: 3 }),
    fc.subarray(['R', 'V', 'noAllergies', 'optOut']),
    someOf(TOPICS),
    (sharings, choices, found) => {
      const directives = [...sharings.map(sharing), ...choices.map(emergencyTerms)]
      return choiceUnder(directives, { level: 'N', found }) === 'exact'
    },
  )
  await t.resolves(fc.assert(property, { seed: SEED, numRuns: 200 }))
})

t.test('a record gets no more doubt or marks than her consents call for', async (t) => {
  const privateFile = { level: 'R', found: ['MH'] }
  const normal = { level: 'N', found: ['MH'] }
  const custom = (choices) =>
    compileDirective({ effect: 'permit', confidentialityMax: 'V', ...choices }, dictionary, 0)
  t.equal(choiceUnder([sharing({ topics: [], withUnsorted: true })], privateFile), 'exact')
  t.equal(choiceUnder([sharing({ topics: ['mental-health'] })], privateFile), 'in doubt')
  t.equal(choiceUnder([custom({ topics: ['mental-health'] })], normal), 'in doubt')
  t.equal(choiceUnder([custom({ topics: ['hiv'] })], normal), 'exact')
  t.equal(choiceUnder([custom({ levels: ['R', 'V'] })], normal), 'exact, marked')
  const limit = custom({ exceptions: [{ effect: 'deny', purposes: ['BTG'] }] })
  t.equal(choiceUnder([limit, emergencyTerms('R')], normal), 'exact, marked', 'it may be stopped')
  const exceptions = Array.from({ length: 31 }, (_, at) => ({
    effect: 'deny',
    actors: [{ member: at + 1 }],
  }))
  const large = custom({ confidentialityMax: 'N', exceptions })
  t.equal(choiceUnder([large], normal), 'exact, marked', 'rules that are too many to try')
})

t.test('a marked record opens by two consents, and its permit holds', async (t) => {
  const world = new Scene()
  const [{ before, raised }] = world.admit([{ level: 'N', found: ['MH'] }])
  const restricted = [ruleOf('permit', { labels: levels('R') })]
  world.direct(restricted)
  const consents = { directives: [termsOf(restricted)], grants: [] }
  world.relabel([closingLabelsUnder(consents, tagOf)(before, raised).labels])
  t.equal(world.askOne(before.record).decision.decision, 'deny')
  world.grant()
  const permit = world.ask()
  t.equal(permit.opened.packs.length, 1)
  t.equal(world.recheck(permit), 'ok')
})
