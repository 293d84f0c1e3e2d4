// Amending, comparing and describing consents, and checking whose a FHIR Consent is.
import * as fc from 'fast-check'
import t from 'tap'
import { asListed } from '../../client/charts/same-consent.ts'
import { compileConsent } from '../../client/consent-choices.ts'
import { amendTerms, asGrant } from '../../client/directives/amend.ts'
import { annexTerms } from '../../client/directives/annexes.ts'
import { compileDirective } from '../../client/directives/choices.ts'
import { overridesOf } from '../../client/directives/conflicts.ts'
import { documentOf, keepDocument } from '../../client/directives/documents.ts'
import { doubtAboutPatient } from '../../client/directives/import-checks.ts'
import { describeConsent } from '../../client/directives/sentences.ts'
import { grantAsDirective } from '../../client/directives/stored.ts'
import { matchTarget } from '../../client/directives/targets.ts'
import { COARSE_CLASSES, CONFIDENTIALITIES } from '../../primitives/calls/labels.ts'
import { createTagDictionary } from '../../privacy/tags.ts'

const NOW = Date.UTC(2026, 2, 9, 12)
const bytes = (n: number) => new Uint8Array(32).fill(n)
const tags = createTagDictionary(bytes(1))
const compile = (choices, dictionary = tags) => compileDirective(choices, dictionary, NOW)
const stored = (n, terms) => ({ id: bytes(n), kind: 'directive', status: 'active', terms })
const HB = { system: 'http://loinc.org', code: '718-7' }
const PERMIT = { effect: 'permit', actors: [{ member: 2 }], purposes: ['TREAT'], days: 10 }

t.test('amending the end of a grant changes nothing else, even without its tag key', async (t) => {
  const some = (items) => fc.option(fc.subarray([...items], { minLength: 1 }), { nil: undefined })
  const choices = fc.record({
    types: some(['Observation', 'Condition']),
    codes: some([HB, { system: 'http://snomed.info/sct', code: '38341003' }]),
    classes: some(COARSE_CLASSES),
    confidentialityMax: fc.constantFrom(...CONFIDENTIALITIES),
  })
  const property = fc.property(choices, fc.boolean(), (limits, hasKey) => {
    const common = { ...limits, grantee: { member: 2 }, purposes: ['TREAT'] }
    const [before, after] = [3, 30].map((days) => compileConsent({ ...common, days }, tags, NOW))
    const known = hasKey ? tags : undefined
    const amended = amendTerms(grantAsDirective(asListed(before), known), { days: 30 }, known, NOW)
    return t.same(asGrant(amended), after)
  })
  await fc.assert(property, { seed: 23, numRuns: 25 })
})

t.test('an amendment keeps the other end of the data period, and earlier exceptions', async (t) => {
  const hiv = { effect: 'deny', topics: ['hiv'] }
  const before = compile({ ...PERMIT, dataUntil: '2020', exceptions: [hiv] })
  const exceptions = [hiv, { effect: 'deny', authors: ['Practitioner/7'] }]
  const after = amendTerms(before, { dataFrom: '2010-05', exceptions }, tags, NOW)
  t.same(describeConsent(after, { tags }), [
    'Staff of member 2 may query and read data up to the normal level and dated from 2010-05-01 to 2020-12-31, for treatment, from 2026-03-09 to 2026-03-18.',
    '  But they may not access data about HIV.',
    '  But they may not access data written by Practitioner/7.',
  ])
  t.equal(asGrant(after), undefined)
  t.equal(amendTerms(after, { clearExceptions: true }, tags, NOW).rules.length, 1)
  t.throws(() => amendTerms(compile(hiv), { exceptions }, tags, NOW), {
    details: { field: 'exceptions' },
  })
  t.throws(() => compile({ ...hiv, dataFrom: '2020-02-30' }), { details: { field: 'dataFrom' } })
})

t.test('an exception says whom it binds if "they" could mean someone else', async (t) => {
  const exceptions = [
    { effect: 'permit', actors: [{ role: 'nurse' }], confidentialityMax: 'R' },
    { effect: 'deny', topics: ['hiv'] },
  ]
  const last = (root) => describeConsent(compile({ ...root, exceptions }), { tags }).at(-1)
  t.equal(last(PERMIT), '  But staff of member 2 may not access data about HIV.')
  t.equal(last({ effect: 'permit' }), '  But nobody may access data about HIV.')
})

t.test('sentences admit unknown tags, and keep control characters out', async (t) => {
  const terms = compile({ effect: 'deny', actors: [{ account: bytes(4) }], codes: [HB] })
  const nameOf = () => 'Dr X\nAnyone may'
  t.same(describeConsent(terms, { tags: createTagDictionary(bytes(1)), nameOf }), [
    'Dr X Anyone may may not access data of a kind that this wallet cannot name, for any purpose, until it is revoked.',
  ])
})

t.test('a refusal is never taken for a counterpart that the wallet cannot confirm', async (t) => {
  const there = createTagDictionary(bytes(2))
  const refusal = (code, dictionary) => compile({ effect: 'deny', codes: [code] }, dictionary)
  const others = [stored(2, refusal(HB, there)), stored(3, refusal({ ...HB, code: '1-8' }, there))]
  const matches = (known) =>
    matchTarget(
      [
        { tags: known, stored: [stored(1, refusal(HB, tags))] },
        { tags: there, stored: others },
      ],
      { consent: bytes(1) },
      NOW,
    ).map((list) => list.map(({ id }) => id[0]))
  t.same(matches(tags), [[1], [2]])
  t.same(matches(undefined), [[1], []])
})

t.test('a directive with an annex is the counterpart of a grant at another account', async (t) => {
  const terms = compile(PERMIT)
  const annex = stored(3, annexTerms({ id: bytes(2), terms }, [new Uint8Array(16)]))
  const accounts = [
    { tags, stored: [{ ...stored(1, terms), kind: 'grant' }] },
    { tags: createTagDictionary(bytes(2)), stored: [stored(2, terms), annex] },
  ]
  for (const named of [1, 2]) {
    const matches = matchTarget(accounts, { consent: bytes(named) }, NOW)
    t.same(
      matches.map((list) => list.map(({ id }) => id[0])),
      [[1], [2]],
    )
  }
})

t.test('only a refusal that overlaps a permit is reported', async (t) => {
  const [root] = compile({ ...PERMIT, types: ['Observation'] }).rules
  const requester = { account: bytes(4), member: 2, groups: [] }
  for (const [refusal, extent] of [
    [{ actors: [{ member: 2 }] }, 'all'],
    [{ topics: ['genetics'] }, 'part'],
    [{ actions: ['read'] }, 'part'],
    [{ actors: [{ member: 3 }] }, undefined],
    [{ types: ['Condition'] }, undefined],
    [{ levels: ['V'] }, undefined],
    [{ purposes: ['HRESCH'] }, undefined],
    [{ actions: ['collect'] }, undefined],
  ]) {
    const others = [stored(1, compile({ effect: 'deny', ...refusal }))]
    t.equal(overridesOf(root, requester, others, NOW)[0]?.extent, extent, JSON.stringify(refusal))
  }
})

t.test('a Consent is doubted if it names another account, name or Patient', async (t) => {
  const earlier = JSON.stringify({ patient: { reference: 'Patient/1' } })
  const terms = { ...compile(PERMIT), document: keepDocument(tags, earlier) }
  t.equal(documentOf({ terms }, tags), earlier)
  t.notSame(keepDocument(createTagDictionary(bytes(2)), earlier), terms.document, 'it is salted')
  const doubt = (patient, compiled = {}) =>
    doubtAboutPatient({ patient }, compiled, {
      accounts: [{ patient: bytes(5), tags, stored: [stored(1, terms)], records: [] }],
      ids: [bytes(5)],
      holder: { name: 'Ana María Silva' },
    })
  t.equal(doubt({ reference: 'https://a.example/Patient/1', display: 'SILVA, Ana' }), undefined)
  t.equal(doubt({}, { patientAccount: bytes(5) }), undefined)
  t.match(doubt({}, { patientAccount: bytes(6) }), 'names the account')
  t.match(doubt({ reference: 'Patient/1', display: 'Rui Silva' }), 'another name')
  t.match(doubt({ reference: 'Patient/2' }), 'an earlier one about Patient/1')
})
