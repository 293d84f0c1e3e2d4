// What the choices of the sharing steps open, as the ledger's own matcher decides it.
import * as fc from 'fast-check'
import t from 'tap'
import { asGrant } from '../../client/directives/amend.ts'
import { annexTerms } from '../../client/directives/annexes.ts'
import { withIncluded } from '../../client/directives/included.ts'
import { compileDirective } from '../../client/directives/choices.ts'
import { TOPIC_CODES } from '../../client/directives/data-choices.ts'
import { topicMeaning } from '../../client/fhir-consent/conditions.ts'
import { withCommonMeanings } from '../../client/fhir-consent/export-conditions.ts'
import { compileSharing, SHARING_TOPICS } from '../../client/portal/sharing/choices.ts'
import { choicesOf, plainRules } from '../../client/portal/sharing/plain-rules.ts'
import { mayExtend } from '../../client/portal/sharing/extending.ts'
import { termsForSuccessor } from '../../client/portal/sharing/successor.ts'
import { firstChoices } from '../../portal/sharing/first-choices.ts'
import { directiveMatcher } from '../../primitives/calls/directives/directive-matcher.ts'
import { encodeFlags } from '../../primitives/calls/charts/pack-labels.ts'
import { createTagDictionary } from '../../privacy/tags.ts'

const NOW = Date.UTC(2030, 0, 1, 12)
const RUNS = { seed: 25, numRuns: 150 }
const account = new Uint8Array(32).fill(7)
const grantee = { account }
const dictionary = (byte) => withCommonMeanings(createTagDictionary(new Uint8Array(32).fill(byte)))
const tags = dictionary(1)
const otherTags = dictionary(2)
const PLAIN = { grantee, topics: [], withUnsorted: false, purpose: 'TREAT', until: '2030-01-08' }

const someTopics = fc.subarray([...SHARING_TOPICS])
const anyChoices = fc
  .record({
    topics: someTopics,
    withUnsorted: fc.boolean(),
    types: fc.constantFrom(undefined, ['Condition'], ['Condition', 'Observation']),
  })
  .map((chosen) => ({ ...PLAIN, ...chosen }))

/** `kinds` are the labels that the record's importer looked for. */
function opens(choices, { topics, confidentiality, kinds = ['type', 'topic'] }) {
  const own = topics.map((topic) => tags.tagOf(topicMeaning(TOPIC_CODES[topic])))
  const flags = [
    encodeFlags({ class: 'clinical', confidentiality, summary: false, internal: false }),
  ]
  const labels = { kinds, tags: own, keys: [], flags, indexes: [[...own.keys()]] }
  const requester = { account, member: 2, role: 1, specialty: undefined, groups: [] }
  const use = { timeMs: BigInt(NOW), action: 'read', purpose: 'TREAT', localPurpose: null }
  const terms = compileSharing({ ...choices, types: undefined }, tags, NOW)
  const matcher = directiveMatcher([terms], { ...use, declared: false, scope: 'all', requester })
  return matcher.rulingsOn({ labels, at: 0 })[0].effect === 'permit'
}

t.test('a sensitive record opens only if every one of its topics was chosen', async (t) => {
  const few = fc.subarray([...SHARING_TOPICS], { maxLength: 2 })
  const property = fc.property(
    anyChoices,
    few,
    fc.constantFrom('R', 'V'),
    (choices, topics, level) => {
      const isChosen = topics.every((topic) => choices.topics.includes(topic))
      const expected = topics.length === 0 ? choices.withUnsorted : isChosen
      return opens(choices, { topics, confidentiality: level }) === expected
    },
  )
  await t.resolves(fc.assert(property, RUNS))
})

t.test('an ordinary record opens, also one that was stored without topics', async (t) => {
  const kinds = fc.constantFrom(['type'], ['type', 'topic'])
  const property = fc.property(anyChoices, kinds, (choices, looked) =>
    opens(choices, { topics: [], confidentiality: 'N', kinds: looked }),
  )
  await t.resolves(fc.assert(property, RUNS))
})

t.test('the choices are read back from the terms, alike at every account', async (t) => {
  for (const choices of await fc.sample(anyChoices, { ...RUNS, numRuns: 30 })) {
    const [here, there] = [tags, otherTags].map((each) => compileSharing(choices, each, NOW))
    t.strictSame(choicesOf(here, grantee, tags, NOW), choices)
    t.strictSame(plainRules(here, tags, NOW), plainRules(there, otherTags, NOW))
  }
})

t.test('terms that say more than the steps can are not taken for choices', async (t) => {
  const root = { effect: 'permit', actors: [grantee], purposes: ['TREAT'], until: PLAIN.until }
  const read = (more) =>
    choicesOf(compileDirective({ ...root, ...more }, tags, NOW), grantee, tags, NOW)
  t.strictSame(read({}), { ...PLAIN, types: undefined })
  for (const more of [
    { purposes: ['TREAT', 'HRESCH'] },
    { actions: ['read', 'export'] },
    { confidentialityMax: 'R' },
    { classes: ['imaging'] },
    { from: '2030-01-03' },
    { exceptions: [{ effect: 'deny', types: ['Condition'] }] },
  ])
    t.equal(read(more), undefined, JSON.stringify(more))
})

t.test('choices without topics fit a grant, and need no tag key for all kinds', async (t) => {
  t.match(asGrant(compileSharing(PLAIN, undefined, NOW)), { confidentialityMax: 'N' })
  t.throws(() => compileSharing({ ...PLAIN, topics: ['hiv'] }, undefined, NOW), {
    details: { field: 'tags' },
  })
})

t.test('one press extends nothing that a thief may have written', async (t) => {
  const [patient, own, other] = [1, 2, 3].map((byte) => new Uint8Array(32).fill(byte))
  const at = { patient, account: { id: own } }
  const permit = { effect: 'permit', actors: [] }
  const copyBy = (author, limits = {}) => ({ at, consent: { author, changedAt: 10 }, limits })
  const isOffered = (rule, ...copies) =>
    mayExtend({ rules: [rule], copies }, async ({ limits }) => ({
      pausedUpTo: null,
      caps: [],
      ...limits,
    }))
  const paused = copyBy(own, { pausedUpTo: 10n })
  const capped = (level, height) => copyBy(own, { caps: [{ level, height }] })
  t.ok(await isOffered(permit, copyBy(own)))
  t.notOk(await isOffered(permit, copyBy(other)), 'another representative wrote it')
  t.notOk(await isOffered(permit, copyBy(patient)), 'he cannot see whether hers is paused')
  t.notOk(await isOffered(permit, paused), 'a thief may have had the key')
  t.notOk(await isOffered(permit, copyBy(own), paused), 'one hospital knows of the theft')
  t.ok(await isOffered(permit, copyBy(own, { pausedUpTo: 9n })), 'it has the new key')
  t.notOk(await isOffered(permit, capped(null, 10n)), 'staff have voided it')
  t.notOk(await isOffered(permit, capped('N', 10n)), 'his level has fallen since')
  t.ok(await isOffered(permit, capped(null, 9n)), 'he wrote it afterwards')

  const ofPerson = { effect: 'deny', actors: [{ kind: 'account' }] }
  t.ok(await isOffered({ effect: 'deny', actors: [] }, copyBy(other)), 'this refusal only closes')
  t.notOk(await isOffered(ofPerson, paused), 'it may name her contact or an officer')
  t.ok(await isOffered(ofPerson, copyBy(own)))
})

t.test('a change keeps sensitive choices only if the ledger does not hold them back', async (t) => {
  const included = [{ account: '07', tag: '01' }]
  const choices = { ...PLAIN, types: undefined, topics: ['HIV'], withUnsorted: true, included }
  const changing = (restriction) =>
    firstChoices({ grantee }, { terms: [{ choices, restriction }] }, NOW)
  t.strictSame(changing(undefined), choices)
  for (const restriction of ['paused', 'void', 'cappedAtN', 'cappedAtR'])
    t.strictSame(changing(restriction), { ...PLAIN, types: undefined, included: [] }, restriction)
})

t.test('the successor is offered exactly what she would get by choosing the same', async (t) => {
  const ended = { member: 2, successor: 3 }
  const id = new Uint8Array(32).fill(1)
  const included = [new Uint8Array(16).fill(9)]
  for (const choices of await fc.sample(anyChoices, { ...RUNS, numRuns: 30 })) {
    const termsFor = (member) => compileSharing({ ...choices, grantee: { member } }, tags, NOW)
    const consent = { id, terms: termsFor(2), ended }
    const annex = { terms: annexTerms(consent, included) }
    t.strictSame(termsForSuccessor({ consent }, 3), termsFor(3))
    t.strictSame(termsForSuccessor({ consent, annex }, 3), withIncluded(termsFor(3), included))
  }
})
