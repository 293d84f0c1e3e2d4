// What the ledger upholds of an approval, and what an application's consent opens.
import * as fc from 'fast-check'
import t from 'tap'
import { amendTerms } from '../../../client/directives/amend.ts'
import { TOPIC_CODES } from '../../../client/directives/data-choices.ts'
import { topicMeaning } from '../../../client/fhir-consent/conditions.ts'
import { withCommonMeanings } from '../../../client/fhir-consent/export-conditions.ts'
import { compileSharing, SHARING_TOPICS } from '../../../client/portal/sharing/choices.ts'
import { choicesOf } from '../../../client/portal/sharing/plain-rules.ts'
import { decideUse, isAuthority } from '../../../contracts/access/authority.ts'
import { readerOf } from '../../../contracts/runtime/table.ts'
import { upheldCharts } from '../../../gateway/apps/approval.ts'
import { toHex } from '../../../primitives/bytes.ts'
import { LICENCES, ROLES } from '../../../primitives/calls/attributes.ts'
import { directiveMatcher } from '../../../primitives/calls/directives/directive-matcher.ts'
import { encodeFlags } from '../../../primitives/calls/charts/pack-labels.ts'
import { PRODUCTION_PARAMETERS as parameters } from '../../../primitives/genesis.ts'
import { ed25519KeyId } from '../../../primitives/signature.ts'
import { createTagDictionary } from '../../../privacy/tags.ts'
import { ContractWorld } from '../../helpers/contract-world.ts'

const PLAIN = { topics: [], withUnsorted: false, purpose: 'PATRQT', until: '2090-01-08' }
const actorOf = ({ account, signer }) => ({
  account: toHex(account),
  key: toHex(ed25519KeyId(signer.publicKey)),
})
const sourcesOf = ({ state, timeMs, genesis }) => ({
  ...{ reader: readerOf(state), timeMs, parameters },
  ...{ protocol: genesis.v, members: [1, 2] },
})

t.test("it opens what a doctor's consent would, and refuses all else", async (t) => {
  const tags = withCommonMeanings(createTagDictionary(new Uint8Array(32).fill(1)))
  const grantee = { account: new Uint8Array(32).fill(7) }
  const asked = { timeMs: 1n, action: 'read', localPurpose: null, scope: 'all' }
  const termsOf = (choices) => compileSharing({ ...PLAIN, grantee, ...choices }, tags, 0)
  const typeTag = (type) => termsOf({ purpose: 'TREAT', types: [type] }).rules[0].filters[0].tags[0]
  const anyChoices = fc.record({
    topics: fc.oneof(fc.constant([]), fc.subarray([...SHARING_TOPICS])),
    withUnsorted: fc.boolean(),
    types: fc.constantFrom(undefined, ['Condition'], ['Condition', 'Observation']),
  })
  const anyRecord = fc.record({
    type: fc.constantFrom('Condition', 'Observation'),
    topics: fc.subarray([...SHARING_TOPICS], { maxLength: 2 }),
    confidentiality: fc.constantFrom('U', 'N', 'R', 'V'),
    kinds: fc.subarray(['type', 'topic']),
  })
  const property = fc.property(anyChoices, anyRecord, (choices, record) => {
    const { type, topics, confidentiality, kinds } = record
    const own = [
      typeTag(type),
      ...topics.map((each) => tags.tagOf(topicMeaning(TOPIC_CODES[each]))),
    ]
    const flags = [encodeFlags({ class: 'clinical', confidentiality })]
    const labels = { kinds, tags: own, keys: [], flags, indexes: [[...own.keys()]] }
    const [ofDoctor, ofApplication] = ['TREAT', 'PATRQT'].map((purpose) => {
      const use = { ...asked, purpose, requester: grantee }
      const matcher = directiveMatcher([termsOf({ ...choices, purpose })], use)
      return matcher.rulingsOn({ labels, at: 0 })[0].effect
    })
    const isReadBack = choicesOf(termsOf(choices), grantee, tags, 0)?.purpose === 'PATRQT'
    return isReadBack && ofApplication === (ofDoctor === 'permit' ? 'permit' : 'deny')
  })
  await t.resolves(fc.assert(property, { seed: 42, numRuns: 400 }))
})

t.test("a patient's approval holds on protocol 2, chart by chart", async (t) => {
  const world = new ContractWorld(4, parameters, 2)
  const { account } = world.enroll(1, 'service', 'app')
  world.certify(1, account, 'role', ROLES.clerk)
  const terms = compileSharing({ ...PLAIN, grantee: { account } }, undefined, Number(world.timeMs))
  const held = [1, 2].map((member) => {
    const who = world.enroll(member, 'patient', `eva ${member}`)
    const args = { seq: 1n, patient: who.account, terms, replaces: null }
    const sent = world.transaction(who, 'consent', 'direct', args)
    world.run(sent)
    return { who, consent: sent.id }
  })
  const use = { requester: account, action: 'read', purpose: 'PATRQT', capacity: 'self' }
  t.ok(isAuthority(decideUse(sourcesOf(world), { ...use, subject: held[1].who.account })))
  const charts = held.map(({ who, consent }) => ({ ...actorOf(who), consent: toHex(consent) }))
  const reader = { account: toHex(account), profile: { kind: 'service' } }
  const upheld = (changes) =>
    upheldCharts(sourcesOf(world), {
      owner: charts[0],
      reader,
      charts,
      untilMs: Infinity,
      ...changes,
    })
  const revoke = ({ who, consent }) => world.call(who, 'consent', 'revoke', { seq: 2n, consent })
  t.same(upheld(), charts)
  t.equal(upheld({ untilMs: 1 }), undefined)
  t.equal(upheld({ reader: { ...reader, account: charts[0].account } }), undefined, 'other grantee')
  t.same(upheld({ charts: [charts[0], { ...charts[1], key: charts[0].key }] }), [charts[0]])
  revoke(held[1])
  t.same(upheld(), [charts[0]])
  revoke(held[0])
  t.equal(upheld(), undefined)
})

t.test('an approval ends when its consent no longer refuses all else', async (t) => {
  const world = new ContractWorld(4, parameters, 3)
  const { account } = world.enroll(1, 'service', 'app')
  const nowMs = Number(world.timeMs)
  const whole = compileSharing({ ...PLAIN, grantee: { account } }, undefined, nowMs)
  const reader = { account: toHex(account), profile: { kind: 'service' } }
  const changes = [{ days: 2 }, { levels: ['N'] }, { actions: ['query'] }, { from: '2089-01-01' }]
  const holds = changes.map((change, at) => {
    const who = world.enroll(1, 'patient', `eva ${at}`)
    const terms = amendTerms(whole, change, undefined, nowMs)
    const args = { seq: 1n, patient: who.account, terms, replaces: null }
    const sent = world.transaction(who, 'consent', 'direct', args)
    world.run(sent)
    const owner = { ...actorOf(who), consent: toHex(sent.id) }
    const approval = { owner, reader, charts: [owner], untilMs: Infinity }
    return upheldCharts(sourcesOf(world), approval) !== undefined
  })
  t.same(holds, [true, false, false, false])
})

t.test("a clinician's approval ends when the linked account could read more", async (t) => {
  const endings = {
    'a lapsed licence': (world, her) => world.certify(1, her.account, 'licence', LICENCES.lapsed),
    'another role': (world, her) => world.certify(1, her.account, 'role', ROLES.nurse),
    'a withdrawn confirmation': (world, her, other) =>
      world.call(her, 'identity', 'confirmLink', { other, confirmed: false }),
  }
  for (const [name, end] of Object.entries(endings)) {
    const world = new ContractWorld(4, parameters, 3)
    const [her, { account: other }] = ['her', 'linked'].map((label) => {
      const who = world.enroll(1, 'clinician', label)
      world.certify(1, who.account, 'role', ROLES.physician)
      world.certify(1, who.account, 'licence', LICENCES.active)
      return who
    })
    const link = { account: her.account, other, approval: null }
    world.call(world.institution(1), 'identity', 'link', link)
    world.call(her, 'identity', 'confirmLink', { other, confirmed: true })
    const reader = { account: toHex(other), profile: { kind: 'clinician', role: 'physician' } }
    const approval = { owner: actorOf(her), reader, charts: [], untilMs: Infinity }
    t.same(upheldCharts(sourcesOf(world), approval), [])
    end(world, her, other)
    t.equal(upheldCharts(sourcesOf(world), approval), undefined, name)
  }
})
